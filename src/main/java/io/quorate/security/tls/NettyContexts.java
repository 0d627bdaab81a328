package io.quorate.security.tls;

import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.DelegatingSslContext;
import io.netty.handler.ssl.IdentityCipherSuiteFilter;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.quorate.config.ClientAuthMode;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;

/** Adapts {@link ReloadingCredentials#newContext()} to Netty. */
public final class NettyContexts {
  private NettyContexts() {}

  /** Creates a server context with Netty's default cipher suites, without ALPN. */
  public static SslContext server(SSLContext context, ClientAuthMode clientAuth) {
    return server(context, clientAuth, null, ApplicationProtocolConfig.DISABLED);
  }

  public static SslContext server(
      SSLContext context,
      ClientAuthMode clientAuth,
      @Nullable List<String> ciphers,
      ApplicationProtocolConfig alpn) {
    return new JdkSslContext(
        context,
        false,
        ciphers,
        IdentityCipherSuiteFilter.INSTANCE,
        alpn,
        switch (clientAuth) {
          case NONE -> ClientAuth.NONE;
          case WANT -> ClientAuth.OPTIONAL;
          case NEED -> ClientAuth.REQUIRE;
        },
        new String[] {"TLSv1.3", "TLSv1.2"},
        false);
  }

  /** Creates a client context with host name verification. */
  public static SslContext client(SSLContext context) {
    var client =
        new JdkSslContext(
            context,
            true,
            null,
            IdentityCipherSuiteFilter.INSTANCE,
            ApplicationProtocolConfig.DISABLED,
            ClientAuth.NONE,
            null,
            false);
    return new DelegatingSslContext(client) {
      @Override
      protected void initEngine(SSLEngine engine) {
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        engine.setSSLParameters(parameters);
      }
    };
  }
}
