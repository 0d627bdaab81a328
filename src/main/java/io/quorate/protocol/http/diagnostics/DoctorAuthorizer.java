package io.quorate.protocol.http.diagnostics;

import io.quorate.protocol.http.access.ClearanceGuard;
import io.quorate.protocol.http.access.HttpAuthenticator;
import io.quorate.protocol.http.access.OperatorAuthorizer;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.state.Clearance;
import io.quorate.state.tree.Identity;
import java.util.List;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.autoconfigure.web.server.ManagementPortType;
import org.springframework.boot.actuate.endpoint.EndpointId;
import org.springframework.boot.actuate.endpoint.web.PathMappedEndpoints;
import org.springframework.core.env.Environment;
import org.springframework.stereotype.Component;

/** Keeps the {@link Doctor} from showing a caller more than the other endpoints do. Thread-safe. */
@Component
final class DoctorAuthorizer {
  private final OperatorAuthorizer operators;
  private final HttpAuthenticator authenticator;
  private final ClearanceGuard clearance;
  private final ObjectProvider<PathMappedEndpoints> endpoints;
  private final boolean areDetailsOnApiPort;

  DoctorAuthorizer(
      OperatorAuthorizer operators,
      HttpAuthenticator authenticator,
      ClearanceGuard clearance,
      ObjectProvider<PathMappedEndpoints> endpoints,
      Environment environment) {
    this.operators = operators;
    this.authenticator = authenticator;
    this.clearance = clearance;
    this.endpoints = endpoints;
    areDetailsOnApiPort =
        ManagementPortType.get(environment) == ManagementPortType.SAME
            && "always"
                .equalsIgnoreCase(
                    environment.getProperty("management.endpoint.health.show-details"));
  }

  /** Requires what {@code GET /cluster} does. */
  void requireForCluster(ApiRequest request) {
    clearance.require(request, Clearance.GRANTED);
  }

  /** Requires an operator, unless every client can read that actuator endpoint on this port. */
  void requireForActuator(ApiRequest request, String endpoint) {
    PathMappedEndpoints exposed = endpoints.getIfAvailable();
    boolean isExposed = exposed != null && exposed.getEndpoint(EndpointId.of(endpoint)) != null;
    if (!isExposed || !areDetailsOnApiPort) {
      operators.requireForDiagnostics(request, "reads health and metrics on this port");
    }
  }

  /** Returns the identities that decide which paths and keys a result may name. */
  List<Identity> readerOf(ApiRequest request) {
    return isOperator(request)
        ? operators.readerOf(request)
        : authenticator.authenticate(request).identities();
  }

  /** Unlike {@link OperatorAuthorizer#isOperator}, does not wait until the member serves reads. */
  boolean isOperator(ApiRequest request) {
    return operators.isOperatorForDiagnostics(request);
  }
}
