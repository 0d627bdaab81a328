package io.quorate.protocol.etcd.kv;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class GrantThrottleTest {
  private final List<Integer> granted = new ArrayList<>();

  private boolean overloaded = true;
  private final GrantThrottle throttle = new GrantThrottle(() -> overloaded);

  @Test
  void grantsAtOnceWithoutDelayedConnections() {

    IntStream.range(0, 100).forEach(id -> assertThat(submit(id)).isCompletedWithValue(id));
  }

  @Test
  void overloadAdmitsTheNewestRequestsWhoseClientsStillWait() {
    throttle.onConnectionsDelayed();
    IntStream.range(0, 100).forEach(this::submit);
    IntStream.range(100, 200).forEach(id -> submit(id).cancel(false));

    throttle.admitBatch();
    assertThat(granted).containsExactly(99, 98, 97, 96, 95, 94, 93, 92);
    throttle.admitBatch();
    assertThat(granted).hasSize(2 * GrantThrottle.GRANTS_PER_INTERVAL);
  }

  @Test
  void throttlingEndsAfterTheOverloadAlthoughRequestsKeepArriving() {
    throttle.onConnectionsDelayed();
    CompletableFuture<Integer> oldest = submit(-1);
    overloaded = false;

    for (int round = 0; round < 70; round++) {
      IntStream.range(0, 1_000).forEach(this::submit);
      throttle.admitBatch();
    }

    assertThat(oldest).isCompletedWithValue(-1);
    assertThat(submit(0)).isCompleted();
  }

  private CompletableFuture<Integer> submit(int id) {
    return throttle.submit(
        () -> {
          granted.add(id);
          return CompletableFuture.completedFuture(id);
        });
  }
}
