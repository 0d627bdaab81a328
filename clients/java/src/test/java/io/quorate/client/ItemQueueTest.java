package io.quorate.client;

import static io.quorate.client.QuorateTest.to;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.FakeMember.ReceivedRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Workers and leases, and the queues and counters that a lock fences. */
class ItemQueueTest {
  private static final Map<String, String> ITEM_HEADERS =
      Map.of("Quorate-Item", "i", "Quorate-Fence", "0x7", "Quorate-Attempt", "1");

  /** The number of items in the queue. A take that finds none gets no response. */
  private final AtomicInteger items = new AtomicInteger(1);

  /** Has {@code done} for an acknowledgement, and the duration for a change of a lease. */
  private final List<String> settlements = new CopyOnWriteArrayList<>();

  private final List<Throwable> reported = new CopyOnWriteArrayList<>();

  private void serve(ReceivedRequest request) throws IOException {
    switch (request.method() + " " + request.path()) {
      case "POST /queues" -> {
        if (items.getAndDecrement() > 0) {
          request.respond(200, ITEM_HEADERS, "data");
        }
      }
      case "PUT /queues" -> {
        settlements.add(request.query().replaceFirst(".*lease=", ""));
        request.respond(200, Map.of(), "{\"leaseMs\":0}");
      }
      case "DELETE /queues" -> {
        settlements.add("done");
        request.respond(204, Map.of(), "");
      }
      case "GET /sessions/0x1" -> request.respond(200, Map.of(), "{\"ephemerals\":[]}");
      case "GET /znodes" -> request.reject(403, "NOAUTH", Map.of());
      case "POST /counters" -> request.reject(412, "FENCED", Map.of());
      default -> QuorateTest.grantLock(request);
    }
  }

  /** Returns once the worker has processed all items, and waits for another. */
  private Future<?> startWorker(ItemQueue queue, ItemQueue.Task task) throws InterruptedException {
    Future<?> worker =
        Waits.start(
            () -> {
              Thread.currentThread().setUncaughtExceptionHandler((thread, e) -> reported.add(e));
              queue.work(task);
              return true;
            });
    Waits.until(() -> items.get() < 0 || worker.isDone());
    return worker;
  }

  @ParameterizedTest
  @CsvSource({
    "version, 200, , 1000ms",
    "absent, 200, , done",
    "exists, 200, , 1000ms",
    "absent exists, 200, , 1000ms",
    "absent, 404, NONODE, 1000ms",
    "absent, 403, NOAUTH, 1000ms",
    "absent, 422, INVALIDVALUE, 1000ms",
    "absent, 412, BADVERSION, 1000ms",
    "absent, 500, SYSTEMERROR, 1000ms",
    "absent, 409, NODEEXISTS, done",
    "version, 409, NODEEXISTS, done",
    "version, 404, NONODE, 1000ms"
  })
  void failedTransactionDecidesWhetherAReturningTaskAcknowledges(
      String conditions, int status, String code, String expected) throws Exception {
    FakeMember.Handler handler =
        request -> {
          if (request.path().equals("/txn")) {
            request.respond(status, Map.of(), "{\"succeeded\":false,\"code\":\"" + code + "\"}");
          } else {
            serve(request);
          }
        };

    try (var member = new FakeMember(handler);
        var q = to(member).connect()) {
      startWorker(
          q.queue("/q"),
          item -> {
            Transaction both = q.transaction().done(item);
            try {
              for (String condition : conditions.split(" ", -1)) {
                switch (condition) {
                  case "version" -> both.ifVersion("/r", 1);
                  case "exists" -> both.ifExists("/account");
                  default -> both.ifAbsent("/r");
                }
              }
              both.commit();
            } catch (QuorateException e) {
              assertEquals(code, e.code());
            }
          });
    }

    assertEquals(List.of(expected), settlements);
    assertEquals(List.of(), reported);
  }

  @Test
  void errorOfATaskIsReportedAndTheWorkerContinues() throws Exception {
    items.set(2);
    try (var member = new FakeMember(this::serve);
        var q = to(member).connect()) {
      startWorker(
          q.queue("/q"),
          item -> {
            if (reported.isEmpty()) {
              throw new StackOverflowError();
            }
          });
    }

    assertEquals(List.of("1000ms", "done"), settlements);
    assertEquals(1, reported.size());
  }

