package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.cli.process.Signals;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares what a program observes with and without a wrapper, through the real launchers. */
@Tag("campaign")
@Tag("scheduled")
@Requires({Prerequisite.LINUX, Prerequisite.UNIX_TOOLS, Prerequisite.C_COMPILER})
class WrappedProgramTest extends CliTestBase {
  /** The subtree's variable, and the differences that the manual lists. */
  private static final String EXPECTED_DIFFERENCES =
      "variable (COLOUR|QUORATE_(FAMILY|FENCE|HOLDING|LOCKS)|PWD|SHLVL|_)=.*";

  @TempDir static Path programs;
  @TempDir Path dir;
  private final Map<String, String> environment = new HashMap<>();

  @BeforeAll
  static void compile() throws Exception {
    for (String name : List.of("caller", "probe")) {
      var compiler =
          new ProcessBuilder(
              "cc", "-o", program(name), "src/test/resources/wrapped/" + name + ".c");
      Process process = compiler.redirectErrorStream(true).start();
      List<String> output = process.inputReader().lines().toList();
      assertThat(process.waitFor()).as("%s", output).isZero();
    }
  }

  @BeforeEach
  void configure() {
    runOk("set", "/shop/colour", "blue", "--parents");
    environment.put("PATH", System.getProperty("java.home") + "/bin:" + System.getenv("PATH"));
    environment.put("HOME", dir.toString());
    environment.put("QUORATE_SERVER", url());
  }

  static Stream<Arguments> wrappers() {
    return Stream.of(Launcher.values())
        .flatMap(
            launcher ->
                Stream.of(
                        "run /shop --",
                        "run /shop --no-supervise --",
                        "register web --id=a --port=1 --stop-delay=0s --",
                        "lock /team")
                    .map(wrapper -> Arguments.of(launcher, wrapper)));
  }

  @ParameterizedTest
  @MethodSource("wrappers")
  void probeObservesTheSameAsWithoutWrapper(Launcher launcher, String wrapper) throws Exception {
    environment.put("JAVA_TOOL_OPTIONS", "-XX:+UseG1GC -Dname='a \n $b'");
    environment.put("JDK_JAVA_OPTIONS", "-javaagent:missing.jar");
    environment.put("_JAVA_OPTIONS", "");
    for (String name :
        List.of("JAVA_HOME", "app", "command", "data", "here", "home", "options", "value")) {
      environment.put(name, "/of/the/program");
    }
    if (launcher != Launcher.IMAGE) {
      environment.put("discovery.type", "single-node");
    }

    List<String> alone = observe(List.of(), 7);
    List<String> wrapped = observe(line(launcher, wrapper), wrapper.startsWith("lock") ? 143 : 7);

    assertThat(alone).contains("ignores 13").anyMatch(line -> line.startsWith("foreground=1"));
    assertThat(wrapped).containsExactlyInAnyOrderElementsOf(alone);
  }

  @Test
  void sigintFromAnotherProcessStopsProgramOnTerminal() throws Exception {
    try (var call = new Call(line(Launcher.DEBIAN, "run /shop"), program("probe"))) {
      call.awaitLine("ready", 1);

      call.signal(Signals.INT);

      assertThat(call.awaitExit()).isEqualTo(7);
      assertThat(call.output()).endsWith("ready", "signal 15");
    }
  }

  @Test
  void lostLockKillsProgramThatIgnoresSigterm() throws Exception {
    String script = "trap '' TERM; sleep 600 & echo ready; wait";
    try (var call = new Call(line(Launcher.DEBIAN, "lock /lost"), "sh", "-c", script)) {
      call.awaitLine("ready", 1);

      assertThat(server.http().delete("/znodes/lost?recursive=true").status()).isLessThan(300);

      assertThat(call.awaitExit()).isEqualTo(1);
      assertThat(call.tree.running()).isEmpty();
    }
  }

  @Test
  void sighupTerminatesProgramOfLock() throws Exception {
    environment.put("DEFAULT_SIGHUP", "yes");
    try (var call = new Call(line(Launcher.DEBIAN, "lock /team"), program("probe"))) {
      call.awaitLine("ready", 1);

      call.signal(Signals.parse("HUP"));

      assertThat(call.awaitExit()).isEqualTo(129);
      assertThat(call.output()).endsWith("ready", "signal 15");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"lock /team", "run /shop"})
  void ctrlCTerminatesBackgroundProcessesAfterSlowCleanup(String wrapper) throws Exception {
    try (var call =
        new Call(
            line(Launcher.DEBIAN, wrapper),
            "sh",
            "-c",
            "trap 'sleep 2; exit 130' INT; (echo ready; exec sleep 600) & wait")) {
      call.awaitLine("ready", 1);

      call.type(3);

      assertThat(call.awaitExit()).isEqualTo(130);
      assertThat(call.tree.running()).isEmpty();
    }
  }

  @Test
  void unsupervisedProgramTakesPidAndClusterIsReachedWithCallersNetworkProperties()
      throws Exception {
    Path hosts = Files.writeString(dir.resolve("my hosts"), "127.0.0.1 member.localhost\n");
    environment.put("JAVA_TOOL_OPTIONS", "-XX:+UseG1GC -Djdk.net.hosts.file='" + hosts + "'");
    environment.put("QUORATE_SERVER", "http://member.localhost:" + server.port);

    try (var call =
        new Call(
            line(Launcher.DEBIAN, "run /shop --no-supervise"), "sh", "-c", "echo $PPID $COLOUR")) {
      assertThat(call.awaitExit()).isZero();
      assertThat(call.output()).containsExactly(call.tree.root().pid() + " blue");
    }
  }

