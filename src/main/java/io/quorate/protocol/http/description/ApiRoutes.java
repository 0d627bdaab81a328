package io.quorate.protocol.http.description;

import static java.util.Objects.requireNonNull;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.exchange.Route;
import io.quorate.protocol.http.handler.Responder;
import io.swagger.v3.oas.annotations.Operation;
import io.swagger.v3.oas.annotations.enums.ParameterIn;
import java.lang.annotation.Annotation;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.util.ReflectionUtils;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestMethod;

/** Derives each operation's {@link Route} from its {@link Api} annotations. Thread-safe. */
public final class ApiRoutes {
  private static final Map<Method, Route> ROUTES = new ConcurrentHashMap<>();

  private ApiRoutes() {}

  public static Route of(Method handler) {
    return ROUTES.computeIfAbsent(handler, ApiRoutes::derive);
  }

  /**
   * @param api an API interface, or the controller that implements it
   */
  public static Route of(Class<?> api, String operationId) {
    return of(find(api, operationId));
  }

  /**
   * Returns the controller's handlers of {@code resource} by HTTP method. A handler that declares a
   * path variable gets the last segment of the path.
   */
  public static Map<String, Responder.Handler> handlers(Object controller, String resource) {
    var handlers = new HashMap<String, Responder.Handler>();
    for (Method method : controller.getClass().getMethods()) {
      var mapping = AnnotatedElementUtils.findMergedAnnotation(method, RequestMapping.class);
      if (mapping != null && List.of(mapping.path()).contains(resource)) {
        Route route = of(method);
        ReflectionUtils.makeAccessible(method);
        handlers.put(
            mapping.method()[0].name(),
            request -> {
              RequestTarget.parse(request, route);
              Object[] arguments =
                  method.getParameterCount() == 1
                      ? new Object[] {request}
                      : new Object[] {request, lastSegment(request)};
              return (Response)
                  requireNonNull(ReflectionUtils.invokeMethod(method, controller, arguments));
            });
      }
    }
    return handlers;
  }

  private static String lastSegment(ApiRequest request) {
    String path = request.getRequestURI();
    return RequestTarget.decode(path.substring(path.lastIndexOf('/') + 1));
  }

  /** Returns the method's own annotations, followed by those from its meta-annotations. */
  static <A extends Annotation> List<A> findAll(Method method, Class<A> type) {
    return MergedAnnotations.from(method, SearchStrategy.TYPE_HIERARCHY).stream(type)
        .map(MergedAnnotation::synthesize)
        .toList();
  }

  /** Returns the parameters and headers, with {@code ?path=} first. */
  static List<Api.Param> params(Method method) {
    return findAll(method, Api.Param.class).stream()
        .sorted(Comparator.comparing(param -> !param.name().equals("path")))
        .toList();
  }

  private static Method find(Class<?> api, String operationId) {
    return Arrays.stream(api.getMethods())
        .filter(
            method ->
                findAll(method, Operation.class).stream()
                    .anyMatch(operation -> operation.operationId().equals(operationId)))
        .findFirst()
        .orElseThrow(() -> new IllegalArgumentException(api + " has no operation " + operationId));
  }

  private static Route derive(Method method) {
    List<Api.Variant> declared = findAll(method, Api.Variant.class);
    boolean ignoresUnknown = !findAll(method, Api.IgnoresUnknownParameters.class).isEmpty();
    var variants = new ArrayList<Route.Variant>();
    for (Api.Variant variant : declared) {
      Method operation =
          variant.of().isEmpty() ? method : find(method.getDeclaringClass(), variant.of());
      variants.add(
          new Route.Variant(
              variant.name(),
              variant.value().isEmpty() ? null : variant.value(),
              new Route(
                  query(operation, declared),
                  ignoresUnknown,
                  unsupportedHeaders(operation),
                  List.of())));
    }
    return new Route(query(method, declared), ignoresUnknown, unsupportedHeaders(method), variants);
  }

  /** Returns the query parameters of an operation, and those that select the variants. */
  private static Map<String, Route.Parameter> query(Method method, List<Api.Variant> variants) {
    var parameters = new LinkedHashMap<String, Route.Parameter>();
    for (Api.Param param : params(method)) {
      if (param.in() == ParameterIn.QUERY) {
        parameters.put(
            param.name(),
            new Route.Parameter(
                param.type().equals("boolean"), List.of(param.oneOf()), param.min(), param.max()));
      }
    }
    for (Api.Variant selector : variants) {
      List<String> values =
          variants.stream()
              .filter(variant -> variant.name().equals(selector.name()))
              .map(Api.Variant::value)
              .toList();
      parameters.putIfAbsent(selector.name(), new Route.Parameter(false, values, 0, 0));
    }
    return parameters;
  }

  /** A write that ignored a condition would take effect although the client has ruled that out. */
  private static List<String> unsupportedHeaders(Method method) {
    RequestMethod verb = findAll(method, RequestMapping.class).getFirst().method()[0];
    var headers = new ArrayList<String>();
    if (verb == RequestMethod.GET || verb == RequestMethod.HEAD) {
      return headers;
    }
    if (params(method).stream().noneMatch(param -> param.name().equals("If-Match"))) {
      headers.add("If-Match");
      if (findAll(method, Api.CreateOnly.class).isEmpty()) {
        headers.add("If-None-Match");
      }
    }
    if (AnnotatedElementUtils.hasAnnotation(method.getDeclaringClass(), Api.Unfenced.class)) {
      headers.add("Quorate-Holding");
    }
    return headers;
  }
}
