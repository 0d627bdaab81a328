package io.quorate.migration.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.quorate.config.ClientAuthMode;
import io.quorate.migration.etcd.EtcdFollower;
import io.quorate.migration.etcd.GrpcConnector;
import io.quorate.protocol.etcd.EtcdServer;
import io.quorate.protocol.etcd.EtcdTestServer;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.WebServer;
import io.quorate.protocol.http.connection.Https;
import io.quorate.state.ClusterSettings;
import io.quorate.state.EtcdMigration.TlsPaths;
import io.quorate.state.Migration;
import io.quorate.testing.RevocationRig;
import io.quorate.testing.TestServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.json.JsonMapper;

/** Tests that a migration does not publish keys that only client certificates protect. */
class EtcdMigrationAccessHttpTest {
  private TestServer source;
  private RevocationRig tls;

  @BeforeEach
  void setUp(@TempDir Path directory) throws IOException {
    source = TestServer.start();
    tls = new RevocationRig(directory);
  }

  @AfterEach
  void tearDown() throws Exception {
    tls.close();
    source.close();
  }

  @Test
  void openClusterNeedsTheOverride() throws IOException {
    try (var etcd = serve(ClientAuthMode.NEED);
        var target = startTarget(WebServer.SETTINGS)) {
      RawResponse rejected = migrate(etcd, target, "");

      assertThat(rejected.status()).as(rejected.text()).isEqualTo(409);
      assertThat(rejected.code()).isEqualTo("WIDERACCESS");
      assertThat(rejected.text()).contains("world:anyone would gain read access;", "policy on /");
      assertThat(target.member.coordinator().state().migration().isInProgress()).isFalse();
      assertThat(migrate(etcd, target, "?allow-wider-access=group:ops").status()).isEqualTo(409);
      assertThat(migrate(etcd, target, "?allow-wider-access=true").status()).isEqualTo(202);
    }
  }

  @Test
  void closedClusterNeedsNoOverride() throws IOException {
    try (var etcd = serve(ClientAuthMode.NEED);
        var target = startTarget(WebServer.SETTINGS.withAccess(ClusterSettings.Access.CLOSED))) {
      RawResponse response = migrate(etcd, target, "");

      assertThat(response.status()).as(response.text()).isEqualTo(202);
    }
  }

  @Test
  void sourceWithOptionalCertificatesNeedsNoOverride() throws IOException {
    try (var etcd = serve(ClientAuthMode.WANT);
        var target = startTarget(WebServer.SETTINGS)) {
      RawResponse response = migrate(etcd, target, "");

      assertThat(response.status()).as(response.text()).isEqualTo(202);
    }
  }

  @Test
  void probeWithholdsTheMembersOwnCertificate() throws IOException {
    var connector = new GrpcConnector(Optional.of(tls.credentials));
    var overTls = new Migration.Source("", "", true, "", "");
    try (var etcd = serve(ClientAuthMode.NEED);
        var member = connector.open(overTls, TlsPaths.NONE, 0);
        var probe = connector.withoutCertificate().open(overTls, TlsPaths.NONE, 0)) {
      await().ignoreExceptions().until(() -> !member.endpoint(url(etcd)).isAuthEnabled());

      assertThatThrownBy(probe.endpoint(url(etcd))::identify).isInstanceOf(IOException.class);
    }
  }

  @Test
  void certificatesAreRequiredOnlyIfEveryPortRequiresThem() {
    var credentials = Optional.of(tls.credentials);

    assertThat(new Https(credentials, ClientAuthMode.NEED, -1).requiresCertificates()).isTrue();
    assertThat(new Https(credentials, ClientAuthMode.NEED, 80).requiresCertificates()).isFalse();
    assertThat(new Https(credentials, ClientAuthMode.WANT, -1).requiresCertificates()).isFalse();
    assertThat(new Https(Optional.empty(), ClientAuthMode.NEED, -1).requiresCertificates())
        .isFalse();
  }

  private EtcdTestServer serve(ClientAuthMode mode) throws IOException {
    return new EtcdTestServer(source.server.keys(), new EtcdServer.Tls(tls.credentials, mode));
  }

  private static WebServer startTarget(ClusterSettings settings) {
    WebServer target = WebServer.start(settings);
    target.bean(EtcdFollower.class).close(); // the source has no snapshot in etcd's format
    return target;
  }

  private static String url(EtcdTestServer etcd) {
    return "https://127.0.0.1:" + etcd.port();
  }

  /**
   * Repeats the request after a 502, because the client's timeouts are short for a busy machine.
   */
  private RawResponse migrate(EtcdTestServer etcd, WebServer target, String query) {
    String body =
        JsonMapper.shared()
            .writeValueAsString(
                Map.of(
                    "kind", "etcd",
                    "from", url(etcd),
                    "cacert", tls.peerFiles.trusted().toString(),
                    "cert", tls.peerFiles.certificates().toString(),
                    "key", tls.peerFiles.key().toString()));
    var operator = target.http().as("admin:secret").with("Content-Type", "application/json");
    return await()
        .until(
            () -> operator.post("/migration" + query, body), response -> response.status() != 502);
  }
}
