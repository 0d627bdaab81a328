package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.testing.ChildJvm;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Fenced writes. */
class HoldingOptionTest extends RecipeTestBase {

  @ParameterizedTest
  @ValueSource(
      strings = {
        "set /shop/a 3",
        "create /shop/b",
        "delete /shop/a",
        "txn {\"then\":[{\"delete\":\"/shop/a\"}]}",
        "acl /shop/a world:anyone:ra",
        "restore /shop --at ZXID --yes",
        "purge /shop/a --yes",
        "policy /other world:anyone:all",
        "rule /other --secret",
        "apply FILE /shop/b --yes",
        "import FILE /copy",
        "copy /shop /copy",
        "move /shop /copy",
        "put /shop/mail x",
        "take /shop/mail",
        "done /shop/mail ITEM"
      })
  void writeNeedsTheCurrentFencingToken(String command) throws Exception {
    send("POST", "/queues/shop/mail", "1");
    send("POST", "/queues/shop/mail", "2");
    var taken = ok(server.http().post("/queues/shop/mail?take=1&lease=1h", ""));
    String item = taken.header("Quorate-Item") + " " + taken.header("Quorate-Fence");
    String line = command.replace("ZXID", set("/shop/a", "1")).replace("ITEM", item);
    set("/shop/a", "2");
    Path file = Files.writeString(dir.resolve("file"), "{\"path\":\"a\"}");
    Function<Lock, Result> write =
        lock ->
            run(
                Stream.of((line + " --holding=/team@" + lock.fence()).split(" "))
                    .map(word -> word.replace("FILE", file.toString()))
                    .toArray(String[]::new));
    Lock stale = lock("/team");
    stale.release();
    Lock held = lock("/team");

    Result rejected = write.apply(stale);
    Result accepted = write.apply(held);

    assertThat(rejected.err()).contains("stale fencing token");
    assertThat(rejected.status()).isOne();
    assertThat(accepted.status()).as(accepted.err()).isZero();
  }

  @Test
  void writeIsFencedByEveryEnclosingLock() throws Exception {
    String script =
        """
        "$@" set /shop holder --parents
        echo "$QUORATE_LOCKS" > "$0"
        """;
    Path variable = dir.resolve("locks");
    var line = new ArrayList<>(List.of("lock", "/team/outer", "--mode=shared", "--"));
    line.addAll(cli("lead", "/team/inner", "--", "sh", "-c", script, variable.toString()));
    line.addAll(cli());
    try (var wrapper = new CliProcess(dir, url(), line.toArray(String[]::new))) {
      assertThat(wrapper.awaitExit()).as(wrapper.output()).isZero();
    }
    String locks = Files.readString(variable).strip();
    String clusterId = server.http().get("/znodes").header("Quorate-Cluster");
    assertThat(valueOf("/shop")).isEqualTo("holder");
    assertThat(locks).matches("%1$s/team/outer@0x\\w+ %1$s/team/inner@0x\\w+".formatted(clusterId));

    String outerLost = locks.split(" ")[0] + " " + clusterId + "/team/a@" + lock("/team/a").fence();
    assertThat(setUnder(outerLost, "late")).contains("stale fencing token", "--holding none");
    assertThat(valueOf("/shop")).isEqualTo("holder");
    assertThat(setUnder(locks, "unfenced", "--holding=none")).isEmpty();
    assertThat(valueOf("/shop")).isEqualTo("unfenced");
  }

  @Test
  void identityWithoutPermissionOnTheEnclosingLockGetsTheRemedy() throws Exception {
    String locks = "/private%20lock@" + lock("/private lock").fence();
    runOk("acl", "/private lock", "ip:192.0.2.1:all", "--allow-lockout");

    assertThat(setUnder(locks, "1")).contains("NOAUTH", "read on that lock", "--holding none");
  }

  private static List<String> cli(String... arguments) {
    List<String> line = ChildJvm.command(CliTest.class);
    line.addAll(List.of(arguments));
    return line;
  }

  /** Runs {@code set} like a process that has outlived its wrappers, and returns its output. */
  private static String setUnder(String locks, String... arguments) throws Exception {
    List<String> line = cli("set", "--server=" + url(), "/shop");
    line.addAll(List.of(arguments));
    var builder = new ProcessBuilder(line).redirectErrorStream(true);
    builder.environment().put(EnclosingLocks.VARIABLE, locks);
    Process process = builder.start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isEqualTo(output.isEmpty() ? 0 : 1);
    return output;
  }

  @Test
  void onlyTheLocksOfTheSameClusterApply() {
    var locks =
        EnclosingLocks.parse("").with("a", "/x@0x1").with("ab", "/y@0x2").with("", "/z@0x3");

    assertThat(EnclosingLocks.parse(locks.format()).holdingsIn("a"))
        .containsExactly("/x@0x1", "/z@0x3");
    assertThat(locks.holdingsIn("")).hasSize(3);
  }

  @ParameterizedTest
  @ValueSource(strings = {"/team/é @", "/team/%C3%A9%20%40"})
  void pathMayBePercentEncoded(String path) {
    runOk("set", "/shop", "x", "--holding", path + "@" + lock("/team/é @").fence());

    assertThat(valueOf("/shop")).isEqualTo("x");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "/team", "/team@", "team@0x1", "0x1"})
  void malformedValueWritesNothing(String value) {
    assertThat(runFailing("set", "/shop", "x", "--holding", value)).contains("/report@0x2a");
    assertThat(exists("/shop")).isFalse();
  }
}
