package io.quorate.client.internal.support;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.KeyStore.PrivateKeyEntry;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/**
 * Parses PEM files, for which Java 21 has no API, and accepts the same forms as the server. Throws
 * an {@link IllegalArgumentException} that names the unusable file.
 */
public final class PemFiles {
  private static final char[] NO_PASSWORD = new char[0];
  private static final Pattern BLOCK =
      Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----(.*?)-----END", Pattern.DOTALL);

  /** A line that starts with {@code #}, possibly after a byte order mark. */
  private static final Pattern COMMENT =
      Pattern.compile("^[ \\t\\xef\\xbb\\xbf\\xfe\\xff]*#.*", Pattern.MULTILINE);

  private static final byte[] VERSION_0 = {2, 1, 0};
  private static final byte OCTET_STRING = 0x04;
  private static final byte SEQUENCE = 0x30;

  private final Map<Path, byte[]> contents;

  public PemFiles(Map<Path, byte[]> contents) {
    this.contents = contents;
  }

  public static SSLContext sslContext(
      Optional<List<X509Certificate>> trusted, Optional<PrivateKeyEntry> identity) {
    try {
      KeyStore authorities = emptyStore();
      for (X509Certificate authority : trusted.orElse(List.of())) {
        authorities.setCertificateEntry("ca" + authorities.size(), authority);
      }
      var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(trusted.isPresent() ? authorities : null);

      KeyStore own = emptyStore();
      if (identity.isPresent()) {
        own.setEntry("client", identity.get(), new KeyStore.PasswordProtection(NO_PASSWORD));
      }
      var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
      keys.init(own, NO_PASSWORD);

      SSLContext context = SSLContext.getInstance("TLS");
      context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
      return context;
    } catch (IOException | GeneralSecurityException e) {
      throw new IllegalArgumentException("cannot use the TLS files: " + e.getMessage(), e);
    }
  }

