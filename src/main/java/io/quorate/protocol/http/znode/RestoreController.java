package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.access.ClearanceGuard;
import io.quorate.protocol.http.access.HttpAuthenticator;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.GainSchemas;
import io.quorate.protocol.http.exchange.GainSchemas.Gains;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.IdempotencyKeys;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.JsonFields;
import io.quorate.protocol.http.exchange.JsonRecords;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.RequestWork;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.handler.BodyReader;
import io.quorate.protocol.http.handler.CommandSubmitter;
import io.quorate.protocol.http.handler.CommandSubmitter.WriteOptions;
import io.quorate.protocol.http.handler.StateReader;
import io.quorate.protocol.http.handler.WiderAccessDecision;
import io.quorate.protocol.http.handler.WiderAccessGuard;
import io.quorate.protocol.http.handler.WiderAccessGuard.Transfer;
import io.quorate.protocol.http.handler.WiderAccessGuard.Transferred;
import io.quorate.security.auth.CallerView;
import io.quorate.server.Clock;
import io.quorate.server.WriteResult;
import io.quorate.server.access.GainReport;
import io.quorate.server.history.PinnedStates;
import io.quorate.state.Outcome;
import io.quorate.state.State;
import io.quorate.state.tree.ZPath;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Controller;
import tools.jackson.databind.JsonNode;

/**
 * Serves {@code POST /restore} and {@code POST /keys/restore}: restores a subtree or a range of
 * etcd keys to an earlier state, in one transaction or as a {@link BatchedTransfer}.
 */
@Controller
class RestoreController implements RestoreApi {
  private static final String NOT_APPLIED = "nothing was restored";

  /** {@code POST /restore} also takes a request for keys. */
  private static final Set<String> FIELDS =
      Stream.of(RestoreRequest.class, KeyRestoreRequest.class)
          .flatMap(type -> JsonRecords.names(type).stream())
          .collect(Collectors.toSet());

  /** Includes {@code path}, which has an error of its own. */
  private static final Set<String> KEY_REQUEST_FIELDS =
      Stream.concat(JsonRecords.names(KeyRestoreRequest.class).stream(), Stream.of("path"))
          .collect(Collectors.toSet());

  /** The fields that select a restore of keys rather than znodes. */
  private static final List<String> KEY_FIELDS =
      FIELDS.stream()
          .filter(name -> !JsonRecords.names(RestoreRequest.class).contains(name))
          .toList();

  private final HttpAuthenticator httpAuthenticator;
  private final BodyReader bodyReader;
  private final StateReader stateReader;
  private final CommandSubmitter submitter;
  private final WiderAccessGuard accessGuard;
  private final PinnedStates pinnedStates;
  private final Clock clock;

  RestoreController(
      HttpAuthenticator httpAuthenticator,
      BodyReader bodyReader,
      StateReader stateReader,
      CommandSubmitter submitter,
      WiderAccessGuard accessGuard,
      PinnedStates pinnedStates,
      Clock clock) {
    this.httpAuthenticator = httpAuthenticator;
    this.bodyReader = bodyReader;
    this.stateReader = stateReader;
    this.submitter = submitter;
    this.accessGuard = accessGuard;
    this.pinnedStates = pinnedStates;
    this.clock = clock;
  }

  @Override
  public Response restore(ApiRequest request) {
    byte[] body = bodyReader.readJson(request, SubtreeTransaction.MAX_BODY_BYTES);
    JsonNode json = parse(body, FIELDS);
    return KEY_FIELDS.stream().anyMatch(json::hasNonNull)
        ? restoreKeyRange(request, body, json)
        : restoreSubtree(request, body, json);
  }

  @Override
  public Response restoreKeys(ApiRequest request) {
    byte[] body = bodyReader.readJson(request, SubtreeTransaction.MAX_BODY_BYTES);
    return restoreKeyRange(request, body, parse(body, KEY_REQUEST_FIELDS));
  }

  private static JsonNode parse(byte[] body, Set<String> fields) {
    JsonNode json = JsonFields.parse(body);
    JsonFields.requireObject(json, "the body", fields);
    return json;
  }

  private Response restoreKeyRange(ApiRequest request, byte[] body, JsonNode json) {
    RequestTarget target = RequestTarget.of(request);
    if (json.hasNonNull("path")) {
      throw Problem.badArguments(
          "\"path\" with \"at\" restores znodes, and \"prefix\" with \"revision\" or \"at\""
              + " restores etcd keys; send separate requests");
    }
    if (json.path("keepAcls").asBoolean(false) || json.path("gains").asBoolean(false)) {
      throw Problem.badArguments(
          "\"keepAcls\" and \"gains\" apply only to znodes, not to etcd keys");
    }
    if (json.path("inBatches").asBoolean(false)) {
      throw Problem.badArguments(
          "\"inBatches\" applies only to znodes; restore longer prefixes of etcd keys separately");
    }
    KeyRestoreRequest restore = JsonRecords.bind(json, KeyRestoreRequest.class);
    var restorer = new KeyRestorer(restore, PreviewGuard.of(request, target));
    HttpCaller caller = httpAuthenticator.authenticate(request);
    State state = stateReader.linearizableState();
    if (restore.dryRun()) {
      return restorer.preview(state, caller, command -> submitter.dryRun(request, state, command));
    }
    if (IdempotencyKeys.isRetry(request, target, body, caller, state)) {
      return restorer.replayResponse(
          submitter.submit(request, target, body, SubtreeTransaction.NO_OP), caller);
    }
    return restorer.apply(
        state, caller, command -> submitter.submit(request, target, body, command));
  }

