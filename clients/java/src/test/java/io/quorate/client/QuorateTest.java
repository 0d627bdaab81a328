package io.quorate.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.QuorateException.Outcome;
import io.quorate.client.internal.support.Json;
import io.quorate.client.internal.transport.Address;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

public class QuorateTest {
  static final int TIMEOUT_MS = 15_000;
  static final Map<String, String> VERSION_HEADER = Map.of("Quorate-Version", "1");

  public static Quorate.Connection to(FakeMember... members) {
    return Quorate.to(Stream.of(members).map(FakeMember::address).toArray(String[]::new));
  }

  @Test
  void writeWithLostResponseFailsOverWithSameIdempotencyKey() throws IOException {
    var count = new AtomicInteger();
    FakeMember.Handler handler =
        request -> {
          if (count.getAndIncrement() == 0) {
            request.drop();
          } else {
            request.respond(200, VERSION_HEADER, "{}");
          }
        };

    try (var first = new FakeMember(handler);
        var second = new FakeMember(handler);
        var q = to(first, second).connect()) {
      assertEquals(1, q.set("/colour", "blue"));

      assertEquals(1, first.requests().size());
      assertEquals(1, second.requests().size());
      assertEquals(
          first.requests().getFirst().header("Idempotency-Key"),
          second.requests().getFirst().header("Idempotency-Key"));
    }
  }

  @Test
  void shortLivedClientRetriesWriteWithSameIdempotencyKey() throws IOException {
    var count = new AtomicInteger();

    try (var member =
            new FakeMember(
                request -> {
                  if (count.getAndIncrement() == 0) {
                    request.drop();
                  } else {
                    request.respond(200, VERSION_HEADER, "{}");
                  }
                });
        var q = to(member).shortLived().connect()) {
      assertEquals(1, q.set("/colour", "blue"));

      assertEquals(2, member.requests().size());
      assertEquals(
          1, member.requests().stream().map(a -> a.header("Idempotency-Key")).distinct().count());
    }
  }

  @Test
  void spacesAndPlusSignsInPathArePercentEncoded() throws IOException {
    try (var member = new FakeMember(request -> request.respond(200, VERSION_HEADER, "blue"));
        var q = to(member).connect()) {
      q.get("/a b+c");

      assertEquals(
          "path=%2Fa%20b%2Bc",
          member.requests().getFirst().exchange().getRequestURI().getRawQuery());
    }
  }

  private static List<String> bases(String addresses) {
    return Address.parse(addresses).map(Address::base).toList();
  }

  @Test
  void addressListIsParsedLeniently() {
    assertEquals(
        List.of("http://a:8080", "https://b", "http://c:8080"),
        bases(" http://a:8080/, https://b,\nc:8080\n"));
    assertEquals(
        List.of(new Address("http://my_host:8080", Optional.of("ann:p@ss"))),
        Address.parse("http://ann:p%40ss@my_host:8080").toList());
    var error = assertThrows(IllegalArgumentException.class, () -> bases("ftp://ann:secret@a"));
    assertEquals("expected an address such as http://host:8080, got: a", error.getMessage());
  }

  @Test
  void hostWithUnderscoreIsResolvedByClient() {
    var connection = Quorate.to("http://no_such_host.invalid:1").timeout(Duration.ofMillis(200));

    var failure = assertThrows(QuorateException.class, connection::connect);

    assertEquals("CONNECTIONLOSS", failure.code());
    assertTrue(failure.getMessage().endsWith("cannot resolve host no_such_host.invalid"));
  }

  @Test
  void secretsAreTrimmedAndOmittedFromErrors() throws IOException {
    try (var member = new FakeMember(request -> request.respond(200, VERSION_HEADER, "blue"));
        var byToken = to(member).token("abc\r\n").connect();
        var byPassword = to(member).user("ann", "secret\n").connect();
        var byAddress = Quorate.connect(member.address().replace("//", "//ann:secret@"))) {
      List.of(byToken, byPassword, byAddress).forEach(q -> q.get("/colour"));

      assertEquals(
          List.of("Bearer abc", "Basic YW5uOnNlY3JldA==", "Basic YW5uOnNlY3JldA=="),
          member.requests().stream().map(request -> request.header("Authorization")).toList());
      var error = assertThrows(IllegalArgumentException.class, () -> to(member).token("abc def"));
      assertFalse(error.getMessage().contains("abc"));
    }
  }

  @Test
  void unknownOutcomeSurvivesLaterNotAppliedResponse() throws IOException {
    var count = new AtomicInteger();

    try (var member =
            new FakeMember(
                request -> {
                  if (count.getAndIncrement() == 0) {
                    request.respond(504, Map.of(), "{\"outcome\":\"unknown\"}");
                  } else {
                    request.respond(
                        429, Map.of("Retry-After", "60"), "{\"outcome\":\"not-applied\"}");
                  }
                });
        var q = to(member).connect()) {
      var failure = assertThrows(QuorateException.class, () -> q.set("/colour", "blue"));

      assertEquals(Outcome.UNKNOWN, failure.outcome());
    }
  }

