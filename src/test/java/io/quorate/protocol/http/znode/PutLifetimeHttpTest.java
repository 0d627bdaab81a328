package io.quorate.protocol.http.znode;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Tests a write that names a lifetime for an existing znode. */
class PutLifetimeHttpTest extends ZnodeTestBase {
  private final String target = uniqueTarget();

  @Test
  void restartedServiceKeepsItsZnodeWhenTheOldSessionCloses() {
    JsonNode crashed = openSession();
    JsonNode restarted = openSession();
    with(crashed).put(target + "?mode=ephemeral", "old");

    RawResponse takeover = with(restarted).put(target + "?mode=ephemeral", "new");
    close(crashed);

    assertThat(takeover.status()).isEqualTo(200);
    assertThat(takeover.header("Quorate-Ephemeral-Owner"))
        .isEqualTo(restarted.path("id").asString());
    assertThat(http().get(target).text()).isEqualTo("new");
    close(restarted);
    assertThat(http().get(target).status()).isEqualTo(404);
  }

  @Test
  void sameLifetimeOrNoneIsAnUpdate() {
    RawHttpClient owner = with(openSession());
    owner.put(target + "?mode=ephemeral", "1");

    owner.put(target + "?mode=ephemeral", "2");
    http().put(target, "3");

    assertThat(stat().path("version").asInt()).isEqualTo(2);
    assertThat(stat().path("mode").asString()).isEqualTo("ephemeral");
  }

  @Test
  void anotherTtlReplacesTheOldOneInPlace() {
    http().put(target + "?ttl=1h", "");

    http().put(target + "?ttl=2h", "");

    assertThat(stat().path("ttlMs").asLong()).isEqualTo(7_200_000);
    assertThat(http().get(target + "?view=node").json().path("ttlMs").asLong())
        .isEqualTo(7_200_000);
    assertThat(stat().path("version").asInt()).isEqualTo(1);
    http().put(target + "?ttl=10ms", "");
    await().until(() -> http().get(target).status() == 404);
  }

  @Test
  void ttlMakesAPersistentZnodeExpire() {
    http().put(target, "");

    assertThat(http().put(target + "?ttl=10ms", "").status()).isEqualTo(200);

    await().until(() -> http().get(target).status() == 404);
  }

  @Test
  void transactionSetsTheLifetimeOfAnExistingZnodeOnly() {
    String body =
        "{\"then\":[{\"set\":\"%s\",\"data\":\"\",\"ttl\":\"1h\"}]}".formatted(path(target));
    assertThat(json().post("/txn", body).code()).isEqualTo("NONODE");
    http().put(target, "");

    assertThat(json().post("/txn", body).status()).isEqualTo(200);

    assertThat(stat().path("ttlMs").asLong()).isEqualTo(3_600_000);
  }

  @Test
  void takeoverKeepsTheAcl() {
    http().as("web:pw").put(target + "?acl=creator", "");

    http().as("web:pw").put(target + "?mode=container", "");

    assertThat(http().get(target).status()).isEqualTo(401);
  }

  @Test
  void takeoverAndShorterTtlRequirePermissionsOnTheParent() {
    http().put(target + "/child?parents=true&ttl=1h", "kept");

    setAcl("\"read\",\"admin\",\"create\"");
    assertThat(http().put(target + "/child?mode=persistent", "").code()).isEqualTo("NOAUTH");
    assertThat(http().put(target + "/child?ttl=1s", "").code()).isEqualTo("NOAUTH");
    setAcl("\"read\",\"admin\",\"delete\"");
    assertThat(http().put(target + "/child?mode=persistent", "").code()).isEqualTo("NOAUTH");

    assertThat(http().get(target + "/child").text()).isEqualTo("kept");
  }

  @Test
  void lifetimeDoesNotOpenAReadOnlyZnode() {
    http().put(target, "kept");
    setAcl("\"read\"");

    assertThat(http().put(target + "?ttl=1h", "").code()).isEqualTo("NOAUTH");

    assertThat(http().get(target).text()).isEqualTo("kept");
  }

  @Test
  void preconditionsApplyToTheOldZnode() {
    http().put(target, "kept");

    assertThat(http().with("If-None-Match", "*").put(target + "?ttl=1h", "").status())
        .isEqualTo(412);
    assertThat(http().put(target + "?ttl=1h&version=7", "").status()).isEqualTo(412);

    assertThat(stat().has("ttlMs")).isFalse();
  }

