package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.access.ClearanceGuard;
import io.quorate.protocol.http.access.DefaultAcls;
import io.quorate.protocol.http.access.HttpAuthenticator;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.GainSchemas;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.IdempotencyKeys;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.JsonRecords;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.handler.BodyReader;
import io.quorate.protocol.http.handler.CommandSubmitter;
import io.quorate.protocol.http.handler.CommandSubmitter.WriteOptions;
import io.quorate.protocol.http.handler.StateReader;
import io.quorate.protocol.http.handler.WiderAccessDecision;
import io.quorate.protocol.http.handler.WiderAccessGuard;
import io.quorate.protocol.http.handler.WiderAccessGuard.Transfer;
import io.quorate.protocol.http.handler.WiderAccessGuard.Transferred;
import io.quorate.protocol.http.znode.ZnodeSchemas.CopyAnswer;
import io.quorate.security.auth.CallerView;
import io.quorate.server.Clock;
import io.quorate.server.WriteResult;
import io.quorate.server.access.GainReport;
import io.quorate.server.history.PinnedStates;
import io.quorate.state.Command;
import io.quorate.state.Outcome;
import io.quorate.state.State;
import io.quorate.state.tree.ZPath;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Controller;

/** Serves {@code POST /copy}: copies a subtree, also as it was, or moves it. */
@Controller
class CopyController implements CopyApi {
  private static final String NOT_APPLIED = "nothing was copied or moved";

  private final HttpAuthenticator httpAuthenticator;
  private final BodyReader bodyReader;
  private final StateReader stateReader;
  private final CommandSubmitter submitter;
  private final WiderAccessGuard accessGuard;
  private final DefaultAcls defaultAcls;
  private final PinnedStates pinnedStates;
  private final Clock clock;

  CopyController(
      HttpAuthenticator httpAuthenticator,
      BodyReader bodyReader,
      StateReader stateReader,
      CommandSubmitter submitter,
      WiderAccessGuard accessGuard,
      DefaultAcls defaultAcls,
      PinnedStates pinnedStates,
      Clock clock) {
    this.httpAuthenticator = httpAuthenticator;
    this.bodyReader = bodyReader;
    this.stateReader = stateReader;
    this.submitter = submitter;
    this.accessGuard = accessGuard;
    this.defaultAcls = defaultAcls;
    this.pinnedStates = pinnedStates;
    this.clock = clock;
  }

  @Override
  public Response copy(ApiRequest request) {
    RequestTarget target = RequestTarget.of(request);
    byte[] body = bodyReader.readJson(request, SubtreeTransaction.MAX_BODY_BYTES);
    var copy = JsonRecords.read(body, ZnodeSchemas.CopyRequest.class);
    ZPath from = ZPath.of(copy.from());
    ZPath to = ZPath.of(copy.to());
    boolean isMove = copy.move();
    boolean isDryRun = copy.dryRun();
    if (isMove && (copy.at() != null || copy.inBatches())) {
      throw Problem.badArguments("\"at\" and \"inBatches\" apply only to a copy, not to a move");
    }
    HttpCaller caller = httpAuthenticator.authenticate(request);
    State state = stateReader.linearizableState();
    if (!isDryRun && IdempotencyKeys.isRetry(request, target, body, caller, state)) {
      return replayResponse(
          target,
          submitter.submit(request, target, body, SubtreeTransaction.NO_OP),
          from,
          to,
          isMove,
          caller);
    }
    CopyPlanner.ParentsChoice parents =
        (acl, lifetime) ->
            defaultAcls.parentsOf(
                defaultAcls.parents(true, caller), acl, lifetime, Command.Naming.EXACT);
    var mode = copy.inBatches() ? RestorePlan.Mode.IN_BATCHES : RestorePlan.Mode.ATOMIC;
    CallerView source = sourceOf(copy.at(), from, state, caller);
    var planner = new CopyPlanner(source, from, to, mode, caller, parents, clock.wallMs());
    String etag = planner.etag();
    PreviewGuard.of(request, target).require(etag, NOT_APPLIED);
    var transfer =
        new Transfer(
            state,
            isMove ? planner.move() : planner.copy(),
            "set a policy at the destination first");
    WriteOptions options = submitter.writeOptions(request, target, body);
    if (copy.inBatches()) {
      var batches =
          new BatchedTransfer(
              submitter, accessGuard, target, options, /* resumeCheck= */ null, transfer);
      return isDryRun
          ? Response.of(200)
              .zxid(state.zxid())
              .etag(etag)
              .json(document(planner, state, caller, batches.dryRun(request), null))
          : apply(batches, planner, caller);
    }
    if (isDryRun) {
      SubtreeTransaction.requireApplied(
          submitter.dryRun(request, state, transfer.command()), SubtreeTransaction.DRY_RUN_FAILED);
      // A dry run also succeeds without the permission to write, and then cannot predict the gains.
      GainReport gains = accessGuard.check(target, options, transfer).orElse(GainReport.UNKNOWN);
      return Response.of(200)
          .zxid(state.zxid())
          .etag(etag)
          .json(document(planner, state, caller, gains, null));
    }
    Transferred copied =
        accessGuard.submit(
            target,
            options,
            transfer,
            result -> SubtreeTransaction.requireApplied(result, NOT_APPLIED));
    WriteResult result = copied.result();
    if (result.duplicate()) {
      return replayResponse(target, result, from, to, isMove, caller);
    }
    return Response.of(200, result)
        .json(document(planner, state, caller, copied.gains(), Json.hex(result.zxid())));
  }

