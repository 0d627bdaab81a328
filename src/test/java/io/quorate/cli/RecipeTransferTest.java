package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.backup.BackupFile;
import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.WebServer;
import io.quorate.state.Command;
import io.quorate.state.RecipeZnodes;
import io.quorate.state.State;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.ZnodeAttribute;
import java.io.ByteArrayInputStream;
import java.nio.file.Files;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Transfers keep a recipe's containers, the values stored in them, and queue settings. */
class RecipeTransferTest extends RecipeTestBase {

  private static String populate() {
    for (String name : List.of("unused", "later", "valued", "private")) {
      lock("/shop/locks/" + name).release();
    }
    runOk("acl", "/shop/locks/private", "world:anyone:cdra");
    runOk("create", "/shop/requested", "x", "--mode=container");
    lock("/shop/requested").release();
    send("POST", "/barriers/shop/barrier", "{'ttl':'5m','parties':1}");
    send("PUT", "/queues/shop/mail", "{'maxAttempts':1,'dead':'/shop/dead'}");
    send("PUT", "/queues/shop/idle", "{'maxItems':5}");
    runOk("put", "/shop/mail", "item");
    return set("/shop/locks/valued", "before");
  }

  private static void assertTransferred(WebServer target, String root) {
    RawHttpClient http = target.http();
    ok(http.put("/znodes" + root + "/locks/later", "after"));
    for (String name :
        List.of(
            "locks/unused",
            "locks/later",
            "locks/valued",
            "locks/private",
            "requested",
            "barrier")) {
      target.member.submit(new Command.Reap(ZPath.of(root + "/" + name)));
    }
    State state = target.member.coordinator().state();
    assertThat(Stream.of("/locks/unused", "/requested", "/barrier"))
        .allMatch(name -> state.find(ZPath.of(root + name)) == null);
    assertThat(http.get("/znodes" + root + "/locks/later").text()).isEqualTo("after");
    assertThat(http.get("/znodes" + root + "/locks/valued").text()).isEqualTo("before");
    ok(http.get("/znodes" + root + "/locks/private"));

    assertThat(http.put("/znodes" + root + "/idle", "value").status()).isEqualTo(409);
    RawResponse item = ok(http.post("/queues" + root + "/mail?take=1", ""));
    ok(
        http.put(
            "/queues%s/mail?lease=0s&item=%s&fence=%s"
                .formatted(root, item.header("Quorate-Item"), item.header("Quorate-Fence")),
            ""));
    assertThat(http.post("/queues" + root + "/dead?take=1", "").text()).isEqualTo("item");
  }

  private void transfer(String command, String source) {
    if (command.equals("import")) {
      String file = dir.resolve("export").toString();
      runOk("export", source, file);
      runOk("import", file, "/copy");
    } else {
      runOk(command, source, "/copy");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"copy", "move", "import"})
  void transferKeepsRecipeState(String command) {
    populate();

    transfer(command, "/shop");

    assertTransferred(server, "/copy");
  }

  @ParameterizedTest
  @ValueSource(strings = {"copy", "import"})
  void queueThatAcceptsNoItemsIsTransferred(String command) {
    runOk("put", "/shop/mail", "item");
    runOk("acl", "/shop/mail", "world:anyone:rd", "--allow-lockout");

    transfer(command, "/shop");

    assertThat(runOk("acl", "/copy/mail/ready")).isEqualTo("world:anyone:dr\n");
    assertThat(runOk("take", "/copy/mail")).endsWith("item");
  }

  @Test
  void restoreRecreatesRecipeState() {
    String at = populate();
    runOk("delete", "-r", "/shop");

    runOk("restore", "/shop", "--at", at, "--yes");

    assertTransferred(server, "/shop");
  }

  @Test
  void restoreAtTheirPathsRevertsChangesOfQueues() {
    String at = populate();
    set("/shop/locks/unused", "promoted");
    set("/shop/locks/later", "promoted");
    for (String path : List.of("/shop/locks/private", "/shop/requested")) {
      runOk("delete", path);
      lock(path).release();
    }
    set("/shop/locks/valued", "");
    send("PUT", "/queues/shop/locks/valued", "{'maxItems':5}");
    send("PUT", "/queues/shop/mail", "{'maxItems':5}");
    set("/shop/idle", "");
    set("/shop/idle", "value");

    runOk("restore", "/shop/locks/valued", "--at", at, "--yes");
    runOk("restore", "/shop/mail", "--at", at, "--yes");
    assertThat(run("restore", "/shop", "--at", at, "--yes").status()).isZero();

    assertThat(run("restore", "/shop", "--at", at, "--yes").out()).isEmpty();
    assertTransferred(server, "/shop");
  }

