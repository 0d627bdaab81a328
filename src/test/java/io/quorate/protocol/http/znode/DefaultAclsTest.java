package io.quorate.protocol.http.znode;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.WebServer;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests {@code quorate.default-acl=creator}. */
class DefaultAclsTest {
  private static WebServer server;

  @BeforeAll
  static void start() {
    server = WebServer.start(WebServer.SETTINGS, "--quorate.default-acl=creator");
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  private static RawHttpClient web() {
    return server.http().as("web:pw");
  }

  private static String acl(String path) {
    return server.http().as("admin:secret").get("/znodes" + path + "?view=acl").text();
  }

  @Test
  void authenticatedCreatorOwnsZnodeAndCreatedParents() {
    assertThat(web().put("/znodes/own/deep/node?parents=true", "x").status()).isEqualTo(201);

    for (String path : new String[] {"/own", "/own/deep", "/own/deep/node"}) {
      assertThat(acl(path)).as(path).contains("\"digest\"").doesNotContain("anyone");
    }
    assertThat(server.http().put("/znodes/own/other", "x").status()).isEqualTo(401);
    assertThat(server.http().as("job:pw").get("/znodes/own/deep/node").status()).isEqualTo(403);
    assertThat(web().put("/znodes/own/deep/node", "y").status()).isEqualTo(200);
  }

  @Test
  void defaultAclAppliesToTransactionsAndPostedChildren() {
    web().put("/znodes/team", "");

    web().post("/znodes/team?name=child", "x");
    web()
        .with("Content-Type", "application/json")
        .post("/txn", "{\"then\":[{\"create\":\"/team/a/b\",\"parents\":true}]}");

    for (String path : new String[] {"/team/child", "/team/a", "/team/a/b"}) {
      assertThat(acl(path)).as(path).contains("\"digest\"").doesNotContain("anyone");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          put     | PUT  | /znodes/put/job             | 7
          ttl     | PUT  | /znodes/ttl/job?ttl=1h      | 7
          set     | POST | /txn                        | {"then":[{"set":"/set/job","data":"7"}]}
          mode    | POST | /txn                        | {"then":[{"set":"/mode/job","data":"7","mode":"persistent"}]}
          add     | POST | /txn                        | {"then":[{"add":"/add/job","amount":7}]}
          counter | POST | /counters/counter/job       | {"add":7}
          """)
  void valueWrittenUnderALockIsPrivate(String folder, String method, String target, String body) {
    String path = "/" + folder + "/job";
    String holder = lock(web(), path).json().path("session").path("token").asString();
    RawHttpClient writer = web().with("Content-Type", "application/json");

    RawResponse written =
        method.equals("PUT") ? writer.put(target, body) : writer.post(target, body);

    assertThat(written.status()).as(written.text()).isEqualTo(200);
    assertThat(web().get("/znodes" + path).text()).isEqualTo("7");
    assertPrivate(path);
    web().with("Quorate-Session", holder).delete("/locks" + path);
    String next = lock(server.http(), path).json().path("session").path("token").asString();
    assertThat(server.http().with("Quorate-Session", next).delete("/locks" + path).status())
        .isLessThan(300);
  }

  @Test
  void valuesInAFolderThatALockCreatedCannotBeDeletedByOthers() {
    List.of("/beside/job", "/posted/job", "/copied/job").forEach(path -> lock(web(), path));

    web().put("/znodes/beside/deep/key?parents=true", "x");
    web().post("/znodes/posted?name=key", "x");
    web()
        .with("Content-Type", "application/json")
        .post("/copy", "{\"from\":\"/posted/key\",\"to\":\"/copied/key\"}");

    List.of("/beside/deep", "/posted/key", "/copied/key").forEach(DefaultAclsTest::assertPrivate);
  }

  @Test
  void movedQueueWithAPrivateChildStaysOpen() {
    server.http().post("/queues/shared", "item");
    web().put("/znodes/shared/config", "x");

    RawResponse moved =
        web()
            .with("Content-Type", "application/json")
            .post("/copy", "{\"from\":\"/shared\",\"to\":\"/moved\",\"move\":true}");

    assertThat(moved.status()).as(moved.text()).isEqualTo(200);
    assertThat(acl("/moved")).doesNotContain("digest");
    assertThat(server.http().get("/queues/moved").status()).isEqualTo(200);
  }

  @Test
  void newCounterIsPrivateAndLeavesItsFolderToOtherCounters() {
    assertThat(web().post("/counters/counts/web", "{\"add\":1}").status()).isEqualTo(200);

    assertPrivate("/counts/web");
    assertThat(server.http().post("/counters/counts/web", "{\"add\":1}").status()).isEqualTo(401);
    assertThat(server.http().post("/counters/counts/any", "{\"add\":1}").status()).isEqualTo(200);
    assertThat(web().post("/counters/counts/any", "{\"add\":1}").status()).isEqualTo(200);
    assertThat(server.http().get("/counters/counts/any").text()).contains("2");
  }

  @Test
  void treeOfAnEarlierZxidShowsTheAclsOfThatTime() {
    RawHttpClient admin = server.http().as("admin:secret");
    String zxid = server.http().post("/queues/mail", "item").header("Quorate-Zxid");
    String tree = "/znodes/mail?view=tree&include=acl&at=" + zxid;
    String before = admin.get(tree).text();

    String acl = "[{\"scheme\":\"x509\",\"id\":\"CN=late\",\"perms\":[\"read\"]}]";
    assertThat(admin.put("/znodes/mail?view=acl", acl).status()).isEqualTo(200);

    assertThat(admin.get(tree).text())
        .contains("ready", "anyone")
        .as("the current ACL restricts the past too")
        .isEqualTo(before.replace("\"restricted\":false", "\"restricted\":true"));
    assertThat(server.http().get(tree).status()).isEqualTo(401);
  }

  private static RawResponse lock(RawHttpClient client, String path) {
    RawResponse grant = client.post("/locks" + path, "{\"ttl\":\"5m\"}");
    assertThat(grant.status()).as(grant.text()).isEqualTo(201);
    return grant;
  }

  private static void assertPrivate(String path) {
    String znode = "/znodes" + path;
    assertThat(web().get(znode).status()).as(path).isEqualTo(200);
    assertThat(server.http().get(znode).status()).as("read %s", path).isEqualTo(401);
    assertThat(server.http().put(znode, "x").status()).as("write %s", path).isEqualTo(401);
    assertThat(server.http().delete(znode).status()).as("delete %s", path).isEqualTo(401);
  }

  @Test
  void anonymousCreateAndExplicitAclIgnoreDefault() {
    String readers = "[{\"scheme\":\"world\",\"id\":\"anyone\",\"perms\":[\"read\"]}]";

    server.http().put("/znodes/open/below?parents=true", "x");
    web()
        .put(
            "/znodes/shown?acl=" + io.quorate.protocol.http.exchange.RequestTarget.encode(readers),
            "x");

    assertThat(acl("/open")).contains("anyone");
    assertThat(acl("/open/below")).contains("anyone");
    assertThat(acl("/shown")).contains("anyone").doesNotContain("digest");
  }
}
