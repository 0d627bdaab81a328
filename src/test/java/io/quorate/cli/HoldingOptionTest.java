package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Function;
import java.util.stream.Stream;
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
