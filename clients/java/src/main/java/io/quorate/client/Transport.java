package io.quorate.client;

/** The way in which calls reach a member. Heartbeats, watches and raw requests ignore it. */
public enum Transport {
  /**
   * Concurrent calls share 1 WebSocket. A call uses HTTP if its body exceeds 64 KB, or if a member
   * or proxy rejects the upgrade.
   */
  WEBSOCKET,
  /** Each call is an HTTP request, and occupies a connection while it is in flight. */
  HTTP
}
