package io.quorate.protocol.http.connection;

import io.quorate.config.ClientAuthMode;
import io.quorate.security.tls.ReloadingCredentials;
import java.security.KeyManagementException;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.util.Optional;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLServerSocketFactory;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.TrustManager;
import org.apache.catalina.connector.Connector;
import org.apache.tomcat.util.net.SSLContext;
import org.apache.tomcat.util.net.SSLHostConfig;
import org.apache.tomcat.util.net.SSLHostConfigCertificate;
import org.apache.tomcat.util.threads.VirtualThreadExecutor;
import org.springframework.boot.tomcat.servlet.TomcatServletWebServerFactory;
import org.springframework.boot.web.server.WebServerFactoryCustomizer;

/**
 * Switches the HTTP port to HTTPS if the member has TLS credentials. {@link ReloadingCredentials}
 * supplies the current certificates to each handshake, so certificate rotation does not reopen the
 * port.
 *
 * @param plainPort an additional plaintext HTTP port for clients that do not use TLS yet; -1 for
 *     none
 */
public record Https(
    Optional<ReloadingCredentials> credentials, ClientAuthMode clientAuth, int plainPort)
    implements WebServerFactoryCustomizer<TomcatServletWebServerFactory> {

  /** Whether every HTTP port requires a client certificate. The etcd port then does too. */
  public boolean requiresCertificates() {
    return credentials.isPresent() && clientAuth == ClientAuthMode.NEED && plainPort < 0;
  }

  @Override
  public void customize(TomcatServletWebServerFactory tomcat) {
    if (credentials.isEmpty()) {
      return;
    }
    if (plainPort >= 0) {
      tomcat.addAdditionalConnectors(plaintextConnector(tomcat));
    }
    SSLContext context = new JdkContextAdapter(credentials.get().newContext());
    tomcat.addConnectorCustomizers(
        connector -> {
          connector.setScheme("https");
          connector.setSecure(true);
          if (connector.getProtocolHandler() instanceof LimitedHttpProtocol http) {
            http.setSSLEnabled(true);
            http.setTlsConnections(credentials.get().connections());
            http.addSslHostConfig(hostConfig(context));
            http.setPortCount(plainPort < 0 ? 1 : 2);
          }
        });
  }

  private SSLHostConfig hostConfig(SSLContext context) {
    var host = new SSLHostConfig();
    host.setProtocols("TLSv1.2+TLSv1.3");
    host.setCertificateVerification(
        switch (clientAuth) {
          case NONE -> "none";
          case WANT -> "optional";
          case NEED -> "required";
        });
    var certificate = new SSLHostConfigCertificate(host, SSLHostConfigCertificate.Type.UNDEFINED);
    certificate.setSslContext(context);
    host.addCertificate(certificate);
    return host;
  }

  /** Must be called before the customizer for TLS is added. */
  private Connector plaintextConnector(TomcatServletWebServerFactory tomcat) {
    var connector = new Connector(LimitedHttpProtocol.class.getName());
    connector.setPort(plainPort);
    tomcat.getConnectorCustomizers().forEach(customizer -> customizer.customize(connector));
    ConnectorSettings.apply(connector);
    if (connector.getProtocolHandler() instanceof LimitedHttpProtocol http) {
      http.setAddress(tomcat.getAddress());
      http.setPortCount(2);
      http.setExecutor(new VirtualThreadExecutor("http-plain-"));
    }
    return connector;
  }

  /** Adapts the JDK's SSL context to Tomcat's interface. */
  private record JdkContextAdapter(javax.net.ssl.SSLContext delegate) implements SSLContext {
    @Override
    public void init(KeyManager[] keys, TrustManager[] trust, SecureRandom random)
        throws KeyManagementException {
      throw new KeyManagementException("the SSL context is already initialized");
    }

    @Override
    public void destroy() {}

    @Override
    public SSLSessionContext getServerSessionContext() {
      return delegate.getServerSessionContext();
    }

    @Override
    public SSLEngine createSSLEngine() {
      return delegate.createSSLEngine();
    }

    @Override
    public SSLServerSocketFactory getServerSocketFactory() {
      return delegate.getServerSocketFactory();
    }

    @Override
    public SSLParameters getSupportedSSLParameters() {
      return delegate.getSupportedSSLParameters();
    }

    /** Used only for display by management tools. */
    @Override
    public X509Certificate[] getCertificateChain(String alias) {
      return new X509Certificate[0];
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }
  }
}
