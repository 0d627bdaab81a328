package io.quorate.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.internal.support.Json;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class CacheTest {
  static String created(String position, String path, String data) {
    String json =
        Json.write(
            Map.of("event", "created", "path", path, "pos", position, "version", 0, "data", data));
    return "event: created\nid: " + position + "\ndata: " + json + "\n\n";
  }

  static String bookmark(String position) {
    return "event: bookmark\nid: " + position + "\ndata: {}\n\n";
  }

  @Test
  void cacheIsReadyOnlyAfterCompleteSnapshot() throws IOException {
    FakeMember.Handler handler =
        request ->
            request.respond(
                200,
                Map.of(),
                request.query().contains("since=")
                    ? created("0x5.2", "/t/a", "")
                        + created("0x5.3", "/t/a/b", "")
                        + bookmark("0x5")
                    : created("0x5.1", "/t", "") + bookmark("0x5.1"));

    try (var member = new FakeMember(handler);
        var q = QuorateTest.to(member).connect();
        var cache = q.cache("/t")) {
      assertEquals(3, cache.size());
      assertEquals(List.of("a"), cache.children("/t"));
    }
  }

  @Test
  void lostHistoryReloadsTheCacheAndReportsTheDifferences() throws Exception {
    var isCompacted = new AtomicBoolean();
    var changes = new CopyOnWriteArrayList<String>();
    String rootEvent = created("0x5.1", "/t", "");
    FakeMember.Handler handler =
        request -> {
          if (request.query().endsWith("since=0x5") && isCompacted.get()) {
            request.reject(410, "GONE", Map.of());
          } else if (request.query().contains("since=")) {
            request.drop();
          } else if (isCompacted.get()) {
            String rest = created("0x9.2", "/t/b", "new") + created("0x9.3", "/t/c", "new");
            request.respond(200, Map.of(), rootEvent + rest + bookmark("0x9"));
          } else {
            String rest = created("0x5.2", "/t/a", "old") + created("0x5.3", "/t/b", "old");
            request.respond(200, Map.of(), rootEvent + rest + bookmark("0x5"));
          }
        };

    try (var member = new FakeMember(handler);
        var q = QuorateTest.to(member).connect();
        var cache = q.cache("/t")) {
      cache.onChange(event -> changes.add(event + "=" + event.text()));

      isCompacted.set(true);

      Waits.until(() -> changes.size() == 3);
      assertEquals(List.of("DELETED /t/a=", "CHANGED /t/b=new", "CREATED /t/c=new"), changes);
      assertEquals(List.of("b", "c"), cache.children("/t"));
    }
  }

  @Test
  void loadFailsWithTheRejectionOrAfterTheTimeout() throws IOException {
    try (var rejecting = new FakeMember(request -> request.reject(401, "AUTHFAILED", Map.of()));
        var unresponsive = new FakeMember(request -> {});
        var rejected = QuorateTest.to(rejecting).connect();
        var waiting = QuorateTest.to(unresponsive).connect().withTimeout(Duration.ofMillis(200))) {
      assertEquals(
          "AUTHFAILED", assertThrows(QuorateException.class, () -> rejected.cache("/t")).code());
      assertEquals(
          "CONNECTIONLOSS", assertThrows(QuorateException.class, () -> waiting.cache("/t")).code());
    }
  }

  @Test
  void otherClusterOrReadAccessReloadsTheCache() throws Exception {
    for (String header : List.of("Quorate-Cluster", "Quorate-Access")) {
      var origin = new AtomicReference<>("first");
      FakeMember.Handler handler =
          request -> {
            String name = origin.get();
            String snapshot =
                request.query().contains("since=") ? "" : created("0x5.1", "/t/" + name, "");
            request.respond(200, Map.of(header, name), snapshot + bookmark("0x5"));
          };
      try (var member = new FakeMember(handler);
          var q = QuorateTest.to(member).connect();
          var cache = q.cache("/t")) {
        origin.set("second");

        Waits.until(() -> cache.find("/t/second").isPresent());
        assertEquals(List.of("second"), cache.children("/t"));
      }
    }
  }

  private static FakeMember memberWithOpenStream() throws IOException {
    return new FakeMember(request -> request.stream(created("0x5.1", "/t", "") + bookmark("0x5")));
  }

  @Test
  void cacheWithoutProgressIsNotCurrent() throws IOException {
    var nowMs = new AtomicLong();
    try (var member = memberWithOpenStream();
        var q = HoldingTest.withClock(nowMs, member).connect();
        var cache = q.cache("/t")) {
      assertTrue(cache.current());

      nowMs.set(Watch.IDLE_TIMEOUT_MS);

      assertFalse(cache.current());
    }
  }

  @Test
  void cacheWaitsForListenerThatIsFarBehindAndIsNotCurrent() throws Exception {
    int count = Cache.MAX_UNDELIVERED_EVENTS + 2;
    var events = new StringBuilder();
    for (int i = 0; i < count; i++) {
      events.append(created("0x6." + i, "/t/" + i, ""));
    }
    var listenerPermits = new Semaphore(0);
    try (var member = memberWithOpenStream();
        var q = QuorateTest.to(member).connect();
        var cache = q.cache("/t")) {
      cache.onChange(event -> listenerPermits.acquireUninterruptibly());

      member.requests().getFirst().stream(events + bookmark("0x6"));

      Waits.until(() -> !cache.current());
      assertEquals(count, cache.size()); // the root, and all children but the last
      listenerPermits.release(count);
      Waits.until(() -> cache.current() && listenerPermits.availablePermits() == 0);
      assertEquals(count + 1, cache.size());
    }
  }

  @Test
  void childrenAreListedWithoutVisitingTheirDescendants() {
    var comparisons = new AtomicInteger();
    var znodes =
        new TreeMap<String, Boolean>(
            (left, right) -> {
              comparisons.incrementAndGet();
              return left.compareTo(right);
            });
    List.of("/t", "/t/a", "/t/a-b", "/t/a0", "/t/hidden/child", "/u")
        .forEach(path -> znodes.put(path, true));
    IntStream.range(0, 10_000).forEach(i -> znodes.put("/t/a/" + i, true));
    comparisons.set(0);

    assertEquals(List.of("a", "a-b", "a0"), Cache.childNames(znodes, "/t"));
    assertTrue(comparisons.get() < 200);
  }

  /** Reads return the zxid 0x9, which only a resumed stream reaches. */
  private static FakeMember memberThatResumesWith(String events) throws IOException {
    return new FakeMember(
        request -> {
          if (request.path().equals("/znodes")) {
            request.respond(200, Map.of("Quorate-Zxid", "0x9"), "{}");
          } else if (request.query().contains("since=")) {
            request.stream(events);
          } else {
            request.stream(created("0x5.1", "/t", "") + bookmark("0x5"));
          }
        });
  }

  @Test
  void syncResumesAnEventStreamAndStaysCurrent() throws IOException {
    var currents = new CopyOnWriteArrayList<Boolean>();
    try (var member = memberThatResumesWith(created("0x7.1", "/t/a", "new") + bookmark("0x9"));
        var q = QuorateTest.to(member).connect();
        var cache = q.cache("/t")) {
      cache.onCurrent(currents::add);

      cache.sync();

      assertEquals("new", cache.find("/t/a").orElseThrow().text());
      assertEquals(List.of(), currents);
    }
  }

  @Test
  void syncEndsWithItsTimeoutOrTheClose() throws IOException {
    try (var member = memberThatResumesWith(bookmark("0x8"));
        var q = QuorateTest.to(member).connect()) {
      Cache cache = q.cache("/t");
      Future<?> waiting = cache.async().sync();

      var late = assertThrows(QuorateException.class, () -> cache.sync(Duration.ofMillis(300)));
      cache.close();

      assertEquals(ErrorCode.CONNECTIONLOSS, late.errorCode());
      assertEquals(ErrorCode.CLOSED, Waits.failure(waiting).errorCode());
    }
  }

  @Test
  void listenerCanSyncAlthoughItIsFarBehind() throws Exception {
    var events = new StringBuilder();
    for (int i = 0; i < Cache.MAX_UNDELIVERED_EVENTS + 10; i++) {
      events.append(created("0x7." + (i + 1), "/t/" + i, ""));
    }
    var size = new CompletableFuture<Integer>();
    try (var member = memberThatResumesWith(events + bookmark("0x9"));
        var q = QuorateTest.to(member).connect();
        var cache = q.cache("/t")) {
      cache.onChange(
          event -> {
            if (!size.isDone()) {
              cache.sync();
              size.complete(cache.size());
            }
          });

      cache.sync();

      assertEquals(Cache.MAX_UNDELIVERED_EVENTS + 11, Waits.result(size));
    }
  }
}
