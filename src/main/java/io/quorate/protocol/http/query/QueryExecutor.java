package io.quorate.protocol.http.query;

import io.quorate.config.MemberConfiguration;
import io.quorate.config.QueryConfiguration;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.connection.RequestParking;
import io.quorate.protocol.http.connection.RequestThread;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Problems;
import io.quorate.protocol.http.exchange.RequestWarnings;
import io.quorate.protocol.http.exchange.RequestWork;
import io.quorate.query.Query;
import io.quorate.query.Query.Result;
import io.quorate.query.QueryLimits;
import io.quorate.query.QuerySource;
import io.quorate.query.syntax.QueryException;
import io.quorate.server.history.PinnedStates;
import io.quorate.server.overload.ClientMemory;
import io.quorate.server.overload.ClientMemoryBudget;
import io.quorate.server.overload.Work;
import io.quorate.server.overload.WorkAdmission;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongPredicate;
import org.springframework.stereotype.Component;

/**
 * Runs SQL queries as {@link RequestWork}. Each query gets a dedicated platform thread with a large
 * stack, because a CPU-bound virtual thread would stall other requests. Thread-safe.
 */
@Component
class QueryExecutor {
  /** The memory limit of a query is 1/16 of the heap. */
  private static final int HEAP_DIVISOR = 16;

  /** Covers the syntax tree and the growth between two reservations, and so limits the threads. */
  private static final long INITIAL_BYTES = 2 << 20;

  private final RequestParking parking;
  private final PinnedStates pinnedStates;
  private final ClientMemory memory;
  private final QueryConfiguration settings;

  QueryExecutor(
      RequestParking parking,
      PinnedStates pinnedStates,
      ClientMemoryBudget memoryBudget,
      MemberConfiguration configuration) {
    this.parking = parking;
    this.pinnedStates = pinnedStates;
    this.memory = memoryBudget.memory();
    this.settings = configuration.query();
  }

  /** Must precede {@link #execute}, which reserves more memory as the query grows. */
  void admit() {
    RequestWork.reserve(INITIAL_BYTES);
  }

  /**
   * Runs an {@linkplain #admit admitted} query against a pinned state. The pin may be revoked if
   * too much is written while the query runs. The query ends when its client leaves.
   */
  Result execute(
      Query query, QuerySource source, HttpCaller caller, ApiRequest request, long arrivalNanos) {
    Work work = RequestWork.current();
    var isAbandoned = new AtomicBoolean();
    var result = new CompletableFuture<Result>();
    var limits =
        new QueryLimits(settings.timeout(), settings.maxRows(), memory.heapBytes() / HEAP_DIVISOR);
    try (PinnedStates.Pin pin = pinnedStates.pin(source.view())) {
      LongPredicate mayContinue =
          usedBytes -> {
            // A query that waited for memory would keep the work of all other clients waiting.
            CompletableFuture<Void> growth =
                work.reserveAsync(Math.max(0, INITIAL_BYTES + usedBytes - work.bytes()));
            if (growth.state() != Future.State.SUCCESS) {
              return false;
            }
            WorkAdmission.yieldCpu();
            return !isAbandoned.get() && pin.access().isPresent();
          };
      var thread =
          new Thread(
              null,
              () -> {
                try {
                  result.complete(
                      WorkAdmission.compute(
                          () -> query.execute(source, limits, arrivalNanos, mayContinue)));
                } catch (QueryException e) {
                  result.completeExceptionally(toProblem(e, caller));

                } catch (RuntimeException | Error e) {
                  result.completeExceptionally(e);
                }
              },
              "quorate-query",
              Query.STACK_BYTES);
      thread.setDaemon(true);
      thread.start();
      isAbandoned.set(!parking.awaitWhileConnected(request, result));
      Result completed = RequestThread.await(result);
      if (completed.historyGap() != null) {
        RequestWarnings.add(completed.historyGap());
      }
      return completed;
    }
  }

  private static Problem toProblem(QueryException e, HttpCaller caller) {
    String detail = String.valueOf(e.getMessage());
    return switch (e.reason()) {
      case INVALID -> Problem.badArguments(detail);
      case TOO_LARGE -> Problem.tooLarge(detail);
      case TIMEOUT -> new Problem(503, "TIMEOUT", detail);
      case STATE_GONE -> Problems.throttled(detail);
      case DENIED -> Problems.noAuth(detail, caller);
    };
  }
}
