package io.quorate.protocol.http.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.connection.RequestScheduler.Start;
import io.quorate.server.overload.RequestClass;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RequestSchedulerTest {
  private long nowMs;
  private LongSupplier runnableCount = () -> 0;
  private final Queue<Runnable> tasks = new ArrayDeque<>();
  private final RequestScheduler scheduler =
      new RequestScheduler(this::nanos, () -> this.runnableCount.getAsLong(), tasks::add, 4);
  private final List<String> started = new ArrayList<>();

  @Test
  void heartbeatsStartFirstAndThenReleases() {
    enqueue("snapshot", RequestClass.ORDINARY);
    nowMs += 500;
    enqueue("release", RequestClass.RELEASE);
    nowMs += 500;
    enqueue("heartbeat", RequestClass.HEARTBEAT);

    tasks.remove().run();

    assertThat(started).containsExactly("heartbeat", "release", "snapshot");
    assertThat(tasks).isEmpty();
  }

  @Test
  void heartbeatsDoNotStarveOtherRequests() {
    enqueue("snapshot", RequestClass.ORDINARY);
    nowMs++;
    for (int i = 0; i < 20; i++) {
      enqueue("heartbeat", RequestClass.HEARTBEAT);
    }

    tasks.remove().run();

    assertThat(started.indexOf("snapshot")).isEqualTo(7);
  }

  @Test
  void handshakesFollowEachBatchOfRequests() {
    for (String name : List.of("old", "new")) {
      scheduler.enqueueHandshake(nanos()).thenRun(() -> started.add(name));
    }
    for (String name : List.of("a", "b", "c", "d", "e")) {
      enqueue(name, RequestClass.WAITING);
    }

    tasks.remove().run();

    assertThat(started).containsExactly("a", "b", "c", "d", "old", "e", "new");
  }

  @Test
  void longQueueOfHandshakesStartsNewestFirst() {
    for (int i = 0; i < 33; i++) {
      String name = Integer.toString(i);
      scheduler.enqueueHandshake(nanos()).thenRun(() -> started.add(name));
    }

    tasks.remove().run();

    assertThat(started).startsWith("32", "31", "0").hasSize(33);
  }

  @Test
  void waitingHandshakesAreOverloadAndTimeOut() {
    var first = scheduler.enqueueHandshake(nanos());
    for (int i = 1; i < 32; i++) {
      scheduler.enqueueHandshake(nanos());
    }
    assertThat(scheduler.areHandshakesLate()).isFalse();
    nowMs += 5_000;
    assertThat(scheduler.areHandshakesLate()).isTrue();

    tasks.remove().run();

    assertThat(first).isCompletedWithValue(Start.TIMED_OUT);
  }

  @Test
  void staleRequestsStartLastAndNewestFirst() {
    for (String name : List.of("a", "b", "c", "d")) {
      enqueue(name, RequestClass.ORDINARY);
      nowMs += 500;
    }

    tasks.remove().run();

    assertThat(started).containsExactly("c", "d", "b", "a");
  }

  @ParameterizedTest
  @CsvSource({"20, 20", "1000, 200"})
  void requestsWaitForBusyCarriersUpToTheLimit(long busyMs, long expectedStartMs) {
    runnableCount = () -> ++nowMs < busyMs ? 100 : 0;
    var startMs = scheduler.enqueue(nanos(), RequestClass.ORDINARY).thenApply(start -> nowMs);

    tasks.remove().run();

    assertThat(startMs).isCompletedWithValue(expectedStartMs);
  }

  /** Fails if a later JDK hides its scheduler, which would silently disable the backpressure. */
  @Test
  void virtualThreadsWithoutCarrierAreCounted() {
    var isDone = new AtomicBoolean();
    try {
      for (int i = 0; i < 1_000; i++) {
        Thread.startVirtualThread(
            () -> {
              while (!isDone.get()) {
                Thread.onSpinWait();
              }
            });
      }

      assertThat(CarrierQueue.size()).isGreaterThan(500);
    } finally {
      isDone.set(true);
    }
  }

  @ParameterizedTest
  @CsvSource({"32, 499, PROMPT", "32, 500, LATE", "32, 5000, TIMED_OUT", "31, 60000, PROMPT"})
  void longQueueMakesRequestsLate(int count, long waitMs, Start expected) {
    var first = scheduler.enqueue(nanos(), RequestClass.HEARTBEAT);
    for (int i = 1; i < count; i++) {
      enqueue("other", RequestClass.ORDINARY);
    }
    nowMs += waitMs;

    tasks.remove().run();

    assertThat(first).isCompletedWithValue(expected);
  }

  @Test
  void newRequestsQueueOnlyWhileOthersAreDelayed() {
    assertThat(scheduler.isCongested(nanos())).isFalse();
    var congested = new ArrayList<Boolean>();
    long arrivalNanos = nanos();
    for (int i = 0; i < 5; i++) {
      scheduler
          .enqueue(arrivalNanos, RequestClass.ORDINARY)
          .thenRun(() -> congested.add(scheduler.isCongested(nanos())));
    }
    nowMs += 100;
    assertThat(scheduler.isCongested(arrivalNanos)).isTrue();

    tasks.remove().run();

    assertThat(congested).containsExactly(true, true, true, true, false);
  }

  @ParameterizedTest
  @CsvSource({
    "GET /znodes/actuator/a HTTP/1.1, Host: a, ORDINARY",
    "PUT /znodes/sessions/0x1 HTTP/1.1, Host: a, ORDINARY",
    "GET /znodes/watch HTTP/1.1, Upgrade: websocket, ORDINARY",
    "PUT /sessions/0x1 HTTP/1.1, Host: a, HEARTBEAT",
    "GET /actuator/health/liveness HTTP/1.1, Host: a, PROBE",
    "DELETE /sessions/0x1 HTTP/1.1, Host: a, RELEASE",
    "GET /watch HTTP/1.1, Upgrade: websocket, HEARTBEAT",
    "PUT /znodes/a HTTP/1.1, Upgrade: websocket, ORDINARY",
    "DELETE /locks/a HTTP/1.1, Prefer: wait=5, RELEASE",
    "POST /queues/a?take=1 HTTP/1.1, Prefer: wait=5, WAITING",
    "POST /sessions HTTP/1.1, Host: a, ORDINARY",
    "GET /watch?initial=snapshot HTTP/1.1, Host: a, ORDINARY"
  })
  void classFollowsFromTheFirstBytes(String line, String header, RequestClass expected) {
    for (String prefix : List.of("", "/prefix", "http://host/prefix")) {
      String head = line.replace(" /", " " + prefix + "/") + "\r\n" + header;
      var input = ByteBuffer.wrap(head.getBytes(StandardCharsets.US_ASCII));

      assertThat(RequestClassifier.estimate(input, URI.create(prefix).getPath()))
          .isEqualTo(expected);
      assertThat(input.position()).isZero();
    }
  }

  private void enqueue(String name, RequestClass priority) {
    scheduler.enqueue(nanos(), priority).thenRun(() -> started.add(name));
  }

  private long nanos() {
    return TimeUnit.MILLISECONDS.toNanos(nowMs);
  }
}
