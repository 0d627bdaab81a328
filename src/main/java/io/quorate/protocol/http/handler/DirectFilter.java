package io.quorate.protocol.http.handler;

import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.ResponseWriter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpFilter;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.Map;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.stereotype.Component;

/**
 * Fast path that serves one resource without Spring's dispatcher, which would take most of a
 * request's time. Calls the controller and writes the response on the request's own virtual thread,
 * which saves two thread hand-offs. Methods that the controller does not support fall through to
 * the dispatcher, which returns the problem document.
 *
 * <p>Runs after the security filters. A waiting request holds no platform thread as long as the
 * container uses virtual threads, which is the default.
 */
public final class DirectFilter extends HttpFilter {
  /** Spring Security's filters have order -100, so requests that they reject never get here. */
  public static final int ORDER = 0;

  private static final long serialVersionUID = 1L;

  private final String route;
  private final transient Predicate<HttpServletRequest> isOnRoute;
  private final transient Map<String, Responder.Handler> handlers;
  private final transient Factory factory;

  private DirectFilter(
      String route,
      Predicate<HttpServletRequest> isOnRoute,
      Map<String, Responder.Handler> handlers,
      Factory factory) {
    this.route = route;
    this.isOnRoute = isOnRoute;
    this.handlers = Map.copyOf(handlers);
    this.factory = factory;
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
      return register(
          resource, new DirectFilter(resource + "/**", request -> true, handlers, this));
    }

    /**
     * Creates the filter for {@code resource/{id}}.
     *
     * @param id matches the IDs to serve, as they are sent; all others go to the dispatcher
     */
    public FilterRegistrationBean<DirectFilter> createForId(
        String resource, String id, Map<String, Responder.Handler> handlers) {
      Pattern path = Pattern.compile(resource + "/" + id);
      Predicate<HttpServletRequest> isOnRoute =
          request -> path.matcher(RequestTarget.rawPath(request)).matches();
      return register(resource, new DirectFilter(resource + "/{id}", isOnRoute, handlers, this));
    }

    private static FilterRegistrationBean<DirectFilter> register(
        String resource, DirectFilter direct) {
      var filter = new FilterRegistrationBean<>(direct);
      filter.setName("direct" + resource);
      filter.addUrlPatterns(resource, resource + "/*");
      filter.setOrder(ORDER);
      return filter;
    }
  }

  @Override
  protected void doFilter(
      HttpServletRequest request, HttpServletResponse response, FilterChain chain)
      throws IOException, ServletException {
    Responder.Handler handler = handlers.get(request.getMethod());
    if (handler == null || !isOnRoute.test(request)) {
      chain.doFilter(request, response);
      return;
    }
    long startNanos = System.nanoTime();
    Throwable failure = null;
    try {
      factory.writer.write(factory.responder.respond(request, handler), request, response);
    } catch (IOException | RuntimeException | Error e) {
      failure = e;
      throw e;
    } finally {
      long nanos = System.nanoTime() - startNanos;
      factory.timer.recordRequest(route, request.getMethod(), response.getStatus(), failure, nanos);
    }
  }
}