  @Test
  void backupKeepsRecipeState() throws Exception {
    populate();
    State live = server.member.coordinator().state();

    byte[] backup = ok(server.http().as("admin:secret").get("/backup")).body();
    State restored = BackupFile.read(new ByteArrayInputStream(backup)).state();

    assertThat(restored.level()).isEqualTo(live.level());
    assertThat(restored.find(ZPath.of("/shop/locks/unused")))
        .matches(RecipeZnodes::isRecipeContainer);
    live.tree()
        .forEachBelow(
            ZPath.of("/shop"),
            null,
            (path, node) -> {
              assertThat(
                      ZnodeAttribute.differing(node, Objects.requireNonNull(restored.find(path))))
                  .isEmpty();
              return true;
            });
  }

  @Test
  void mirrorKeepsRecipeStateFromSnapshotAndFromEvents() {
    populate();
    runOk("move", "/shop", "/copy");
    try (WebServer standby = WebServer.start()) {
      RawHttpClient http = standby.http().with("Content-Type", "application/json");
      ok(http.post("/mirror", "{\"from\":\"%s\",\"user\":\"admin:secret\"}".formatted(url())));
      Awaitility.await()
          .until(() -> http.get("/mirror").json().path("phase").asString().equals("following"));
      populate();
      Awaitility.await().until(() -> http.get("/znodes/shop/locks/valued").text().equals("before"));

      standby.member.pauseClock();
      ok(http.post("/mirror/promote", ""));

      assertTransferred(standby, "/copy");
      assertTransferred(standby, "/shop");
    }
  }

  @Test
  void applyPromotesLockPathAndKeepsQueueSettings() throws Exception {
    lock("/shop/app.yml").release();
    send("PUT", "/queues/shop/mail", "{'maxItems':5}");
    send("PUT", "/queues/shop/idle", "{'maxItems':5}");
    Files.createDirectory(dir.resolve("mail"));
    Files.writeString(dir.resolve("app.yml"), "maxItems=3");

    String applied = applyWithDelete().out();

    assertThat(applied).contains("0 to create, 1 to change, 0 to delete");
    assertThat(node("/shop/app.yml").path("mode").asString()).isEqualTo("persistent");
    set("/shop/app.yml", "pool=3");
    undo(applied);
    assertThat(node("/shop/app.yml").path("mode").asString()).isEqualTo("container");
  }

  @Test
  void markerIsNotTheContentTypeOfAValue() {
    lock("/shop/lock");

    assertThat(server.http().get("/znodes/shop").header("Content-Type"))
        .isEqualTo("application/octet-stream");
    for (String view : List.of("node", "tree", "children&include=data")) {
      assertThat(ok(server.http().get("/znodes/shop?view=" + view)).text())
          .doesNotContain("quorate=");
    }
    assertThat(runOk("query", "SELECT content_type FROM znodes")).doesNotContain("quorate=");
  }

  @ParameterizedTest
  @ValueSource(strings = {"copy", "move", "import"})
  void itemOutsideItsQueueKeepsTheQueuesAcl(String command) {
    String item = runOk("put", "/shop/mail", "item").strip();
    runOk("acl", "/shop/mail", "ip:127.0.0.1:cdrwa");

    transfer(command, "/shop/mail/ready");

    assertThat(runOk("acl", "/copy/" + item)).startsWith("ip:").doesNotContain("world");
  }

  @Test
  void aclViewsOfItemAndTheirEtagsFollowTheQueue() {
    String path = "/shop/mail/ready/" + runOk("put", "/shop/mail", "item").strip();
    String acl = "/znodes" + path + "?view=acl";
    for (String view :
        List.of(
            acl,
            "/znodes" + path + "?view=tree&include=acl",
            "/znodes/shop/mail/ready?view=children&include=acl")) {
      for (String range : List.of("127.0.0.0/8", "127.0.0.1")) {
        String etag = ok(server.http().get(view)).header("ETag");
        runOk("acl", "/shop/mail", "ip:" + range + ":cdrwa");

        RawResponse changed = ok(server.http().with("If-None-Match", etag).get(view));

        assertThat(changed.text()).contains(range).doesNotContain("world");
        assertThat(server.http().with("If-None-Match", changed.header("ETag")).get(view).status())
            .isEqualTo(304);
      }
    }
    assertThat(runOk("query", "SELECT * FROM acls WHERE path = '" + path + "'"))
        .contains("127.0.0.1");
    RawResponse read = server.http().get(acl);
    ok(
        server
            .http()
            .with("If-Match", read.header("ETag"))
            .with("Content-Type", "application/json")
            .put(acl, read.text()));
  }
}
