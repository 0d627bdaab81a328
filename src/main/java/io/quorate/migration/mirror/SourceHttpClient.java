package io.quorate.migration.mirror;

import io.quorate.protocol.http.connection.Https;
import io.quorate.security.tls.ReloadingCredentials;
import io.quorate.security.tls.SwitchingSslContext;
import io.quorate.security.tls.TlsManagers;
import java.net.http.HttpClient;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Component;

/**
 * Provides the HTTP client for source clusters. For HTTPS it trusts the CAs in {@code
 * quorate.tls.trusted}, where clusters keep their private CAs, and the JDK's default CAs, and
 * presents this member's certificate.
 */
@Component
final class SourceHttpClient implements Source.Connector {
  private static final List<String> KEY_TYPES = List.of("EC", "RSA", "RSASSA-PSS", "EdDSA");

  // Object identifiers of extended key usages (RFC 5280).
  private static final String CLIENT_AUTH_USAGE = "1.3.6.1.5.5.7.3.2";
  private static final String ANY_USAGE = "2.5.29.37.0";

  private final Https https;
  private @Nullable HttpClient client;

  SourceHttpClient(Https https) {
    this.https = https;
  }

  @Override
  public SourceCluster source(Mirror mirror) {
    return new SourceCluster(client(), mirror);
  }

  /** Creates the client lazily, because most members never run a mirror. */
  private synchronized HttpClient client() {
    HttpClient httpClient = client;
    if (httpClient == null) {
      HttpClient.Builder builder =
          HttpClient.newBuilder()
              .version(HttpClient.Version.HTTP_1_1)
              .followRedirects(HttpClient.Redirect.NEVER)
              .connectTimeout(SourceCluster.TIMEOUT);
      https.credentials().ifPresent(credentials -> builder.sslContext(sslContext(credentials)));
      httpClient = builder.build();
      client = httpClient;
    }
    return httpClient;
  }

  /** Resumes no TLS session, so each connection validates the source with the current files. */
  static SSLContext sslContext(ReloadingCredentials credentials) {
    return new SwitchingSslContext(() -> newContext(credentials));
  }

  private static SSLContext newContext(ReloadingCredentials credentials) {
    try {
      var factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      factory.init((KeyStore) null);
      var jdk = (X509TrustManager) factory.getTrustManagers()[0];
      X509ExtendedKeyManager keys = credentials.keyManager();
      return TlsManagers.context(
          allowsClientAuth(keys) ? keys : null,
          new CompositeTrustManager(credentials.trustManager(), jdk));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(
          "TLS is not available, although the Java platform requires it", e);
    }
  }

  /** A server-only certificate would fail the handshake even with a source that requires none. */
  private static boolean allowsClientAuth(X509ExtendedKeyManager keys) throws CertificateException {
    String alias = keys.chooseEngineClientAlias(KEY_TYPES.toArray(String[]::new), null, null);
    if (alias == null) {
      return false;
    }
    List<String> usages = keys.getCertificateChain(alias)[0].getExtendedKeyUsage();
    return usages == null || usages.contains(CLIENT_AUTH_USAGE) || usages.contains(ANY_USAGE);
  }

  /**
   * Accepts a server certificate that either trust manager accepts. The JDK verifies the host name
   * itself, because this is not an {@code X509ExtendedTrustManager}.
   */
  private record CompositeTrustManager(X509TrustManager configured, X509TrustManager jdk)
      implements X509TrustManager {
    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      try {
        configured.checkServerTrusted(chain, type);
      } catch (CertificateException e) {
        jdk.checkServerTrusted(chain, type);
      }
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      throw new CertificateException("this trust manager verifies only server certificates");
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }
  }
}
