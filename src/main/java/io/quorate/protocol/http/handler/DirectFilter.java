package io.quorate.protocol.http.handler;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.ResponseWriter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpFilter;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.stereotype.Component;

/**
 * Fast path that serves one resource without Spring's dispatcher, which would take most of a
 * request's time. Calls the controller and writes the response on the request's own virtual thread,
 * which saves two thread hand-offs. Methods that the controller does not support fall through to
 * the dispatcher, which returns the problem document.
 *
 * <p>Each resource registers its own instance. For {@code /znodes}, {@code ZnodeConfiguration}
 * does, and the handlers are the methods of {@code ZnodeController}.
 *
 * <p>Runs after the security filters. A waiting request holds no platform thread as long as the
 * container uses virtual threads, which is the default.
 *
 * <p>A filter that must see these requests needs an order below 0, and {@code
 * http.server.requests.active} omits them.
 */
public final class DirectFilter extends HttpFilter {
  /** Spring Security's filters have order -100, so requests that they reject never get here. */
  public static final int ORDER = 0;

  private static final long serialVersionUID = 1L;

  private final transient Router router;
  private final transient Map<String, Responder.Handler> handlers;
  private final transient Factory factory;

  private DirectFilter(Router router, Map<String, Responder.Handler> handlers, Factory factory) {
    this.router = router;
    this.handlers = Map.copyOf(handlers);
    this.factory = factory;
  }

  /** Selects the requests that a filter serves. */
  public interface Router {
    /** Returns the route's pattern, for the metrics; null leaves the request to the dispatcher. */
    @Nullable String route(ApiRequest request);
  }

  /** Creates the filter for a resource. */
  @Component
  public static final class Factory {
    private final Responder responder;
    private final ResponseWriter writer;
    private final RequestTimer timer;

    Factory(Responder responder, ResponseWriter writer, RequestTimer timer) {
      this.responder = responder;
      this.writer = writer;
      this.timer = timer;
    }

    /**
     * @param resource a path such as {@code /znodes}; paths below it are included
     * @param handlers the handlers, by HTTP method
     */
    public FilterRegistrationBean<DirectFilter> create(
        String resource, Map<String, Responder.Handler> handlers) {
      String route = resource + "/**";
      return create(resource, request -> route, handlers);
    }

    /** Creates a filter for only some requests of a resource. */
    public FilterRegistrationBean<DirectFilter> create(
        String resource, Router router, Map<String, Responder.Handler> handlers) {
      var filter = new FilterRegistrationBean<>(new DirectFilter(router, handlers, this));
      filter.setName("direct" + resource);
      filter.addUrlPatterns(resource, resource + "/*");
      filter.setOrder(ORDER);
      return filter;
    }
  }

  @Override
  protected void doFilter(
      HttpServletRequest servletRequest, HttpServletResponse response, FilterChain chain)
      throws IOException, ServletException {
    ApiRequest request = ApiRequest.of(servletRequest);
    Responder.Handler handler = handlers.get(request.getMethod());
    String route = router.route(request);
    if (handler == null || route == null) {
      chain.doFilter(servletRequest, response);
      return;
    }
    long startNanos = System.nanoTime();
    Throwable failure = null;
    try {
      factory.writer.write(factory.responder.respond(request, route, handler), request, response);
    } catch (IOException | RuntimeException | Error e) {
      failure = e;
      throw e;
    } finally {
      long nanos = System.nanoTime() - startNanos;
      factory.timer.recordRequest(route, request.getMethod(), response.getStatus(), failure, nanos);
    }
  }
}
