package io.quorate.protocol.http;

import io.quorate.config.MemberConfiguration;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.connection.Https;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.ResponseWriter;
import io.quorate.security.tls.CertificateHosts;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpFilter;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.stereotype.Component;

/**
 * DNS rebinding protection: rejects requests whose {@code Host} header is not a name of this
 * member. In that attack, the attacker's domain resolves to this address, so the browser treats
 * this port as same-origin and sends the attacker's domain as the host. IP literals and {@code
 * localhost} cannot be rebound and are always allowed.
 *
 * <p>Also allowed are this machine's host name, the names in the member's certificate, and the
 * hosts in {@code quorate.members}, {@code quorate.advertise} and {@code quorate.allowed-hosts}.
 */
@Component
@Order(Ordered.HIGHEST_PRECEDENCE)
final class HostGuard extends HttpFilter {
  private static final long serialVersionUID = 1L;

  private final transient ResponseWriter writer;
  private final transient Https https;
  private final transient Set<String> allowedHosts = new HashSet<>();
  private transient volatile @Nullable String localHostName;

  /** Caches the last allowed Host header, since most requests send the same one. */
  private transient volatile String lastAllowedHost = "";

  HostGuard(ResponseWriter writer, MemberConfiguration configuration, Https https) {
    this.https = https;
    configuration.advertise().host().ifPresent(host -> allowedHosts.add(normalize(host)));
    this.writer = writer;
    configuration.http().allowedHosts().forEach(host -> allowedHosts.add(normalize(host)));
    configuration.cluster().all().forEach(member -> allowedHosts.add(normalize(member.host())));
  }

  @Override
  protected void doFilter(
      HttpServletRequest request, HttpServletResponse response, FilterChain chain)
      throws IOException, ServletException {
    String host = request.getHeader("Host");
    if (host != null && !host.equals(lastAllowedHost)) {
      if (!isAllowed(normalize(withoutPort(host)))) {
        var problem =
            new Problem(
                421,
                "WRONGHOST",
                "the Host \""
                    + host
                    + "\" is not a name of this member; add it to quorate.allowed-hosts");
        writer.write(problem.response(request.getRequestURI()), ApiRequest.of(request), response);
        return;
      }
      lastAllowedHost = host;
    }
    chain.doFilter(request, response);
  }

  private boolean isAllowed(String name) {
    return isIndependentOfDns(name) || isConfigured(name) || isOwnName(name);
  }

  /** No DNS server decides where such a name leads, so DNS rebinding cannot use it. */
  private static boolean isIndependentOfDns(String name) {
    return name.isEmpty()
        || isIpLiteral(name)
        || name.equals("localhost")
        || name.endsWith(".localhost");
  }

  private boolean isConfigured(String name) {
    return allowedHosts.contains("*") || allowedHosts.contains(name) || matchesWildcard(name);
  }

  private boolean isOwnName(String name) {
    return isInCertificate(name) || name.equals(localHostName());
  }

  private boolean isInCertificate(String name) {
    return https
        .credentials()
        .filter(tls -> CertificateHosts.matchesAnyHost(tls.certificate(), List.of(name)))
        .isPresent();
  }

  /** Whether {@code name} matches an allowed {@code *.suffix} pattern. */
  private boolean matchesWildcard(String name) {
    for (int dot = name.indexOf('.'); dot >= 0; dot = name.indexOf('.', dot + 1)) {
      if (allowedHosts.contains("*" + name.substring(dot))) {
        return true;
      }
    }
    return false;
  }

  /**
   * Whether {@code name} is an IP literal. No DNS name has IPv6 brackets or a numeric last label.
   */
  private static boolean isIpLiteral(String name) {
    return name.startsWith("[")
        || name.chars().allMatch(c -> c >= '0' && c <= '9' || c == '.')
            && Character.isDigit(name.charAt(name.length() - 1));
  }

  /** Resolves the host name lazily, so that a broken DNS does not prevent startup. */
  private String localHostName() {
    String cached = localHostName;
    if (cached == null) {
      try {
        cached = normalize(InetAddress.getLocalHost().getHostName());
      } catch (UnknownHostException e) {
        cached = "localhost";
      }
      localHostName = cached;
    }
    return cached;
  }

  private static String withoutPort(String authority) {
    int colon = authority.lastIndexOf(':');
    return colon > authority.lastIndexOf(']') ? authority.substring(0, colon) : authority;
  }

  /** Trims and lower-cases a host name, and removes the trailing dot of a fully qualified one. */
  private static String normalize(String name) {
    String trimmed = name.trim().toLowerCase(Locale.ROOT);
    return trimmed.endsWith(".") ? trimmed.substring(0, trimmed.length() - 1) : trimmed;
  }
}
