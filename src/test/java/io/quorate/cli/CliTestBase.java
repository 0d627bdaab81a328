package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.WebServer;
import io.quorate.server.watch.WatchTable;
import io.quorate.state.Command;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.history.TreeEvent;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.storage.encryption.Encryption;
import io.quorate.testing.ChildJvm;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import picocli.CommandLine;

/** Base class for CLI tests: starts one member per test class and runs commands against it. */
public abstract class CliTestBase {
  static WebServer server;

  /** Fails every offline command, since these tests use no data directory. */
  static final class UnsupportedOfflineCommands implements OfflineCommands {
    @Override
    public OfflineCommands withEncryption(Encryption encryption) {
      return this;
    }

    @Override
    public OfflineCommands withRevisionBump(long revisions) {
      return this;
    }

    @Override
    public String restore(Path backup, Path dataDir, int id) throws IOException {
      throw new IOException("not supported in this test");
    }

    @Override
    public String restoreFromArchive(String archive, @Nullable String target, Path dataDir, int id)
        throws IOException {
      throw new IOException("not supported in this test");
    }

    @Override
    public String migrate(Path data, @Nullable Path logs, Path dataDir, int id) throws IOException {
      throw new IOException("there is no data directory in this test");
    }

    @Override
    public String recover(Path dataDir, Predicate<String> confirmed) throws IOException {
      throw new IOException("not supported in this test");
    }
  }

  public record Result(int status, String out, String err) {}

  @BeforeAll
  static void start() {
    server = WebServer.start();
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @BeforeEach
  void clear() {
    for (String path : List.of("/shop", "/copy", "/team")) {
      server.http().delete("/znodes" + path + "?recursive=true");
    }
  }

  static Result run(String... arguments) {
    return runAt(url(), arguments);
  }

  static String url() {
    return "http://127.0.0.1:" + server.port;
  }

  public static Result runAt(String servers, String... arguments) {
    var out = new ByteArrayOutputStream();
    var err = new StringWriter();
    CommandLine line =
        Cli.commandLine(new UnsupportedOfflineCommands(), out, arguments)
            .setErr(new PrintWriter(err, true));
    var allArguments = new ArrayList<>(List.of(arguments));
    allArguments.add(1, "--server=" + servers);
    int status = line.execute(allArguments.toArray(String[]::new));
    return new Result(status, out.toString(StandardCharsets.UTF_8), err.toString());
  }

  /**
   * Runs a command in a separate process with a 48 MB heap.
   *
   * @return its standard output and standard error, combined
   */
  public static String runWithSmallHeap(String... arguments)
      throws IOException, InterruptedException {
    List<String> line = ChildJvm.command(CliTest.class, "-Xmx48m");
    line.addAll(List.of(arguments));
    Process process = new ProcessBuilder(line).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return output;
  }

  /** Runs a command that must succeed with an empty standard error, and returns its output. */
  static String runOk(String... arguments) {
    Result result = run(arguments);
    assertThat(result.err()).isEmpty();
    assertThat(result.status()).isZero();
    return result.out();
  }

  /** Runs the undo command at the end of {@code output}, and returns its output. */
  static String undo(String output) {
    return runOk((output.split("to undo: quorate ", 2)[1].strip() + " --yes").split(" "));
  }

  /**
   * Runs a command in batches, which stops because another client creates {@code next} as soon as
   * {@code last} exists. Deletes that znode afterwards.
   */
  static Result runInterrupted(String last, String next, Supplier<Result> command) {
    var put =
        new Command.Put(
            ZPath.of(next),
            Bytes.EMPTY,
            null,
            Precondition.NONE,
            Acl.OPEN,
            Lifetime.PERSISTENT,
            Command.Parents.REQUIRED);
    var operator =
        new Submission.Author(0, Submission.Author.ANY_GENERATION, List.of(Identity.SUPER));
    var rival =
        new WatchTable.Subscriber() {
          @Override
          public void onEvent(TreeEvent event, State after) {
            var unused = server.member.coordinator().submit(Submission.of(operator, put));
          }

          @Override
          public void onStateReplaced(State after) {}
        };
    WatchTable watches = server.member.watches();
    WatchTable.Subscription subscription =
        watches.atomically(
            state -> watches.subscribe(ZPath.of(last), WatchTable.Scope.NODE, rival));
    try {
      return command.get();
    } finally {
      subscription.cancel();
      server.http().as("admin:secret").delete("/znodes" + next);
    }
  }

  /** Runs a command that must exit with status 1, and returns its standard error. */
  static String runFailing(String... arguments) {
    Result result = run(arguments);
    assertThat(result.status()).as(result.toString()).isEqualTo(1);
    return result.err();
  }
}