  /** Has no default, so that an unset variable in a script cannot restore the whole tree. */
  private static ZPath parsePath(String path) {
    if (path.isEmpty()) {
      throw Problem.badArguments(
          "\"path\" or \"prefix\" is missing, null or empty; to restore the whole tree, send"
              + " \"path\":\"/\"");
    }
    return ZPath.of(path);
  }

  private Response restoreSubtree(ApiRequest request, byte[] body, JsonNode json) {
    RequestTarget target = RequestTarget.of(request);
    RestoreRequest restore = JsonRecords.bind(json, RestoreRequest.class);
    ZPath path = parsePath(restore.path());
    boolean isDryRun = restore.dryRun();
    var preview = PreviewGuard.of(request, target);
    HttpCaller caller = httpAuthenticator.authenticate(request);
    State state = stateReader.linearizableState();
    ClearanceGuard.requireVisible(state, caller, path);
    String atText = restore.at();
    String keys = KeyRestorer.hasRelatedKeys(path, state, caller) ? "not restored" : null;
    if (!isDryRun && IdempotencyKeys.isRetry(request, target, body, caller, state)) {
      return replayResponse(
          target,
          submitter.submit(request, target, body, SubtreeTransaction.NO_OP),
          path,
          keys,
          atText);
    }
    long at = resolveZxid(atText, state, path);
    CallerView targetView =
        ReadViews.at(at, caller.view(state), pinnedStates, path, ReadViews.Extent.SUBTREE);
    RestoreScope selected =
        json.hasNonNull("changedIn")
            ? changesOf(restore.changedIn(), at, caller.view(state), path)
            : RestoreScope.SUBTREE;
    boolean keepsAcls = !Boolean.FALSE.equals(restore.keepAcls());
    RestoreScope scope = keepsAcls ? new RestoreScope.KeepingAcls(selected) : selected;
    var mode = restore.inBatches() ? RestorePlan.Mode.IN_BATCHES : RestorePlan.Mode.ATOMIC;
    Supplier<RestorePlan> planner =
        () -> RestorePlan.of(targetView, path, scope, mode, caller, clock.wallMs());
    RestorePlan unconditional = RequestWork.compute(state.history().weightBytes(), planner::get);
    String etag = PreviewGuard.etagOf(unconditional.operations(), state);
    preview.require(etag, restore.inBatches() ? SubtreeTransaction.BATCH_NOT_APPLIED : NOT_APPLIED);
    RestorePlan plan = preview.isSet() ? unconditional.ifUnchanged(state) : unconditional;
    var transfer =
        new Transfer(
            state,
            plan.accessChange(targetView, path),
            keepsAcls
                ? "first restrict the path with a policy or ACLs, as its old values were"
                : "keep the current ACLs");
    WriteOptions options = submitter.writeOptions(request, target, body);
    var resumeCheck = new RestoreResumeCheck(stateReader, path, at, !isZxid(atText));
    BatchedTransfer batched =
        restore.inBatches()
            ? new BatchedTransfer(submitter, accessGuard, target, options, resumeCheck, transfer)
            : null;
    if (isDryRun) {
      Gains gains =
          GainSchemas.document(
              batched == null
                  ? dryRun(request, target, options, transfer)
                  : batched.dryRun(request));
      Integer transactionCount = batched == null ? null : batched.batchCount();
      // The plan is computed again, with its memory charged to the client's budget.
      return Response.of(200)
          .zxid(state.zxid())
          .etag(etag)
          .json(
              plan.estimatedBytes(),
              () -> {
                RestorePlan listed = planner.get();
                return new RestoreAnswer(
                    path.toString(),
                    keys,
                    Json.hex(at),
                    listed.changes(),
                    skipped(listed),
                    gains,
                    /* transactions= */ null,
                    transactionCount,
                    /* zxid= */ null);
              });
    }
    if (batched != null) {
      return applyBatches(batched, state, path, keys, at, skipped(plan));
    }
    Transferred restored =
        accessGuard.submit(
            target,
            options,
            transfer,
            result -> SubtreeTransaction.requireApplied(result, NOT_APPLIED));
    WriteResult result = restored.result();
    if (result.duplicate()) {
      return replayResponse(target, result, path, keys, atText);
    }
    return toResponse(
        result,
        path,
        keys,
        Json.hex(at),
        plan.changes(),
        skipped(plan),
        GainSchemas.document(restored.gains()));
  }

