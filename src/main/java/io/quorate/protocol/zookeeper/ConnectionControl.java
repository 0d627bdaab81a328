package io.quorate.protocol.zookeeper;

/**
 * The operations that a {@link RequestProcessor} needs from its connection. Confined to the
 * connection's event loop unless noted.
 */
interface ConnectionControl {
  /**
   * Flushes the frames written so far and closes the connection without waiting for them to drain.
   */
  void disconnect();

  /** Closes the connection immediately. Thread-safe. */
  void abort();

  /** Closes the connection once everything written has been sent. */
  void closeGracefully();

  /**
   * Closes the connection immediately, like {@link #abort()}, and logs the reason.
   *
   * @param reason a format for {@link io.quorate.security.logging.RejectionLog#log} whose only
   *     argument is the client's address
   */
  void abort(String reason);

  boolean isClosed();

  /** Schedules {@link RequestProcessor#writeReplies} on the event loop. Thread-safe. */
  void wake();

  /** Schedules {@link RequestProcessor#writeReplies} for the connection's next time slice. */
  void scheduleSlice();

  /**
   * Schedules the next step of an {@link IncrementalReply} at low priority, behind short requests.
   */
  void scheduleLowPrioritySlice();

  /**
   * Schedules {@link RequestProcessor#writeReplies} after a short delay.
   *
   * @return the maximum delay in nanoseconds
   */
  long scheduleRetry();
}
