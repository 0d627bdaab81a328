package io.quorate.security.tls;

import io.quorate.storage.files.TextFile;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPrivateKey;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads and writes certificates, CRLs and private keys in PEM format. */
public final class Pem {
  private static final Pattern BLOCK =
      Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----(.*?)-----END \\1-----", Pattern.DOTALL);

  /** A line whose first visible ASCII character is {@code #}. */
  private static final Pattern COMMENT =
      Pattern.compile("^[^!-~\\n]*#.*", Pattern.MULTILINE | Pattern.UNIX_LINES);

  private static final Pattern CRL_BOUNDARY = Pattern.compile("(BEGIN|END).{1,2}X509.{1,2}CRL");

  /**
   * The first bytes of a DER CRL, which do not occur in text: a SEQUENCE within a SEQUENCE that has
   * a long-form length, or else is followed by a version.
   */
  private static final Pattern DER_CRL_START =
      Pattern.compile(
          "\\x30(\\x81.|\\x82..|\\x83...|\\x84....)\\x30|\\x30.\\x30.\\x02\\x01", Pattern.DOTALL);

  /** The header that OpenSSL writes for an encrypted key. */
  private static final String ENCRYPTED = "Proc-Type: 4,ENCRYPTED";

  private static final String BINARY_FILE =
      "is a binary file, not PEM; convert a Java or Windows key store with: openssl pkcs12"
          + " -in STORE -nodes -out NEW; for JKS, first run: keytool -importkeystore"
          + " -srckeystore OLD -destkeystore STORE -deststoretype pkcs12";

  private static final int DER_SEQUENCE = 0x30;

  private Pem() {}

  /** Returns the certificates in file order, at least one. Text outside PEM blocks is ignored. */
  public static List<X509Certificate> certificates(byte[] pem) throws IOException {
    var certificates = new ArrayList<X509Certificate>();
    Matcher block = blocks(pem);
    while (block.find()) {
      if (block.group(1).equals("CERTIFICATE")) {
        try {
          certificates.add(
              (X509Certificate)
                  CertificateFactory.getInstance("X.509")
                      .generateCertificate(new ByteArrayInputStream(der(block))));
        } catch (CertificateException e) {
          throw new IOException("has a certificate that cannot be read: " + e.getMessage(), e);
        }
      }
    }
    if (certificates.isEmpty()) {
      throw missingBlock("certificate", "CERTIFICATE", pem);
    }
    return certificates;
  }

  /**
   * Returns the CRLs of a file, at least one, each in PEM or DER. A damaged one is an error,
   * because skipping it would readmit the certificates that it revokes.
   */
  public static List<X509CRL> crls(byte[] file) throws IOException {
    var crls = new ArrayList<X509CRL>();
    var text = new ByteArrayOutputStream();
    Matcher der = DER_CRL_START.matcher(new String(file, StandardCharsets.ISO_8859_1));
    int position = 0;
    while (der.find(position)) {
      text.write(file, position, der.start() - position);
      var in = new ByteArrayInputStream(file, der.start(), file.length - der.start());
      crls.add(readCrl(in));
      position = file.length - in.available();
    }
    text.write(file, position, file.length - position);
    List<X509CRL> pemCrls = pemCrls(text.toByteArray());
    if (pemCrls.isEmpty() && crls.isEmpty()) {
      throw new IOException(
          "has no CRL; expected DER, or a block that starts with -----BEGIN X509 CRL-----");
    }
    if (pemCrls.isEmpty() && !text.toString(StandardCharsets.ISO_8859_1).isBlank()) {
      throw new IOException("has other data beside its DER CRLs; copy the whole file again");
    }
    crls.addAll(pemCrls);
    return crls;
  }

  private static List<X509CRL> pemCrls(byte[] pem) throws IOException {
    var crls = new ArrayList<X509CRL>();
    Matcher block = blocks(pem);
    while (block.find()) {
      if (block.group(1).equals("X509 CRL") && !block.group(2).contains("-----")) {
        crls.add(readCrl(new ByteArrayInputStream(der(block))));
      }
    }
    if (block.reset().usePattern(CRL_BOUNDARY).results().count() != 2L * crls.size()) {
      throw new IOException("has an incomplete X509 CRL block; copy the whole file again");
    }
    return crls;
  }

  private static X509CRL readCrl(ByteArrayInputStream der) throws IOException {
    try {
      return (X509CRL) CertificateFactory.getInstance("X.509").generateCRL(der);
    } catch (GeneralSecurityException | RuntimeException e) {
      throw new IOException("has a CRL that cannot be read: " + e.getMessage(), e);
    }
  }