  private static KeyStore emptyStore() throws IOException, GeneralSecurityException {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, NO_PASSWORD);
    return store;
  }

  /** Rejects a half-written bundle, whose first certificates are valid. */
  public void requireComplete(Path file) {
    String text = text(file);
    if (text.lastIndexOf("-----BEGIN") > text.lastIndexOf("-----END")) {
      throw new IllegalArgumentException(file + " is truncated");
    }
  }

  public List<X509Certificate> certificates(Path file) {
    var certificates = new ArrayList<X509Certificate>();
    for (MatchResult block :
        blocks(
            file, "CERTIFICATE", "has no PEM certificate; expected -----BEGIN CERTIFICATE-----")) {
      try {
        var der = new ByteArrayInputStream(Base64.getMimeDecoder().decode(block.group(2)));
        certificates.add(
            (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(der));
      } catch (CertificateException | IllegalArgumentException e) {
        throw new IllegalArgumentException(file + " has a corrupt certificate", e);
      }
    }
    return certificates;
  }

  /** Finds the key's certificate at any position, because Windows exports list the CAs first. */
  public PrivateKeyEntry identity(Path certificateFile, Path keyFile) {
    List<X509Certificate> certificates = certificates(certificateFile);
    MatchResult block =
        blocks(
                keyFile,
                "(RSA |EC |ENCRYPTED )?PRIVATE KEY",
                "has no unencrypted PKCS#8 key, nor one in PKCS#1 or SEC 1")
            .getFirst();
    if (block.group(1).startsWith("ENCRYPTED") || block.group(2).contains("4,ENCRYPTED")) {
      throw new IllegalArgumentException(
          keyFile + " has an encrypted key; decrypt it with: openssl pkey -in OLD -out NEW");
    }
    var mismatch =
        new IllegalArgumentException(keyFile + " is not the private key of " + certificateFile);
    for (X509Certificate candidate : certificates) {
      PublicKey publicKey = candidate.getPublicKey();
      try {
        byte[] der = Base64.getMimeDecoder().decode(block.group(2));
        var spec =
            new PKCS8EncodedKeySpec(
                block.group(1).equals("PRIVATE KEY") ? der : pkcs8(der, publicKey));
        PrivateKey key = KeyFactory.getInstance(publicKey.getAlgorithm()).generatePrivate(spec);
        if (isPair(key, publicKey)) {
          return new PrivateKeyEntry(key, chain(candidate, certificates));
        }
      } catch (GeneralSecurityException | IllegalArgumentException e) {
        mismatch.addSuppressed(e);
      }
    }
    throw mismatch;
  }

  private static X509Certificate[] chain(X509Certificate leaf, List<X509Certificate> candidates) {
    var chain = new ArrayList<X509Certificate>();
    Optional<X509Certificate> next = Optional.of(leaf);
    while (next.isPresent()) {
      chain.add(next.get());
      var issuer = next.get().getIssuerX500Principal();
      next =
          candidates.stream()
              .filter(
                  each -> !chain.contains(each) && each.getSubjectX500Principal().equals(issuer))
              .findFirst();
    }
    return chain.toArray(X509Certificate[]::new);
  }

  /**
   * Wraps a PKCS#1 or SEC 1 key in PKCS#8 (RFC 5208, section 5). The algorithm identifier is the
   * first element of the encoded public key, and shorter than 128 bytes for RSA and named curves.
   */
  private static byte[] pkcs8(byte[] key, PublicKey publicKey) {
    byte[] info = publicKey.getEncoded();
    int start = info[1] < 0 ? 2 + (info[1] & 0x7f) : 2;
    int length = 2 + (info[start + 1] & 0x7f);
    byte[] octets = derElement(OCTET_STRING, key);
    ByteBuffer fields = ByteBuffer.allocate(VERSION_0.length + length + octets.length);
    return derElement(SEQUENCE, fields.put(VERSION_0).put(info, start, length).put(octets).array());
  }

  private static byte[] derElement(byte tag, byte[] value) {
    int extraBytes = value.length < 0x80 ? 0 : value.length < 0x100 ? 1 : 2;
    ByteBuffer element = ByteBuffer.allocate(2 + extraBytes + value.length);
    element.put(tag).put((byte) (extraBytes == 0 ? value.length : 0x80 | extraBytes));
    for (int i = extraBytes - 1; i >= 0; i--) {
      element.put((byte) (value.length >> (8 * i)));
    }
    return element.put(value).array();
  }

  private static boolean isPair(PrivateKey key, PublicKey publicKey)
      throws GeneralSecurityException {
    var signature =
        Signature.getInstance(
            switch (key.getAlgorithm()) {
              case "EC" -> "SHA256withECDSA";
              case "RSA" -> "SHA256withRSA";
              default -> key.getAlgorithm();
            });
    signature.initSign(key);
    signature.update((byte) 0);
    byte[] signed = signature.sign();
    signature.initVerify(publicKey);
    signature.update((byte) 0);
    return signature.verify(signed);
  }

  private List<MatchResult> blocks(Path file, String labelPattern, String ifMissing) {
    String text = text(file);
    List<MatchResult> blocks =
        BLOCK
            .matcher(text)
            .results()
            .filter(block -> block.group(1).matches(labelPattern))
            .toList();
    if (!blocks.isEmpty()) {
      return blocks;
    }
    if (text.startsWith("0") || text.startsWith("\u00fe\u00ed")) { // DER or JKS
      throw new IllegalArgumentException(
          file
              + " is a binary file, not PEM; convert a Java or Windows key store with: openssl pkcs12"
              + " -in STORE -nodes -out NEW; for JKS, first run: keytool -importkeystore"
              + " -srckeystore OLD -destkeystore STORE -deststoretype pkcs12");
    }
    throw new IllegalArgumentException(file + " " + ifMissing);
  }

  /** Also reads UTF-16, and the escaped line breaks of text that has passed through JSON. */
  private String text(Path file) {
    String text =
        new String(contents.get(file), StandardCharsets.ISO_8859_1)
            .replace("\0", "")
            .replace("\\r", "")
            .replace("\\n", "\n");
    return COMMENT.matcher(text).replaceAll("");
  }
}
