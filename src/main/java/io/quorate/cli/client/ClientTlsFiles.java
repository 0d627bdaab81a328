package io.quorate.cli.client;

import io.quorate.security.tls.CertificateChainAndKey;
import io.quorate.security.tls.Pem;
import io.quorate.security.tls.TlsManagers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Supplies the TLS context for each new connection of a command, and rebuilds it if a file has
 * changed. Unusable files, such as those of a half-finished renewal, leave the last context in use.
 *
 * <p>Thread-safe.
 */
final class ClientTlsFiles implements Supplier<SSLContext> {
  private final @Nullable PemFile trusted;
  private final @Nullable PemFile certificate;
  private final @Nullable PemFile key;
  private SSLContext context;

  /** The expiry of the certificate in use, until it is reported. */
  private Instant warnAt = Instant.MAX;

  /**
   * @throws CliException if the files are unusable
   */
  ClientTlsFiles(@Nullable String trusted, @Nullable String certificate, @Nullable String key) {
    this.certificate = certificate == null ? null : new PemFile(certificate);
    this.key = key == null ? null : new PemFile(key);
    this.trusted = trusted == null ? null : new PemFile(trusted);
    context = load();
  }

  @Override
  public synchronized SSLContext get() {
    boolean hasChanged = false;
    for (PemFile file : Arrays.asList(trusted, certificate, key)) {
      hasChanged |= file != null && file.reread();
    }
    if (hasChanged) {
      try {
        context = load();
      } catch (CliException e) {
        System.err.println("quorate: ignoring the changed TLS files: " + e.getMessage());
      }
    }
    if (Instant.now().isAfter(warnAt)) {
      System.err.println(
          "quorate: the TLS client certificate expired at "
              + warnAt
              + "; renew the files in QUORATE_CERTIFICATE and QUORATE_KEY");
      warnAt = Instant.MAX;
    }
    return context;
  }

  private SSLContext load() {
    try {
      TrustManager trust =
          trusted == null ? null : TlsManagers.trustManager(trusted.parse(Pem::certificates));
      if (certificate == null || key == null) {
        return TlsManagers.context(null, trust);
      }
      List<X509Certificate> certificates = certificate.parse(Pem::certificates);
      Optional<CertificateChainAndKey> identity =
          key.parse(pem -> CertificateChainAndKey.find(certificates, pem));
      if (identity.isEmpty()) {
        throw CliException.failed(key.path + " is not the private key of " + certificate.path);
      }
      KeyManager keys = TlsManagers.keyManager(identity.get(), "client");
      warnAt = identity.get().chain().getFirst().getNotAfter().toInstant();
      return TlsManagers.context(keys, trust);
    } catch (IOException | GeneralSecurityException e) {
      throw CliException.failed(
          "cannot load the files in QUORATE_TRUSTED, QUORATE_CERTIFICATE and QUORATE_KEY: "
              + e.getMessage());
    }
  }

  private interface PemParser<T> {
    /**
     * @throws IOException with a message that says what the file lacks
     */
    T parse(byte[] pem) throws IOException, GeneralSecurityException;
  }

  /** A file and its last readable content. */
  private static final class PemFile {
    private final Path path;
    private byte[] content;

    PemFile(String name) {
      path = ConnectionSettings.expandHome(name);
      try {
        content = Files.readAllBytes(path);
      } catch (IOException e) {
        throw CliException.failed(path + " cannot be read: " + CliException.reason(e));
      }
    }

    /** Returns whether the content has changed. A second read of a pipe could block. */
    boolean reread() {
      try {
        byte[] latest = Files.isRegularFile(path) ? Files.readAllBytes(path) : content;
        if (latest.length == 0 || Arrays.equals(latest, content)) {
          return false;
        }
        content = latest;
        return true;
      } catch (IOException e) {
        return false;
      }
    }

    <T> T parse(PemParser<T> parser) throws GeneralSecurityException {
      try {
        return parser.parse(content);
      } catch (IOException e) {
        throw CliException.failed(path + " " + e.getMessage());
      }
    }
  }
}
