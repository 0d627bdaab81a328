package io.quorate.cli.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.config.TlsFiles;
import io.quorate.security.tls.CertificateChainAndKey;
import io.quorate.security.tls.TlsManagers;
import io.quorate.testing.TestCertificateAuthority;
import io.quorate.testing.TlsSessions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClientTlsFilesTest {
  private static final Duration MONTH = Duration.ofDays(30);

  @TempDir Path directory;

  private final TestCertificateAuthority ca = new TestCertificateAuthority("authority");

  @Test
  void newConnectionsUseLastUsableFiles() throws Exception {
    SSLContext server = server(ca);
    TlsFiles files = ca.files(directory, ca.issue("CN=first", MONTH));
    SSLSocketFactory client = client(files);
    assertThat(subject(client, server)).isEqualTo("CN=first");

    byte[] firstKey = Files.readAllBytes(files.key());
    ca.write(files, ca.issue("CN=second", MONTH));
    byte[] secondKey = Files.readAllBytes(files.key());
    for (byte[] unusable : List.of(firstKey, new byte[0], Arrays.copyOf(secondKey, 60))) {
      Files.write(files.key(), unusable);
      assertThat(subject(client, server)).isEqualTo("CN=first");
    }
    Files.write(files.key(), secondKey);
    assertThat(subject(client, server)).isEqualTo("CN=second");

    Files.delete(files.key());
    assertThat(subject(client, server(ca))).isEqualTo("CN=second");

    var other = new TestCertificateAuthority("other");
    other.write(files, other.issue("CN=third", MONTH));
    assertThat(subject(client, server(other))).isEqualTo("CN=third");
  }

  @Test
  void pipeIsReadOnceWhileOtherFilesAreRenewed() throws Exception {
    TlsFiles files = ca.files(directory, ca.issue("CN=first", MONTH));
    Path pipe = directory.resolve("pipe");
    assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();
    Thread.ofVirtual()
        .start(new FutureTask<>(() -> Files.write(pipe, Files.readAllBytes(files.trusted()))));
    SSLSocketFactory client = client(new TlsFiles(files.certificates(), files.key(), pipe));

    ca.write(files, ca.issue("CN=second", MONTH));

    assertThat(subject(client, server(ca))).isEqualTo("CN=second");
  }

  private static SSLSocketFactory client(TlsFiles files) {
    Map<String, String> environment =
        Map.of(
            "QUORATE_TRUSTED", files.trusted().toString(),
            "QUORATE_CERTIFICATE", files.certificates().toString(),
            "QUORATE_KEY", files.key().toString());
    return ConnectionSettings.of(null, null, environment, Map.of())
        .tls()
        .orElseThrow()
        .getSocketFactory();
  }

  private static SSLContext server(TestCertificateAuthority issuer) throws Exception {
    var issued = issuer.issue("CN=member", MONTH);
    var identity = new CertificateChainAndKey(issued.key(), List.of(issued.certificate()));
    return TlsManagers.context(
        TlsManagers.keyManager(identity, "member"),
        TlsManagers.trustManager(List.of(issuer.certificate())));
  }

  private static String subject(SSLSocketFactory client, SSLContext server) throws Exception {
    return TlsSessions.handshake(client, server, "TLSv1.3").getPeerPrincipal().getName();
  }
}
