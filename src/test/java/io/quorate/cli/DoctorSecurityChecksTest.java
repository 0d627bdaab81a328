package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.cli.MockMember.MockResponse;
import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.WebServer;
import io.quorate.security.tls.CrlSummary;
import io.quorate.testing.TestCertificateAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DoctorSecurityChecksTest {
  @Test
  void standbyThatCannotReadEverythingIsAFinding() {
    try (WebServer source = WebServer.start();
        WebServer standby = WebServer.start()) {
      RawHttpClient http = standby.http().with("Content-Type", "application/json");
      http.post("/mirror", "{\"from\":\"http://127.0.0.1:%d\"}".formatted(source.port));
      source.http().as("team:pw").put("/znodes/private?acl=creator", "1");
      http.post("/mirror/resync", "");
      await().until(() -> http.get("/mirror").json().has("problem"));

      assertThat(CliTestBase.runAt("http://127.0.0.1:" + standby.port, "doctor").out())
          .contains("stalled or incomplete", "cannot read all of /");
    }
  }

  @Test
  void differentOperatorsAndStandbyPoliciesAreReported() {
    try (WebServer first = WebServer.start(WebServer.SETTINGS, "--quorate.operators=x509:CN=old");
        WebServer second = WebServer.start(WebServer.SETTINGS, "--quorate.operators=x509:CN=new")) {
      String source = "http://127.0.0.1:" + first.port;
      String standby = "http://127.0.0.1:" + second.port;
      String user = "--user=admin:secret";
      CliTestBase.runAt(source, user, "policy", "/same", "group:a:r", "group:b:r");
      CliTestBase.runAt(standby, user, "policy", "/same", "group:b:r", "group:a:r");
      CliTestBase.runAt(source, user, "policy", "/new", "group:a:r");
      CliTestBase.runAt(standby, user, "policy", "/stale", "group:a:r");
      second
          .http()
          .as("admin:secret")
          .with("Content-Type", "application/json")
          .post(
              "/mirror",
              "{\"from\":\"%s\",\"user\":\"admin:secret\",\"policies\":false}".formatted(source));

      CliTestBase.Result plain = CliTestBase.runAt(standby, user, "doctor");
      assertThat(plain.out()).doesNotContain("differ");
      assertThat(plain.err()).contains("differ from its source's");
      assertThat(CliTestBase.runAt(standby, user, "doctor", "--production").out())
          .contains("differ from its source's at /new, /stale:");
      assertThat(CliTestBase.runAt(source + "," + standby, user, "doctor").out())
          .contains("different operators", "x509:CN=old] on " + source);
    }
  }

  @Test
  void differentRevocationsAreReported(@TempDir Path directory) throws IOException {
    var ca = new TestCertificateAuthority("authority");
    Path crl = directory.resolve("revoked.crl");
    assertThat(CrlSummary.of(Files.write(crl, ca.crl()))).isEqualTo(CrlSummary.NONE);
    Files.write(crl, ca.crl(ca.issue("CN=leaked", Duration.ofDays(1))));
    String facts =
        """
        {"operators":["x509:CN=new"],"revoked":"%s"}
        """
            .formatted(CrlSummary.of(crl));
    String initial =
        "{\"operators\":[\"x509:CN=admin\"],\"revoked\":\"%s\"}".formatted(CrlSummary.NONE);
    try (var current = new MockMember(request -> MockResponse.of(200, facts));
        var stale = new MockMember(request -> MockResponse.of(200, initial))) {
      CliTestBase.Result result = CliTestBase.runAt(current.url() + "," + stale.url(), "doctor");
      assertThat(result.out())
          .contains("[x509:CN=admin] on " + stale.url(), "different certificates (1 with");
    }
  }
}
