package io.quorate.app.tracing;

import io.micrometer.tracing.Span;
import io.micrometer.tracing.Tracer.SpanInScope;
import jakarta.servlet.AsyncEvent;
import jakarta.servlet.AsyncListener;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpFilter;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.Set;

/**
 * Creates a server span for each HTTP request, except probes and scrapes. The span records only the
 * first path segment, because the rest of the URL identifies znodes and sessions.
 */
final class TracingFilter extends HttpFilter {
  private static final long serialVersionUID = 1L;
  private static final Set<String> METHODS =
      Set.of("GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS");

  private final transient MicrometerTracer tracer;

  TracingFilter(MicrometerTracer tracer) {
    this.tracer = tracer;
  }

  @Override
  protected void doFilter(
      HttpServletRequest request, HttpServletResponse response, FilterChain chain)
      throws IOException, ServletException {
    String resource = resourceOf(request);
    if (resource.equals("/actuator")) {
      chain.doFilter(request, response);
      return;
    }
    String method = METHODS.contains(request.getMethod()) ? request.getMethod() : "_OTHER";
    var exchange =
        new Exchange(
            tracer.startServerSpan(method, request::getHeader), method, resource, response);
    try (SpanInScope scope = tracer.enter(exchange.span)) {
      chain.doFilter(request, response);
    } catch (IOException | ServletException | RuntimeException e) {
      exchange.end(HttpSpans.SERVER_ERROR);
      throw e;
    }
    if (request.isAsyncStarted()) {
      request.getAsyncContext().addListener(exchange);
    } else {
      exchange.end(response.getStatus());
    }
  }

  private static String resourceOf(HttpServletRequest request) {
    String path = request.getServletPath();
    int end = path.indexOf('/', 1);
    return end < 0 ? path : path.substring(0, end);
  }

  private record Exchange(Span span, String method, String resource, HttpServletResponse response)
      implements AsyncListener {
    void end(int status) {
      HttpSpans.end(span, method, resource, status);
    }

    @Override
    public void onComplete(AsyncEvent event) {
      end(response.getStatus());
    }

    @Override
    public void onStartAsync(AsyncEvent event) {
      event.getAsyncContext().addListener(this);
    }

    @Override
    public void onTimeout(AsyncEvent event) {} // onComplete follows

    @Override
    public void onError(AsyncEvent event) {} // onComplete follows
  }
}
