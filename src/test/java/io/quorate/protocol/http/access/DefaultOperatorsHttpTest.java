package io.quorate.protocol.http.access;

import static java.net.URLEncoder.encode;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.backup.BackupFile;
import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.WebServer;
import io.quorate.protocol.http.exchange.ProxyHeaders;
import io.quorate.server.Localhost;
import io.quorate.state.Command;
import io.quorate.state.Migration;
import io.quorate.state.MirroredTree;
import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.mvcc.auth.AccountChange;
import io.quorate.state.mvcc.auth.PasswordHash;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Tests what a loopback client, such as a reverse proxy, learns without configured operators. */
class DefaultOperatorsHttpTest {
  private static final String TEAM = "team:password";
  private static final String TEAM_ID = "digest:team:" + WebServer.digest(TEAM);
  private static final List<String> COPIES =
      List.of(
          "/backup",
          "/export?format=zookeeper&allow-wider-access=true",
          "/export?format=etcd&allow-wider-access=true");

  private final WebServer server = WebServer.start();

  @AfterEach
  void stop() {
    server.close();
  }

  /** The visitor administers the policy, because a hidden one would deny the copy by itself. */
  @Test
  void valueUnderAPolicyIsCopiedOnlyForItsReaders() {
    succeed(team().put("/znodes/vault/password?parents=true", "hunter2"));
    assertCopiesAreServed(visitor());

    restrictByPolicyExcept("/vault", "admin");

    assertCopiesAreDenied();
    assertThat(team().get("/backup").text()).contains("hunter2");
    assertCopiesAreServed(team());
  }

  @Test
  void clientBehindAProxyOrASidecarIsNoOperator() {
    for (String header : ProxyHeaders.NAMES) {
      assertThat(visitor().with(header, "http").get("/backup").status()).as(header).isEqualTo(403);
    }
    assertThat(visitor().get("/backup").status()).isEqualTo(200);
    assertThat(Localhost.isAddress("127.0.0.6")).isFalse();
    assertThat(Localhost.isAddress("0:0:0:0:0:0:0:1")).isTrue();
  }

  @Test
  void valueWithAnAclIsCopiedOnlyForItsReaders() {
    succeed(team().put("/znodes/password?acl=creator", "hunter2"));

    assertCopiesAreDenied();
    assertCopiesAreServed(team());
  }

  @Test
  void privateValueAmongTheSystemZnodesIsNotCopied() {
    succeed(team().put("/znodes/zookeeper/password?acl=creator", "hunter2"));

    assertCopiesAreDenied();
  }

  /** The visitor writes, because an author's password hash would deny the copy by itself. */
  @Test
  void keptVersionOfADeletedZnodeIsNotCopied() {
    succeed(json(visitor()).put("/rules?path=/vault", "{\"rules\":[{\"keepVersions\":2}]}"));
    succeed(visitor().put("/znodes/vault/public?parents=true", ""));
    assertCopiesAreServed(visitor());
    succeed(visitor().put("/znodes/vault/password?acl=" + teamAclParameter(), "hunter2"));

    succeed(visitor().delete("/znodes/vault/password"));

    assertCopiesAreDenied();
    assertThat(team().get("/backup").text()).contains("hunter2");
  }

  @Test
  void failureReportOfAPrivateInstanceIsNotCopied() {
    String token = succeed(json(visitor()).post("/sessions", "{}")).json().path("token").asString();
    assertCopiesAreServed(visitor());

    succeed(
        json(visitor())
            .with("Quorate-Session", token)
            .put(
                "/services/web/a/failure?acl=" + teamAclParameter(),
                "{\"port\":80,\"output\":\"hunter2\"}"));

    assertCopiesAreDenied();
  }

  @Test
  void deletedValueAndItsCachedReadAreInNoBackup() {
    succeed(team().put("/znodes/password?acl=creator", "hunter2"));
    RawResponse read =
        json(team())
            .with("Idempotency-Key", "read")
            .post("/txn", "{\"then\":[{\"get\":\"/password\"}," + "{\"delete\":\"/password\"}]}");
    assertThat(succeed(read).text()).contains("hunter2");

    assertThat(succeed(visitor().get("/backup")).text()).doesNotContain("hunter2");
  }

  @Test
  void readablePolicyWithoutAHashDoesNotPreventACopy() {
    succeed(
        json(team())
            .put(
                "/policies?path=/app",
                "{\"grants\":[{\"who\":\"world:anyone\",\"perms\":[\"read\",\"admin\"]}]}"));

    assertCopiesAreServed(visitor());
  }

  @Test
  void pathOfAHiddenPolicyIsNotCopied() {
    restrictByPolicy("/unused");

    assertCopiesAreDenied();
    assertCopiesAreServed(team());
  }

