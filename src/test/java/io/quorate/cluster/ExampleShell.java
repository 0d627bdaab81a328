package io.quorate.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/** A bash process that runs one command at a time. Closing it also kills its background jobs. */
final class ExampleShell implements AutoCloseable {
  static final Duration TIMEOUT = Duration.ofMinutes(2);

  private final Path outputs;
  private final Process bash;

  ExampleShell(Path directory) throws IOException {
    outputs = Files.createTempDirectory(directory, ".output");
    bash =
        new ProcessBuilder("bash")
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start();
  }

  /** Runs the command, and returns the file to which it and its background jobs print. */
  Path run(String command) throws IOException {
    Path script = Files.writeString(Files.createTempFile(outputs, "step", ".sh"), command + "\n");
    Path output = Path.of(script + ".out");
    Path done = Path.of(script + ".done");
    // The subshell restores $? for a command that prints the previous one's exit status.
    String line =
        "(exit ${last_status:-0}); . '%s' </dev/null >'%s' 2>&1; last_status=$?; : >'%s'\n"
            .formatted(script, output, done);
    bash.getOutputStream().write(line.getBytes(UTF_8));
    bash.getOutputStream().flush();
    await(command)
        .pollInterval(Duration.ofMillis(10))
        .atMost(TIMEOUT)
        .until(() -> Files.exists(done));
    return output;
  }

  @Override
  public void close() {
    bash.descendants().forEach(ProcessHandle::destroyForcibly);
    bash.destroyForcibly();
  }
}
