package io.quorate.protocol.http.exchange;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.server.Failures;
import io.quorate.server.IndeterminateException;
import io.quorate.server.NotAppliedException;
import io.quorate.server.history.HistoricalTrees;
import io.quorate.server.overload.WorkRejectedException;
import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.IdempotencyCache;
import io.quorate.state.Outcome;
import io.quorate.state.tree.IllegalPathException;
import io.quorate.state.tree.ZPath;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.web.util.DisconnectedClientHelper;

/** Maps rejections and failures to problem documents. */
public final class Problems {
  public static final String CHALLENGE = "Basic realm=\"quorate\", charset=\"UTF-8\"";

  private static final Logger LOG = LoggerFactory.getLogger(Problems.class);
  private static final String SHORT_RETRY_SECONDS = "1";
  private static final String LONG_RETRY_SECONDS = "60";

  private static final String KEY_CAPACITY_HINT =
      ", or raise idempotencyKeys and idempotencySize in /cluster/settings";

  private Problems() {}

  /** Maps a rejected command to a problem. */
  public static Problem of(
      Outcome.Rejected rejected, Command command, HttpCaller caller, ClusterSettings settings) {
    OptionalLong limit =
        switch (command) {
          case Command.DeleteTree deleteTree -> OptionalLong.of(settings.maxDeleteTree());
          case Command.OfPolicy policy -> OptionalLong.empty(); // two limits apply
          case Command.SetRules rules -> OptionalLong.empty();
          case Command.ApplySetup setup -> OptionalLong.empty();
          default -> OptionalLong.of(settings.maxDataBytes());
        };
    return of(withHint(rejected, command), caller, limit);
  }

  /** Appends a hint about the query parameter that the request probably needs. */
  private static Outcome.Rejected withHint(Outcome.Rejected rejected, Command command) {
    boolean creates = command instanceof Command.Put || command instanceof Command.Create;
    String hint;
    if (creates && rejected.code() == ErrorCode.NONODE && !rejected.precondition()) {
      hint =
          command instanceof Command.Put put && Objects.equals(put.path(), rejected.path())
              ? "; omit the version to create it"
              : "; parents=true creates missing parents";
    } else if (command instanceof Command.Delete && rejected.code() == ErrorCode.NOTEMPTY) {
      hint = "; recursive=true deletes them too";
    } else {
      return rejected;
    }
    return new Outcome.Rejected(
        rejected.code(), rejected.path(), rejected.detail() + hint, rejected.precondition());
  }

  /** Maps a rejected recipe request, such as for a lock node or a queue item, to a problem. */
  public static Problem of(Outcome.Rejected rejected, HttpCaller caller, ClusterSettings settings) {
    return of(rejected, caller, OptionalLong.of(settings.maxDataBytes()));
  }

  /**
   * @param limit the limit to report if the command was too large
   */
  private static Problem of(Outcome.Rejected rejected, HttpCaller caller, OptionalLong limit) {
    Problem problem =
        switch (rejected.code()) {
          case NOAUTH -> noAuth(rejected.detail(), caller);
          case TOOLARGE -> tooLarge(rejected, limit);
          case FENCED -> fenced(rejected);
          case KEYSFULL ->
              new Problem(429, "KEYSFULL", rejected.detail() + KEY_CAPACITY_HINT)
                  .header("Retry-After", LONG_RETRY_SECONDS);
          case KEYSTALE -> new Problem(409, "KEYSTALE", rejected.detail()).markAppliedEarlier();
          case QUEUEFULL ->
              new Problem(429, "QUEUEFULL", rejected.detail())
                  .header("Retry-After", SHORT_RETRY_SECONDS);
          default -> new Problem(status(rejected), rejected.code().name(), rejected.detail());
        };
    ZPath path = rejected.path();
    return problem.markCommitted().with("path", path == null ? null : path.toString());
  }

  private static int status(Outcome.Rejected rejected) {
    if (rejected.precondition()) {
      return 412;
    }
    return switch (rejected.code()) {
      case NONODE -> 404;
      case NODEEXISTS, NOTEMPTY, NOCHILDRENFOREPHEMERALS, SESSIONEXISTS, SESSIONMOVED -> 409;
      case LOCKED, DONE, CONFLICT, NOTHELD, FENCED, NOTREADONLY, KEYSTALE -> 409;
      case BADVERSION -> 412;
      case BADARGUMENTS, INVALIDACL, MARSHALLINGERROR, RECONFIGDISABLED, NOWATCHER -> 400;
      case AUTHFAILED -> 401;
      case NOAUTH -> 403;
      case SESSIONEXPIRED -> 410;
      case TOOLARGE -> 413;
      case KEYREUSED, INVALIDVALUE -> 422;
      case KEYSFULL, THROTTLEDOP, QUEUEFULL -> 429;
      case QUOTAEXCEEDED -> 507;
      case UNIMPLEMENTED -> 501;
      case CONNECTIONLOSS, RULESCHANGED -> 503;
      case OPERATIONTIMEOUT -> 504;
      case RUNTIMEINCONSISTENCY -> 500;
    };
  }

