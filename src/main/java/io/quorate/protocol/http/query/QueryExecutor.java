package io.quorate.protocol.http.query;

import io.quorate.config.MemberConfiguration;
import io.quorate.config.QueryConfiguration;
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
import io.quorate.server.overload.WorkAdmission;
import java.util.concurrent.CompletableFuture;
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

  private final PinnedStates pinnedStates;
  private final ClientMemory memory;
  private final QueryConfiguration settings;

  QueryExecutor(
      PinnedStates pinnedStates,
      ClientMemoryBudget memoryBudget,
      MemberConfiguration configuration) {
    this.pinnedStates = pinnedStates;
    this.memory = memoryBudget.memory();
    this.settings = configuration.query();
  }

  /** Reserves the whole memory limit of a query, so that a running one never waits for memory. */
  void admit() {
    RequestWork.reserve(maxQueryBytes());
  }

  private long maxQueryBytes() {
    return memory.heapBytes() / HEAP_DIVISOR;
  }

  /**
   * Runs an {@linkplain #admit admitted} query against a pinned state. The pin may be revoked if
   * too much is written while the query runs.
   */
  Result execute(Query query, QuerySource source, HttpCaller caller) {
    var result = new CompletableFuture<Result>();
    var limits = new QueryLimits(settings.timeout(), settings.maxRows(), maxQueryBytes());
    try (PinnedStates.Pin pin = pinnedStates.pin(source.view())) {
      LongPredicate mayContinue =
          usedBytes -> {
            WorkAdmission.yieldCpu();
            return pin.access().isPresent();
          };
      var thread =
          new Thread(
              null,
              () -> {
                try {
                  result.complete(
                      WorkAdmission.compute(() -> query.execute(source, limits, mayContinue)));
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
