package io.quorate.cli.init;

import io.quorate.cli.client.CliException;
import io.quorate.security.tls.CertificateChainAndKey;
import io.quorate.security.tls.Pem;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/** A private CA. */
public record CertificateAuthority(CertificateChainAndKey credentials) {
  /** The name of the CA's files, without the extension. */
  public static final String NAME = "authority";

  public static final int DEFAULT_VALIDITY_DAYS = 365;
  public static final int MAX_VALIDITY_DAYS = 3_650;

  /** A common name that needs no escaping in a subject or a file name. */
  public static final Pattern CLIENT_NAME = Pattern.compile("[A-Za-z0-9_][A-Za-z0-9 _.@-]*");

  /** Distinguishes an IP address from a host name. */
  public static final Pattern IP =
      Pattern.compile("\\d+\\.\\d+\\.\\d+\\.\\d+|[0-9a-fA-F:]*:[0-9a-fA-F:]*");

  /** A DNS name, possibly with a wildcard (RFC 5280, 4.2.1.6). */
  private static final Pattern DNS_NAME =
      Pattern.compile("(\\*\\.)?[A-Za-z0-9][A-Za-z0-9-]*(\\.[A-Za-z0-9][A-Za-z0-9-]*)*");

  /** Whether a certificate can name this host. */
  public static boolean isValidHost(String host) {
    return IP.matcher(host).matches()
        ? X509Issuer.isIpAddress(host)
        : DNS_NAME.matcher(host).matches();
  }

  public static CertificateAuthority create() throws IOException {
    // A TLS client presents its certificate to any server that trusts a CA of the issuer's name.
    String name = "Quorate authority " + UUID.randomUUID().toString().substring(0, 8);
    return new CertificateAuthority(X509Issuer.ca(name, MAX_VALIDITY_DAYS));
  }

  /** Reads {@code authority.crt} and {@code authority.key}. */
  public static CertificateAuthority read(Path directory) throws IOException {
    return read(directory, NAME);
  }

  static CertificateAuthority read(Path directory, String name) throws IOException {
    byte[] certificate = Files.readAllBytes(directory.resolve(name + ".crt"));
    byte[] key = Files.readAllBytes(directory.resolve(name + ".key"));
    try {
      return new CertificateAuthority(
          CertificateChainAndKey.find(Pem.certificates(certificate), key)
              .orElseThrow(() -> new IOException("has a key that does not match its certificate")));
    } catch (IOException | GeneralSecurityException e) {
      throw new IOException("the CA in " + directory + " " + e.getMessage(), e);
    }
  }

  X509Certificate certificate() {
    return credentials.chain().getFirst();
  }

  /** Fails if the CA has expired, and warns if it expires before a new certificate's last day. */
  public void checkValidity(int days, String remedy, Consumer<String> warnings) {
    Instant expiry = certificate().getNotAfter().toInstant();
    if (expiry.isBefore(Instant.now())) {
      throw CliException.failed(
          "the CA expired at %s, so its certificates would be rejected; %s"
              .formatted(expiry, remedy));
    }
    if (expiry.isBefore(Instant.now().plus(Duration.ofDays(days - 1L)))) {
      warnings.accept(
          "the CA expires at %s, before the new certificates; %s".formatted(expiry, remedy));
    }
  }

  boolean hasIssued(X509Certificate issued) {
    try {
      issued.verify(certificate().getPublicKey());
      return true;
    } catch (GeneralSecurityException e) {
      return false;
    }
  }

  boolean hasSigned(X509CRL crl) {
    try {
      crl.verify(certificate().getPublicKey());
      return true;
    } catch (GeneralSecurityException e) {
      return false;
    }
  }

  /** Issues a certificate for TLS servers and clients, whose subject is the first host. */
  public CertificateChainAndKey issueToMember(List<String> hosts, int days) throws IOException {
    return X509Issuer.leaf(this, hosts.getFirst(), hosts, days);
  }

  public CertificateChainAndKey issueToClient(String name, int days) throws IOException {
    return X509Issuer.leaf(this, name, List.of(), days);
  }

  /** Encodes a PKCS #12 key store with these entries by alias. */
  static byte[] pkcs12(Map<String, CertificateChainAndKey> entries, String password)
      throws IOException {
    try {
      KeyStore store = KeyStore.getInstance("PKCS12");
      store.load(null, null);
      for (Map.Entry<String, CertificateChainAndKey> entry : entries.entrySet()) {
        store.setKeyEntry(
            entry.getKey(),
            entry.getValue().key(),
            password.toCharArray(),
            entry.getValue().chain().toArray(Certificate[]::new));
      }
      var out = new ByteArrayOutputStream();
      store.store(out, password.toCharArray());
      return out.toByteArray();
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot create the key store: " + e.getMessage(), e);
    }
  }
}
