package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.access.DefaultAcls;
import io.quorate.protocol.http.access.HttpAuthenticator;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.description.Api;
import io.quorate.protocol.http.exchange.GainSchemas;
import io.quorate.protocol.http.exchange.GainSchemas.Gains;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.IdempotencyKeys;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.JsonRecords;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Problems;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.exchange.TextOrBase64;
import io.quorate.protocol.http.exchange.Violations;
import io.quorate.protocol.http.handler.BodyReader;
import io.quorate.protocol.http.handler.CommandSubmitter;
import io.quorate.protocol.http.handler.CommandSubmitter.WriteOptions;
import io.quorate.protocol.http.handler.LockoutGuard;
import io.quorate.protocol.http.handler.StateReader;
import io.quorate.protocol.http.handler.WiderAccessDecision;
import io.quorate.protocol.http.handler.WiderAccessGuard;
import io.quorate.protocol.http.handler.WiderAccessGuard.Transfer;
import io.quorate.protocol.http.znode.ZnodeSchemas.StatDocument;
import io.quorate.protocol.http.znode.ZnodeSchemas.TransactionAnswer;
import io.quorate.protocol.http.znode.ZnodeSchemas.TransactionResult;
import io.quorate.server.WriteResult;
import io.quorate.server.access.AccessChange;
import io.quorate.server.access.AccessChange.Origin;
import io.quorate.server.access.GainReport;
import io.quorate.server.rules.InvalidValue;
import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.KeyPermissions;
import io.quorate.state.Outcome;
import io.quorate.state.State;
import io.quorate.state.mvcc.KeyOutcome;
import io.quorate.state.mvcc.TxnResult;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Controller;
import org.springframework.util.function.SingletonSupplier;
import tools.jackson.databind.JsonNode;

/** Serves {@code POST /txn}: applies multiple operations atomically at one zxid. */
@Controller
class TransactionController implements TransactionApi {
  /** Maximum body size, as a multiple of the maximum data size of a znode. */
  private static final int BODY_SIZE_FACTOR = 4;

  /** A response with more data than this is streamed instead of built in memory. */
  private static final int STREAMING_THRESHOLD_BYTES = 64 << 10;

  static final List<String> OPERATIONS =
      List.of(
          "create",
          "set",
          "upsert",
          "setAcl",
          "delete",
          "check",
          "get",
          "done",
          "add",
          "sequence",
          KeyOperations.PUT,
          KeyOperations.DELETE);

  private final HttpAuthenticator httpAuthenticator;
  private final BodyReader bodyReader;
  private final CommandSubmitter submitter;
  private final WiderAccessGuard accessGuard;
  private final DefaultAcls defaultAcls;
  private final StateReader stateReader;
  private final LockoutGuard lockoutGuard;

  TransactionController(
      HttpAuthenticator httpAuthenticator,
      BodyReader bodyReader,
      CommandSubmitter submitter,
      WiderAccessGuard accessGuard,
      DefaultAcls defaultAcls,
      StateReader stateReader,
      LockoutGuard lockoutGuard) {
    this.httpAuthenticator = httpAuthenticator;
    this.bodyReader = bodyReader;
    this.submitter = submitter;
    this.accessGuard = accessGuard;
    this.defaultAcls = defaultAcls;
    this.stateReader = stateReader;
    this.lockoutGuard = lockoutGuard;
  }

  @Override
  public Response transact(ApiRequest request) {
    RequestTarget target = RequestTarget.of(request);
    byte[] body = bodyReader.readJson(request, bodyReader.maxDataBytes() * BODY_SIZE_FACTOR);
    JsonNode document = bodyReader.json(request, body);
    TransactionReader.dropNulls(document);
    HttpCaller caller = httpAuthenticator.authenticate(request);
    WriteOptions writeContext = submitter.writeOptions(request, target, body);
    var transaction = JsonRecords.read(document, "a transaction", ZnodeSchemas.Transaction.class);
    SingletonSupplier<State> latest = SingletonSupplier.of(stateReader::linearizableState);
    var reader = new TransactionReader(writeContext.session(), defaultAcls, caller);
    Command command = reader.read(transaction);
    Map<ZPath, Origin> origins = reader.origins();
    if (command instanceof Command.Joint joint) {
      KeyOperations.checkSize(joint.keys(), bodyReader.maxDataBytes());
      requireUserInEffect(caller, joint);
    }
    requireNoLockout(request, target, command);
    if (transaction.dryRun()) {
      State assumed = SeriesUsage.addTo(latest.obtain(), transaction.usage());
      Evaluation predicted = check(target, writeContext, assumed, command, origins, document);
      String usage =
          assumed.quotaUsage().isEmpty()
              ? null
              : WiderAccessGuard.predict(writeContext, assumed, command)
                  .map(after -> SeriesUsage.between(latest.obtain(), after))
                  .orElse(null);
      return dryRunResponse(predicted, usage);
    }
    GainReport gains = null;
    if (!isTransfer(target, origins)) {
      checkAcls(target, writeContext, command);
    } else if (!IdempotencyKeys.isRetry(writeContext.idempotencyKey(), latest.obtain())) {
      gains = check(target, writeContext, latest.obtain(), command, origins, document).gains;
    }
    WriteResult result = ReplayedReads.withData(submitter.submit(writeContext, command), caller);
    return respond(new Evaluation(result, result.duplicate() ? null : gains), document);
  }

