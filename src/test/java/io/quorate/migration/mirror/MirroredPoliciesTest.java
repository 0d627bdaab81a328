package io.quorate.migration.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.WebServer;
import org.junit.jupiter.api.Test;

class MirroredPoliciesTest {
  private static final String MIRROR =
      """
      {"from":"http://127.0.0.1:%d","path":"/app","into":"/copy","user":"%s","policies":%s}
      """;

  private static RawHttpClient operator(WebServer server) {
    return server.http().as("admin:secret").with("Content-Type", "application/json");
  }

  private static int grant(WebServer server, String path, String user) {
    String grants = "{\"grants\":[{\"who\":\"digest:%s:%s\",\"perms\":[\"all\"]}]}";
    return operator(server)
        .put("/policies?path=" + path, grants.formatted(user, WebServer.digest(user + ":pw")))
        .status();
  }

  @Test
  void promotedStandbyHasTheLatestGrants() {
    try (WebServer source = WebServer.start(WebServer.SETTINGS, "--quorate.operators=x509:CN=ops");
        WebServer standby = WebServer.start()) {
      RawHttpClient http = operator(standby);
      grant(source, "/", "withdrawn");
      grant(standby, "/copy/stale", "withdrawn");
      grant(standby, "/own", "local");
      operator(source).put("/znodes/app", "1");
      assertThat(http.post("/mirror", MIRROR.formatted(source.port, "withdrawn:pw", true)).text())
          .contains("not an operator of the source");

      http.post("/mirror", MIRROR.formatted(source.port, "admin:secret", true));
      await().until(() -> http.get("/znodes/copy").text(), "1"::equals);
      assertThat(standby.http().get("/znodes/copy").status()).isEqualTo(401);
      assertThat(grant(standby, "/copy", "local")).isEqualTo(409);
      assertThat(http.delete("/policies?path=/copy").status()).isEqualTo(409);
      http.post("/mirror/resync", "");
      grant(source, "/app", "successor");
      long zxid = source.member.coordinator().state().zxid();
      await().until(() -> Long.decode(http.get("/mirror").json().path("zxid").asString()) >= zxid);
      http.post("/mirror/promote", "");

      assertThat(standby.http().as("successor:pw").get("/znodes/copy").text()).isEqualTo("1");
      assertThat(http.get("/policies").text()).contains("/own").doesNotContain("withdrawn");
      assertThat(grant(standby, "/copy", "local")).isEqualTo(200);
    }
  }

  @Test
  void resyncAddsPoliciesToAnExistingMirror() {
    try (WebServer source = WebServer.start();
        WebServer standby = WebServer.start()) {
      RawHttpClient http = operator(standby);
      grant(source, "/app", "successor");
      grant(standby, "/copy", "withdrawn");
      operator(source).put("/znodes/app", "1");
      http.post("/mirror", MIRROR.formatted(source.port, "admin:secret", false));
      await().until(() -> http.get("/znodes/copy").text(), "1"::equals);

      assertThat(http.post("/mirror/resync?add-policies=true", "").status()).isEqualTo(202);

      assertThat(grant(standby, "/copy", "local")).isEqualTo(409);
      await()
          .until(() -> standby.http().as("successor:pw").get("/znodes/copy").text(), "1"::equals);
      assertThat(http.get("/policies").text()).doesNotContain("withdrawn");
    }
  }
}
