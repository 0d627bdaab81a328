package io.quorate.security.tls;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.testing.TestCertificateAuthority;
import java.io.IOException;
import java.nio.charset.Charset;
import java.security.cert.CertificateEncodingException;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PemTest {
  private final TestCertificateAuthority ca = new TestCertificateAuthority("ca");

  private String certificate() throws CertificateEncodingException {
    return Pem.encode("CERTIFICATE", ca.certificate().getEncoded());
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-16LE", "UTF-16BE"})
  void utf16WithoutBomIsRejectedWithRemedy(String charset) throws Exception {
    byte[] file = certificate().getBytes(Charset.forName(charset));

    assertThatThrownBy(() -> Pem.certificates(file))
        .hasMessageContainingAll("has an unsupported encoding", "save the file as UTF-8");
  }

  /** {@code openssl pkcs12} writes a certificate's name in Latin-1. */
  @Test
  void textOutsideBlocksMayBeLatin1() throws Exception {
    byte[] file = ("friendlyName: Müller\n" + certificate()).getBytes(ISO_8859_1);

    assertThat(Pem.certificates(file)).containsExactly(ca.certificate());
  }

  @Test
  void commentIsRecognizedAtStartOfConcatenatedFile() throws Exception {
    String commentedOut = "\ufeff" + certificate().replaceAll("(?m)^", "# ");

    assertThat(Pem.certificates((certificate() + commentedOut).getBytes(UTF_8))).hasSize(1);
  }

  @Test
  void asciiCrlAppendedToUtf16IsNotSkipped() {
    String crl = Pem.encode("X509 CRL", ca.crl());
    byte[] file = (new String(crl.getBytes(UTF_16), ISO_8859_1) + crl).getBytes(ISO_8859_1);

    assertThatThrownBy(() -> Pem.crls(file)).hasMessageContaining("save each part as UTF-8");
  }

  @Test
  void derCertificateIsNamedAsBinary() {
    assertThatThrownBy(() -> Pem.certificates(ca.certificate().getEncoded()))
        .hasMessageStartingWith("is a binary file, not PEM");
  }

  @ParameterizedTest
  @CsvSource({
    "EC, '', has no EC key",
    "EC, 3000, has no EC key",
    "EC, 30ff, has no EC key",
    "EC, 3006020101040101, has an EC key that does not name its curve",
    "RSA, '', has no RSA key",
    "RSA, 3003020100, has no RSA key",
    "DSA, 3000, has a key of the unsupported type DSA PRIVATE KEY"
  })
  void malformedTraditionalKeyIsRejected(String algorithm, String der, String message) {
    byte[] file =
        Pem.encode(algorithm + " PRIVATE KEY", HexFormat.of().parseHex(der)).getBytes(US_ASCII);

    assertThatThrownBy(() -> Pem.privateKey(file, algorithm))
        .isInstanceOf(IOException.class)
        .hasMessageStartingWith(message);
  }
}
