package io.quorate.client.internal.retry;

import static io.quorate.client.QuorateTest.to;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.ErrorCode;
import io.quorate.client.FakeMember;
import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Outcome;
import io.quorate.client.internal.retry.IdempotencyKeys.Key;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The form of sequenced idempotency keys, and their use by calls. */
class IdempotencyKeysTest {
  private static final Map<String, String> VERSION_HEADER = Map.of("Quorate-Version", "1");
  private static final String STALE = "{\"code\":\"KEYSTALE\",\"outcome\":\"unknown\"}";

  private static String clientId(String key) {
    return key.substring(6, 30);
  }

  /** Returns {@code NUMBER.OPEN}. */
  private static String numbers(String key) {
    assertTrue(key.matches("qseq1\\.[0-9a-f]{24}\\.[0-9a-f]+\\.[-0-9a-f]*\\.[0-9a-f]{16}"), key);
    return key.substring(31, key.lastIndexOf('.'));
  }

  private static List<String> keysOf(FakeMember member) {
    return member.requests().stream().map(request -> request.header("Idempotency-Key")).toList();
  }

  @Test
  void keyListsOnlyTheWritesInFlight() {
    var keys = new IdempotencyKeys();
    for (int number = 1; number < 0x1a; number++) {
      Key key = keys.begin();
      if (number != 0x16 && number != 0x19) {
        keys.finish(key);
      }
    }

    assertEquals("1a.1-4", numbers(keys.begin().header()));
  }

  @Test
  void fullClientIdIsSkippedUntilOneOfItsWritesFinishes() {
    var keys = new IdempotencyKeys();
    List<Key> first = Stream.generate(keys::begin).limit(IdempotencyKeys.MAX_IN_FLIGHT).toList();

    Key overflow = keys.begin();
    keys.finish(first.getFirst());
    Key next = keys.begin();

    assertEquals("1.", numbers(overflow.header()));
    assertEquals(clientId(first.getFirst().header()), clientId(next.header()));
    assertEquals("11.1-2-3-4-5-6-7-8-9-a-b-c-d-e-f", numbers(next.header()));
  }

  @Test
  void clientIdIsRetiredBeforeItsNumbersExceedTheLimits() {
    for (var keys : List.of(new IdempotencyKeys(3, 100), new IdempotencyKeys(100, 2))) {
      Key slow = keys.begin();
      keys.finish(keys.begin());
      keys.finish(keys.begin());

      Key next = keys.begin();
      keys.finish(slow);

      assertNotEquals(clientId(slow.header()), clientId(next.header()));
      assertEquals("2.1", numbers(keys.begin().header()));
    }
  }

  @Test
  void failedCallFinishesItsNumberAndRetryKeepsItsKey() throws IOException {
    var count = new AtomicInteger();
    FakeMember.Handler handler =
        request -> {
          switch (count.getAndIncrement()) {
            case 0 -> request.reject(503, "CONNECTIONLOSS", Map.of());
            case 1 -> request.reject(403, "NOAUTH", Map.of());
            default -> request.respond(200, VERSION_HEADER, "");
          }
        };

    try (var member = new FakeMember(handler);
        var q = to(member).connect()) {
      assertThrows(QuorateException.class, () -> q.set("/a", "b"));
      q.uninterruptibly().set("/a", "b");

      List<String> keys = keysOf(member);
      assertEquals(keys.get(0), keys.get(1));
      assertEquals(clientId(keys.get(0)), clientId(keys.get(2)));
      assertEquals("2.", numbers(keys.get(2)));
    }
  }

  @Test
  void staleKeyOfTheOnlyAttemptIsReplacedUnderANewClientId() throws IOException {
    var count = new AtomicInteger();
    FakeMember.Handler handler =
        request -> request.respond(count.getAndIncrement() == 0 ? 409 : 200, VERSION_HEADER, STALE);

    try (var member = new FakeMember(handler);
        var q = to(member).connect()) {
      q.set("/a", "b");
      q.set("/a", "c");

      List<String> keys = keysOf(member);
      assertNotEquals(clientId(keys.get(0)), clientId(keys.get(1)));
      assertEquals(clientId(keys.get(1)), clientId(keys.get(2)));
      assertEquals("2.", numbers(keys.get(2)));
    }
  }

  @Test
  void staleKeyAfterAnUnansweredAttemptFailsWithUnknownOutcome() throws IOException {
    var count = new AtomicInteger();
    FakeMember.Handler handler =
        request -> {
          switch (count.getAndIncrement()) {
            case 0 -> request.respond(504, Map.of(), "");
            case 1 -> request.respond(409, Map.of("Quorate-Zxid", "0x5"), STALE);
            default -> request.respond(200, VERSION_HEADER, "");
          }
        };

    try (var member = new FakeMember(handler);
        var q = to(member).connect()) {
      var error = assertThrows(QuorateException.class, () -> q.set("/a", "b"));
      q.set("/a", "c");

      assertEquals(ErrorCode.KEYSTALE, error.errorCode());
      assertEquals(Outcome.UNKNOWN, error.outcome());
      assertNotEquals(clientId(keysOf(member).get(1)), clientId(keysOf(member).get(2)));
    }
  }

  @Test
  void shortLivedClientsAndCallersKeepPlainKeys() throws IOException {
    try (var member = new FakeMember(request -> request.respond(200, VERSION_HEADER, ""));
        var shortLived = to(member).shortLived().connect();
        var q = to(member).connect()) {
      shortLived.set("/a", "b");
      q.send("PUT", "/znodes/a", Map.of("idempotency-key", "mine"), new byte[1]);

      assertEquals(36, keysOf(member).get(0).length());
      assertEquals("mine", keysOf(member).get(1));
    }
  }
}
