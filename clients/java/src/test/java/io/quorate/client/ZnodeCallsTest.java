package io.quorate.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.internal.support.Json;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests snapshot reads, updates, content types and the branches of transactions. */
@Timeout(Waits.LIMIT_SECONDS)
class ZnodeCallsTest {
  private static final Map<String, String> WRITTEN = Map.of("Quorate-Version", "1");

  private static String page(String name, String data, String next) {
    var page = new HashMap<String, Object>();
    page.put("children", List.of(Map.of("name", name, "data", data, "version", 0)));
    if (!next.isEmpty()) {
      page.put("next", next);
    }
    return Json.write(page);
  }

  private static Map<String, String> read(String etag) {
    return Map.of("Quorate-Version", "0", "ETag", etag, "Content-Type", "text/csv");
  }

  private static void openSession(FakeMember.ReceivedRequest request, int number)
      throws IOException {
    String id = "s" + number;
    request.respond(201, Map.of(), Json.write(Map.of("id", id, "token", id, "timeoutMs", 60_000)));
  }

  @Test
  void listRestartsWhenItsSnapshotIsGone() throws IOException {
    var count = new AtomicInteger();
    FakeMember.Handler handler =
        request -> {
          switch (count.incrementAndGet()) {
            case 1 -> request.respond(200, Map.of(), page("deleted", "old", "first"));
            case 2 -> request.reject(410, "GONE", Map.of());
            case 3 -> request.respond(200, Map.of(), page("a", "a \"quoted\" line\n", "second"));
            default -> request.respond(200, Map.of(), page("b", "", ""));
          }
        };
    try (var member = new FakeMember(handler);
        var q = QuorateTest.to(member).connect()) {
      Map<String, Znode> children = q.list("/f");

      assertEquals(List.of("a", "b"), List.copyOf(children.keySet()));
      assertEquals("/f/a", children.get("a").path());
      assertEquals("a \"quoted\" line\n", children.get("a").text());
      assertTrue(member.requests().getLast().query().endsWith("reveal=true&page=second"));
    }
  }

  @Test
  void listNamesAnUnreadableChild() throws IOException {
    String body = Json.write(Map.of("children", List.of(Map.of("name", "a", "code", "NOAUTH"))));
    try (var member = new FakeMember(request -> request.respond(200, Map.of(), body));
        var q = QuorateTest.to(member).connect()) {
      var error = assertThrows(QuorateException.class, () -> q.list("/f"));

      assertEquals(ErrorCode.NOAUTH, error.errorCode());
      assertTrue(error.getMessage().endsWith("/f/a"));
    }
  }

  @Test
  void getAllIsARead() throws IOException {
    try (var member = new FakeMember(FakeMember.ReceivedRequest::drop);
        var q = QuorateTest.to(member).connect().withTimeout(Duration.ofSeconds(1))) {
      var error = assertThrows(QuorateException.class, () -> q.getAll(List.of("/a")));

      assertEquals(QuorateException.Outcome.NOT_APPLIED, error.outcome());
      assertEquals("null", member.requests().getFirst().header("Idempotency-Key"));
    }
  }

  @Test
  void updateRepeatsAfterAConflictAndKeepsTheContentType() throws IOException {
    var count = new AtomicInteger();
    FakeMember.Handler handler =
        request -> {
          switch (count.incrementAndGet()) {
            case 1 -> request.respond(200, read("\"0x1\""), "a");
            case 2 -> request.reject(412, "BADVERSION", Map.of("Quorate-Zxid", "0x2"));
            case 3 -> request.respond(200, read("W/\"0x2\""), "b");
            default -> request.respond(200, WRITTEN, "{}");
          }
        };
    try (var member = new FakeMember(handler);
        var q = QuorateTest.to(member).connect()) {
      Znode updated = q.update("/a", znode -> znode.text() + "!");

      assertEquals(
          "b! 1 text/csv", updated.text() + " " + updated.version() + " " + updated.contentType());
      assertEquals("\"0x2\"", member.requests().getLast().header("If-Match"));
      assertEquals("text/csv", member.requests().getLast().header("Content-Type"));
    }
  }

