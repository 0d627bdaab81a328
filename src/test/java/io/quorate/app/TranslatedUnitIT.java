package io.quorate.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.quorate.cli.etcd.EtcdSettingsFile;
import io.quorate.cli.etcd.EtcdSettingsReader;
import io.quorate.cli.etcd.EtcdTranslator;
import io.quorate.member.NewClusterDirectory;
import io.quorate.security.tls.ReloadingCredentials;
import io.quorate.state.apply.OfflineMigration;
import io.quorate.storage.encryption.Encryption;
import io.quorate.testing.EtcdGateway;
import io.quorate.testing.MemberProcess;
import io.quorate.testing.TestCertificateAuthority;
import io.quorate.testing.Waits;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts the member that a systemd unit translates to, and checks which clients it admits. */
@Tag("campaign")
class TranslatedUnitIT {
  private final int etcdPort = MemberProcess.freePort();
  private final int httpPort = MemberProcess.freePort();

  @TempDir Path dir;

  @Test
  void flagsInEnvironmentFileKeepOutClientsWithoutCertificate() throws Exception {
    var ca = new TestCertificateAuthority("etcd");
    var files = ca.files(dir, ca.issue("CN=member", Duration.ofDays(90)));
    // As after an offline migration, which must leave the limits to the configuration.
    NewClusterDirectory.createKeepingRevisions(
        dir.resolve("data"), 1, OfflineMigration.initialState(), Encryption.NONE);
    List<String> options =
        List.of(
            "--spring.config.additional-location=" + translate(),
            "--quorate.etcd.port=" + etcdPort);

    try (var member = MemberProcess.start(dir.resolve("data"), httpPort, options);
        var credentials = ReloadingCredentials.open(files)) {
      SSLContext certified = SSLContext.getInstance("TLS");
      certified.init(
          new KeyManager[] {credentials.keyManager()},
          new TrustManager[] {credentials.trustManager()},
          null);

      await()
          .atMost(Duration.ofMinutes(2))
          .pollInterval(Waits.SLOW_POLL)
          .ignoreExceptionsInstanceOf(IOException.class)
          .failFast(() -> assertThat(member.isAlive()).as(member::output).isTrue())
          .until(() -> put(certified, etcdPort, 1) == 200);
      await("rejection above max-request-bytes")
          .pollInterval(Waits.SLOW_POLL)
          .until(() -> put(certified, etcdPort, 5_000) == 400);
      for (int port : List.of(etcdPort, httpPort)) {
        assertThatThrownBy(() -> put(ca.clientContext(), port, 1)).isInstanceOf(IOException.class);
      }
    }
  }

  private Path translate() throws IOException {
    String unit =
        """
        [Service]
        WorkingDirectory=%s
        Environment=DAEMON_ARGS=
        EnvironmentFile=/etc/default/etcd
        ExecStart=/usr/bin/etcd $DAEMON_ARGS
        """
            .formatted(dir);
    String variables =
        """
        ETCD_LISTEN_CLIENT_URLS=https://127.0.0.1:%d
        ETCD_CERT_FILE=member.crt
        ETCD_KEY_FILE=member.key
        DAEMON_ARGS="--client-cert-auth --trusted-ca-file=trusted.crt --max-request-bytes=4096"
        """
            .formatted(etcdPort);
    var settings =
        EtcdSettingsReader.read(
            List.of(
                new EtcdSettingsFile("etcd.service", unit),
                new EtcdSettingsFile("etcd", variables)));
    return Files.writeString(
        dir.resolve("translated.yaml"),
        EtcdTranslator.translate(settings, Optional.empty()).toYaml());
  }

  private static int put(SSLContext context, int port, int valueBytes)
      throws IOException, InterruptedException {
    String body =
        "{\"key\":\"YQ==\",\"value\":\"%s\"}".formatted(EtcdGateway.base64("v".repeat(valueBytes)));
    var request =
        HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + port + "/v3/kv/put"))
            .POST(BodyPublishers.ofString(body));
    try (var client = HttpClient.newBuilder().sslContext(context).build()) {
      return client.send(request.build(), BodyHandlers.discarding()).statusCode();
    }
  }
}
