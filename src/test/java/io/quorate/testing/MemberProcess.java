package io.quorate.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Runs the packaged server in a child process, with its output redirected to a file. It signals
 * only the process that it started.
 */
public final class MemberProcess implements AutoCloseable {
  private static final Duration START_TIMEOUT = Duration.ofSeconds(240);
  private static final String PACKAGED_JAR = "target/quorate.jar";
  private static final String JAVA =
      Path.of(System.getProperty("java.home"), "bin", "java").toString();

  /** The launcher script, which starts the server with 1/2 of the CPU time of {@code java -jar}. */
  private static final class Launcher {
    static final Path PATH = Path.of("tools/quorate").toAbsolutePath();

    /**
     * Creates the class cache, once per build. On a busy machine this takes longer than a member's
     * start timeout.
     */
    static {
      String script = "here=$PWD; . tools/lib/find-jdk.sh; . tools/lib/program.sh";
      try {
        Process cacheBuilder =
            new ProcessBuilder("bash", "-euc", script)
                .directory(PATH.resolve("../..").normalize().toFile())
                .redirectErrorStream(true)
                .start();
        String printed =
            new String(cacheBuilder.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (cacheBuilder.waitFor() != 0) {
          throw new IllegalStateException("failed to create the class cache: " + printed);
        }
      } catch (IOException | InterruptedException e) {
        throw new IllegalStateException("failed to create the class cache", e);
      }
    }
  }

  private static final String PLAINTEXT_PORT_OPTION = "--quorate.tls.http-port=";

  private final Process process;
  private final String host;
  private final int httpPort;
  private final Path output;
  private final String scheme;
  private final HttpClient client;

  private MemberProcess(
      Process process, String scheme, String host, int httpPort, Path output, HttpClient client) {
    this.scheme = scheme;
    this.client = client;
    this.process = process;
    this.host = host;
    this.httpPort = httpPort;
    this.output = output;
  }

  /**
   * Starts a member on {@code dataDir} and {@code httpPort} without waiting for it. Options that
   * begin with {@code -X} go to the JVM. If {@code --quorate.tls.http-port} is set, requests are
   * sent to that port.
   */
  public static MemberProcess start(Path dataDir, int httpPort, List<String> options) {
    return start(List.of(), "127.0.0.1", dataDir, httpPort, options);
  }

  /**
   * Starts a member on another local address.
   *
   * @param prefix prepended to the command line, for example to enter a network namespace; it must
   *     exec the server, not fork it
   */
  public static MemberProcess start(
      List<String> prefix, String host, Path dataDir, int httpPort, List<String> options) {
    return start(prefix, host, dataDir, httpPort, options, Map.of());
  }

  /** Starts a member with additional environment variables. */
  public static MemberProcess start(
      List<String> prefix,
      String host,
      Path dataDir,
      int httpPort,
      List<String> options,
      Map<String, String> environment) {
    return start(
        prefix, program(jvmOptions(options)), host, dataDir, httpPort, options, environment);
  }

  /**
   * Starts a member of an earlier release.
   *
   * @param release commit of the release; see {@link Releases}
   */
  public static MemberProcess startRelease(
      String release, Path dataDir, int httpPort, List<String> options) {
    return start(
        List.of(),
        releasedProgram(release, options),
        "127.0.0.1",
        dataDir,
        httpPort,
        options,
        Map.of());
  }

  private static List<String> releasedProgram(String release, List<String> options) {
    var program = new ArrayList<>(List.of(JAVA));
    program.addAll(jvmOptions(options));
    // Without an AOT cache, these starts are the most expensive of all tests.
    program.addAll(
        List.of(
            "-XX:+UnlockDiagnosticVMOptions",
            "-XX:-BytecodeVerificationRemote",
            "-XX:+UseSerialGC",
            "-XX:+IgnoreUnrecognizedVMOptions", // only Linux knows the next option
            "-XX:+UseTransparentHugePages",
            "-Xlog:pagesize=off",
            "-Xms256m",
            "-XX:MetaspaceSize=128m"));
    program.addAll(List.of("-jar", Releases.directory(release).resolve("quorate.jar").toString()));
    return program;
  }