  @Test
  void lockNodeAndQueueItemKeepTheirLifetime() {
    json().post("/locks" + path(target) + "/lock", "{\"ttl\":\"15s\"}");
    http().post("/queues" + path(target) + "/queue", "item");

    for (String fixed :
        new String[] {firstChild(target + "/lock"), firstChild(target + "/queue/ready")}) {
      assertThat(http().put(fixed + "?ttl=1h", "").status()).as(fixed).isEqualTo(409);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"mode=ephemeral", "mode=container", "ttl=1h"})
  void onlyOneWriterWinsAVersion(String lifetime) {
    http().put(target, "unclaimed");
    String claim = target + "?version=0&" + lifetime;

    assertThat(with(openSession()).put(claim, "first").header("Quorate-Version")).isEqualTo("1");
    assertThat(with(openSession()).put(claim, "second").status()).isEqualTo(412);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'then':[{'set':'P','version':0,'ttl':'1h','data':'D'}]}",
        "{'then':[{'check':'P','version':0},{'set':'P','ttl':'1h','data':'D'}]}",
        "{'then':[{'set':'P','version':0,'data':''},{'set':'P','ttl':'1h','data':'D'}]}",
        "{'if':[{'path':'P','version':0}],'then':[{'set':'P','ttl':'1h','data':'D'}]}"
      })
  void onlyOneTransactionWinsAVersion(String claim) {
    http().put(target, "unclaimed");

    for (String worker : new String[] {"first", "second"}) {
      json().post("/txn", claim.replace('\'', '"').replace("D", worker).replace("P", path(target)));
    }

    assertThat(http().get(target).text()).isEqualTo("first");
  }

  @Test
  void unconditionalTakeoverRestartsTheVersion() {
    http().put(target, "");

    assertThat(http().put(target + "?ttl=1h&version=-1", "").header("Quorate-Version"))
        .isEqualTo("0");
  }

  @Test
  void folderChangesItsLifetimeInPlace() {
    http().put(target + "/child?parents=true", "kept");
    JsonNode before = stat();

    assertThat(with(openSession()).put(target + "?mode=ephemeral", "").status()).isEqualTo(409);
    assertThat(http().put(target + "?mode=container", "").status()).isEqualTo(200);

    assertThat(stat().path("czxid")).isEqualTo(before.path("czxid"));
    assertThat(stat().path("cversion")).isEqualTo(before.path("cversion"));
    assertThat(http().delete(target + "/child").status()).isEqualTo(204);
    await().until(() -> http().get(target).status() == 404);
  }

  @ParameterizedTest
  @ValueSource(strings = {"create", "delete"})
  void lifetimeOfAFolderRequiresBothPermissionsOnTheParent(String granted) {
    http().put(target + "/folder/child?parents=true", "");
    setAcl('"' + granted + '"');

    assertThat(http().put(target + "/folder?ttl=1h", "").code()).isEqualTo("NOAUTH");
  }

  @ParameterizedTest
  @CsvSource({
    "mode=persistent, ttl=1h, false", "mode=persistent, mode=ephemeral, false",
        "ttl=1h, ttl=2h, false",
    "ttl=1h, mode=persistent, false", "mode=persistent, mode=container, true",
        "mode=container, ttl=1h, true"
  })
  void restoreUndoesAChangeOfLifetime(String good, String bad, boolean hasChild) {
    http().put(target + "?" + good, "same");
    http().put(target + "/child", "");
    if (!hasChild) {
      http().delete(target + "/child");
    }
    RawResponse before = http().get(target + "?view=stat");
    JsonNode session = openSession();
    assertThat(with(session).put(target + "?" + bad, "same").status()).isEqualTo(200);

    RawResponse restored = restoreTo(before);
    close(session);

    assertThat(restored.json().path("changes").findValuesAsString("change")).containsExactly("set");
    for (String field : new String[] {"mode", "ttlMs", "cversion", "numChildren"}) {
      assertThat(stat().path(field)).as(field).isEqualTo(before.json().path(field));
    }
    assertThat(http().put(target + "?version=0", "stale").status()).isEqualTo(412);
    assertThat(restoreTo(before).json()).as("idempotent retry").isEqualTo(restored.json());
  }

  @Test
  void restoreDeletesAZnodeThatWasEphemeral() {
    RawResponse before = with(openSession()).put(target + "?mode=ephemeral", "");
    http().put(target + "?mode=persistent", "");

    restoreTo(before);

    assertThat(http().get(target).status()).isEqualTo(404);
  }

  @Test
  void restoreFailsIfItsCallerMayNotShortenTheTtl() {
    http().put(target + "/child?parents=true&ttl=1h", "good");
    setAcl("\"read\",\"write\"");
    RawResponse before = http().get(target);
    http().put(target + "/child?ttl=2h", "bad");

    assertThat(restoreTo(before).code()).isEqualTo("NOAUTH");

    assertThat(http().get(target + "/child").text()).isEqualTo("bad");
  }

  private RawResponse restoreTo(RawResponse moment) {
    return json()
        .with("Idempotency-Key", target)
        .post(
            "/restore",
            "{\"path\":\"%s\",\"at\":\"%s\"}"
                .formatted(path(target), moment.header("Quorate-Zxid")));
  }

  private void setAcl(String permissions) {
    String acl = "{\"acl\":[{\"scheme\":\"world\",\"id\":\"anyone\",\"perms\":[%s]}]}";
    assertThat(
            json().put(target + "?view=acl&recursive=false", acl.formatted(permissions)).status())
        .isEqualTo(200);
  }

  private JsonNode stat() {
    return http().get(target + "?view=stat").json();
  }

  private static String firstChild(String parent) {
    return parent + "/" + childNames(http().get(parent + "?view=children")).getFirst();
  }

  private static RawHttpClient json() {
    return http().with("Content-Type", "application/json");
  }

  private static JsonNode openSession() {
    return json().post("/sessions", "{\"timeout\":\"10m\"}").json();
  }

  private static RawHttpClient with(JsonNode session) {
    return http().with("Quorate-Session", session.path("token").asString());
  }

  private static void close(JsonNode session) {
    assertThat(with(session).delete("/sessions/" + session.path("id").asString()).status())
        .isEqualTo(204);
  }
}
