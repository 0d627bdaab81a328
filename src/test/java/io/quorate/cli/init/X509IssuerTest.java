package io.quorate.cli.init;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.security.tls.CertificateChainAndKey;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Security;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class X509IssuerTest {
  private static final String SUBJECT_KEY_ID = "2.5.29.14";
  private static final String KEY_USAGE = "2.5.29.15";
  private static final String ALTERNATIVE_NAMES = "2.5.29.17";
  private static final String BASIC_CONSTRAINTS = "2.5.29.19";
  private static final String CRL_NUMBER = "2.5.29.20";
  private static final String AUTHORITY_KEY_ID = "2.5.29.35";
  private static final String EXTENDED_KEY_USAGE = "2.5.29.37";

  @TempDir Path directory;

  @Test
  void certificatesHaveExtensionsOfTheirRole() throws Exception {
    CertificateAuthority ca = CertificateAuthority.create();
    String longHost = "a".repeat(60) + ".cluster.example";
    X509Certificate member = leaf(ca.issueToMember(List.of(longHost, "*.example", "fd00::"), 30));
    X509Certificate client = leaf(ca.issueToClient("web@shop", 30));

    assertThat(ca.certificate().getCriticalExtensionOIDs())
        .containsExactlyInAnyOrder(KEY_USAGE, BASIC_CONSTRAINTS);
    assertThat(member.getNonCriticalExtensionOIDs())
        .containsExactlyInAnyOrder(
            SUBJECT_KEY_ID, AUTHORITY_KEY_ID, EXTENDED_KEY_USAGE, ALTERNATIVE_NAMES);
    assertThat(member.getSubjectX500Principal().getName()).isEqualTo("CN=" + longHost);
    assertThat(member.getSubjectAlternativeNames())
        .containsExactly(
            List.of(2, longHost), List.of(2, "*.example"), List.of(7, "fd00:0:0:0:0:0:0:0"));
    assertThat(client.getNonCriticalExtensionOIDs())
        .containsExactlyInAnyOrder(SUBJECT_KEY_ID, AUTHORITY_KEY_ID, EXTENDED_KEY_USAGE);
    assertThat(client.getSerialNumber()).isPositive().isNotEqualTo(member.getSerialNumber());
    Instant start = client.getNotBefore().toInstant();
    assertThat(start).isBefore(Instant.now().minus(Duration.ofHours(1)));
    assertThat(client.getNotAfter().toInstant()).isEqualTo(start.plus(Duration.ofDays(30)));
    assertThat(Security.getProvider("BC")).isNull();
  }

  @ParameterizedTest
  @CsvSource({"rsa, SHA384withRSA", "ec, SHA384withECDSA"})
  void usersOwnCaSignsCertificatesAndCrls(String kind, String algorithm) throws Exception {
    CertificateAuthority ca = readCa(kind);
    X509Certificate client = leaf(ca.issueToClient("web", 1));
    Map<BigInteger, Instant> revoked = Map.of(client.getSerialNumber(), Instant.now());

    X509CRL crl = X509Issuer.crl(ca, revoked);

    assertThat(ca.hasIssued(client)).isTrue();
    assertThat(client.getSigAlgName()).isEqualTo(algorithm);
    assertThat(client.getIssuerX500Principal().getEncoded())
        .isEqualTo(ca.certificate().getSubjectX500Principal().getEncoded());
    assertThat(ca.hasSigned(crl)).isTrue();
    assertThat(crl.isRevoked(client)).isTrue();
    assertThat(crl.getNextUpdate()).isEqualTo(ca.certificate().getNotAfter());
    assertThat(crl.getExtensionValue(CRL_NUMBER)).isEqualTo(HexFormat.of().parseHex("0403020101"));
    assertThat(crl.getExtensionValue(AUTHORITY_KEY_ID))
        .isNotNull()
        .isEqualTo(client.getExtensionValue(AUTHORITY_KEY_ID));
  }

  private CertificateAuthority readCa(String kind) throws IOException {
    for (String file : List.of(kind + ".crt", kind + ".key")) {
      try (InputStream in = X509IssuerTest.class.getResourceAsStream("/tls/" + file)) {
        Files.copy(in, directory.resolve(file));
      }
    }
    return CertificateAuthority.read(directory, kind);
  }

  private static X509Certificate leaf(CertificateChainAndKey credentials) {
    return credentials.chain().getFirst();
  }
}
