package io.quorate.protocol.http.handler;

import org.jspecify.annotations.Nullable;

/**
 * Records the latency of each request that {@link DirectFilter} serves. Called on the request's
 * thread.
 */
public interface RequestTimer {

  /**
   * @param route a pattern such as {@code /znodes/**}
   * @param method GET, HEAD, PUT, POST or DELETE
   * @param failure the exception that prevented a response, or null; if set, {@code status} is
   *     meaningless
   * @param nanos the time from reading the request to writing the response
   */
  void recordRequest(
      String route, String method, int status, @Nullable Throwable failure, long nanos);
}
