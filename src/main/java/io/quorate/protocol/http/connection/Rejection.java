package io.quorate.protocol.http.connection;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** The responses of a port without capacity. Sending one needs no parsed request. */
enum Rejection {
  TOO_MANY_CONNECTIONS("this member's connection limit, or this client's share of it, is reached"),
  TOO_MANY_REQUESTS("this member has no capacity for another request of this client in flight"),
  OVERLOADED("this member is overloaded and could not start the request in time");

  private final String response;

  Rejection(String reason) {
    String problem =
        """
        {"type":"about:blank","title":"Service Unavailable","status":503,\
        "detail":"%s; retry later, or on another member",\
        "code":"THROTTLEDOP","outcome":"not-applied"}"""
            .formatted(reason);
    response =
        String.join(
            "\r\n",
            "HTTP/1.1 503 ",
            "Retry-After: 1",
            "Connection: close",
            "Content-Type: application/problem+json",
            "Content-Length: " + problem.length(),
            "",
            problem);
  }

  ByteBuffer bytes() {
    return ByteBuffer.wrap(response.getBytes(StandardCharsets.US_ASCII));
  }
}
