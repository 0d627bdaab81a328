package io.quorate.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.Map;

/** Checks that no session or lease expires before the time that its client was promised. */
final class Deadlines {
  private final Trace trace;
  private final Map<Long, Long> promisedMs = new HashMap<>();
  private final Map<Long, Long> expiredMs = new HashMap<>();

  Deadlines(Trace trace) {
    this.trace = trace;
  }

  void onAcknowledged(long id, long sentMs, long timeoutMs) {
    promisedMs.merge(id, sentMs + timeoutMs - Clients.maxClockErrorMs(timeoutMs), Math::max);
    check(id);
  }

  void onExpired(long id) {
    expiredMs.put(id, trace.nowMs());
    check(id);
  }

  private void check(long id) {
    assertThat(expiredMs.getOrDefault(id, Long.MAX_VALUE))
        .as("time at which %d expired", id)
        .isGreaterThanOrEqualTo(promisedMs.getOrDefault(id, 0L));
  }
}
