package io.quorate.protocol.http.description;

import io.quorate.protocol.http.handler.Responder;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.stereotype.Component;
import org.springframework.stereotype.Controller;

/** Finds the handlers for requests that do not pass Spring's dispatcher. Thread-safe. */
@Component
public final class RouteHandlers {
  private final ListableBeanFactory beans;

  /** By route, then by HTTP method. */
  private final Map<String, Map<String, Responder.Handler>> handlers = new ConcurrentHashMap<>();

  RouteHandlers(ListableBeanFactory beans) {
    this.beans = beans;
  }

  /**
   * @param route a pattern as its controller declares it. It is cached, so no client may choose it
   */
  public Responder.@Nullable Handler find(String route, String method) {
    return handlers.computeIfAbsent(route, this::findAll).get(method);
  }

  private Map<String, Responder.Handler> findAll(String route) {
    var found = new HashMap<String, Responder.Handler>();
    for (Object controller : beans.getBeansWithAnnotation(Controller.class).values()) {
      found.putAll(ApiRoutes.handlers(controller, route));
    }
    return found;
  }
}