  @Test
  void updateIsNotRepeatedAfterAnUnknownOutcome() throws IOException {
    var count = new AtomicInteger();
    FakeMember.Handler handler =
        request -> {
          switch (count.incrementAndGet()) {
            case 1 -> request.respond(200, read("\"0x1\""), "a");
            case 2 -> request.drop();
            default -> request.reject(412, "BADVERSION", Map.of());
          }
        };
    try (var member = new FakeMember(handler);
        var q = QuorateTest.to(member).connect()) {
      var error = assertThrows(QuorateException.class, () -> q.update("/a", Znode::data));

      assertEquals(QuorateException.Outcome.UNKNOWN, error.outcome());
      assertEquals(3, count.get());
    }
  }

  @Test
  void updateWritesNothingWithoutAValue() throws IOException {
    try (var member = new FakeMember(request -> request.respond(200, read("\"0x1\""), "a"));
        var q = QuorateTest.to(member).connect()) {
      assertThrows(IllegalArgumentException.class, () -> q.update("/a", Znode::version));
      assertThrows(
          NumberFormatException.class, () -> q.update("/a", old -> Long.decode(old.text())));

      assertTrue(member.requests().stream().allMatch(request -> request.method().equals("GET")));
    }
  }

  @Test
  void ephemeralIsRecreatedWithItsLastValueAfterALateResponse() throws Exception {
    var sessions = new AtomicInteger();
    var firstIsApplied = new CompletableFuture<Boolean>();
    var secondHasReturned = new CompletableFuture<Boolean>();
    var recreated = new CompletableFuture<String>();
    FakeMember.Handler handler =
        request -> {
          switch (request.method() + " " + request.path()) {
            case "POST /sessions" -> openSession(request, sessions.incrementAndGet());
            case "POST /znodes" -> {
              if (sessions.get() > 1) {
                recreated.complete(request.body());
              }
              request.respond(201, Map.of(), "{\"path\":\"/e\"}");
            }
            case "GET /znodes" -> request.respond(200, read("\"0x1\""), "");
            case "PUT /znodes" -> {
              boolean isFirst = firstIsApplied.complete(true);
              if (isFirst) {
                secondHasReturned.join();
              }
              request.respond(200, read(isFirst ? "\"0x2\"" : "\"0x3\""), "{}");
            }
            default -> request.respond(204, Map.of(), "");
          }
        };
    try (var member = new FakeMember(handler);
        var q = QuorateTest.to(member).connect()) {
      q.create("/e", "", CreateMode.EPHEMERAL);
      CompletableFuture<Znode> first = q.async().update("/e", old -> "first");
      Waits.result(firstIsApplied);
      q.update("/e", old -> "second");
      secondHasReturned.complete(true);
      Waits.result(first);

      q.ephemeralRegistry.currentSession().orElseThrow().markExpired();

      assertEquals("second", Waits.result(recreated));
    }
  }

  @Test
  void ephemeralOfTheElseBranchIsRecreatedWithItsContentType() throws Exception {
    var sessions = new AtomicInteger();
    var recreated = new CompletableFuture<String>();
    FakeMember.Handler handler =
        request -> {
          switch (request.path()) {
            case "/sessions" -> openSession(request, sessions.incrementAndGet());
            case "/txn" -> {
              Object created = Map.of("path", "/else", "stat", Map.of("version", 0));
              request.respond(
                  200,
                  Map.of(),
                  Json.write(Map.of("succeeded", false, "results", List.of(created))));
            }
            case "/znodes" -> {
              recreated.complete(request.header("Content-Type") + " " + request.body());
              request.respond(201, Map.of(), "{\"path\":\"/else\"}");
            }
            default -> request.respond(204, Map.of(), "");
          }
        };
    try (var member = new FakeMember(handler);
        var q = QuorateTest.to(member).connect()) {
      Transaction.Result result =
          q.transaction()
              .ifExists("/absent")
              .create("/then", "", CreateMode.EPHEMERAL)
              .otherwise()
              .create("/else", ZnodeValue.of("a,b", "text/csv"), CreateMode.EPHEMERAL)
              .execute();

      q.ephemeralRegistry.currentSession().orElseThrow().markExpired();

      assertEquals(
          new Transaction.Result(
              false, List.of(new Transaction.Applied("/else", OptionalInt.of(0)))),
          result);
      assertEquals("text/csv a,b", Waits.result(recreated));
      assertFalse(q.ephemeralRegistry.isTracked("/then"));
    }
  }
}
