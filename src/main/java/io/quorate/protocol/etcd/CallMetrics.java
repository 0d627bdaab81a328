package io.quorate.protocol.etcd;

/**
 * Receives measurements of the calls on the etcd port, over gRPC and the JSON gateway. Called on
 * the event loops, so implementations must be thread-safe and only count.
 */
public interface CallMetrics {
  /**
   * Returns the recorder for one method. Called once per method.
   *
   * @param service the full name, such as {@code etcdserverpb.KV}
   */
  MethodMetrics forMethod(String service, String method, MethodType type);

  /** The kinds of gRPC methods. */
  enum MethodType {
    UNARY,
    CLIENT_STREAM,
    SERVER_STREAM,
    BIDI_STREAM;

    static MethodType of(boolean clientStreaming, boolean serverStreaming) {
      if (clientStreaming) {
        return serverStreaming ? BIDI_STREAM : CLIENT_STREAM;
      }
      return serverStreaming ? SERVER_STREAM : UNARY;
    }
  }

  /** Records the calls of one method. Every call that starts also ends, exactly once. */
  interface MethodMetrics {
    void recordStart();

    /**
     * @param statusCode the gRPC status code; that of CANCELLED if the client left first
     */
    void recordEnd(int statusCode, long nanos);

    void recordReceived(int bytes);

    void recordSent(int bytes);
  }
}
