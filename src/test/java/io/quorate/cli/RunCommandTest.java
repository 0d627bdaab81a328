package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Requires(Prerequisite.LINUX)
class RunCommandTest extends CliTestBase {
  @TempDir Path dir;

  private static void set(String name, String value) {
    assertThat(server.http().put("/znodes/shop/" + name + "?parents=true", value).status())
        .isLessThan(300);
  }

  @Test
  void valuesArriveUnchangedAndProtectedVariablesNeedPermission() throws Exception {
    set("db/url", "$(exit 1) `x` 'a'\nb\n");
    set("pool.max-size", "");
    set("password", "hunter2");
    set("java-opts", "-Xmx1g");
    runOk("rule", "/shop/password", "--secret");
    Path copy = dir.resolve("environment");

    Result result =
        run("run", "/shop", "--allow=JAVA_OPTS", "--", "cp", "/proc/self/environ", copy.toString());

    assertThat(Files.readString(copy).split("\0"))
        .contains("DB_URL=$(exit 1) `x` 'a'\nb\n", "POOL_MAX_SIZE=", "PASSWORD=hunter2")
        .contains("JAVA_OPTS=-Xmx1g", "PATH=" + System.getenv("PATH"))
        .doesNotContain("DB=");
    assertThat(result.err()).isEmpty();
  }

  @Test
  void protectedVariablePreventsTheStart() {
    Path started = dir.resolve("started");
    for (String name : List.of("ld/preload", "path")) {
      set(name, "/nonexistent");

      assertThat(runFailing("run", "/shop", "--", "touch", started.toString()))
          .contains("--allow " + name.toUpperCase(Locale.ROOT).replace('/', '_'));
      runOk("delete", "/shop/" + name);
    }
    assertThat(started).doesNotExist();
  }

  @Test
  void exitStatusIsThatOfCommand() {
    set("a", "1");

    assertThat(run("run", "/shop", "sh", "-c", "exit 7").status()).isEqualTo(7);
    assertThat(run("run", "/shop", "sh", "-c", "kill -9 $$").status()).isEqualTo(137);
    assertThat(runFailing("run", "/shop", "/nonexistent")).contains("cannot be run");
    assertThat(runFailing("run", "/shop")).contains("COMMAND is missing");
  }

  @Test
  void unrepresentableValuesAreRejectedWithoutBeingPrinted() {
    for (String value : List.of("hunter2\0", "hunter2".repeat(20_000))) {
      set("a", value);
      assertThat(runFailing("run", "/shop", "true"))
          .contains("/shop/a", "quorate pull")
          .doesNotContain("hunter2");
    }
    server.http().send("PUT", "/znodes/shop/a", new byte[] {-1});
    assertThat(runFailing("run", "/shop", "true")).contains("invalid UTF-8");
    set("a", "x".repeat((128 << 10) - "A=\0".length()));
    runOk("run", "/shop", "true");
    for (int i = 0; i < 8; i++) {
      set("b" + i, "x".repeat(120_000));
    }
    assertThat(runFailing("run", "/shop", "true")).contains("1 MB in total");
  }

  @Test
  void missingRootSingleValueAndNonAsciiNameAreRejected() {
    assertThat(runFailing("run", "/shop", "true")).contains("NONODE");
    set("%C3%A9", "1");
    assertThat(runFailing("run", "/shop/é", "true")).contains("single value");
    assertThat(runFailing("run", "/shop", "true")).contains("name is not ASCII");
  }

  @Test
  void restartFollowsValidChangesAndSignalsReachCommand() throws Exception {
    set("db/url", "one");
    String script =
        "trap 'echo stop $DB_URL; exit 5' TERM; trap 'echo got USR1' USR1;"
            + " sleep 600 & echo start $DB_URL; while :; do wait; done";
    try (var cli = new CliProcess(dir, url(), "run", "/shop", "--restart", "sh", "-c", script)) {
      cli.awaitOutput("start one");

      set("db-url", "other");
      cli.awaitOutput("both map to the variable DB_URL");
      set("db/url", "é");
      runOk("delete", "/shop/db-url");
      cli.awaitOutput("set LC_ALL");
      set("db/url", "two");
      cli.awaitOutput("start two");
      cli.signal("USR1");
      cli.awaitOutput("got USR1");
      cli.signal("TERM");

      assertThat(cli.awaitExit()).isEqualTo(5);
      assertThat(cli.output().lines().filter(line -> line.startsWith("st")))
          .containsExactly("start one", "stop one", "start two", "stop two");
    }
  }

  @Test
  void emptyFolderDoesNotRestartCommandAndRestartUsesStopSignal() throws Exception {
    set("db/url", "one");
    String script =
        "trap 'echo stop $DB_URL; exit 5' USR2; sleep 600 & echo start $DB_URL; while :; do wait; done";
    try (var cli =
        new CliProcess(
            dir,
            url(),
            "run",
            "/shop",
            "--restart",
            "--splay=50ms",
            "--stop-signal=sigusr2",
            "sh",
            "-c",
            script)) {
      cli.awaitOutput("start one");

      runOk("delete", "/shop/db/url");
      cli.awaitOutput("keeps its variables");
      set("db/url", "two");
      cli.awaitOutput("start two");
      cli.signal("TERM");

      assertThat(cli.awaitExit()).isEqualTo(5);
      assertThat(cli.output().lines().filter(line -> line.startsWith("st")))
          .containsExactly("start one", "stop one", "start two", "stop two");
    }
  }

  @Test
  void optionsThatWouldHaveNoEffectAreRejected() {
    set("a", "1");

    assertThat(runFailing("run", "/shop", "--splay=1s", "true")).contains("add --restart");
    assertThat(runFailing("run", "/shop", "--stop-signal=0", "true")).contains("unknown signal");
    assertThat(runFailing("run", "/shop", "--no-supervise", "true")).contains("launcher");
    assertThat(runFailing("run", "/shop", "--no-supervise", "--restart", "true"))
        .contains("--restart needs a supervisor");
  }

  @Test
  @Tag("campaign")
  void commandThatIgnoresSigtermIsKilled() throws Exception {
    set("a", "1");
    String script = "trap '' TERM; echo ready; exec sleep 600";
    try (var cli =
        new CliProcess(dir, url(), "run", "/shop", "--stop-timeout=100ms", "sh", "-c", script)) {
      cli.awaitOutput("ready");

      cli.signal("TERM");

      assertThat(cli.awaitExit()).isEqualTo(137);
    }
  }
}
