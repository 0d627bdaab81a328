package io.quorate.protocol.http.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.config.MemberConfiguration;
import io.quorate.protocol.http.access.OperatorAuthorizer;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.server.cluster.StopRequester;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.Optional;
import org.springframework.stereotype.Component;

/**
 * Decides whether a request to stop may be part of a shutdown of the whole cluster. Kubernetes'
 * HTTP hooks have no certificate and only literal headers, so they send a stop token: a hash of
 * {@code quorate.members-secret} that permits nothing else. Thread-safe.
 */
@Component
final class StopAuthorizer {
  static final String TOKEN_HEADER = "Quorate-Stop-Token";

  private final OperatorAuthorizer operatorAuthorizer;
  private final Optional<byte[]> token;

  StopAuthorizer(OperatorAuthorizer operatorAuthorizer, MemberConfiguration configuration) {
    this.operatorAuthorizer = operatorAuthorizer;
    token = configuration.cluster().secret().map(StopAuthorizer::tokenOf);
  }

  /** A wrong token is no error, because Kubernetes stops a pod at once if its hook fails. */
  StopRequester requesterOf(ApiRequest request) {
    String sent = request.getHeader(TOKEN_HEADER);
    if (sent != null
        && token.isPresent()
        && MessageDigest.isEqual(token.get(), sent.getBytes(UTF_8))) {
      return StopRequester.AUTHORIZED;
    }
    try {
      operatorAuthorizer.requireForDiagnostics(request, "shuts the cluster down");
      return StopRequester.AUTHORIZED;
    } catch (Problem denied) {
      return StopRequester.UNAUTHORIZED;
    }
  }

  /** The Helm chart computes the same value. */
  private static byte[] tokenOf(String secret) {
    try {
      byte[] hash =
          MessageDigest.getInstance("SHA-256")
              .digest(("safe-to-stop:" + secret.trim()).getBytes(UTF_8));
      return HexFormat.of().formatHex(hash).getBytes(UTF_8);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }
}