  /**
   * Matches the PEM blocks of a file. Text that passed through an environment variable or JSON may
   * have {@code \\n} for each line break. A block that is commented out is skipped, as in OpenSSL.
   */
  private static Matcher blocks(byte[] pem) throws IOException {
    String text = decode(pem).replace("\\r", "").replace("\\n", "\n");
    return BLOCK.matcher(COMMENT.matcher(text).replaceAll(""));
  }

  private static String decode(byte[] pem) throws IOException {
    String text;
    try {
      text = TextFile.readAscii(new ByteArrayInputStream(pem));
    } catch (IOException e) {
      throw new IOException(
          isBinary(pem) ? BINARY_FILE : "has an unsupported encoding: " + e.getMessage(), e);
    }
    // An ASCII block that was appended to UTF-16 decodes as other characters, and would be skipped.
    String bytes = new String(pem, StandardCharsets.ISO_8859_1);
    if (bytes.contains("\0") && bytes.contains("-----BEGIN")) {
      throw new IOException("has both UTF-16 and UTF-8 text; save each part as UTF-8");
    }
    return text;
  }

  /**
   * Returns the first private key of a file. Accepts PKCS#8, and the traditional OpenSSL formats
   * that cert-manager also writes: PKCS#1 for RSA and SEC 1 for elliptic curves.
   *
   * @param algorithm the algorithm of the matching public key
   */
  public static PrivateKey privateKey(byte[] pem, String algorithm) throws IOException {
    Matcher block = blocks(pem);
    while (block.find()) {
      String label = block.group(1);
      if (label.endsWith("PRIVATE KEY")) {
        if (label.startsWith("ENCRYPTED") || block.group(2).contains(ENCRYPTED)) {
          throw new IOException(
              "has an encrypted key, which is not supported; decrypt it with:"
                  + " openssl pkey -in OLD -out NEW");
        }
        try {
          return KeyFactory.getInstance(algorithm)
              .generatePrivate(new PKCS8EncodedKeySpec(pkcs8(label, der(block))));
        } catch (InvalidKeySpecException | IllegalArgumentException e) {
          throw new IOException("has no " + algorithm + " key, which the certificate requires", e);
        } catch (GeneralSecurityException e) {
          throw new IOException("has a key that cannot be read: " + e.getMessage(), e);
        }
      } // skip other blocks, such as curve parameters and certificates
    }
    throw missingBlock("private key", "PRIVATE KEY", pem);
  }

  private static IOException missingBlock(String description, String label, byte[] pem) {
    return new IOException(
        isBinary(pem)
            ? BINARY_FILE
            : "has no %s; expected a block that starts with -----BEGIN %s-----"
                .formatted(description, label));
  }

  /** Recognizes DER, such as Windows' PKCS#12, and Java's JKS, which starts with 0xFEED. */
  private static boolean isBinary(byte[] file) {
    return file.length > 1
        && (file[0] == DER_SEQUENCE || (file[0] == (byte) 0xfe && file[1] == (byte) 0xed));
  }

  private static byte[] pkcs8(String label, byte[] key)
      throws IOException, InvalidKeySpecException {
    return switch (label) {
      case "PRIVATE KEY" -> key;
      case "RSA PRIVATE KEY" -> Pkcs8.fromPkcs1(key);
      case "EC PRIVATE KEY" -> Pkcs8.fromSec1(key);
      default ->
          throw new IOException(
              "has a key of the unsupported type " + label + "; use an RSA or EC key");
    };
  }

  /** Encodes the leaf certificate. */
  public static String encodeCertificate(CertificateChainAndKey credentials) throws IOException {
    try {
      return encode("CERTIFICATE", credentials.chain().getFirst().getEncoded());
    } catch (CertificateException e) {
      throw new IOException("cannot encode the certificate: " + e.getMessage(), e);
    }
  }

  /** Encodes an EC key in PKCS#8. */
  public static String encodeEcKey(CertificateChainAndKey credentials) throws IOException {
    return encode(
        "PRIVATE KEY",
        Pkcs8.withPublicPoint(
            (ECPrivateKey) credentials.key(), credentials.chain().getFirst().getPublicKey()));
  }

  /**
   * @param label {@code CERTIFICATE} or {@code PRIVATE KEY}
   */
  public static String encode(String label, byte[] der) {
    return "-----BEGIN %s-----\n%s\n-----END %s-----\n"
        .formatted(label, Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der), label);
  }

  private static byte[] der(Matcher block) throws IOException {
    try {
      return Base64.getMimeDecoder().decode(block.group(2));
    } catch (IllegalArgumentException e) {
      throw new IOException("is corrupt: " + e.getMessage(), e);
    }
  }
}
