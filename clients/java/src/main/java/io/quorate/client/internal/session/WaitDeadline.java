package io.quorate.client.internal.session;

import io.quorate.client.QuorateException;
import io.quorate.client.internal.retry.Errors;
import io.quorate.client.internal.retry.Request;
import io.quorate.client.internal.support.Stopwatch;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The deadline of a wait for a lock, a leadership or an item. The first request of a timed wait
 * does not wait, and has the call's timeout. Later requests are retried until the deadline.
 * Immutable.
 */
public final class WaitDeadline {
  private static final Duration UNLIMITED = Duration.ofDays(10_000);

  /** Time after the deadline for the last response. Longer than any backoff between attempts. */
  private static final long RESPONSE_MS = 2_500;

  private static final Duration MAX_ATTEMPT = Duration.ofSeconds(5);

  private final Stopwatch sinceStart = Stopwatch.begin();
  private final long waitMs;

  private WaitDeadline(Duration wait) {
    this.waitMs = (wait.compareTo(UNLIMITED) < 0 ? wait : UNLIMITED).toMillis();
  }

  /**
   * @param wait empty to wait indefinitely
   */
  public static WaitDeadline after(Optional<Duration> wait) {
    return new WaitDeadline(wait.orElse(UNLIMITED));
  }

  public boolean isUnlimited() {
    return waitMs == UNLIMITED.toMillis();
  }

  long remainingMs() {
    return Math.max(0, waitMs - sinceStart.elapsedMs());
  }

  public boolean hasPassed() {
    return remainingMs() == 0;
  }

  /** Sets the limits of the first request. */
  public Request first(Request request) {
    return request.retryForever(isUnlimited()).awaitToken(remainingMs());
  }

  /** Sets the limits of any later request. */
  public Request later(ClusterClient caller, Request request) {
    if (isUnlimited()) {
      return request.retryForever(true);
    }
    Duration share = caller.timeout.dividedBy(2);
    Duration longestPoll = Duration.ofSeconds(Math.ceilDiv(remainingMs(), 1_000));
    return request
        .awaitToken(remainingMs())
        .timeouts(
            share.compareTo(MAX_ATTEMPT) < 0 ? share : MAX_ATTEMPT,
            longestPoll.plusMillis(RESPONSE_MS));
  }

  /**
   * Repeats a request until it has a result. The member ends each poll, because aborting one could
   * discard what it has just granted: an item, or the only run of a period.
   *
   * @param send executes a request, and returns empty if it must be repeated
   */
  public <T> Optional<T> poll(
      ClusterClient caller,
      int maxPollSeconds,
      Supplier<Request> requests,
      Function<Request, Optional<T>> send) {
    Optional<T> result = isUnlimited() ? Optional.empty() : send.apply(first(requests.get()));
    while (result.isEmpty() && !hasPassed()) {
      long pollMs = Math.min(maxPollSeconds * 1_000L, remainingMs());
      Request request = requests.get().longPollMs(pollMs);
      try {
        result = send.apply(later(caller, isUnlimited() ? request : request.sharedWait()));
      } catch (QuorateException e) {
        if (!Errors.isTimeout(e) || !hasPassed()) {
          throw e;
        }
      }
    }
    return result;
  }
}
