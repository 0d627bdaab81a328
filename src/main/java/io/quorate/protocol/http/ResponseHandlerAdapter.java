package io.quorate.protocol.http;

import static java.util.Objects.requireNonNull;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.description.ApiRoutes;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.handler.Responder;
import io.swagger.v3.oas.annotations.Operation;
import jakarta.servlet.http.HttpServletRequest;
import org.jspecify.annotations.Nullable;
import org.springframework.web.context.request.NativeWebRequest;
import org.springframework.web.method.HandlerMethod;
import org.springframework.web.method.support.ModelAndViewContainer;
import org.springframework.web.servlet.HandlerMapping;
import org.springframework.web.servlet.mvc.method.annotation.RequestMappingHandlerAdapter;
import org.springframework.web.servlet.mvc.method.annotation.ServletInvocableHandlerMethod;

/**
 * Makes Spring MVC invoke the controller methods that return a {@link Response} through the {@link
 * Responder}, once the request has been validated against the operation's declaration.
 */
final class ResponseHandlerAdapter extends RequestMappingHandlerAdapter {
  private final Responder responder;

  ResponseHandlerAdapter(Responder responder) {
    this.responder = responder;
  }

  @Override
  protected ServletInvocableHandlerMethod createInvocableHandlerMethod(HandlerMethod method) {
    boolean isErrorPage =
        method.getBeanType() == ErrorPages.class; // the request was already rejected
    return method.getMethod().getReturnType() != Response.class || isErrorPage
        ? super.createInvocableHandlerMethod(method)
        : new ResponderHandlerMethod(method);
  }

  private final class ResponderHandlerMethod extends ServletInvocableHandlerMethod {
    ResponderHandlerMethod(HandlerMethod method) {
      super(method);
    }

    @Override
    public @Nullable Object invokeForRequest(
        NativeWebRequest request, @Nullable ModelAndViewContainer container, Object... provided) {
      ApiRequest httpRequest =
          ApiRequest.of(requireNonNull(request.getNativeRequest(HttpServletRequest.class)));
      return responder.respond(
          httpRequest,
          String.valueOf(httpRequest.getAttribute(HandlerMapping.BEST_MATCHING_PATTERN_ATTRIBUTE)),
          ignored -> {
            if (hasMethodAnnotation(
                Operation.class)) { // ZooKeeper's admin commands ignore the query
              RequestTarget.parse(httpRequest, ApiRoutes.of(getMethod()));
            }
            return requireNonNull(
                (Response) super.invokeForRequest(request, container, httpRequest));
          });
    }
  }
}
