package io.quorate.protocol.etcd;

import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.SslContext;
import io.quorate.security.tls.NettyContexts;
import io.vertx.core.net.JdkSSLEngineOptions;
import io.vertx.core.spi.tls.SslContextFactory;
import java.util.List;
import javax.net.ssl.SSLContext;

/** Makes Vert.x use the same kind of TLS context as the other ports, instead of building one. */
final class TlsEngineOptions extends JdkSSLEngineOptions {
  private static final ApplicationProtocolConfig ALPN =
      new ApplicationProtocolConfig(
          ApplicationProtocolConfig.Protocol.ALPN,
          ApplicationProtocolConfig.SelectorFailureBehavior.FATAL_ALERT,
          ApplicationProtocolConfig.SelectedListenerFailureBehavior.FATAL_ALERT,
          "h2",
          "http/1.1");

  private final SslContext context;

  TlsEngineOptions(EtcdServer.Tls tls) {
    SSLContext jdk = tls.credentials().newContext();
    List<String> ciphers = List.of(jdk.createSSLEngine().getEnabledCipherSuites());
    context = NettyContexts.server(jdk, tls.clientAuth(), ciphers, ALPN);
  }

  @Override
  public SslContextFactory sslContextFactory() {
    return () -> context;
  }

  /** All event loops share the context, and thus its sessions. */
  @Override
  public TlsEngineOptions copy() {
    return this;
  }
}