  /** Responds to a lock request, as if it had opened a session with this timeout. */
  static void grantLock(FakeMember.ReceivedRequest request, long timeoutMs) throws IOException {
    var session = Map.of("id", "0x1", "token", "t", "timeoutMs", timeoutMs);
    request.respond(
        201, Map.of(), Json.write(Map.of("fence", "0x2a", "place", "p", "session", session)));
  }

  /**
   * Grants a session and a lock. Heartbeats and other unhandled requests are dropped, as in a
   * network outage.
   */
  static void grantLock(FakeMember.ReceivedRequest request) throws IOException {
    switch (request.path()) {
      case "/sessions" ->
          request.respond(
              201, Map.of(), "{\"id\":\"0x1\",\"token\":\"t\",\"timeoutMs\":" + TIMEOUT_MS + "}");
      case "/locks" -> {
        if (request.method().equals("DELETE")) {
          request.respond(204, Map.of(), "");
        } else {
          grantLock(request, TIMEOUT_MS);
        }
      }
      case "/znodes" -> request.respond(200, VERSION_HEADER, "{}");
      default -> {
        if (request.exchange().getRequestMethod().equals("DELETE")) {
          request.respond(204, Map.of(), "");
        } else {
          request.drop();
        }
      }
    }
  }

  @Test
  void lockIsLostBeforeTimeoutMeasuredFromFirstSend() throws IOException {
    var nowMs = new AtomicLong();

    try (var member =
            new FakeMember(
                request -> {
                  if (nowMs.compareAndSet(0, 5_000)) {
                    // The session was opened and its timeout is running; the retry's idempotency
                    // key returns the same session.
                    request.drop();
                  } else {
                    grantLock(request);
                  }
                });
        var q =
            to(member)
                .stopwatches(
                    () -> {
                      long startMs = nowMs.get();
                      return () -> nowMs.get() - startMs;
                    })
                .connect();
        var lock = q.lock("/report")) {
      nowMs.set(TIMEOUT_MS * 89 / 100);
      assertTrue(lock.isHeld());

      nowMs.set(TIMEOUT_MS * 91 / 100);
      assertFalse(lock.isHeld());
      var late = assertThrows(QuorateException.class, () -> lock.set("/result", "late"));
      assertEquals("FENCED", late.code());
    }
  }

  @Test
  void holderWritesCarryFencingToken() throws IOException {
    try (var member = new FakeMember(QuorateTest::grantLock);
        var q = to(member).connect();
        var lock = q.lock("/report")) {
      lock.set("/result", "page 1");

      assertEquals("/report@0x2a", member.requests().getLast().header("Quorate-Holding"));
    }
  }

  @Test
  void watchResumesAfterLastEventWhenStreamBreaks() throws IOException {
    FakeMember.Handler handler =
        request -> {
          if (request.path().equals("/znodes")) {
            request.respond(200, Map.of("Quorate-Zxid", "0x5"), "{}");
            return;
          }
          String position = request.query().endsWith("since=0x5") ? "0x6.0" : "0x7.0";
          request.respond(
              200,
              Map.of(),
              """
              event: changed
              id: %1$s
              data: {"event":"changed","path":"/a","pos":"%1$s","version":1}

              """
                  .formatted(position));
        };

    try (var member = new FakeMember(handler);
        var q = to(member).connect();
        var watch = q.watch("/a")) {
      List<String> seen = Stream.generate(watch::next).limit(2).map(Event::position).toList();

      assertEquals(List.of("0x6.0", "0x7.0"), seen);
    }
  }

  @Test
  void watchStartsUnderUnreadableZnode() throws IOException {
    try (var member =
            new FakeMember(
                request ->
                    request.respond(
                        request.path().equals("/watch") ? 200 : 403,
                        Map.of("Quorate-Zxid", "0x5"),
                        "{\"code\":\"NOAUTH\"}"));
        var q = to(member).connect();
        var watch = q.watch("/tenants")) {
      assertEquals("0x5", watch.position().orElseThrow());
    }
  }

  @Test
  void watchWithWrongPasswordIsRejected() throws IOException {
    try (var member =
            new FakeMember(request -> request.respond(401, Map.of(), "{\"code\":\"AUTHFAILED\"}"));
        var q = to(member).connect()) {
      assertEquals("AUTHFAILED", assertThrows(QuorateException.class, () -> q.watch("/a")).code());
    }
  }

  @Test
  void jsonRoundTrips() {
    Map<String, Object> document =
        Map.of("text", "a \"b\"\n\\ \u0001 ü 😀", "list", List.of(1L, true, Map.of()), "n", -1.5e3);

    assertEquals(document, Json.read(Json.write(document)));
    assertEquals(Map.of("a", 1L), Json.read(" { \"a\" : 1 , \"b\" : null } "));
    assertThrows(IllegalArgumentException.class, () -> Json.read("{\"a\":1"));
  }
}
