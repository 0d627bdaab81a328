package io.quorate.protocol.http;

import io.quorate.config.MemberConfiguration;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.Problems;
import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.stereotype.Component;

/**
 * Sets default security headers on every response: no caching, no MIME sniffing and no framing. A
 * handler can override them.
 *
 * <p>Source: OWASP REST Security Cheat Sheet, "Security Headers"; Fetch,
 * "Cross-Origin-Resource-Policy".
 */
@Component
@Order(Ordered.HIGHEST_PRECEDENCE)
final class SecurityHeaders implements Filter {
  private static final String HSTS_ONE_YEAR = "max-age=31536000";

  /**
   * Whether a plaintext port is also open. HSTS is then omitted, as it would stop browsers from
   * using that port.
   */
  private final boolean hasPlaintextPort;

  SecurityHeaders(MemberConfiguration configuration) {
    hasPlaintextPort = configuration.tls().plainHttpPort() >= 0;
  }

  @Override
  public void doFilter(ServletRequest request, ServletResponse response, FilterChain chain)
      throws IOException, ServletException {
    if (request instanceof HttpServletRequest httpRequest
        && response instanceof HttpServletResponse httpResponse) {
      httpResponse.setHeader("Cache-Control", "no-store");
      httpResponse.setHeader("X-Content-Type-Options", "nosniff");
      httpResponse.setHeader("X-Frame-Options", "DENY");
      httpResponse.setHeader("Content-Security-Policy", "frame-ancestors 'none'");
      if (Problems.isRead(ApiRequest.of(httpRequest))) {
        // Stops other sites from loading a znode as a script. Not set on writes, where it would
        // make a successful write look failed to a page that is allowed to write.
        httpResponse.setHeader("Cross-Origin-Resource-Policy", "same-origin");
      }
      if (request.isSecure() && !hasPlaintextPort && !request.getServerName().equals("localhost")) {
        httpResponse.setHeader("Strict-Transport-Security", HSTS_ONE_YEAR);
      }
    }
    chain.doFilter(request, response);
  }
}
