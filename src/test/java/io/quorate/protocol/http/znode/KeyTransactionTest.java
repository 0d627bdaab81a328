package io.quorate.protocol.http.znode;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.WebServer;
import io.quorate.protocol.http.WebServerTestBase;
import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import io.quorate.testing.EtcdAccounts;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests {@code POST /txn} with operations on both znodes and etcd keys. */
class KeyTransactionTest extends WebServerTestBase {
  private static RawHttpClient.RawResponse transact(String body) {
    return server.http().with("Content-Type", "application/json").post("/txn", body);
  }

  private static @Nullable String valueOf(String key) {
    KeyValue found = server.member.coordinator().state().keys().keys().get(Bytes.utf8(key));
    return found == null ? null : new String(found.value().toArray(), UTF_8);
  }

  private static boolean znodeExists(String path) {
    return server.member.coordinator().state().tree().contains(ZPath.of(path));
  }

  @Test
  void keysAndZnodesChangeAtomicallyInRequestOrder() {
    var response =
        transact(
            """
            {"if":   [{"key":"both/a","exists":false}],
             "then": [{"put":"both/a","value":"1"},
                      {"create":"/both","data":""},
                      {"deleteKey":"both/b"},
                      {"put":"","keyBase64":"/w==","valueBase64":"AA=="}]}\
            """);

    assertThat(response.status()).isEqualTo(200);
    assertThat(response.json().path("results").findValuesAsString("op"))
        .containsExactly("put", "create", "deleteKey", "put");
    assertThat(response.json().at("/results/2/deleted").asInt()).isZero();
    assertThat(valueOf("both/a")).isEqualTo("1");
    assertThat(znodeExists("/both")).isTrue();
  }

  @Test
  void failedOperationAbortsKeyAndZnodeChanges() {
    var znode =
        transact("{\"then\":[{\"put\":\"no/a\",\"value\":\"1\"},{\"set\":\"/no\",\"data\":\"\"}]}");
    var key =
        transact(
            "{\"then\":[{\"create\":\"/no\"},{\"put\":\"no/a\",\"value\":\"1\",\"lease\":\"5\"}]}");

    assertThat(znode.status()).isEqualTo(409);
    assertThat(znode.json().path("failed").asInt()).isEqualTo(1);
    assertThat(key.status()).isEqualTo(409);
    assertThat(key.json().path("detail").asString()).contains("requested lease not found");
    assertThat(valueOf("no/a")).isNull();
    assertThat(znodeExists("/no")).isFalse();
  }

  @Test
  void keyConditionSelectsBranchForZnodes() {
    transact("{\"then\":[{\"put\":\"if/a\",\"value\":\"1\"},{\"create\":\"/if\",\"data\":\"\"}]}");

    var response =
        transact(
            """
            {"if":   [{"path":"/if","exists":true},{"key":"if/a","version":2}],
             "then": [{"create":"/if/then"}],
             "else": [{"create":"/if/else"},{"put":"if/a","value":"2"}]}\
            """);

    assertThat(response.json().path("succeeded").asBoolean()).isFalse();
    assertThat(znodeExists("/if/then")).isFalse();
    assertThat(znodeExists("/if/else")).isTrue();
    assertThat(valueOf("if/a")).isEqualTo("2");
  }

  @Test
  void duplicateOrEmptyKeyReturns400() {
    assertThat(
            transact("{\"then\":[{\"put\":\"a\",\"value\":\"1\"},{\"deleteKey\":\"a\"}]}").status())
        .isEqualTo(400);
    assertThat(transact("{\"then\":[{\"put\":\"\",\"value\":\"1\"}]}").status()).isEqualTo(400);
    assertThat(transact("{\"if\":[{\"key\":\"a\"}],\"then\":[]}").status()).isEqualTo(400);
  }

  @Test
  void anonymousTransactionOnKeysIsRejectedWhileEtcdAuthIsOn() {
    try (WebServer authEnabled = WebServer.start()) {
      EtcdAccounts.enable().forEach(authEnabled.member::submit);

      assertThat(
              authEnabled
                  .http()
                  .with("Content-Type", "application/json")
                  .post("/txn", "{\"then\":[{\"put\":\"a\",\"value\":\"1\"}]}")
                  .status())
          .isEqualTo(401);
    }
  }

  @Test
  void keysAndValuesAreSubjectToEtcdRequestLimit() {
    int limit = 3 << 19;
    String body =
        "{\"then\":[{\"put\":\"l1\",\"value\":\"%s\"},{\"put\":\"l2\",\"value\":\"%s\"}]}";
    String half = "x".repeat(limit / 2 - 2);

    var over = transact(body.formatted(half, half + "x"));

    assertThat(over.status()).isEqualTo(413);
    assertThat(over.json().path("limit").asInt()).isEqualTo(limit);
    assertThat(valueOf("l1")).isNull();
    assertThat(transact(body.formatted(half, half)).status()).isEqualTo(200);
  }
}