  private static MemberProcess start(
      List<String> prefix,
      List<String> program,
      String host,
      Path dataDir,
      int httpPort,
      List<String> options,
      Map<String, String> environment) {
    try {
      Path output = dataDir.resolveSibling(dataDir.getFileName() + ".out");
      var command = new ArrayList<String>(prefix);
      command.addAll(program);
      if (options.stream().noneMatch(option -> option.startsWith("--server.port"))) {
        command.add("--server.port=" + httpPort);
      }
      command.add("--server.address=" + host);
      if (!host.equals("127.0.0.1")) {
        command.add("--quorate.listen=" + host);
      }
      command.add("--quorate.data-dir=" + dataDir);
      if (options.stream().noneMatch(option -> option.startsWith("--quorate.zookeeper.port"))) {
        command.add("--quorate.zookeeper.port=-1");
      }
      options.stream().filter(option -> !isJvmOption(option)).forEach(command::add);
      ProcessBuilder builder =
          new ProcessBuilder(command)
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.appendTo(output.toFile()));
      builder.environment().put("QUORATE_ETCD_PORT", "-1");
      builder.environment().put("QUORATE_WARM_UP", "1s"); // enough for C1
      builder.environment().putAll(environment);
      Process process = builder.start();
      int plaintextPort =
          options.stream()
              .filter(option -> option.startsWith(PLAINTEXT_PORT_OPTION))
              .mapToInt(
                  option -> Integer.parseInt(option.substring(PLAINTEXT_PORT_OPTION.length())))
              .findAny()
              .orElse(httpPort);
      var client = HttpClient.newBuilder().connectTimeout(Duration.ofSeconds(2)).build();
      return new MemberProcess(process, "http", host, plaintextPort, output, client);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static boolean isJvmOption(String option) {
    return option.startsWith("-X");
  }

  private static Path jar() {
    Path jar = Path.of(System.getProperty("quorate.jar", PACKAGED_JAR)).toAbsolutePath();
    if (!Files.isRegularFile(jar)) {
      throw new IllegalStateException(jar + " is missing: package the project first");
    }
    return jar;
  }

  /** Returns the embedded jar for application tests, which is built next to the server jar. */
  public static Path embeddedJar() {
    try (var files = Files.list(jar().resolveSibling("").toAbsolutePath())) {
      return files
          .filter(file -> file.getFileName().toString().endsWith("-embedded.jar"))
          .findAny()
          .orElseThrow(() -> new IllegalStateException("package the project first"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the start of a command line that runs the packaged server. */
  public static String program() {
    return usesLauncher()
        ? Launcher.PATH.toString()
        : String.join(" ", program(jvmOptions(List.of())));
  }

  private static List<String> program(List<String> jvmOptions) {
    if (usesLauncher()) {
      return List.of(
          "env", "QUORATE_JAVA_OPTIONS=" + String.join(" ", jvmOptions), Launcher.PATH.toString());
    }
    var program = new ArrayList<>(List.of(JAVA));
    program.addAll(jvmOptions);
    program.addAll(List.of("-jar", jar().toString()));
    return program;
  }

  /**
   * The launcher script is not used without bash, or when {@code quorate.jar} names another jar.
   */
  private static boolean usesLauncher() {
    return System.getProperty("quorate.jar", PACKAGED_JAR).equals(PACKAGED_JAR)
        && Prerequisite.UNIX_TOOLS.skipReason().isEmpty();
  }

  /**
   * Limits the JIT to C1, which halves the CPU time of a start. These tests do not measure speed.
   */
  private static List<String> jvmOptions(List<String> options) {
    return Stream.concat(
            Stream.of("-Xmx512m", "-XX:TieredStopAtLevel=1"),
            options.stream().filter(MemberProcess::isJvmOption))
        .toList();
  }

  /**
   * Runs a CLI command of the packaged server and waits for it to exit.
   *
   * @return its standard output and standard error
   * @throws IllegalStateException if the exit status is not 0
   */
  public static String command(String... arguments) throws IOException, InterruptedException {
    return command(Map.of(), arguments);
  }

  /** Runs a CLI command with additional environment variables. */
  public static String command(Map<String, String> environment, String... arguments)
      throws IOException, InterruptedException {
    return run(List.of(program().split(" ")), environment, arguments);
  }

  /** Runs a CLI command of an earlier release. */
  static String commandOfRelease(String release, String... arguments)
      throws IOException, InterruptedException {
    return run(releasedProgram(release, List.of()), Map.of(), arguments);
  }

  private static String run(
      List<String> program, Map<String, String> environment, String... arguments)
      throws IOException, InterruptedException {
    var command = new ArrayList<>(program);
    command.addAll(List.of(arguments));
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().putAll(environment);
    Process process = builder.start();
    String printed = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    int status = process.waitFor();
    if (status != 0) {
      throw new IllegalStateException("exit status " + status + ":\n" + printed);
    }
    return printed;
  }

  /** Returns a port that no other test uses. */
  public static int freePort() {
    return FreePorts.take();
  }

  /** Returns {@code count} distinct free ports. */
  public static int[] freePorts(int count) {
    return IntStream.generate(FreePorts::take).limit(count).toArray();
  }

  /** Returns a handle of the same process that probes it over HTTPS, as {@code caller}. */
  MemberProcess overHttps(ClientIdentity caller) {
    return new MemberProcess(process, "https", host, httpPort, output, caller.http());
  }

  public URI uri(String pathAndQuery) {
    return URI.create(scheme + "://" + host + ":" + httpPort + pathAndQuery);
  }

  public int httpPort() {
    return httpPort;
  }

  public long pid() {
    return process.pid();
  }

  public boolean isAlive() {
    return process.isAlive();
  }

  /** Waits until the readiness probe succeeds. */
  public MemberProcess awaitReady() throws InterruptedException {
    long deadline = System.nanoTime() + START_TIMEOUT.toNanos();
    HttpRequest request =
        HttpRequest.newBuilder(uri("/actuator/health/readiness"))
            .timeout(Duration.ofSeconds(2))
            .build();
    while (System.nanoTime() < deadline && process.isAlive()) {
      try {
        if (client.send(request, HttpResponse.BodyHandlers.discarding()).statusCode() == 200) {
          return this;
        }
      } catch (IOException e) {
        // Not listening yet.
      }
      TimeUnit.MILLISECONDS.sleep(50);
    }
    throw new IllegalStateException("member did not become ready; output:\n" + output());
  }

  public String output() {
    try {
      return Files.readString(output);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Sends SIGKILL and waits for the process to exit. */
  public void kill() throws InterruptedException {
    process.destroyForcibly();
    process.waitFor();
  }

  /** Sends SIGSTOP. The process freezes with its connections open. */
  public void pause() {
    Signals.send(process, "STOP");
  }

  /** Sends SIGCONT. */
  public void resume() {
    Signals.send(process, "CONT");
  }

  /** Sends SIGTERM and returns the exit code. */
  public int terminate(Duration timeout) throws InterruptedException {
    process.destroy();
    if (!process.waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
      throw new IllegalStateException("still running " + timeout + " after SIGTERM");
    }
    return process.exitValue();
  }

  /** Waits for the process to exit by itself and returns the exit code. */
  public int awaitExit(Duration timeout) throws InterruptedException {
    if (!process.waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
      throw new IllegalStateException("still running after " + timeout + ":\n" + output());
    }
    return process.exitValue();
  }

  @Override
  public void close() {
    process.destroyForcibly();
    try {
      process.waitFor(10, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
