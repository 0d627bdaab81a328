package io.quorate.app.tracing;

import io.micrometer.tracing.Span;
import java.util.Set;

/** Names and tags the span of an HTTP request or of a call. */
final class HttpSpans {
  /**
   * Requests with these statuses can have arbitrary paths, which would inflate span name
   * cardinality.
   */
  private static final Set<Integer> UNROUTED = Set.of(400, 401, 403, 404, 405, 421);

  static final int SERVER_ERROR = 500;

  private HttpSpans() {}

  static void end(Span span, String method, String resource, int status) {
    if (!UNROUTED.contains(status)) {
      span.name(method + " " + resource);
    }
    if (status >= SERVER_ERROR) {
      span.error(new SpanError(Integer.toString(status)));
    }
    span.tag("http.request.method", method)
        .tag("quorate.resource", resource)
        .tag("http.response.status_code", status)
        .end();
  }
}