  @Test
  void optionFileWithAnAgentStillSuppliesItsNetworkPropertiesWithoutPrintingThem()
      throws Exception {
    Path hosts = Files.writeString(dir.resolve("my hosts"), "127.0.0.1 member.localhost\n");
    String options =
        """
        # The program's options
        -javaagent:missing.jar -XX:+UseG1GC -Djdk.net.hosts.file="\\
            %s" # -Djdk.net.hosts.file=missing
        -Djavax.net.ssl.trustStorePassword=hunter2
        """
            .formatted(hosts);
    String variable = "@" + Files.writeString(dir.resolve("options"), options);
    environment.put("JDK_JAVA_OPTIONS", variable);
    environment.put("QUORATE_SERVER", "http://member.localhost:" + server.port);
    String script =
        "echo $COLOUR $JDK_JAVA_OPTIONS; ! grep -l 'hunter[2]' /proc/$PPID/environ /proc/$PPID/cmdline";

    try (var call = new Call(line(Launcher.DEBIAN, "run /shop"), "sh", "-c", script)) {
      assertThat(call.awaitExit()).isZero();
      assertThat(call.output()).containsExactly("blue " + variable);
      assertThat(call.err).content().doesNotContain("hunter2");
    }
  }

  /** The script also has no "#!" line. A zombie would stay in /proc. */
  @Test
  @Requires(Prerequisite.USER_NAMESPACES)
  void orphansAreReapedAsPid1() throws Exception {
    Path script =
        Files.writeString(
            dir.resolve("script"),
            "orphan=$(sleep 600 >/dev/null & echo $!); kill $orphan; while [ -e /proc/$orphan ]; do sleep 0.1; done; echo $PPID; exit 7");
    assertThat(script.toFile().setExecutable(true)).isTrue();
    var wrapper = new ArrayList<>(List.of("unshare", "-rpf", "--mount-proc"));
    wrapper.addAll(line(Launcher.IMAGE, "run /shop"));

    try (var call = new Call(wrapper, script.toString())) {
      assertThat(call.awaitExit()).isEqualTo(7);
      assertThat(call.output()).containsExactly("1");
    }
  }

  private List<String> observe(List<String> wrapper, int status) throws Exception {
    try (var call =
        new Call(
            wrapper,
            program("probe"),
            "--data-dir",
            dir.toString(),
            "",
            "a 'b'\n*",
            "--",
            "--help",
            "@x")) {
      call.awaitLine("ready", 1);
      for (String name : List.of("HUP", "QUIT", "USR1", "USR2", "WINCH", "ALRM")) {
        call.signal(Signals.parse(name));
        call.awaitLine("signal " + Signals.parse(name), 1);
      }
      call.type(3); // Ctrl-C
      call.awaitLine("signal 2", 1);
      call.type(28); // Ctrl-Backslash
      call.awaitLine("signal 3", 2);
      call.type('W');
      call.awaitLine("signal 28", 2);
      for (int count = 1; count <= 2; count++) { // real-time signals, which follow any duplicate
        call.signal(37);
        call.awaitLine("signal 37", count);
      }
      call.signal(Signals.TERM);
      assertThat(call.awaitExit()).isEqualTo(status);
      return call.output().stream().filter(line -> !line.matches(EXPECTED_DIFFERENCES)).toList();
    }
  }

  private List<String> line(Launcher launcher, String arguments) throws IOException {
    return Stream.concat(Stream.of(launcher.install(dir)), Stream.of(arguments.split(" ")))
        .toList();
  }

  private static String program(String name) {
    return programs.resolve(name).toString();
  }

  /** A command on a terminal of its own. */
  private final class Call implements AutoCloseable {
    private final Path out = dir.resolve("out");
    private final Path err = dir.resolve("err");
    private final ProcessTree tree;

    Call(List<String> wrapper, String... command) throws IOException {
      var builder = new ProcessBuilder(program("caller"));
      builder.command().addAll(wrapper);
      builder.command().addAll(List.of(command));
      builder.environment().clear();
      builder.environment().putAll(environment);
      tree = new ProcessTree(builder.redirectOutput(out.toFile()).redirectError(err.toFile()));
    }

    List<String> output() throws IOException {
      return Files.readAllLines(out);
    }

    void awaitLine(String line, int count) {
      await()
          .untilAsserted(
              () ->
                  assertThat(output())
                      .as("%s in %s %s", line, output(), Files.readString(err))
                      .filteredOn(line::equals)
                      .hasSize(count));
    }

    void type(int key) throws IOException {
      tree.root().getOutputStream().write(key);
      tree.root().getOutputStream().flush();
    }

    void signal(int number) throws Exception {
      long pid = tree.root().children().findFirst().orElseThrow().pid();
      assertThat(new ProcessBuilder("sh", "-c", "kill -" + number + " " + pid).start().waitFor())
          .isZero();
    }

    int awaitExit() throws IOException {
      await().until(() -> !tree.root().isAlive());
      assertThat(Files.readAllLines(err))
          .allMatch(line -> line.matches("(quorate:|(NOTE: )?Picked up) .*"));
      return tree.root().exitValue();
    }

    @Override
    public void close() {
      tree.stop(0);
    }
  }
}
