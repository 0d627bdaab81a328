package io.quorate.protocol.http.setup;

import static io.quorate.protocol.http.connection.RequestThread.await;

import io.quorate.protocol.http.access.HttpAuthenticator;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.ConditionalHeaders;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Problems;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.RequestWarnings;
import io.quorate.protocol.http.exchange.RequestWork;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.handler.BodyReader;
import io.quorate.protocol.http.handler.CommandSubmitter;
import io.quorate.protocol.http.handler.CommandSubmitter.WriteOptions;
import io.quorate.protocol.http.handler.StateReader;
import io.quorate.protocol.http.handler.WiderAccessGuard;
import io.quorate.protocol.http.setup.SetupSchemas.Warning;
import io.quorate.server.Coordinator;
import io.quorate.server.NotAppliedException;
import io.quorate.server.NotAppliedException.Reason;
import io.quorate.server.WriteResult;
import io.quorate.server.rules.ValueValidator;
import io.quorate.state.Command;
import io.quorate.state.Command.ApplySetup;
import io.quorate.state.FormatLevel;
import io.quorate.state.Outcome;
import io.quorate.state.Precondition;
import io.quorate.state.SetupScope;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.tree.ZPath;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.springframework.stereotype.Controller;
import tools.jackson.databind.JsonNode;

/**
 * Serves {@code /setup}. {@link SetupReader} parses a setup, {@link SetupDiff} makes a command of
 * its differences, {@link SetupPlanner} dry-runs that, and {@link SetupReport} describes it.
 */
@Controller
class SetupController implements SetupApi {
  /** Holds the JSON of as many policies and rules as a cluster can have. */
  private static final int MAX_BODY_BYTES = 16 << 20;

  /** The heap that the parsed policies and rules, their command and its report take per byte. */
  private static final int WORK_BYTES_PER_BYTE = 4;

  private final HttpAuthenticator httpAuthenticator;
  private final BodyReader bodyReader;
  private final StateReader stateReader;
  private final CommandSubmitter submitter;
  private final WiderAccessGuard accessGuard;
  private final ValueValidator validator;

  SetupController(
      HttpAuthenticator httpAuthenticator,
      BodyReader bodyReader,
      StateReader stateReader,
      CommandSubmitter submitter,
      WiderAccessGuard accessGuard,
      Coordinator coordinator) {
    this.httpAuthenticator = httpAuthenticator;
    this.bodyReader = bodyReader;
    this.stateReader = stateReader;
    this.submitter = submitter;
    this.accessGuard = accessGuard;
    this.validator = coordinator.validator();
  }

  @Override
  public Response apply(ApiRequest request) {
    RequestTarget target = RequestTarget.of(request);
    boolean isDryRun = target.flag("dryRun");
    boolean deletes = target.flag("delete");
    ZPath root = rootOf(target);
    byte[] body = bodyReader.readJson(request, MAX_BODY_BYTES);
    // A repeated request finds nothing to change, so it needs no idempotency key. The ACLs of new
    // folders must not depend on who applies the setup.
    WriteOptions given = submitter.writeOptions(request, target, body);
    HttpCaller caller = given.caller().withDefaultAcl(Submission.DefaultAcl.OPEN);
    var options =
        new WriteOptions(
            caller, given.session(), null, given.fencingConditions(), given.scheduling());
    State state = stateReader.linearizableState();
    if (state.level() < FormatLevel.SETUP) {
      throw NotAppliedException.upgrading();
    }

    JsonNode json = bodyReader.json(request, body);
    long workBytes = (long) WORK_BYTES_PER_BYTE * body.length + state.policies().heapBytes();
    RequestWork.reserveUpTo(workBytes);
    Setup setup =
        RequestWork.compute(workBytes, () -> SetupReader.read(json, state, caller.identities()));
    ApplySetup wanted =
        RequestWork.compute(
            workBytes, () -> SetupDiff.between(state, setup, caller.identities(), deletes));
    var warnings = new ArrayList<>(check(state, caller, setup, wanted));
    var planner =
        new SetupPlanner(
            state,
            setup,
            options,
            deletes,
            preview ->
                accessGuard.checkSetup(target, options, state, preview.after(), preview.command()));
    SetupPreview plan = planner.plan(wanted);
    long droppedVersions = planner.countDropped(plan);
    boolean hasWrites = plan.after().zxid() != state.zxid();
    String etag = "s" + Long.toHexString(wanted.expectedHash());

    if (hasWrites) {
      requireUnchanged(ConditionalHeaders.writePrecondition(request, target), etag, state);
    }
    var outcome = new SetupOutcome(plan.command(), plan.outcome(), state.zxid());
    if (isDryRun) {
      warnings.addAll(DataWarnings.of(setup, plan, caller.identities(), validator));
    } else if (droppedVersions > 0 && !deletes) {
      throw SetupPlanner.droppingProblem(droppedVersions);
    } else if (hasWrites) {
      outcome = submit(options, planner, plan);
    }

    var report = new SetupReport(setup, state, plan.after(), caller.identities());
    Map<Command, Problem> omitted = planner.omittedIn(outcome.command(), outcome.outcome());
    var applied = new ArrayList<>(outcome.command().changes());
    applied.removeIf(omitted::containsKey);
    List<ZPath> created = outcome.command().folders().isEmpty() ? List.of() : plan.created();
    warnings.addAll(report.skippedFolders(omitted));
    if (!deletes) {
      warnings.addAll(report.unlisted());
    }
    var result =
        new SetupSchemas.Result(
            etag,
            hasWrites && !isDryRun,
            report.changes(applied),
            created.stream().map(ZPath::toString).toList(),
            droppedVersions,
            report.omissions(omitted),
            deletes ? report.outside(root) : List.of(),
            deletes ? List.of() : report.keptAccess(outcome.command()),
            warnings);
    return Response.of(200).zxid(outcome.zxid()).etag(etag).json(result);
  }

