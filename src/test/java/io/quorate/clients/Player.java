package io.quorate.clients;

import io.quorate.testing.Prerequisite;
import io.quorate.testing.Signals;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * A driver process that wraps the client library of one language. It reads one command per line and
 * writes one response line for each; {@code clients/scenarios/README.md} defines the protocol.
 */
final class Player implements AutoCloseable {
  static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(60);
  private static final Path CLIENTS = Path.of("clients").toAbsolutePath();
  private static final Map<String, Prerequisite> INTERPRETERS =
      Map.of("javascript", Prerequisite.JAVASCRIPT_CLIENT, "python", Prerequisite.PYTHON);

  /**
   * Prefix of the result of {@link #readResponse} when the process has exited or the read timed
   * out.
   */
  static final String NO_RESPONSE = "no response";

  /** Sentinel that follows the last response in the queue. */
  private static final String END_OF_OUTPUT = "(ended)";

  private final String name;
  private final Path program;
  private final PlayerProxy proxy;
  private final Process process;
  private final Writer commands;
  private final Path stderrFile;
  private final BlockingQueue<String> responses = new LinkedBlockingQueue<>();

  /**
   * Starts the process.
   *
   * @param httpPorts HTTP ports of the members
   * @param directory location of the file that captures standard error
   */
  Player(String name, Path program, List<Integer> httpPorts, String sessionTimeout, Path directory)
      throws IOException {
    this(name, program, new PlayerProxy(httpPorts), sessionTimeout, directory, Map.of());
  }

  /** Starts the process with additional environment variables. The player owns {@code proxy}. */
  Player(
      String name,
      Path program,
      PlayerProxy proxy,
      String sessionTimeout,
      Path directory,
      Map<String, String> environment)
      throws IOException {
    this.name = name;
    this.program = program;
    this.proxy = proxy;
    this.stderrFile = Files.createTempFile(directory, name, ".err");
    var command = new ArrayList<>(List.of(program.toString()));
    command.addAll(proxy.addresses());
    ProcessBuilder builder = processBuilder(command).redirectError(stderrFile.toFile());
    builder.environment().put("QUORATE_SESSION", sessionTimeout);
    builder.environment().putAll(environment);
    this.process = builder.start();
    this.commands = process.outputWriter(StandardCharsets.UTF_8);
    Thread.ofVirtual().start(this::readStdout);
  }

  /** Creates a process builder with the environment that client scripts rely on. */
  static ProcessBuilder processBuilder(List<String> command) {
    var builder = new ProcessBuilder(command);
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    builder.environment().put("PYTHONDONTWRITEBYTECODE", "1");
    return builder;
  }

  /** Returns the programs {@code clients/LANGUAGE/name} of all languages. */
  static List<Path> findPrograms(String name) throws IOException {
    try (Stream<Path> languages = Files.list(CLIENTS)) {
      return languages
          .map(language -> language.resolve(name))
          .filter(Files::exists)
          .sorted()
          .toList();
    }
  }

  static String language(Path program) {
    return program.getName(program.getNameCount() - 2).toString();
  }

  /** Returns the interpreter of a program. Those of the Java libraries are shell scripts. */
  static Prerequisite interpreter(Path program) {
    return INTERPRETERS.getOrDefault(language(program), Prerequisite.UNIX_TOOLS);
  }

  private void readStdout() {
    try (var lines =
        new BufferedReader(
            new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8))) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        responses.add(line);
      }
    } catch (IOException e) {
      // The process was killed.
    }
    responses.add(END_OF_OUTPUT);
  }

  String name() {
    return name;
  }

  Path program() {
    return program;
  }

  PlayerProxy proxy() {
    return proxy;
  }

  void send(String command) throws IOException {
    commands.write(command + "\n");
    commands.flush();
  }

  String readResponse() throws InterruptedException {
    return readResponse(RESPONSE_TIMEOUT);
  }

  String readResponse(Duration timeout) throws InterruptedException {
    String response = responses.poll(timeout.toMillis(), TimeUnit.MILLISECONDS);
    if (END_OF_OUTPUT.equals(response)) {
      responses.add(END_OF_OUTPUT); // keep the sentinel for later reads
    }
    return response == null || response.equals(END_OF_OUTPUT)
        ? NO_RESPONSE + "; " + diagnostics()
        : response;
  }

  /** Describes the exit status (128 + N for signal N) and the standard error output. */
  String diagnostics() throws InterruptedException {
    boolean hasExited = process.waitFor(1, TimeUnit.SECONDS);
    return (hasExited ? "exit status " + process.exitValue() : "still running")
        + "; standard error: "
        + readStderr();
  }

  String readStderr() {
    try {
      return Files.readString(stderrFile);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Sends a signal, such as {@code STOP}. */
  void signal(String signal) {
    Signals.send(process, signal);
  }

  @Override
  public void close() {
    List<ProcessHandle> descendants = process.descendants().toList(); // those of CliPlayer
    process.destroyForcibly();
    descendants.forEach(ProcessHandle::destroyForcibly);
    proxy.close();
    try {
      process.waitFor();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public String toString() {
    return name + " (" + program.resolveSibling("").getFileName() + ")";
  }
}