  /**
   * The actual or predicted result of a transaction.
   *
   * @param gains null if they were not computed
   */
  private record Evaluation(WriteResult result, @Nullable GainReport gains) {}

  /**
   * Predicts the transaction and the gains of its branch. Only a request that has {@code
   * allow-wider-access} or an origin is held against those, since ZooKeeper's rules let a
   * transaction choose any ACL.
   *
   * @throws Problem if the transaction would be rejected
   */
  private Evaluation check(
      RequestTarget target,
      WriteOptions options,
      State state,
      Command command,
      Map<ZPath, Origin> origins,
      JsonNode document) {
    try {
      WriteResult predicted = submitter.predict(options, state, command);
      if (predicted.outcome() instanceof Outcome.MultiRejected failed) {
        throw failureProblem(predicted, failed, document);
      }
      boolean holds = ((Outcome.MultiResult) predicted.outcome()).succeeded();
      Command.Transaction znodes = znodesOf(command);
      Transfer taken = transferOf(state, holds ? znodes.then() : znodes.otherwise(), origins);
      if (!isTransfer(target, origins)) {
        checkAcls(target, options, command);
        return new Evaluation(
            predicted, accessGuard.gainsOf(options, taken).orElse(GainReport.UNKNOWN));
      }
      // A concurrent write can select the other branch.
      accessGuard.check(
          target, options, transferOf(state, holds ? znodes.otherwise() : znodes.then(), origins));
      return new Evaluation(
          predicted, accessGuard.check(target, options, taken).orElse(GainReport.UNKNOWN));
    } catch (Problem rejection) {
      throw rejection.markPredicted();
    }
  }

  private static boolean isTransfer(RequestTarget target, Map<ZPath, Origin> origins) {
    return target.parameter(WiderAccessDecision.PARAMETER) != null || !origins.isEmpty();
  }

  private static Transfer transferOf(
      State state, List<Command.Op> branch, Map<ZPath, Origin> origins) {
    return new Transfer(
        state,
        AccessChange.OfZnodes.of(branch, origins),
        "first restrict the destination with a policy or an ACL");
  }

  private void checkAcls(RequestTarget target, WriteOptions options, Command command) {
    Command.Transaction znodes = znodesOf(command);
    accessGuard.checkAcls(target, options, znodes.then());
    accessGuard.checkAcls(target, options, znodes.otherwise());
  }

  /**
   * Apply rejects only writes during a migration from etcd. See {@link KeyPermissions#forHttpRead}.
   */
  private void requireUserInEffect(HttpCaller caller, Command.Joint joint) {
    if (!joint.keys().isReadOnly() || caller.presentedIdentities().equals(caller.identities())) {
      return;
    }
    State state = stateReader.linearizableState();
    KeyPermissions permissions = KeyPermissions.forHttpRead(state, caller.identities());
    if (state.migration().locksOutEtcdClients() && !permissions.isAuthenticated()) {
      throw Problems.noAuth(permissions.denialDetail("use these keys"), caller);
    }
  }

  private static Response dryRunResponse(Evaluation evaluation, @Nullable String usage) {
    WriteResult result = evaluation.result;
    return Response.of(200)
        .zxid(result.zxid())
        .json(
            new TransactionAnswer(
                Json.hex(result.zxid()),
                ((Outcome.MultiResult) result.outcome()).succeeded(),
                List.of(),
                evaluation.gains == null ? null : GainSchemas.document(evaluation.gains),
                usage));
  }

  private Response respond(Evaluation evaluation, JsonNode document) {
    WriteResult writeResult = evaluation.result;
    Gains gains = evaluation.gains == null ? null : GainSchemas.document(evaluation.gains);
    return switch (writeResult.outcome()) {
      case Outcome.MultiResult multi -> successResponse(writeResult, multi, document, gains);
      case Outcome.MultiRejected failed -> throw failureProblem(writeResult, failed, document);
      default ->
          throw new IllegalStateException(
              "unexpected outcome of a transaction: " + writeResult.outcome());
    };
  }

