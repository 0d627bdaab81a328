package io.quorate.query;

import io.quorate.query.syntax.QueryException;
import io.quorate.query.syntax.QueryException.Reason;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;

/**
 * Enforces the time and memory limits of one query. Confined to the thread that executes it.
 *
 * <p>Memory is accounted in two parts. Retained bytes belong to sorted rows, groups and results.
 * Transient bytes belong to values that live only as long as the row they were computed for: an
 * operator calls {@link #mark} before it emits a row and {@link #reset} afterwards.
 */
final class QueryBudget {
  /** Work units between two deadline checks. One unit is one character read or written. */
  private static final int WORK_PER_CHECK = 16_384;

  /** Work units charged per row. */
  private static final int WORK_PER_ROW = 32;

  /** The thread parks briefly after each time slice, to leave CPU time for writes. */
  private static final long TIME_SLICE_NANOS = 4_000_000;

  private static final long PARK_NANOS = 500_000;

  private final QueryLimits limits;
  private final LongPredicate mayContinue;
  private final LongSupplier nanoTime;
  private final long deadlineNanos;
  private long workUntilCheck = WORK_PER_CHECK;
  private long sliceEndNanos;
  private long retainedBytes;
  private long transientBytes;

  /**
   * @param mayContinue is given the bytes in use; false if the query's state must be freed
   */
  QueryBudget(
      QueryLimits limits, long arrivalNanos, LongPredicate mayContinue, LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.limits = limits;
    this.mayContinue = mayContinue;
    this.deadlineNanos = arrivalNanos + limits.timeout().toNanos();
    this.sliceEndNanos = nanoTime.getAsLong() + TIME_SLICE_NANOS;
  }

  /** Charges the work for one row. */
  void chargeRow() {
    chargeWork(WORK_PER_ROW);
  }

  /** Charges the work for processing {@code chars} characters. */
  void chargeWork(long chars) {
    workUntilCheck -= chars;
    if (workUntilCheck <= 0) {
      workUntilCheck = WORK_PER_CHECK;
      checkDeadlineAndYield();
    }
  }

  private void checkDeadlineAndYield() {
    long now = nanoTime.getAsLong();
    if (now - deadlineNanos >= 0) {
      throw new QueryException(
          Reason.TIMEOUT,
          "the query timed out after "
              + limits.timeout().toMillis()
              + " ms (quorate.query.timeout); add a predicate on path, such as path LIKE '/app/%',"
              + " to scan only that subtree");
    }
    if (!mayContinue.test(retainedBytes + transientBytes)) {
      throw new QueryException(
          Reason.STATE_GONE,
          "this query's snapshot or memory was released because of too many concurrent"
              + " writes or requests; retry with a narrower query");
    }
    if (now - sliceEndNanos >= 0) {

      LockSupport.parkNanos(PARK_NANOS);
      sliceEndNanos = nanoTime.getAsLong() + TIME_SLICE_NANOS;
    }
  }

  /** Charges the memory of a value computed for the current row. */
  void chargeTransient(long bytes) {
    transientBytes += bytes;
    chargeWork(bytes);
    checkMemoryLimit();
  }

  long mark() {
    return transientBytes;
  }

  void reset(long mark) {
    transientBytes = mark;
  }

  /** Creates a memory account for the data that one operator retains. */
  MemoryAccount newAccount() {
    return new MemoryAccount();
  }

  /** Tracks the retained bytes of one operator, which are released together. */
  final class MemoryAccount {
    private long bytes;

    void add(long delta) {
      bytes += delta;
      retainedBytes += delta;
      checkMemoryLimit();
    }

    void clear() {
      retainedBytes -= bytes;
      bytes = 0;
    }

    QueryBudget budget() {
      return QueryBudget.this;
    }
  }

  /** Whether a result of this size takes less than 1/2 of the memory limit. */
  boolean hasCapacityForResult(long bytes) {
    return bytes < limits.maxBytes() / 2;
  }

  private void checkMemoryLimit() {
    if (retainedBytes + transientBytes > limits.maxBytes()) {
      throw new QueryException(
          Reason.TOO_LARGE,
          "the query needs more than "
              + limits.maxBytes()
              + " bytes of memory: select fewer columns, or add a WHERE condition or a LIMIT");
    }
  }
}
