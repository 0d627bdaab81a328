package io.quorate.protocol.http.access;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.QueryParameters;
import io.quorate.protocol.http.exchange.RequestTarget;

/**
 * The operation, path and session of a request, for the audit log. Tolerates malformed requests.
 */
record AuditedRequest(String operation, String path, long session) {
  private static final String PATH_PARAMETER = "path=";

  /** Limits field length, because audit records are queued in memory until they are written. */
  private static final int MAX_CHARS = 1_000;

  static AuditedRequest of(ApiRequest request) {
    String uri = decodeLeniently(RequestTarget.rawPath(request));
    int end = uri.indexOf('/', 1);
    String resource = end < 0 ? uri : uri.substring(0, end);
    String path = end < 0 ? "" : uri.substring(end);
    String query = request.getQueryString();
    if (query != null) {
      for (String part : query.split("&")) {
        String parameter = decodeLeniently(part);
        if (parameter.startsWith(PATH_PARAMETER)) {
          path = decodePathLeniently(part.substring(part.indexOf('=') + 1));
        }
      }
    }
    return new AuditedRequest(
        request.getMethod() + " " + truncate(resource),
        truncate(path),
        session(request.getHeader("Quorate-Session")));
  }

  private static String truncate(String text) {
    return text.length() <= MAX_CHARS ? text : text.substring(0, MAX_CHARS) + "…";
  }

  private static String decodeLeniently(String raw) {
    try {
      return RequestTarget.decode(raw);
    } catch (Problem e) {
      return raw;
    }
  }

  private static String decodePathLeniently(String raw) {
    try {
      return QueryParameters.decode("path", raw, raw);
    } catch (Problem e) {
      return raw;
    }
  }

  /** Returns the session ID in the token, without verifying the secret. */
  private static long session(@org.jspecify.annotations.Nullable String sessionToken) {
    return sessionToken == null
        ? 0
        : io.quorate.security.auth.SessionSecret.Token.parse(sessionToken)
            .map(io.quorate.security.auth.SessionSecret.Token::sessionId)
            .orElse(0L);
  }
}