  @Test
  void rejectedTokenLosesTheLockAndEndsItsWorkerWithFenced() throws Exception {
    var lost = new CountDownLatch(1);
    try (var member = new FakeMember(this::serve);
        var q = to(member).connect();
        var lock = q.lock("/lock")) {
      lock.onLost(lost::countDown);
      Future<?> worker = startWorker(lock.queue("/q"), item -> {});

      assertThrows(QuorateException.class, () -> lock.counter("/n").add(1));

      assertEquals(Holding.Cause.TAKEN, lock.loss().orElseThrow().cause());
      assertEquals(ErrorCode.FENCED, Waits.failure(worker).errorCode());
      assertTrue(lost.await(Waits.LIMIT_SECONDS, TimeUnit.SECONDS));
      assertEquals(
          List.of("/lock@0x2a"),
          member.requests().stream()
              .filter(request -> request.path().matches("/queues|/counters"))
              .map(request -> request.header("Quorate-Holding"))
              .distinct()
              .toList());
    }
  }

  @Test
  void rejectedTokenOfTheClientDoesNotLoseItsOwnLock() throws Exception {
    try (var member = new FakeMember(this::serve);
        var q = to(member).header("Quorate-Holding", "/outer@0x7").connect();
        var lock = q.lock("/lock")) {
      assertThrows(QuorateException.class, () -> lock.counter("/n").add(1));

      assertTrue(lock.isHeld());
    }
  }

  @Test
  void waitingWorkerReturnsAfterItsLockIsReleased() throws Exception {
    try (var member = new FakeMember(this::serve);
        var q = to(member).connect();
        var lock = q.lock("/lock")) {
      Future<?> worker = startWorker(lock.queue("/q"), item -> {});

      lock.release();

      assertEquals(true, Waits.result(worker));
    }
  }

  @Test
  void itemIsReturnedAtOnceIfItsLockIsReleasedDuringTheTask() throws Exception {
    try (var member = new FakeMember(this::serve);
        var q = to(member).connect();
        var lock = q.lock("/lock")) {
      assertEquals(true, Waits.result(startWorker(lock.queue("/q"), item -> lock.release())));
    }

    assertEquals(List.of("0ms"), settlements);
    assertEquals(List.of(), reported);
  }

  @Test
  void closeReturnsOnlyTheItemOfAWorker() throws Exception {
    items.set(2);
    var begun = new CountDownLatch(1);
    var closed = new CountDownLatch(1);
    try (var member = new FakeMember(this::serve);
        var q = to(member).connect()) {
      q.queue("/taken").take();
      ItemQueue.Task task =
          item -> {
            item.extend(Duration.ofMinutes(1));
            begun.countDown();
            closed.await();
          };
      var unused =
          Waits.start(
              () -> {
                q.queue("/worked").lending(Duration.ofHours(1)).work(task);
                return true;
              });
      assertTrue(begun.await(Waits.LIMIT_SECONDS, TimeUnit.SECONDS));

      q.close();

      assertEquals(List.of("60000ms", "0ms"), settlements);
      assertTrue(member.requests().getLast().query().contains("worked"));
    } finally {
      closed.countDown();
    }
  }

  @Test
  void itemIsLostForGoodWhenItsLeaseEndsOrIsRejected() throws IOException {
    items.set(3);
    var nowMs = new AtomicLong();
    FakeMember.Handler handler =
        request -> {
          if (request.method().equals("DELETE")) {
            request.reject(409, "FENCED", Map.of());
          } else {
            serve(request);
          }
        };

    try (var member = new FakeMember(handler);
        var q = HoldingTest.withClock(nowMs, member).connect()) {
      Item expired = q.queue("/q").take();
      Item renewedLate = q.queue("/q").take();
      assertFalse(expired.isLost());
      nowMs.set(30_000);
      assertTrue(expired.isLost());
      renewedLate.extend(Duration.ofMinutes(1));
      assertTrue(renewedLate.isLost());

      Item rejected = q.queue("/q").take();
      assertFalse(rejected.isLost());
      assertThrows(QuorateException.class, rejected::done);
      assertTrue(rejected.isLost());
    }
  }

  @Test
  void itemOfALongPollIsNotLostOnArrival() throws IOException {
    var nowMs = new AtomicLong();
    FakeMember.Handler handler =
        request -> {
          nowMs.set(9_000);
          serve(request);
        };

    try (var member = new FakeMember(handler);
        var q = HoldingTest.withClock(nowMs, member).connect()) {
      assertFalse(q.queue("/q").lending(Duration.ofSeconds(5)).take().isLost());
    }
  }
}
