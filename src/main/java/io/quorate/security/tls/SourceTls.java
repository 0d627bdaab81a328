package io.quorate.security.tls;

import io.quorate.security.logging.RejectionLog;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * TLS towards the source of a mirror or migration. It uses the files that the operator named;
 * without them, this member's CAs and certificate; and without those, the JDK's CAs.
 *
 * <p>Each connection uses the current files and this member's CRL, and resumes no session.
 * Thread-safe.
 */
public final class SourceTls {
  private static final int MAX_FILE_BYTES = 1 << 20;

  private final Optional<ReloadingCredentials> member;
  private final TlsConnections connections;
  private final String trusted;
  private final String certificate;
  private final String key;
  private final boolean presentsCertificate;
  private final RejectionLog rejectionLog = new RejectionLog();

  // From the named files when they were last usable; null if none is named. Guarded by this.
  private @Nullable X509TrustManager namedTrust;
  private @Nullable KeyManager namedKeys;

  private SourceTls(
      Optional<ReloadingCredentials> member,
      String trusted,
      String certificate,
      String key,
      boolean presentsCertificate) {
    this.member = member;
    this.connections =
        member.map(own -> new TlsConnections(own.connections())).orElseGet(TlsConnections::new);
    this.trusted = trusted;
    this.certificate = certificate;
    this.key = key;
    this.presentsCertificate = presentsCertificate;
  }

  public static SourceTls of(ReloadingCredentials member) {
    return new SourceTls(Optional.of(member), "", "", "", true);
  }

  /**
   * Prefers the PEM files whose paths are not empty.
   *
   * @throws IOException with a message that names the file and the problem
   */
  public static SourceTls withFiles(
      Optional<ReloadingCredentials> member, String trusted, String certificate, String key)
      throws IOException {
    var tls = new SourceTls(member, trusted, certificate, key, true);
    tls.load();
    return tls;
  }

  /** Trusts the same servers as {@link #withFiles}, but presents no client certificate. */
  public static SourceTls withoutCertificate(Optional<ReloadingCredentials> member, String trusted)
      throws IOException {
    var tls = new SourceTls(member, trusted, "", "", false);
    tls.load();
    return tls;
  }

  /** The caller must register its connections with {@link #connections}. */
  public SSLContext context() {
    return new SwitchingSslContext(() -> newContext(null));
  }

  public TlsConnections connections() {
    return connections;
  }

  /**
   * Returns a context for the JDK's HTTP client, which does not expose its connections. It also
   * trusts the JDK's CAs, for a source behind a public load balancer.
   *
   * @param pool closed once the certificate of any of its servers is revoked
   */
  public SSLContext httpContext(Closeable pool) {
    return new SwitchingSslContext(() -> newContext(pool));
  }

  /**
   * Upgrades a connection to TLS, and verifies that the server is {@code host}.
   *
   * @param socket a connected socket; closed together with the returned one
   */
  public Socket upgrade(Socket socket, String host) throws IOException {
    var secured =
        (SSLSocket)
            newContext(null).getSocketFactory().createSocket(socket, host, socket.getPort(), true);
    SSLParameters parameters = secured.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    secured.setSSLParameters(parameters);
    secured.startHandshake();
    connections.add(socket, secured.getSession(), TlsConnections.Peer.SERVER, host, socket);
    return secured;
  }

  private synchronized SSLContext newContext(@Nullable Closeable httpPool) {
    try {
      load();
    } catch (IOException e) {
      rejectionLog.log(
          "Rejected changed TLS files for the source and kept the previous ones: error={}",
          String.valueOf(e.getMessage()));
    }
    Optional<LoadedCredentials> own = member.map(ReloadingCredentials::current);
    // A server-only certificate would fail the handshake even with a source that requires none.
    KeyManager keys =
        namedKeys != null
            ? namedKeys
            : own.filter(LoadedCredentials::allowsClientAuth)
                .map(LoadedCredentials::keys)
                .orElse(null);
    X509TrustManager trust =
        namedTrust != null
            ? namedTrust
            : own.map(LoadedCredentials::trust).orElseGet(TlsManagers::defaultTrustManager);
    connections.trust(trust);
    return TlsManagers.context(
        presentsCertificate ? keys : null, new SourceTrustManager(trust, connections, httpPool));
  }

  private synchronized void load() throws IOException {
    try {
      if (!trusted.isEmpty()) {
        namedTrust =
            LoadedCredentials.withFileName(
                Path.of(trusted), () -> TlsManagers.trustManager(Pem.certificates(read(trusted))));
      }
      if (!certificate.isEmpty()) {
        List<X509Certificate> chain =
            LoadedCredentials.withFileName(
                Path.of(certificate), () -> Pem.certificates(read(certificate)));
        CertificateChainAndKey pair =
            LoadedCredentials.withFileName(
                    Path.of(key), () -> CertificateChainAndKey.find(chain, read(key)))
                .orElseThrow(() -> new IOException(key + " is not the key of " + certificate));
        namedKeys = TlsManagers.keyManager(pair, "client");
      }
    } catch (GeneralSecurityException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /** The path comes from a request, and may name a device or a huge file. */
  private static byte[] read(String path) throws IOException {
    Path file = Path.of(path);
    if (!Files.isRegularFile(file) || !Files.isReadable(file)) {
      throw new IOException("is not a readable file");
    }
    try (InputStream in = Files.newInputStream(file)) {
      return in.readNBytes(MAX_FILE_BYTES);
    }
  }

  /** The JDK verifies the host name itself, because this is no {@code X509ExtendedTrustManager}. */
  private record SourceTrustManager(
      X509TrustManager configured, TlsConnections connections, @Nullable Closeable httpPool)
      implements X509TrustManager {
    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      connections.validate(chain, () -> validateChain(chain, type));
      if (httpPool != null) {
        connections.addPool(List.of(chain), httpPool);
      }
    }

    private void validateChain(X509Certificate[] chain, String type) throws CertificateException {
      try {
        configured.checkServerTrusted(chain, type);
      } catch (CertificateException e) {
        if (httpPool == null) {
          throw e;
        }
        TlsManagers.defaultTrustManager().checkServerTrusted(chain, type);
      }
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      throw new CertificateException("this trust manager verifies only server certificates");
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return configured.getAcceptedIssuers();
    }
  }
}