  @Test
  void hiddenPathOfAPurgeIsNotCopied() {
    succeed(team().put("/znodes/customer?acl=creator", "leaked"));
    succeed(team().delete("/znodes/customer"));

    succeed(team().delete("/history?path=/customer"));

    assertCopiesAreDenied();
    assertCopiesAreServed(team());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          /acl?path=/app      | [{'scheme':'digest','id':'%s','perms':['all']},{'scheme':'world','id':'anyone','perms':['read']}]
          /policies?path=/app | {'grants':[{'who':'digest:%s','perms':['all']},{'who':'world:anyone','perms':['read']}]}
          /rules?path=/app    | {'keepVersions':2}
          """)
  void passwordHashOfAnotherClientIsNotCopied(String target, String body) {
    succeed(team().put("/znodes/app", "public"));
    String json = body.replace('\'', '"').replace("%s", "team:" + WebServer.digest(TEAM));

    succeed(json(team()).put(target, json));
    succeed(team().put("/znodes/app", "still public"));

    succeed(visitor().get("/znodes/app"));
    assertCopiesAreDenied();
    assertCopiesAreServed(team());
  }

  @Test
  void passwordHashOfAnEtcdUserIsNotCopiedWithoutAuthentication() {
    var password = new PasswordHash(Bytes.utf8("hash"), Bytes.utf8("salt"));

    server.member.submit(
        new Command.OfKeys(
            new KeyCommand.ChangeAccounts(new AccountChange.AddUser("ann", password), true)));

    assertCopiesAreDenied();
    assertDenied(visitor().get("/mirror/keys"));
    succeed(visitor().get("/mirror/purges"));
  }

  @Test
  void deniedMigrationBackLeavesTheClusterWritable() {
    succeed(team().put("/znodes/password?acl=creator", "hunter2"));

    assertDenied(visitor().post("/export?format=zookeeper", ""));

    assertThat(server.member.coordinator().state().migration().stage())
        .isEqualTo(Migration.Stage.NONE);
  }

  @Test
  void keysUnderAPolicyAreNotStreamedToAStandby() {
    restrictByPolicy("/");

    assertDenied(visitor().get("/mirror/purges"));
    assertDenied(visitor().get("/mirror/keys"));
    succeed(team().get("/mirror/purges"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"policy", "acl", "deleted"})
  void restrictedVersionIsPurgedOnlyByItsAdministrator(String restriction) {
    succeed(team().put("/znodes/vault", ""));
    String acl = restriction.equals("policy") ? "" : "?acl=creator";
    String zxid = succeed(team().put("/znodes/vault/key" + acl, "first")).header("Quorate-Zxid");
    succeed(team().put("/znodes/vault/key", "second"));
    if (restriction.equals("policy")) {
      restrictByPolicy("/vault");
    } else if (restriction.equals("deleted")) {
      succeed(team().delete("/znodes/vault/key"));
    }

    for (String path : List.of("/", "/vault", "/vault/key")) {
      assertDenied(visitor().delete("/history?path=" + path));
    }

    assertThat(team().get("/znodes/vault/key?at=" + zxid).text()).isEqualTo("first");
    succeed(visitor().delete("/history?path=/public"));
    succeed(team().delete("/history?path=/"));
    assertThat(team().get("/znodes/vault/key?at=" + zxid).status()).isEqualTo(410);
  }

  @ParameterizedTest
  @ValueSource(strings = {"/zookeeper/key", "/zookeeper/quota/key"})
  void clientDataInTheSystemSubtreeIsPurgedOnlyByItsAdministrator(String path) {
    succeed(team().put("/znodes" + path + "?acl=creator", "first"));
    succeed(team().put("/znodes" + path, "second"));

    assertDenied(visitor().delete("/history?path=/"));
    assertDenied(visitor().delete("/history?path=/zookeeper"));
    succeed(team().delete("/history?path=/zookeeper"));
  }

  @Test
  void openClusterWithRecipesIsPurgedByAnyDefaultOperator() {
    succeed(json(visitor()).post("/locks/job", "{\"ttl\":\"1m\"}"));
    succeed(json(visitor()).post("/groups/workers", "{\"id\":\"a\",\"ttl\":\"1m\"}"));
    succeed(json(visitor()).put("/services/web/a", "{\"port\":1}"));
    succeed(visitor().post("/queues/mail", "item"));
    succeed(visitor().post("/queue-items/take?path=/mail", ""));

    succeed(visitor().delete("/history?path=/"));
    succeed(visitor().delete("/history?prefix=a"));
  }

  @Test
  void keysUnderAPolicyArePurgedOnlyByItsAdministrator() {
    restrictByPolicy("/");

    assertDenied(visitor().delete("/history?key=a"));
    assertDenied(visitor().delete("/history?prefix=a"));
    succeed(team().delete("/history?prefix=a"));
  }

  @Test
  void feedWithholdsThePurgesOfHiddenPaths() {
    succeed(team().put("/znodes/app/vault/customer?parents=true", "leaked"));
    restrictByPolicy("/app/vault");
    succeed(team().delete("/history?path=/app/vault/customer"));
    succeed(team().delete("/history?path=/app/vault"));

    JsonNode feed = succeed(visitor().get("/mirror/purges")).json();

    assertThat(feed.toString()).doesNotContain("customer");
    assertThat(feed.path("purges")).hasSize(1);
    assertThat(feed.at("/purges/0/path").asString()).isEqualTo("/app/vault");
    assertThat(feed.path("withheld").findValuesAsString("below")).containsExactly("/app");
    assertThat(team().get("/mirror/purges").text()).contains("customer").doesNotContain("withheld");
  }

  @Test
  void copyOfAStandbyLacksThePasswordForItsSource() throws IOException {
    try (WebServer source = WebServer.start()) {
      String mirror =
          "{\"from\":\"http://127.0.0.1:%d\",\"into\":\"/copy\",\"user\":\"ops:a\\\"hunter2\"}";
      succeed(json(visitor()).post("/mirror", mirror.formatted(source.port)));

      RawResponse backup = succeed(visitor().get("/backup"));

      assertThat(backup.text()).doesNotContain("hunter2");
      assertThat(
              MirroredTree.root(BackupFile.read(new ByteArrayInputStream(backup.body())).state()))
          .contains(ZPath.of("/copy"));
      assertThat(succeed(visitor().get("/export?format=zookeeper")).text())
          .doesNotContain("hunter2");
    }
  }

  @Test
  void activityNamesOnlyReadablePaths() {
    succeed(team().put("/znodes/vault/by-policy?parents=true", ""));
    restrictByPolicy("/vault");
    succeed(team().put("/znodes/by-acl?acl=creator", ""));
    succeed(team().put("/znodes/by-acl/child", ""));
    succeed(team().put("/znodes/deleted?acl=creator", ""));
    succeed(team().delete("/znodes/deleted"));
    succeed(team().put("/znodes/public", ""));

    await()
        .untilAsserted(
            () ->
                assertThat(team().get("/activity").text())
                    .contains("/vault/by-policy", "/by-acl/child", "/deleted", "/public"));
    assertThat(visitor().get("/activity").text())
        .contains("/public")
        .doesNotContain("/vault", "/by-acl", "/deleted");
  }

  @Test
  void closedSessionNamesOnlyReadableEphemerals() {
    JsonNode session = succeed(json(team()).post("/sessions", "{}")).json();
    RawHttpClient owner = team().with("Quorate-Session", session.path("token").asString());
    succeed(owner.put("/znodes/private?mode=ephemeral&acl=creator", ""));
    succeed(owner.put("/znodes/public?mode=ephemeral", ""));

    succeed(owner.delete("/sessions/" + session.path("id").asString()));

    await()
        .untilAsserted(
            () -> assertThat(team().get("/sessions").text()).contains("/private", "/public"));
    assertThat(visitor().get("/sessions").text()).contains("/public").doesNotContain("/private");
  }

  @Test
  void setupNamesOnlyReadablePaths() {
    restrictByPolicyExcept("/drop-box", "create");

    assertThat(team().get("/diagnostics/setup").text()).contains("/drop-box");
    assertThat(succeed(visitor().get("/diagnostics/setup")).text()).doesNotContain("/drop-box");
  }

  private void restrictByPolicy(String path) {
    String grants = "{\"grants\":[{\"who\":\"" + TEAM_ID + "\",\"perms\":[\"all\"]}]}";
    succeed(json(team()).put("/policies?path=" + path, grants));
  }

  private void restrictByPolicyExcept(String path, String publicPermission) {
    String grants =
        "{\"grants\":[{\"who\":\"%s\",\"perms\":[\"all\"]},"
            + "{\"who\":\"world:anyone\",\"perms\":[\"%s\"]}]}";
    succeed(
        json(team()).put("/policies?path=" + path, grants.formatted(TEAM_ID, publicPermission)));
  }

  private static String teamAclParameter() {
    String acl = "[{\"scheme\":\"digest\",\"id\":\"team:%s\",\"perms\":[\"all\"]}]";
    return encode(acl.formatted(WebServer.digest(TEAM)), UTF_8);
  }

  private static void assertCopiesAreServed(RawHttpClient client) {
    COPIES.forEach(target -> succeed(client.get(target)));
  }

  private void assertCopiesAreDenied() {
    COPIES.forEach(target -> assertDenied(visitor().get(target)));
  }

  private static void assertDenied(RawResponse response) {
    assertThat(response.status()).isEqualTo(403);
    assertThat(response.text()).contains("quorate.operators");
  }

  private static RawResponse succeed(RawResponse response) {
    assertThat(response.status()).as("%s", response).isBetween(200, 299);
    return response;
  }

  private static RawHttpClient json(RawHttpClient client) {
    return client.with("Content-Type", "application/json");
  }

  private RawHttpClient visitor() {
    return server.http();
  }

  private RawHttpClient team() {
    return server.http().as(TEAM);
  }
}