  private CallerView sourceOf(@Nullable String at, ZPath from, State state, HttpCaller caller) {
    ClearanceGuard.requireVisible(state, caller, from);
    CallerView latest = caller.view(state);
    return at == null
        ? latest
        : ReadViews.at(
            RestoreController.resolveZxid(at, state, from),
            latest,
            pinnedStates,
            from,
            ReadViews.Extent.SUBTREE);
  }

  private static Response apply(BatchedTransfer batches, CopyPlanner planner, HttpCaller caller) {
    BatchedTransfer.Applied applied = batches.apply();
    WriteResult last = applied.results().getLast();
    if (applied.remainingCount() > 0) {
      String detail =
          "the copy stopped after %d of %d transactions; delete %s, and repeat it"
              .formatted(applied.results().size(), batches.batchCount(), planner.to());
      throw new Problem(409, "CONFLICT", detail).markCommitted(last).markAppliedEarlier();
    }
    return Response.of(200, last)
        .json(document(planner, last.state(), caller, applied.gains(), Json.hex(last.zxid())));
  }

  private static CopyAnswer document(
      CopyPlanner planner,
      State state,
      HttpCaller caller,
      GainReport gains,
      @Nullable String zxid) {
    return new CopyAnswer(
        planner.from().toString(),
        planner.to().toString(),
        planner.znodes(),
        planner.bytes(),
        planner.ephemerals(),
        CopyPlanner.policiesLeftBehind(state, planner.from(), planner.to(), caller),
        gains.unmasked() > 0 ? gains.unmasked() : null,
        GainSchemas.document(gains),
        zxid);
  }

  /**
   * Rebuilds the response to an idempotent retry from the recorded result, since the source znodes
   * may have changed or been deleted.
   */
  private static Response replayResponse(
      RequestTarget target,
      WriteResult result,
      ZPath from,
      ZPath to,
      boolean isMove,
      HttpCaller caller) {
    SubtreeTransaction.requireApplied(result, NOT_APPLIED);
    int znodes = 0;
    long bytes = 0;
    if (result.outcome() instanceof Outcome.MultiResult multi) {
      for (Outcome outcome : multi.results()) {
        if (outcome instanceof Outcome.Created created) {
          znodes++;
          bytes += created.stat().dataLength();
        }
      }
    }
    return Response.of(200, result)
        .json(
            new CopyAnswer(
                from.toString(),
                to.toString(),
                znodes,
                bytes,
                /* ephemerals= */ isMove ? 0 : null,
                CopyPlanner.policiesLeftBehind(result.state(), from, to, caller),
                /* unmasked= */ null,
                WiderAccessDecision.of(target).gainsOfReplay(),
                Json.hex(result.zxid())));
  }
}
