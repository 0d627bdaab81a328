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
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class CacheTest {
  private static String created(String position, String path, String data) {
    String json =
        Json.write(
            Map.of("event", "created", "path", path, "pos", position, "version", 0, "data", data));
    return "event: created\nid: " + position + "\ndata: " + json + "\n\n";
  }

  private static String bookmark(String position) {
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
}
