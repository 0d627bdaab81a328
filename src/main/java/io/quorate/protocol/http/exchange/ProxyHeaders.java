package io.quorate.protocol.http.exchange;

import io.quorate.protocol.http.connection.ApiRequest;
import java.util.List;

/** Recognizes a request whose remote address is that of an HTTP proxy. */
public final class ProxyHeaders {
  public static final List<String> NAMES =
      List.of(
          "Forwarded",
          "Via",
          "X-Forwarded-For",
          "X-Forwarded-Host",
          "X-Forwarded-Prefix",
          "X-Forwarded-Proto",
          "X-Real-IP");

  private ProxyHeaders() {}

  /** Any client can send or omit these headers, so the result alone must not grant anything. */
  public static boolean isProxied(ApiRequest request) {
    return NAMES.stream().anyMatch(name -> request.getHeader(name) != null);
  }
}
