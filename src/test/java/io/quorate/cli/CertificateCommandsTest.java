package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;

import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.CliException;
import io.quorate.cli.client.ConnectionSettings;
import io.quorate.cli.init.CertificateAuthority;
import io.quorate.config.TlsFiles;
import io.quorate.protocol.http.WebServer;
import io.quorate.security.tls.Pem;
import io.quorate.security.tls.ReloadingCredentials;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

class CertificateCommandsTest {
  @TempDir Path directory;

  private record Result(int status, String out, String err) {}

  private static Result run(String... arguments) {
    var out = new ByteArrayOutputStream();
    var err = new StringWriter();
    CommandLine line =
        Cli.commandLine(mock(OfflineCommands.class), out).setErr(new PrintWriter(err, true));
    int status = line.execute(arguments);
    return new Result(status, out.toString(StandardCharsets.UTF_8), err.toString());
  }

  private X509Certificate read(String name) throws IOException {
    return Pem.certificates(Files.readAllBytes(directory.resolve(name))).get(0);
  }

  @Test
  void caIsCreatedOnceAndSignsLaterCertificates() throws Exception {
    String tls = directory.toString();
    Result first = run("certificates", tls, "--member", "node1.example,10.0.0.1,::1");
    assertThat(first.err()).isEmpty();
    X509Certificate ca = read("authority.crt");

    assertThat(run("certificates", tls, "--client", "web", "--days", "30").status()).isZero();

    assertThat(read("authority.crt")).isEqualTo(ca);
    X509Certificate member = read("node1.example.crt");
    member.verify(ca.getPublicKey());
    assertThat(member.getSubjectAlternativeNames())
        .extracting(name -> String.valueOf(name.get(1)))
        .containsExactly("node1.example", "10.0.0.1", "0:0:0:0:0:0:0:1");
    X509Certificate client = read("web.crt");
    client.verify(ca.getPublicKey());
    assertThat(client.getIssuerX500Principal()).isEqualTo(ca.getSubjectX500Principal());
    X509Certificate otherCa = CertificateAuthority.create().credentials().chain().getFirst();
    assertThat(otherCa.getSubjectX500Principal()).isNotEqualTo(ca.getSubjectX500Principal());
    assertThat(client.getSubjectX500Principal().getName()).isEqualTo("CN=web");
    assertThat(client.getExtendedKeyUsage()).containsExactly("1.3.6.1.5.5.7.3.2");
    for (String key : List.of("authority.key", "node1.example.key", "web.key")) {
      assertThat(Files.getPosixFilePermissions(directory.resolve(key)))
          .isEqualTo(PosixFilePermissions.fromString("rw-------"));
      assertHasLayoutThatRingAccepts(key);
    }
    try (var files = Files.list(directory)) {
      assertThat(files).hasSize(6);
    }
  }

  /** OpenSSL's PKCS#8 for P-256: the version, the curve, the scalar, then the public point. */
  private void assertHasLayoutThatRingAccepts(String keyFile) throws IOException {
    String base64 = Files.readString(directory.resolve(keyFile)).replaceAll("-----.*-----", "");
    byte[] publicKey = read(keyFile.replace(".key", ".crt")).getPublicKey().getEncoded();
    String point = HexFormat.of().formatHex(publicKey, publicKey.length - 65, publicKey.length);
    assertThat(HexFormat.of().formatHex(Base64.getMimeDecoder().decode(base64)))
        .matches(
            "308187020100301306072a8648ce3d020106082a8648ce3d030107046d306b0201010420.{64}a144034200"
                + point);
  }

  @Test
  @Tag("campaign")
  void cliAuthenticatesWithGeneratedCertificates() throws Exception {
    run("certificates", directory.toString(), "--member", "localhost", "--client", "web");
    var files =
        new TlsFiles(
            directory.resolve("localhost.crt"),
            directory.resolve("localhost.key"),
            directory.resolve("authority.crt"));
    try (ReloadingCredentials credentials = ReloadingCredentials.open(files);
        WebServer server = WebServer.startWithCertificates(credentials)) {
      ConnectionSettings settings =
          ConnectionSettings.of(
              "https://localhost:" + server.port,
              null,
              Map.of(
                  "QUORATE_TRUSTED", directory.resolve("authority.crt").toString(),
                  "QUORATE_CERTIFICATE", directory.resolve("web.crt").toString(),
                  "QUORATE_KEY", directory.resolve("web.key").toString()),
              Map.of());
      var client = new CliClient(settings);

      client.send(CliClient.Request.znode("PUT", "/own", "acl", "creator"));

      assertThat(
              client.send(CliClient.Request.znode("GET", "/own", "view", "acl")).json().toString())
          .contains("\"CN=web\"");
    }
  }

  @Test
  void unsafeOrReservedNamesAreRejected() {
    for (List<String> invalid :
        List.of(
            List.of("--member", "node1,../node2"),
            List.of("--member", ""),
            List.of("--member", "node_1"),
            List.of("--member", "no*de.example"),
            List.of("--member", "10.0.0.256"),
            List.of("--member", "1:2"),
            List.of("--client", "web,O=Admins"),
            List.of("--client", "authority"),
            List.of("--client", "a/b"))) {
      Result rejected = run("certificates", directory.toString(), invalid.get(0), invalid.get(1));
      assertThat(rejected.status()).as(invalid.toString()).isEqualTo(CliException.EXIT_FAILED);
    }
    assertThat(directory).isEmptyDirectory();
  }
}
