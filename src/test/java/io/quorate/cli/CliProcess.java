package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.testing.ChildJvm;
import io.quorate.testing.Waits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A command in its own JVM and the C locale, for tests of signals and long-running commands. */
final class CliProcess implements AutoCloseable {
  private final ProcessTree tree;
  private final Path log;

  CliProcess(Path logDirectory, String servers, String... arguments) throws IOException {
    List<String> line = ChildJvm.command(CliTest.class);
    line.addAll(List.of(arguments));
    log = Files.createTempFile(logDirectory, "output", ".log");
    var builder = new ProcessBuilder(line);
    builder.environment().put("QUORATE_SERVER", servers);
    builder.environment().put("LC_ALL", "C");
    tree = new ProcessTree(builder.redirectErrorStream(true).redirectOutput(log.toFile()));
  }

  String output() throws IOException {
    return Files.readString(log);
  }

  /** Waits until the output contains {@code texts} in this order. */
  void awaitOutput(String... texts) {
    await().untilAsserted(() -> assertThat(output()).containsSubsequence(texts));
  }

  void signal(String name) throws IOException, InterruptedException {
    String kill = "kill -s " + name + " " + tree.root().pid();
    assertThat(new ProcessBuilder("sh", "-c", kill).start().waitFor()).isZero();
  }

  /** Returns the exit status, and asserts that no process is left. */
  int awaitExit() throws InterruptedException {
    assertThat(tree.root().waitFor(Waits.TIMEOUT_SECONDS, TimeUnit.SECONDS)).isTrue();
    assertThat(tree.running()).isEmpty();
    return tree.root().exitValue();
  }

  @Override
  public void close() {
    tree.stop(0);
  }
}
