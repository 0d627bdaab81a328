package io.quorate.cli.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsExchange;
import com.sun.net.httpserver.HttpsParameters;
import com.sun.net.httpserver.HttpsServer;
import io.quorate.client.ClientTlsFiles;
import io.quorate.client.ConnectionState;
import io.quorate.client.Quorate;
import io.quorate.config.TlsFiles;
import io.quorate.security.tls.CertificateChainAndKey;
import io.quorate.security.tls.Pem;
import io.quorate.security.tls.TlsManagers;
import io.quorate.testing.TestCertificateAuthority;
import io.quorate.testing.TlsSessions;
import io.quorate.testing.Waits;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicReference;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ClientTlsFilesTest {
  private static final Duration MONTH = Duration.ofDays(30);

  @TempDir Path directory;

  private final TestCertificateAuthority ca = new TestCertificateAuthority("authority");

  @Test
  void newConnectionsUseLastUsableFiles() throws Exception {
    SSLContext server = server(ca);
    TlsFiles files = ca.files(directory, ca.issue("CN=first", MONTH));
    ClientTlsFiles client = client(files);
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
    ClientTlsFiles client = client(new TlsFiles(files.certificates(), files.key(), pipe));

    ca.write(files, ca.issue("CN=second", MONTH));

    assertThat(subject(client, server(ca))).isEqualTo("CN=second");
  }

  @Test
  void truncatedBundleIsIgnoredWithOneWarning() throws Exception {
    TlsFiles files = ca.files(directory, ca.issue("CN=first", MONTH));
    var warnings = new ArrayList<String>();
    ClientTlsFiles client = client(files).onWarning(warnings::add);
    var other = new TestCertificateAuthority("other");
    String bundle =
        TestCertificateAuthority.pem("CERTIFICATE", other.certificate().getEncoded())
            + Files.readString(files.trusted());

    Files.writeString(files.trusted(), bundle.substring(0, bundle.length() - 100));

    assertThat(subject(client, server(ca))).isEqualTo("CN=first");
    assertThat(subject(client, server(ca))).isEqualTo("CN=first");
    assertThat(warnings).singleElement().asString().endsWith(files.trusted() + " is truncated");
  }

  @Test
  void caThatIsCommentedOutIsNotTrusted() throws Exception {
    TlsFiles files = ca.files(directory, ca.issue("CN=first", MONTH));
    assertThat(subject(client(files), server(ca))).isEqualTo("CN=first");
    X509Certificate other = new TestCertificateAuthority("other").certificate();
    String bundle =
        "\ufeff"
            + Files.readString(files.trusted()).replaceAll("(?m)^", "# ")
            + TestCertificateAuthority.pem("CERTIFICATE", other.getEncoded());

    Files.writeString(files.trusted(), bundle);

    assertThat(Pem.certificates(Files.readAllBytes(files.trusted()))).containsExactly(other);
    assertThatThrownBy(() -> subject(client(files), server(ca))).isInstanceOf(IOException.class);
  }

  /** A PKCS#8 key ends with its PKCS#1 or SEC 1 form, which starts at {@code offset}. */
  @ParameterizedTest
  @CsvSource({"RSA, 2048, 26", "EC, 256, 28"})
  void libraryAcceptsTraditionalKeyAndCaFirstChainInUtf16(String algorithm, String bits, int offset)
      throws Exception {
    Path file = directory.resolve("client.p12");
    String keytool = Path.of(System.getProperty("java.home"), "bin", "keytool").toString();
    var command = new ArrayList<>(List.of(keytool, "-genkeypair", "-keystore", file.toString()));
    command.addAll(List.of("-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC"));
    command.addAll(List.of("-keyalg", algorithm, "-keysize", bits));
    command.addAll(List.of("-dname", "CN=app", "-storepass", "secret"));
    assertThat(new ProcessBuilder(command).start().waitFor()).isZero();
    KeyStore store = KeyStore.getInstance(file.toFile(), "secret".toCharArray());
    byte[] pkcs8 = store.getKey("mykey", "secret".toCharArray()).getEncoded();
    var certificate = (X509Certificate) store.getCertificate("mykey");
    String pem =
        TestCertificateAuthority.pem("CERTIFICATE", ca.certificate().getEncoded())
            + TestCertificateAuthority.pem("CERTIFICATE", certificate.getEncoded())
            + TestCertificateAuthority.pem(
                algorithm + " PRIVATE KEY", Arrays.copyOfRange(pkcs8, offset, pkcs8.length));
    var all =
        Optional.of(Files.writeString(directory.resolve("all.pem"), pem, StandardCharsets.UTF_16));

    assertThat(subject(ClientTlsFiles.ofPem(all, all, all), server(ca, certificate)))
        .isEqualTo("CN=app");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void libraryReplacesPooledConnectionsAndOutlastsRejectedHandshake(boolean isShortLived)
      throws Exception {
    TlsFiles files = ca.files(directory, ca.issue("CN=first", MONTH));
    var lastSubject = new AtomicReference<String>();
    HttpsServer server = startServer(lastSubject);
    var connection =
        Quorate.to("https://127.0.0.1:" + server.getAddress().getPort())
            .tls(files.trusted(), files.certificates(), files.key());
    try (Quorate client = (isShortLived ? connection.shortLived() : connection).connect()) {
      assertThat(lastSubject).hasValue("CN=first");
      Callable<String> ping =
          () -> {
            client.ping(Waits.TIMEOUT);
            return lastSubject.get();
          };

      ca.write(files, ca.issue("CN=second", MONTH));
      await().atMost(Waits.TIMEOUT).until(ping, "CN=second"::equals);

      var other = new TestCertificateAuthority("other");
      other.write(files, other.issue("CN=untrusted", MONTH));
      var third = ca.issue("CN=third", MONTH);
      client.onState(
          state -> {
            if (state == ConnectionState.DISCONNECTED) {
              ca.write(files, third);
            }
          });
      await().atMost(Waits.TIMEOUT).until(ping, "CN=third"::equals);
    } finally {
      server.stop(0);
    }
  }

  private HttpsServer startServer(AtomicReference<String> lastSubject) throws Exception {
    var server = HttpsServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.setHttpsConfigurator(
        new HttpsConfigurator(server(ca)) {
          @Override
          public void configure(HttpsParameters parameters) {
            SSLParameters mutual = getSSLContext().getDefaultSSLParameters();
            mutual.setNeedClientAuth(true);
            parameters.setSSLParameters(mutual);
          }
        });
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            lastSubject.set(
                ((HttpsExchange) exchange).getSSLSession().getPeerPrincipal().getName());
            exchange.sendResponseHeaders(200, 2);
            exchange.getResponseBody().write(new byte[] {'{', '}'});
          }
        });
    server.setExecutor(Thread::startVirtualThread);
    server.start();
    return server;
  }

  private static ClientTlsFiles client(TlsFiles files) {
    Map<String, String> environment =
        Map.of(
            "QUORATE_TRUSTED", files.trusted().toString(),
            "QUORATE_CERTIFICATE", files.certificates().toString(),
            "QUORATE_KEY", files.key().toString());
    return ConnectionSettings.of(null, null, environment, Map.of()).tls().orElseThrow();
  }

  private static SSLContext server(TestCertificateAuthority issuer) throws Exception {
    return server(issuer, issuer.certificate());
  }

  private static SSLContext server(TestCertificateAuthority issuer, X509Certificate trusted)
      throws Exception {
    var issued = issuer.issue("CN=member", MONTH);
    var identity = new CertificateChainAndKey(issued.key(), List.of(issued.certificate()));
    return TlsManagers.context(
        TlsManagers.keyManager(identity, "member"), TlsManagers.trustManager(List.of(trusted)));
  }

  private static String subject(ClientTlsFiles client, SSLContext server) throws Exception {
    return TlsSessions.handshake(client.reload(warning -> {}).getSocketFactory(), server, "TLSv1.3")
        .getPeerPrincipal()
        .getName();
  }
}