  private record SetupOutcome(ApplySetup command, Outcome outcome, long zxid) {}

  /** Returns the warnings of the checks. */
  private List<Warning> check(State state, HttpCaller caller, Setup setup, ApplySetup command) {
    var checks = new SetupChecks(state, caller);
    checks.requireAdministered(setup.scope(), command.mode(), setup::locate);
    checks.requireNoLockout(setup, command);
    checks.requireNotMirrored(setup, command);
    List<Warning> warnings =
        await(validator.submit(request -> checks.checkSchemas(setup, command, request)));
    checks.requireWorkingQueues(setup, command);
    return warnings;
  }

  private static void requireUnchanged(Precondition requested, String etag, State state) {
    boolean holds =
        requested instanceof Precondition.OneOf(List<String> etags)
            ? etags.contains(etag)
            : !(requested instanceof Precondition.Absent);
    if (!holds) {
      throw new Problem(
              412, "BADVERSION", "the policies or rules have changed since the plan; plan again")
          .atZxid(state.zxid());
    }
  }

  /** If the data has filled the heap or the disk, a revocation changes only the policies. */
  private SetupOutcome submit(WriteOptions options, SetupPlanner planner, SetupPreview plan) {
    ApplySetup command = plan.command();
    WriteResult result;
    try {
      result = submitter.submit(options, command);
    } catch (NotAppliedException e) {
      boolean isFull = e.reason() == Reason.HEAP_FULL || e.reason() == Reason.DISK_FULL;
      if (!isFull || command.mode() != Command.SetupMode.REVOKING) {
        throw e;
      }
      command = planner.onlyPolicies(plan, Problems.of(e));
      result = submitter.submit(options, command);
    }
    if (result.outcome().isRejection()) {
      throw planner.rejectionOf(command, result.outcome()).markCommitted(result);
    }
    return new SetupOutcome(command, result.outcome(), result.zxid());
  }

  @Override
  public Response export(ApiRequest request) {
    RequestTarget target = RequestTarget.of(request);
    ZPath root = rootOf(target);
    HttpCaller caller = httpAuthenticator.authenticate(request);
    State state = stateReader.state(request, target);
    new SetupChecks(state, caller)
        .requireAdministered(
            new SetupScope(List.of(root)), Command.SetupMode.STRICT, (problem, path) -> problem);
    SetupExport.omissions(state, caller.identities(), root).forEach(RequestWarnings::add);
    long bytes =
        state.policies().heapBytes() + (long) WORK_BYTES_PER_BYTE * state.rules().sizeBytes();
    RequestWork.reserveUpTo(bytes);
    var entries =
        RequestWork.compute(
            bytes + state.tree().weightBytes(),
            () -> SetupExport.of(state, caller.identities(), root));
    return Response.of(200).zxid(state.zxid()).json(entries);
  }

  private static ZPath rootOf(RequestTarget target) {
    return ZPath.of(Objects.requireNonNullElse(target.parameter("path"), "/"));
  }
}
