package io.quorate.protocol.dns;

import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;

/**
 * Delays the queries for which this member's records may be stale, so that a current member
 * responds first. A member cannot distinguish its own partition from the loss of the quorum, so it
 * must still respond in the end. Confined to the DNS thread.
 *
 * <p>The delay covers every name of the zone, because unbound keeps one timeout per server.
 */
final class DelayedQueries {
  static final int MAX_QUERIES = 10_000;

  /**
   * HAProxy queries all members, takes the first valid response, and retries after 1 s. unbound
   * queries one member, and waits at most 776 ms for it while it knows of a faster one.
   */
  private static final long DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(800);

  private static final long POLL_MS = 25;

  private record Query(DnsRequest request, long deadlineNanos, Runnable respond) {}

  private final ArrayDeque<Query> queries = new ArrayDeque<>();
  private final DnsResponder responder;
  private final EventExecutor executor;
  private final CpuThrottle throttle;
  private final DnsStatistics statistics;
  private boolean isPolling;

  DelayedQueries(
      DnsResponder responder,
      EventExecutor executor,
      CpuThrottle throttle,
      DnsStatistics statistics) {
    this.responder = responder;
    this.executor = executor;
    this.throttle = throttle;
    this.statistics = statistics;
  }

  /**
   * Runs {@code respond} after the delay, or once this member is current. Returns false if too many
   * queries are waiting.
   */
  boolean tryAdd(DnsRequest request, Runnable respond) {
    if (queries.size() >= MAX_QUERIES) {
      return false;
    }
    statistics.recordDelayed();
    queries.add(new Query(request, System.nanoTime() + DELAY_NANOS, respond));
    schedulePoll();
    return true;
  }

  private void schedulePoll() {
    if (!isPolling && !queries.isEmpty()) {
      isPolling = true;
      executor.schedule(this::poll, POLL_MS, TimeUnit.MILLISECONDS);
    }
  }

  private void poll() {
    try {
      while (!queries.isEmpty() && isDue(queries.element())) {
        queries.remove().respond.run();
        throttle.pauseIfOverLimit();
      }
    } finally {
      isPolling = false;
      schedulePoll();
    }
  }

  private boolean isDue(Query query) {
    return System.nanoTime() - query.deadlineNanos >= 0 || !responder.isStaleFor(query.request);
  }
}
