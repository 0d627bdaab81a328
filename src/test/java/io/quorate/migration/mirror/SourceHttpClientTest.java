package io.quorate.migration.mirror;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.config.TlsFiles;
import io.quorate.security.tls.ReloadingCredentials;
import io.quorate.security.tls.TlsManagers;
import io.quorate.testing.TestCertificateAuthority;
import io.quorate.testing.TlsSessions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SourceHttpClientTest {
  @ParameterizedTest
  @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
  void sourceIsRejectedOnceItsCaIsRemoved(
      String protocol, @TempDir Path directory, @TempDir Path otherDirectory) throws Exception {
    TlsFiles files = filesOfNewCa(directory);
    try (ReloadingCredentials credentials = ReloadingCredentials.open(files)) {
      // Unlike a member, this server keeps its sessions after a reload.
      SSLContext source = TlsManagers.context(credentials.keyManager(), credentials.trustManager());
      SSLSocketFactory mirror = SourceHttpClient.sslContext(credentials).getSocketFactory();
      TlsSessions.handshake(mirror, source, protocol);

      Files.write(files.trusted(), Files.readAllBytes(filesOfNewCa(otherDirectory).trusted()));
      credentials.refresh();

      assertThatThrownBy(() -> TlsSessions.handshake(mirror, source, protocol))
          .isInstanceOf(IOException.class);
    }
  }

  private static TlsFiles filesOfNewCa(Path directory) throws IOException {
    var ca = new TestCertificateAuthority("authority");
    return ca.files(directory, ca.issue("CN=member1", Duration.ofDays(90)));
  }
}
