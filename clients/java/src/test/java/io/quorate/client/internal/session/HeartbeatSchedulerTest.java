package io.quorate.client.internal.session;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.quorate.client.Waits;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(Waits.LIMIT_SECONDS)
class HeartbeatSchedulerTest {
  private static final long HOUR_MS = 3_600_000;

  private final HeartbeatScheduler scheduler = new HeartbeatScheduler();

  @Test
  void heartbeatsShareOneThread() throws Exception {
    Set<Thread> threads = ConcurrentHashMap.newKeySet();
    var done = new CountDownLatch(32);

    for (int i = 0; i < 32; i++) {
      scheduler.schedule(
          () -> {
            threads.add(Thread.currentThread());
            done.countDown();
          },
          0,
          HOUR_MS);
    }
    done.await();

    assertEquals(1, threads.size());
  }

  @Test
  void blockedHeartbeatDoesNotStopAnother() throws Exception {
    var unblocked = new CompletableFuture<Boolean>();

    scheduler.schedule(unblocked::join, 0, HOUR_MS);
    scheduler.schedule(() -> unblocked.complete(true), 1, 10);

    assertEquals(true, Waits.result(unblocked));
  }

  @Test
  void heartbeatThatCancelsItselfIsNotInterrupted() throws Exception {
    var cancel = new CompletableFuture<Runnable>();
    var isInterrupted = new CompletableFuture<Boolean>();

    cancel.complete(
        scheduler.schedule(
            () -> {
              cancel.join().run();
              isInterrupted.complete(Thread.interrupted());
            },
            0,
            HOUR_MS));

    assertFalse(Waits.result(isInterrupted));
  }
}
