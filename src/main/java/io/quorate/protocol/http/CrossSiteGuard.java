package io.quorate.protocol.http;

import io.quorate.config.MemberConfiguration;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Problems;
import io.quorate.protocol.http.exchange.ResponseWriter;
import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.stereotype.Component;

/**
 * CSRF protection: rejects cross-origin writes and WebSocket upgrades. A browser sends these
 * without a preflight request, from the user's address and network. Non-browser clients send no
 * origin and are not affected.
 *
 * <p>Source: Fetch Metadata, "Sec-Fetch-Site"; Fetch §3.2, "Origin"; RFC 6455 §10.2.
 */
@Component
@Order(Ordered.HIGHEST_PRECEDENCE + 1) // after CorsHeaders, so that a page can read the rejection
public final class CrossSiteGuard implements Filter {
  private static final Pattern PORT = Pattern.compile(":\\d+$");
  private static final Set<String> SAFE_METHODS = Set.of("GET", "HEAD", "OPTIONS", "TRACE");

  private final ResponseWriter writer;
  private final Set<String> allowedOrigins;

  CrossSiteGuard(ResponseWriter writer, MemberConfiguration configuration) {
    this.writer = writer;
    allowedOrigins =
        configuration.http().allowedOrigins().stream()
            .map(origin -> origin.toLowerCase(Locale.ROOT))
            .collect(Collectors.toUnmodifiableSet());
  }

  @Override
  public void doFilter(ServletRequest request, ServletResponse response, FilterChain chain)
      throws IOException, ServletException {
    if (request instanceof HttpServletRequest httpRequest
        && response instanceof HttpServletResponse httpResponse
        && mayChangeState(httpRequest)
        && isCrossOrigin(httpRequest)) {
      var problem =
          new Problem(
              403,
              "NOAUTH",
              "cross-origin request denied; add the origin to quorate.allowed-origins to allow it");
      writer.write(
          problem.response(httpRequest.getRequestURI()), ApiRequest.of(httpRequest), httpResponse);
      return;
    }
    chain.doFilter(request, response);
  }

  /** A WebSocket handshake is a GET, but the socket then accepts writes. */
  private static boolean mayChangeState(HttpServletRequest request) {
    boolean isSafe =
        SAFE_METHODS.contains(request.getMethod()) || Problems.isRead(ApiRequest.of(request));
    return !isSafe || request.getHeader("Upgrade") != null;
  }

  private boolean isCrossOrigin(HttpServletRequest request) {
    String origin = request.getHeader("Origin");
    if (origin != null && allowedOrigins.contains(origin.toLowerCase(Locale.ROOT))) {
      return false;
    }
    String site = request.getHeader("Sec-Fetch-Site");
    if (site != null) {
      return !site.equals("same-origin") && !site.equals("none");
    }
    return origin != null && !isSameOrigin(origin, request.getHeader("Host"));
  }

  /** Compares host and port only, because a proxy may terminate TLS for this member. */
  private static boolean isSameOrigin(String origin, @Nullable String host) {
    int schemeEnd = origin.indexOf("://");
    if (schemeEnd < 0 || host == null) {
      return false;
    }
    String port = origin.startsWith("https:") ? ":443" : ":80";
    return withPort(origin.substring(schemeEnd + 3), port).equalsIgnoreCase(withPort(host, port));
  }

  private static String withPort(String authority, String port) {
    return PORT.matcher(authority).find() ? authority : authority + port;
  }
}
