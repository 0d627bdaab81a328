package io.quorate.protocol.http.access;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Problems;
import io.quorate.protocol.http.exchange.ResponseWriter;
import io.quorate.server.Coordinator;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.Set;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.autoconfigure.web.server.ManagementPortType;
import org.springframework.boot.actuate.endpoint.ExposableEndpoint;
import org.springframework.boot.actuate.endpoint.web.PathMappedEndpoints;
import org.springframework.boot.webmvc.actuate.endpoint.web.AbstractWebMvcEndpointHandlerMapping;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.web.method.HandlerMethod;
import org.springframework.web.servlet.HandlerInterceptor;
import org.springframework.web.servlet.HandlerMapping;
import org.springframework.web.servlet.handler.MappedInterceptor;

/**
 * Restricts changes through Spring's actuator, such as log levels, to operators and to loopback
 * clients of {@code management.server.port}. On a closed cluster, that also applies to reads other
 * than probes and metrics. Thread-safe.
 */
@Configuration(proxyBeanMethods = false)
class ActuatorGuard implements HandlerInterceptor {
  private static final String ACTUATOR_PACKAGE =
      AbstractWebMvcEndpointHandlerMapping.class.getPackageName();

  private static final Set<String> PUBLIC_ENDPOINTS =
      Set.of("health", "info", "metrics", "prometheus");

  private final Coordinator coordinator;
  private final ObjectProvider<PathMappedEndpoints> endpoints;
  private final OperatorAuthorizer operatorAuthorizer;
  private final AdmissionControl admissionControl;
  private final ResponseWriter writer;
  private final boolean hasManagementPort;

  ActuatorGuard(
      OperatorAuthorizer operatorAuthorizer,
      AdmissionControl admissionControl,
      ResponseWriter writer,
      Coordinator coordinator,
      ObjectProvider<PathMappedEndpoints> endpoints,
      Environment environment) {
    this.coordinator = coordinator;
    this.endpoints = endpoints;
    this.operatorAuthorizer = operatorAuthorizer;
    this.admissionControl = admissionControl;
    this.writer = writer;
    hasManagementPort = ManagementPortType.get(environment) == ManagementPortType.DIFFERENT;
  }

  /** Unlike a servlet filter, this bean also applies on the management port. */
  @Bean
  MappedInterceptor actuatorInterceptor() {
    return new MappedInterceptor(null, this);
  }

  @Override
  public boolean preHandle(
      HttpServletRequest servletRequest, HttpServletResponse response, Object handler)
      throws IOException {
    ApiRequest request = ApiRequest.of(servletRequest);
    boolean isActuator =
        handler instanceof HandlerMethod method
            && method.getBeanType().getPackageName().equals(ACTUATOR_PACKAGE);
    if (!isActuator || isPublicRead(request) || isLocalManagementRequest(request)) {
      return true;
    }
    try {
      operatorAuthorizer.requireForDiagnostics(request, "uses this actuator endpoint");
      return true;
    } catch (Problem denied) {
      admissionControl.auditRejection(request, denied);
      writer.write(denied.response(request.getRequestURI()), request, response);
      return false;
    }
  }

  /** Reads need no operator, except those of a closed cluster's private endpoints. */
  private boolean isPublicRead(ApiRequest request) {
    return Problems.isRead(request) && !(coordinator.isClosed() && isPrivate(request));
  }

  private boolean isLocalManagementRequest(ApiRequest request) {
    return hasManagementPort && OperatorAuthorizer.isLoopbackClient(request);
  }

  /** Compares the matched route, because a request's path has many spellings. */
  private boolean isPrivate(ApiRequest request) {
    String route = request.getAttribute(HandlerMapping.BEST_MATCHING_PATTERN_ATTRIBUTE) + "/";
    PathMappedEndpoints exposed = endpoints.getObject();
    return exposed.stream()
        .filter(
            endpoint ->
                !(endpoint instanceof ExposableEndpoint<?> known
                    && PUBLIC_ENDPOINTS.contains(known.getEndpointId().toString())))
        .map(
            endpoint ->
                (exposed.getBasePath() + "/" + endpoint.getRootPath() + "/").replaceAll("/+", "/"))
        .anyMatch(route::startsWith);
  }
}
