package io.quorate.protocol.http.connection;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

/**
 * The order in which an overloaded port serves requests. It is estimated from a request's first
 * bytes, before they are parsed. A client can claim any priority, so a lower one is only delayed,
 * and never starved.
 */
enum RequestPriority {
  /** Renews or closes a session. */
  HEARTBEAT,
  /** Continues a session or a watch. A WebSocket may do both. */
  RESUMPTION,
  OTHER;

  private static final int MAX_INSPECTED_BYTES = 1_024;

  /** Does not consume {@code input}. */
  static RequestPriority of(ByteBuffer input) {
    var bytes = new byte[Math.min(input.remaining(), MAX_INSPECTED_BYTES)];
    input.get(input.position(), bytes);
    String head = new String(bytes, StandardCharsets.ISO_8859_1).toLowerCase(Locale.ROOT);
    String line = head.substring(0, Math.max(0, head.indexOf('\n')));
    if ((line.startsWith("put ") || line.startsWith("delete ")) && line.contains("/sessions/0x")) {
      return HEARTBEAT;
    }
    return line.contains("since=")
            || head.contains("\nlast-event-id:")
            || head.contains("\nquorate-session:")
            || head.contains("\nupgrade: websocket")
        ? RESUMPTION
        : OTHER;
  }
}