  private static Command.Transaction znodesOf(Command command) {
    return command instanceof Command.Joint joint ? joint.znodes() : (Command.Transaction) command;
  }

  private void requireNoLockout(ApiRequest request, RequestTarget target, Command command) {
    Command.Transaction znodes = znodesOf(command);
    for (List<Command.Op> branch : List.of(znodes.then(), znodes.otherwise())) {
      for (Command.Op operation : branch) {
        if (operation instanceof Command.SetAcl set) {
          lockoutGuard.requireNoLockout(request, target, set.path(), set.acl());
        }
      }
    }
  }

  private static Response successResponse(
      WriteResult writeResult,
      Outcome.MultiResult multi,
      JsonNode document,
      @Nullable Gains gains) {
    List<RequestedOp> operations = operations(document, multi.succeeded());
    List<Outcome> outcomes = inRequestOrder(operations, multi.results());
    // A lazy list, so that a streamed response decodes one value at a time.
    var results =
        new AbstractList<TransactionResult>() {
          @Override
          public TransactionResult get(int i) {
            return result(operations.get(i), outcomes.get(i), writeResult.zxid());
          }

          @Override
          public int size() {
            return outcomes.size();
          }
        };
    var body =
        new TransactionAnswer(
            Json.hex(writeResult.zxid()), multi.succeeded(), results, gains, /* usage= */ null);
    long dataBytes = dataBytes(multi);
    return dataBytes <= STREAMING_THRESHOLD_BYTES
        ? Response.of(200, writeResult).json(body)
        : Response.of(200, writeResult).stream(Api.JSON, dataBytes, out -> Json.write(body, out));
  }

  /**
   * Returns one outcome per operation, in request order. In {@code results}, all key operations
   * share one final outcome.
   */
  private static List<Outcome> inRequestOrder(List<RequestedOp> operations, List<Outcome> results) {
    if (results.isEmpty() || !(results.getLast() instanceof Outcome.OfKeys keys)) {
      // A result that was cached at format level 11 can end with those of added operations.
      return results.subList(0, Math.min(results.size(), operations.size()));
    }
    List<TxnResult.OpResult> keyResults =
        keys.outcome() instanceof KeyOutcome.Transacted transacted
            ? transacted.result().results()
            : List.of();
    var outcomes = new ArrayList<Outcome>(operations.size());
    int nextZnode = 0;
    int nextKey = 0;
    for (RequestedOp operation : operations) {
      if (!operation.isKeyOperation()) {
        outcomes.add(results.get(nextZnode++));
      } else if (nextKey < keyResults.size()) {
        var single = new TxnResult(true, List.of(keyResults.get(nextKey++)));
        outcomes.add(new Outcome.OfKeys(keys.revision(), new KeyOutcome.Transacted(single)));
      } else {
        outcomes.add(keys); // an idempotent retry may have no per-key results
      }
    }
    return outcomes;
  }

  private static long dataBytes(Outcome.MultiResult multi) {
    long bytes = 0;
    for (Outcome outcome : multi.results()) {
      bytes +=
          outcome instanceof Outcome.Found found && found.data() != null ? found.data().size() : 0;
    }
    return bytes;
  }

  private static TransactionResult result(RequestedOp operation, Outcome outcome, long zxid) {
    boolean isDone = operation.op.equals("done");
    ZPath path =
        switch (outcome) {
          case Outcome.Created created -> created.path();
          case Outcome.Updated updated -> updated.path();
          case Outcome.Found found -> found.path();
          case Outcome.Checked checked -> checked.path();
          // An acknowledged item is reported under the requested path, which is the queue's.
          case Outcome.Deleted deleted -> isDone ? null : deleted.path();
          case Outcome.Counted counted -> null;
          case Outcome.OfKeys keys -> null;
          default ->
              throw new IllegalStateException("unexpected outcome of an operation: " + outcome);
        };
    StatDocument stat =
        switch (outcome) {
          case Outcome.Created created -> StatDocument.of(created.stat());
          case Outcome.Updated updated -> StatDocument.of(updated.stat());
          case Outcome.Found found -> StatDocument.of(found.stat());
          default -> null;
        };
    var data = TextOrBase64.of(outcome instanceof Outcome.Found found ? found.data() : null);
    return new TransactionResult(
        operation.op,
        path == null ? operation.znodePath() : path.toString(),
        operation.key(),
        Json.hex(zxid),
        stat,
        data.text(),
        data.base64(),
        outcome instanceof Outcome.Found found ? found.contentType() : null,
        outcome instanceof Outcome.Counted counted ? counted.value() : null,
        outcome instanceof Outcome.Counted counted ? counted.previous() : null,
        isDone && outcome instanceof Outcome.Deleted item ? item.path().name() : null,
        outcome instanceof Outcome.OfKeys keys ? keys.revision() : null,
        outcome instanceof Outcome.OfKeys keys ? deletedCount(keys) : null,
        /* code= */ null);
  }