  /** Returns a 403, or a 401 if the request had no credentials. */
  public static Problem noAuth(String detail, HttpCaller caller) {
    return caller.hasCredentials()
        ? new Problem(403, "NOAUTH", detail)
        : new Problem(401, "NOAUTH", detail).header("WWW-Authenticate", CHALLENGE);
  }

  /**
   * Returns a 429 for an exhausted budget, such as the client's {@link
   * io.quorate.server.overload.ClientMemoryBudget}.
   */
  public static Problem throttled(String detail) {
    return new Problem(429, "THROTTLEDOP", detail).header("Retry-After", SHORT_RETRY_SECONDS);
  }

  static Problem of(WorkRejectedException rejection) {
    String detail = String.valueOf(rejection.getMessage());
    return rejection.isTooLarge() ? Problem.tooLarge(detail) : throttled(detail);
  }

  /**
   * A rejection without a path means that the whole command or its result was too large, so no
   * limit is reported.
   */
  private static Problem tooLarge(Outcome.Rejected rejected, OptionalLong limit) {
    var problem =
        new Problem(413, "TOOLARGE", rejected.detail())
            .with("resultTooLarge", rejected.equals(IdempotencyCache.RESULT_TOO_LARGE));
    return rejected.path() == null || limit.isEmpty()
        ? problem
        : problem.with("limit", limit.getAsLong());
  }

  /** The rejection of a lock's token ends with that token, also when it is replayed. */
  private static Problem fenced(Outcome.Rejected rejected) {
    String detail = rejected.detail();
    var problem = new Problem(status(rejected), "FENCED", detail);
    return rejected.precondition()
        ? problem.with("fence", detail.substring(detail.lastIndexOf(' ') + 1))
        : problem;
  }

  /** Returns a 401 for a missing or invalid session token. */
  public static Problem invalidSessionToken(String detail) {
    return new Problem(401, "AUTHFAILED", detail).header("WWW-Authenticate", "Quorate-Session");
  }

  public static Problem noNode(ZPath path) {
    return new Problem(404, "NONODE", "there is no " + path).with("path", path.toString());
  }

  /** Maps an exception to a problem, and logs it if it is unexpected. */
  public static Problem of(Throwable thrown, ApiRequest request) {
    Throwable failure = Failures.causeOf(thrown);
    String detail = String.valueOf(failure.getMessage());
    return switch (failure) {
      case Problem problem -> problem;
      case WorkRejectedException e -> of(e);
      case IllegalPathException e -> Problem.badArguments(detail);
      case NotAppliedException e -> of(e);
      case HistoricalTrees.BusyException e ->
          new Problem(429, "THROTTLEDOP", detail).header("Retry-After", SHORT_RETRY_SECONDS);
      case IndeterminateException e ->
          new Problem(504, "OPERATIONTIMEOUT", detail).effect(Problem.Effect.UNKNOWN);
      default -> {
        if (DisconnectedClientHelper.isClientDisconnectedException(failure)) {
          LOG.debug("Client disconnected", failure);
        } else {
          LOG.error(
              "HTTP request failed: method={}, uri={}",
              request.getMethod(),
              request.getRequestURI(),
              failure);
        }
        var problem =
            new Problem(500, "SYSTEMERROR", "internal error; see this member's log for the cause");
        yield isRead(request) ? problem : problem.effect(Problem.Effect.UNKNOWN);
      }
    };
  }

  /** {@code POST /get} and {@code POST /plan} are reads whose paths would not fit in a URL. */
  public static boolean isRead(ApiRequest request) {
    return switch (request.getMethod()) {
      case "GET", "HEAD" -> true;
      case "POST" -> List.of("/get", "/plan").contains(RequestTarget.rawPath(request));
      default -> false;
    };
  }

  public static Problem of(NotAppliedException e) {
    String detail = String.valueOf(e.getMessage());
    return switch (e.reason()) {
      case NO_QUORUM, STOPPING, STALLED, DIVERGED ->
          new Problem(503, "CONNECTIONLOSS", detail).header("Retry-After", SHORT_RETRY_SECONDS);
      case UPGRADING ->
          new Problem(503, "UPGRADING", detail).header("Retry-After", SHORT_RETRY_SECONDS);
      case OVERLOADED ->
          new Problem(429, "THROTTLEDOP", detail).header("Retry-After", SHORT_RETRY_SECONDS);
      case READ_ONLY -> new Problem(409, "NOTREADONLY", detail);
      case DISK_FULL -> new Problem(507, "DISKFULL", detail);
      case HEAP_FULL -> new Problem(507, "HEAPFULL", detail);
    };
  }
}
