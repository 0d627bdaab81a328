package io.quorate.client;

import io.quorate.client.internal.retry.Errors;
import io.quorate.client.internal.support.Stopwatch;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The position up to which a {@link Cache} is complete, and the threads that wait for a later one.
 * They share their requests for a bookmark, which only shorten the wait. Thread-safe.
 */
final class CacheProgress {
  private static final long MIN_RETRY_MS = 20;
  private static final long MAX_RETRY_MS = 1_000;

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();

  // Guarded by lock.

  /** Empty while a snapshot is pending. */
  private Optional<LogPosition> applied = Optional.empty();

  private Runnable requestBookmark = () -> {};

  /** The highest zxid that any thread has awaited since the last snapshot. */
  private long awaitedZxid;

  /** The value of {@link #awaitedZxid} at the last request. */
  private long requestedZxid;

  private boolean isRequestInFlight;
  private Stopwatch sinceRequest = Stopwatch.begin();
  private long retryMs = MIN_RETRY_MS;

  /** Written under the lock. */
  private volatile boolean isClosed;

  /** Records that the cache has loaded a snapshot, and now follows {@code watch}. */
  void onLoaded(Watch watch, LogPosition position) {
    change(
        () -> {
          applied = Optional.of(position);
          requestBookmark = watch::requestProgress;
          awaitedZxid = 0;
          requestedZxid = 0;
          isRequestInFlight = false;
        });
  }

  void onTransaction(LogPosition position) {
    change(() -> applied = Optional.of(position));
  }

  void onBookmark(LogPosition position) {
    change(
        () -> {
          applied = Optional.of(position);
          isRequestInFlight = false;
        });
  }

  void onReloadNeeded() {
    change(() -> applied = Optional.empty());
  }

  void close() {
    change(() -> isClosed = true);
  }

  private void change(Runnable update) {
    lock.lock();
    try {
      update.run();
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /** Returns false if the cache has not reached {@code target} within the timeout. */
  boolean await(LogPosition target, long timeoutMs) throws InterruptedException {
    var sinceStart = Stopwatch.begin();
    lock.lock();
    try {
      while (true) {
        requireOpen();
        if (applied.filter(position -> position.includes(target)).isPresent()) {
          return true;
        }
        long remainingMs = timeoutMs - sinceStart.elapsedMs();
        if (remainingMs <= 0) {
          return false;
        }
        long waitMs = applied.isPresent() ? requestIfDue(target.zxid()) : remainingMs;
        boolean unused = changed.await(Math.min(waitMs, remainingMs), TimeUnit.MILLISECONDS);
      }
    } finally {
      lock.unlock();
    }
  }

  void requireOpen() {
    if (isClosed) {
      throw Errors.notApplied(ErrorCode.CLOSED, "the cache or its client is closed");
    }
  }

  /** Returns the time until a request is repeated, as for a member that lags. */
  private long requestIfDue(long zxid) {
    awaitedZxid = Math.max(awaitedZxid, zxid);
    boolean isNew = zxid > requestedZxid && !isRequestInFlight;
    if (isNew || sinceRequest.elapsedMs() >= retryMs) {
      retryMs = isNew ? MIN_RETRY_MS : Math.min(2 * retryMs, MAX_RETRY_MS);
      requestedZxid = awaitedZxid;
      isRequestInFlight = true;
      sinceRequest = Stopwatch.begin();
      requestBookmark.run();
    }
    return retryMs - sinceRequest.elapsedMs();
  }
}