  private static @Nullable Long deletedCount(Outcome.OfKeys keys) {
    return keys.outcome() instanceof KeyOutcome.Transacted transacted
            && transacted.result().results().getFirst() instanceof TxnResult.DeleteResult deleted
        ? deleted.count()
        : null;
  }

  /**
   * Builds the error response. As in ZooKeeper's multi, operations before the failed one are
   * reported as OK, and later ones were not attempted.
   */
  private static Problem failureProblem(
      WriteResult writeResult, Outcome.MultiRejected failed, JsonNode document) {
    var results = new ArrayList<TransactionResult>();
    List<RequestedOp> operations = operations(document, failed.succeeded());
    int failedAt = failedIndex(operations, failed, writeResult.invalidValue());
    for (int i = 0; i < operations.size(); i++) {
      RequestedOp op = operations.get(i);
      String code = code(i, failedAt, failed);
      results.add(TransactionResult.notApplied(op.op, op.znodePath(), op.key(), code));
    }
    ZPath path = failed.rejection().path();
    return new Problem(
            Violations.statusOf(failed),
            failed.rejection().code().name(),
            "operation "
                + failedAt
                + " of the transaction: "
                + failed.rejection().detail()
                + remedy(
                    failed.rejection(),
                    failedAt < operations.size() ? operations.get(failedAt) : null))
        .with("path", path == null ? null : path.toString())
        .with("zxid", Json.hex(writeResult.zxid()))
        .with("succeeded", false)
        .with("branch", failed.succeeded() ? "then" : "else")
        .with("failed", failedAt)
        .with("results", results)
        .markCommitted(writeResult);
  }

  private static String remedy(Outcome.Rejected rejection, @Nullable RequestedOp operation) {
    String op = operation == null ? "" : operation.op;
    boolean creates = op.equals("create") || op.equals("upsert");
    if (creates && rejection.code() == ErrorCode.NONODE) {
      return "; \"parents\":true creates missing parents";
    }
    return op.equals("delete") && rejection.code() == ErrorCode.NOTEMPTY
        ? "; \"recursive\":true deletes the children too"
        : "";
  }

  /**
   * Returns the index of the failed operation in the request. Key operations are rejected together,
   * after all znode operations, unless one has an invalid value.
   */
  private static int failedIndex(
      List<RequestedOp> operations, Outcome.MultiRejected failed, @Nullable InvalidValue invalid) {
    Bytes invalidKey = invalid == null ? null : invalid.key();
    int put =
        invalidKey == null
            ? -1
            : operations.indexOf(
                new RequestedOp(KeyOperations.PUT, Json.text(invalidKey).orElse("")));
    if (put >= 0) {
      return put;
    }
    int znodes = 0;
    for (int i = 0; i < operations.size(); i++) {
      if (!operations.get(i).isKeyOperation() && znodes++ == failed.failedIndex()) {
        return i;
      }
    }
    return IntStream.range(0, operations.size())
        .filter(i -> operations.get(i).isKeyOperation())
        .findFirst()
        .orElse(failed.failedIndex());
  }

  private static String code(int index, int failedAt, Outcome.MultiRejected failed) {
    if (index == failedAt) {
      return failed.rejection().code().name();
    }
    return index < failedAt ? "OK" : ErrorCode.RUNTIMEINCONSISTENCY.name();
  }

  /**
   * An operation as the client wrote it.
   *
   * @param path the znode path, or the key for a key operation
   */
  private record RequestedOp(String op, String path) {
    @Nullable String znodePath() {
      return isKeyOperation() ? null : path;
    }

    @Nullable String key() {
      return isKeyOperation() ? path : null;
    }

    boolean isKeyOperation() {
      return op.equals(KeyOperations.PUT) || op.equals(KeyOperations.DELETE);
    }
  }

  /** Returns the operations of the executed branch, in request order. */
  private static List<RequestedOp> operations(JsonNode document, boolean succeeded) {
    var operations = new ArrayList<RequestedOp>();
    for (JsonNode operation : document.path(succeeded ? "then" : "else")) {
      for (String op : OPERATIONS) {
        if (operation.has(op)) {
          operations.add(new RequestedOp(op, operation.path(op).asString("")));
          break;
        }
      }
    }
    return operations;
  }
}
