package io.quorate.security.tls;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads and writes certificates, CRLs and private keys in PEM format. */
public final class Pem {
  private static final Pattern BLOCK =
      Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----(.*?)-----END \\1-----", Pattern.DOTALL);

  /** A line that starts with {@code #}, possibly after a byte order mark. */
  private static final Pattern COMMENT =
      Pattern.compile("^[ \\t\\xef\\xbb\\xbf\\xfe\\xff]*#.*", Pattern.MULTILINE);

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

  /** DER-encoded PKCS#8 algorithm identifiers, with tags (RFC 8017, A.1; RFC 5480, 2.1.1). */
  private static final byte[] RSA =
      HexFormat.of().parseHex("06092a864886f70d010101" + "0500"); // NULL parameters

  private static final byte[] EC = HexFormat.of().parseHex("06072a8648ce3d0201");

  private static final int INTEGER = 0x02;
  private static final int OCTET_STRING = 0x04;
  private static final int SEQUENCE = 0x30;
  private static final int CURVE = 0xa0;
  private static final int PUBLIC_KEY = 0xa1;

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
   * Matches the PEM blocks of a file. PEM is ASCII, so removing zero bytes makes UTF-16 readable
   * too. Text that passed through an environment variable or JSON may have {@code \\n} for each
   * line break. A block that is commented out is skipped, as in OpenSSL.
   */
  private static Matcher blocks(byte[] pem) {
    String text =
        new String(pem, StandardCharsets.ISO_8859_1)
            .replace("\0", "")
            .replace("\\r", "")
            .replace("\\n", "\n");
    return BLOCK.matcher(COMMENT.matcher(text).replaceAll(""));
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
        } catch (InvalidKeySpecException | BufferUnderflowException | IllegalArgumentException e) {
          throw new IOException("has no " + algorithm + " key, which the certificate requires", e);
        } catch (GeneralSecurityException e) {
          throw new IOException("has a key that cannot be read: " + e.getMessage(), e);
        }
      } // skip other blocks, such as curve parameters and certificates
    }
    throw missingBlock("private key", "PRIVATE KEY", pem);
  }

  /**
   * Creates the error for a missing block. Recognizes binary key stores: Java's JKS, which starts
   * with 0xFEED, and PKCS#12, which Windows uses.
   */
  private static IOException missingBlock(String description, String label, byte[] pem) {
    boolean isKeyStore =
        pem.length > 1 && (pem[0] == SEQUENCE || pem[0] == (byte) 0xfe && pem[1] == (byte) 0xed);
    return new IOException(
        isKeyStore
            ? "is a binary file, not PEM; convert a Java or Windows key store with: openssl pkcs12"
                + " -in STORE -nodes -out NEW; for JKS, first run: keytool -importkeystore"
                + " -srckeystore OLD -destkeystore STORE -deststoretype pkcs12"
            : "has no %s; expected a block that starts with -----BEGIN %s-----"
                .formatted(description, label));
  }

  /** Wraps a PKCS#1 or SEC 1 key in PKCS#8 by adding its algorithm (RFC 5208, section 5). */
  private static byte[] pkcs8(String label, byte[] key) throws IOException {
    byte[] algorithm;
    switch (label) {
      case "PRIVATE KEY" -> {
        return key;
      }
      case "RSA PRIVATE KEY" -> algorithm = RSA;
      case "EC PRIVATE KEY" -> algorithm = concat(EC, curve(key));
      default ->
          throw new IOException(
              "has a key of the unsupported type " + label + "; use an RSA or EC key");
    }
    return privateKeyInfo(algorithm, key);
  }

  private static byte[] privateKeyInfo(byte[] algorithm, byte[] key) {
    return encodeElement(
        SEQUENCE,
        concat(
            encodeElement(INTEGER, new byte[] {0}),
            encodeElement(SEQUENCE, algorithm),
            encodeElement(OCTET_STRING, key)));
  }

  /**
   * Extracts the curve OID, which follows the version and the private key (RFC 5915, section 3).
   */
  private static byte[] curve(byte[] key) throws IOException {
    ByteBuffer parts = readElement(ByteBuffer.wrap(key));
    readElement(parts);
    readElement(parts);
    if (!parts.hasRemaining() || (parts.get(parts.position()) & 0xff) != CURVE) {
      throw new IOException("has an EC key that does not name its curve");
    }
    return remaining(readElement(parts));
  }

  private static byte[] remaining(ByteBuffer in) {
    byte[] bytes = new byte[in.remaining()];
    in.get(bytes);
    return bytes;
  }

  /** Reads one DER element from {@code in} and returns its contents. */
  private static ByteBuffer readElement(ByteBuffer in) {
    in.get(); // skip the tag
    int length = in.get() & 0xff;
    if (length > 0x7f) {
      int bytes = length & 0x7f;
      length = 0;
      for (int i = 0; i < bytes; i++) {
        length = length << 8 | in.get() & 0xff;
      }
    }
    ByteBuffer contents = in.duplicate().limit(in.position() + length);
    in.position(contents.limit());
    return contents;
  }

  private static byte[] encodeElement(int tag, byte[] contents) {
    int length = contents.length;
    byte[] head =
        length < 0x80
            ? new byte[] {(byte) tag, (byte) length}
            : length < 0x100
                ? new byte[] {(byte) tag, (byte) 0x81, (byte) length}
                : new byte[] {(byte) tag, (byte) 0x82, (byte) (length >> 8), (byte) length};
    return concat(head, contents);
  }

  private static byte[] concat(byte[]... parts) {
    var joined = new ByteArrayOutputStream();
    for (byte[] part : parts) {
      joined.writeBytes(part);
    }
    return joined.toByteArray();
  }

  /** Encodes the leaf certificate. */
  public static String encodeCertificate(CertificateChainAndKey credentials) throws IOException {
    try {
      return encode("CERTIFICATE", credentials.chain().getFirst().getEncoded());
    } catch (CertificateException e) {
      throw new IOException("cannot encode the certificate: " + e.getMessage(), e);
    }
  }

  /**
   * Encodes an EC key in PKCS#8 with its public point, as OpenSSL does. The JDK omits that optional
   * field (RFC 5915, section 3), without which Rust's ring rejects the key.
   */
  public static String encodeEcKey(CertificateChainAndKey credentials) {
    ByteBuffer publicKeyInfo =
        readElement(ByteBuffer.wrap(credentials.chain().getFirst().getPublicKey().getEncoded()));
    byte[] algorithm = remaining(readElement(publicKeyInfo));
    ByteBuffer privateKeyInfo = readElement(ByteBuffer.wrap(credentials.key().getEncoded()));
    readElement(privateKeyInfo); // version
    readElement(privateKeyInfo); // algorithm
    ByteBuffer ecKey = readElement(readElement(privateKeyInfo));
    byte[] version = encodeElement(INTEGER, remaining(readElement(ecKey)));
    byte[] scalar = encodeElement(OCTET_STRING, remaining(readElement(ecKey)));
    byte[] point = encodeElement(PUBLIC_KEY, remaining(publicKeyInfo));
    return encode(
        "PRIVATE KEY",
        privateKeyInfo(algorithm, encodeElement(SEQUENCE, concat(version, scalar, point))));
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