  /** Also succeeds without the permission to write, and then cannot predict the gains. */
  private GainReport dryRun(
      ApiRequest request, RequestTarget target, WriteOptions options, Transfer transfer) {
    SubtreeTransaction.requireApplied(
        submitter.dryRun(request, transfer.state(), transfer.command()),
        SubtreeTransaction.DRY_RUN_FAILED);
    return accessGuard.check(target, options, transfer).orElse(GainReport.UNKNOWN);
  }

  private static Response applyBatches(
      BatchedTransfer batched,
      State state,
      ZPath path,
      @Nullable String keys,
      long at,
      @Nullable List<String> skipped) {
    BatchedTransfer.Applied applied = batched.apply();
    var changes = new ArrayList<RestoreChange>();
    var zxids = new ArrayList<String>();
    long zxid = state.zxid();
    for (WriteResult result : applied.results()) {
      zxid = result.zxid();
      zxids.add(Json.hex(zxid));
      if (result.outcome() instanceof Outcome.MultiResult multi) {
        changes.addAll(RestorePlan.changes(multi, zxid));
      }
    }
    return Response.of(200)
        .zxid(zxid)
        .etag(batched.etagAfter(applied))
        .json(
            new RestoreAnswer(
                path.toString(),
                keys,
                Json.hex(at),
                changes,
                skipped,
                GainSchemas.document(applied.gains()),
                zxids,
                batched.batchCount() - zxids.size(),
                zxids.isEmpty() ? null : zxids.getLast()));
  }

  private static @Nullable List<String> skipped(RestorePlan plan) {
    return plan.skipped().isEmpty() ? null : plan.skipped();
  }

  private RestoreScope changesOf(String changedIn, long at, CallerView latest, ZPath root) {
    long zxid = RequestTarget.zxid("changedIn", changedIn);
    if (zxid <= at) {
      throw Problem.badArguments("\"changedIn\" must be a zxid after " + Json.hex(at));
    }
    var extent = ReadViews.Extent.SUBTREE;
    CallerView after = ReadViews.at(zxid, latest, pinnedStates, root, extent);
    CallerView before = ReadViews.at(zxid - 1, latest, pinnedStates, root, extent);
    return new RestoreScope.ChangedIn(before.unfilteredTree(), after.unfilteredTree());
  }

  /** Resolves {@code at} to a zxid: either the zxid itself, or the latest zxid at that time. */
  static long resolveZxid(String at, State state, ZPath root) {
    if (isZxid(at)) {
      return RequestTarget.zxid("at", at);
    }
    Instant time = parseTime(at);
    return VersionHistory.zxidAt(time, state)
        .or(() -> VersionHistory.keptZxidAt(time, state, root))
        .orElseThrow(
            () ->
                Problem.gone("the retained history does not reach back to " + at)
                    .with("oldest", Json.hex(state.history().retainedAfter())));
  }

  static Instant parseTime(String at) {
    try {
      return Instant.parse(at);
    } catch (DateTimeParseException e) {
      throw Problem.badArguments(
          "\"at\" must be a zxid such as 0x1f, or a time such as 2026-12-01T10:00:00Z");
    }
  }

  static boolean isZxid(String at) {
    return at.startsWith("0x") || at.matches("\\d+");
  }

  /**
   * Rebuilds the response to an idempotent retry from the recorded result, since the znodes may
   * have changed. Omits {@code at} if the request gave a time, which may have left the retained
   * history.
   */
  private static Response replayResponse(
      RequestTarget target, WriteResult result, ZPath path, @Nullable String keys, String atText) {
    String at = isZxid(atText) ? Json.hex(RequestTarget.zxid("at", atText)) : null;
    List<RestoreChange> changes =
        result.outcome() instanceof Outcome.MultiResult multi
            ? RestorePlan.changes(multi, result.zxid())
            : null;
    SubtreeTransaction.requireApplied(result, NOT_APPLIED);
    return toResponse(
        result, path, keys, at, changes, null, WiderAccessDecision.of(target).gainsOfReplay());
  }

  private static Response toResponse(
      WriteResult result,
      ZPath path,
      @Nullable String keys,
      @Nullable String at,
      @Nullable List<RestoreChange> changes,
      @Nullable List<String> skipped,
      @Nullable Gains gains) {
    boolean hasChanged =
        result.outcome() instanceof Outcome.MultiResult multi && !multi.results().isEmpty();
    String zxid = hasChanged ? Json.hex(result.zxid()) : null;
    return Response.of(200, result)
        .json(
            new RestoreAnswer(
                path.toString(), keys, at, changes, skipped, gains, null, null, zxid));
  }
}
