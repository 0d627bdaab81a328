package io.quorate.migration.mirror;

import io.quorate.protocol.http.access.OperatorAuthorizer;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.diagnostics.Doctor;
import io.quorate.protocol.http.diagnostics.Findings;
import io.quorate.protocol.http.diagnostics.Severity;
import io.quorate.server.Coordinator;
import io.quorate.server.QuorateServer;
import io.quorate.state.State;
import java.util.List;
import java.util.stream.Collectors;
import org.springframework.stereotype.Component;

/** The checks of {@code quorate doctor} for a standby's mirror and policies. Thread-safe. */
@Component
final class StandbyChecks implements Doctor.StandbyCheck {
  private static final int MAX_PATHS = 10;

  private final OperatorAuthorizer operators;
  private final Coordinator coordinator;
  private final MirrorService mirrors;

  StandbyChecks(OperatorAuthorizer operators, QuorateServer server, Source.Connector sources) {
    this.operators = operators;
    this.coordinator = server.coordinator();
    this.mirrors = new MirrorService(server, sources, Waiter.SYSTEM);
  }

  @Override
  public void run(ApiRequest request, Findings findings) {
    State state = coordinator.state();
    if (Mirror.id(state) == 0) {
      return;
    }
    operators.requireForControl(request, "views the mirror's status");
    String problem = mirrors.status().problem();
    if (problem != null && !problem.isEmpty()) {
      findings.report(Severity.MAJOR, "this standby is stalled or incomplete", problem);
    }
    operators.requireForPolicies(request, "compares the policies of a standby", state);
    MirrorSchemas.PolicyDifferences differences = mirrors.policyDifferences();
    List<String> paths = differences.paths();
    if (!paths.isEmpty()) {
      findings.advise(
          "the policies of this standby differ from its source's at "
              + paths.stream().limit(MAX_PATHS).collect(Collectors.joining(", "))
              + (paths.size() > MAX_PATHS ? " and " + (paths.size() - MAX_PATHS) + " more" : ""),
          "set them with \"quorate policy\", or mirror them; see docs/operating/data-centres.md");
    }
    if (differences.onlySourceClosed()) {
      findings.advise(
          "the source is closed, but this standby serves data without a policy to any client",
          "close it; see docs/operating/security.md");
    }
  }
}
