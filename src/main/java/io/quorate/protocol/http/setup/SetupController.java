package io.quorate.protocol.http.setup;

import static io.quorate.protocol.http.connection.RequestThread.await;

import io.quorate.protocol.http.access.HttpAuthenticator;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.ConditionalHeaders;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.IdempotencyKeys;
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
    // The ACLs of new folders must not depend on who applies the setup.
    WriteOptions given = submitter.writeOptions(request, target, body);
    HttpCaller caller = given.caller().withDefaultAcl(Submission.DefaultAcl.OPEN);
    var options =
        new WriteOptions(
            caller,
            given.session(),
            given.idempotencyKey(),
            given.fencingConditions(),
            given.scheduling());
    State state = stateReader.linearizableState();
    if (state.level() < FormatLevel.SETUP) {
      throw NotAppliedException.upgrading();
    } else if (!isDryRun && IdempotencyKeys.isRetry(options.idempotencyKey(), state)) {
      return replay(options, state);
    }

    JsonNode json = bodyReader.json(request, body);
    long workBytes = (long) WORK_BYTES_PER_BYTE * body.length + state.policies().heapBytes();
    RequestWork.reserveUpTo(workBytes);
    Setup setup =
        RequestWork.compute(workBytes, () -> SetupReader.read(json, state, caller.identities()));
    var checks = new SetupChecks(state, caller);
    checks.requireAdministered(setup.scope(), Command.SetupMode.REVOKING, setup::locate);
    ApplySetup command =
        RequestWork.compute(
            workBytes, () -> SetupDiff.between(state, setup, caller.identities(), deletes));
    check(checks, setup, command);
    var planner =
        new SetupPlanner(
            state,
            setup,
            options,
            deletes,
            preview ->
                accessGuard.checkSetup(target, options, state, preview.after(), preview.command()));
    SetupPreview plan = planner.plan(command);
    var warnings =
        new ArrayList<>(RequestWork.compute(workBytes, () -> checks.checkQueues(setup, command)));
    boolean hasWrites = plan.after().zxid() != state.zxid();
    long hash = setup.scope().hashOf(state, caller.view(state)::maySeeGrants);
    String etag = "s" + Long.toHexString(hash);
    if (hasWrites) {
      requireUnchanged(ConditionalHeaders.writePrecondition(request, target), etag, state);
    }
    long dropped = deletes ? 0 : planner.countDropped(plan);
    if (dropped > 0) {
      Problem dropping = SetupPlanner.droppingProblem(dropped);
      if (!isDryRun) {
        throw dropping;
      }
      warnings.add(new Warning("apply would fail: " + dropping.getMessage(), null));
    }
    long zxid = state.zxid();
    if (isDryRun) {
      warnings.addAll(checks.checkValues(setup, command, plan.after().rules(), validator));
    } else if (hasWrites) {
      Submitted submitted = submit(options, planner, plan);
      if (submitted.result().duplicate()) { // a concurrent attempt was first
        return replay(options, state);
      }
      plan = submitted.plan();
      zxid = submitted.result().zxid();
    }

    var report = new SetupReport(setup, state, plan.after(), caller.identities());
    Map<Command, Problem> omitted = planner.omittedIn(plan);
    warnings.addAll(setup.warnings());
    warnings.addAll(report.skippedFolders(plan));
    warnings.addAll(report.overridingAcls());
    if (!deletes) {
      warnings.addAll(report.unlisted());
    }
    var result =
        new SetupSchemas.Result(
            etag,
            hasWrites && !isDryRun,
            report.changes(command, omitted.keySet()),
            plan.created().stream().map(ZPath::toString).toList(),
            planner.countDropped(plan),
            report.omissions(omitted),
            deletes ? report.outside(root) : List.of(),
            deletes ? List.of() : report.retainedAccess(command),
            warnings);
    return Response.of(200).zxid(zxid).etag(etag).json(result);
  }

  /** Responds to a retry with what the cluster has stored: the rejection, or the first omission. */
  private Response replay(WriteOptions options, State state) {
    var noOp = new Command.Multi(List.of());
    WriteResult result = submitter.submit(options, noOp);
    if (result.outcome() instanceof Outcome.MultiRejected failed) {
      throw Problems.of(failed.rejection(), noOp, options.caller(), state.settings())
          .markCommitted(result);
    }
    var omitted = new ArrayList<SetupSchemas.Omission>();
    for (Outcome stored : ((Outcome.MultiResult) result.outcome()).results()) {
      if (stored instanceof Outcome.Rejected first) {
        omitted.add(
            new SetupSchemas.Omission(null, null, first.code().name(), first.detail(), null));
      }
    }
    return Response.of(200, result)
        .json(new SetupSchemas.Result(null, true, null, null, null, omitted, null, null, null));
  }

  private record Submitted(SetupPreview plan, WriteResult result) {}

  private void check(SetupChecks checks, Setup setup, ApplySetup command) {
    checks.requireAdministered(setup.scope(), command.mode(), setup::locate);
    checks.requireNoLockout(setup, command);
    checks.requireNotMirrored(setup, command);
    await(
        validator.submit(
            request -> {
              checks.requireValidSchemas(setup, command, request);
              return true;
            }));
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
  private Submitted submit(WriteOptions options, SetupPlanner planner, SetupPreview whole) {
    SetupPreview plan = whole;
    WriteResult result;
    try {
      result = submitter.submit(options, plan.command());
    } catch (NotAppliedException e) {
      boolean isFull = e.reason() == Reason.HEAP_FULL || e.reason() == Reason.DISK_FULL;
      if (!isFull || plan.command().mode() != Command.SetupMode.REVOKING) {
        throw e;
      }
      plan = planner.planPolicies(plan, Problems.of(e));
      result = submitter.submit(options, plan.command());
    }
    if (result.duplicate()) {
      return new Submitted(plan, result);
    } else if (result.outcome().isRejection()) {
      throw planner.rejectionOf(plan.command(), result.outcome()).markCommitted(result);
    }
    return new Submitted(plan.correctedBy(result), result);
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
    SetupExport.omittedQueues(state, caller.identities(), root).ifPresent(RequestWarnings::add);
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
