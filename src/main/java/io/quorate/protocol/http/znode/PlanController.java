package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.access.ClearanceGuard;
import io.quorate.protocol.http.access.HttpAuthenticator;
import io.quorate.protocol.http.access.SecretMasks;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.JsonRecords;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.RequestWork;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.handler.BodyReader;
import io.quorate.protocol.http.handler.StateReader;
import io.quorate.security.auth.CallerView;
import io.quorate.security.auth.SecretMask;
import io.quorate.server.monitoring.AuditLog;
import io.quorate.state.State;
import io.quorate.state.tree.ZPath;
import java.util.List;
import org.springframework.stereotype.Controller;

/** Serves {@code POST /plan}: compares one page of records with the latest state. */
@Controller
class PlanController implements PlanApi {
  private static final int MAX_BODY_BYTES = 4 << 20;

  private final HttpAuthenticator httpAuthenticator;
  private final BodyReader bodyReader;
  private final StateReader stateReader;
  private final SecretMasks secretMasks;
  private final AuditLog auditLog;

  PlanController(
      HttpAuthenticator httpAuthenticator,
      BodyReader bodyReader,
      StateReader stateReader,
      SecretMasks secretMasks,
      AuditLog auditLog) {
    this.httpAuthenticator = httpAuthenticator;
    this.bodyReader = bodyReader;
    this.stateReader = stateReader;
    this.secretMasks = secretMasks;
    this.auditLog = auditLog;
  }

  @Override
  public Response plan(ApiRequest request) {
    HttpCaller caller = httpAuthenticator.authenticate(request);
    SecretMask mask = secretMasks.forListing(RequestTarget.of(request), caller);
    byte[] body = bodyReader.readJson(request, MAX_BODY_BYTES);
    var page =
        new RecordPage(
            JsonRecords.read(bodyReader.json(request, body), "the body", PlanRequest.class));
    State state = stateReader.linearizableState();
    ZPath root = page.root();
    ClearanceGuard.requireVisible(state, caller, root);
    CallerView view = caller.view(state).masking(mask);
    ReadViews.findOrDeny(view, caller, root);
    // The request's own audit record names no path, because the path is in its body.
    auditLog.logReads(AuditLog.Protocol.HTTP, caller.identities(), "POST /plan", List.of(root));
    SecretMask comparisons =
        SecretMask.revealing(
            name -> auditLog.logComparison(AuditLog.Protocol.HTTP, caller.identities(), name));
    var planner = new RecordPlanner(page, view, caller, comparisons);
    var writer = new PlanStepWriter(page, view);
    List<PlanStep> steps =
        RequestWork.compute(
            body.length + state.tree().weightBytes(), () -> writer.write(planner.plan()));
    boolean skipsKeys =
        page.mode() == RecordPage.Mode.RESTORE && KeyRestorer.hasRelatedKeys(root, state, caller);
    var plan =
        new PlanResponse(
            Json.hex(state.zxid()),
            steps,
            planner.skipped(),
            planner.warnings(),
            planner.keptValueCount(),
            planner.unnormalized(),
            skipsKeys ? "not restored" : null);
    return Response.of(200)
        .zxid(state.zxid())
        .json(writer.bytes() + planner.noteBytes(), () -> plan);
  }
}
