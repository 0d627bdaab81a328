package io.quorate.query;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.query.syntax.QueryException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class QueryBudgetTest {
  private static final long SECOND_NANOS = Duration.ofSeconds(1).toNanos();

  private final AtomicLong nowNanos = new AtomicLong();

  /** Otherwise N slow queries would hold their memory for N timeouts. */
  @Test
  void waitsForOtherQueriesCountTowardsTheTimeout() {
    var limits = new QueryLimits(Duration.ofSeconds(3), 1, 1);
    var budget =
        new QueryBudget(
            limits, 0, bytes -> nowNanos.addAndGet(7 * SECOND_NANOS) > 0, nowNanos::get);

    runForOneSecond(budget);

    assertThatThrownBy(() -> runForOneSecond(budget))
        .isInstanceOf(QueryException.class)
        .hasMessageContaining("timed out");
  }

  private void runForOneSecond(QueryBudget budget) {
    nowNanos.addAndGet(SECOND_NANOS);
    budget.chargeWork(1_000_000);
  }
}
