package io.quorate.client;

import static io.quorate.client.QuorateTest.to;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.FakeMember.ReceivedRequest;
import io.quorate.client.internal.support.Json;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A periodic lock that is granted at the end of an outage. */
class PeriodicLockTest {
  private static final long TIMEOUT_MS = 3_600_000;
  private static final Duration PERIOD = Duration.ofDays(1);

  private final AtomicLong clockMs = new AtomicLong();
  private final AtomicInteger sessions = new AtomicInteger();
  private final AtomicBoolean isPeriodUsed = new AtomicBoolean();

  private volatile long outageMs = TIMEOUT_MS;
  private volatile boolean expiresSession;
  private volatile boolean dropsGrant;
  private volatile boolean rejectsNewSessions;
  private volatile Map<String, Object> done = Map.of("code", "DONE");

  private void serve(ReceivedRequest request) throws IOException {
    if (request.path().equals("/sessions") && rejectsNewSessions && sessions.get() > 0) {
      request.reject(403, "NOAUTH", Map.of());
    } else if (request.path().equals("/sessions")) {
      String id = Integer.toString(sessions.incrementAndGet());
      request.respond(
          201, Map.of(), Json.write(Map.of("id", id, "token", id, "timeoutMs", TIMEOUT_MS)));
    } else if (!isPeriodUsed.getAndSet(true)) {
      clockMs.addAndGet(outageMs);
      if (dropsGrant) {
        request.drop();
      } else {
        request.respond(201, Map.of(), Json.write(Map.of("place", "p", "fence", "0x1")));
      }
    } else if (expiresSession && request.header("Quorate-Session").equals("1")) {
      request.reject(410, "SESSIONEXPIRED", Map.of());
    } else if (request.path().equals("/locks")) {
      request.respond(409, Map.of(), Json.write(done));
    } else {
      request.respond(204, Map.of(), "");
    }
  }

  private Quorate connect(FakeMember member) {
    return to(member)
        .stopwatches(
            () -> {
              long startMs = clockMs.get();
              return () -> clockMs.get() - startMs;
            })
        .connect();
  }

  @ParameterizedTest
  @ValueSource(longs = {TIMEOUT_MS * 8 / 10, TIMEOUT_MS})
  void sessionNearOrPastItsDeadlineIsConfirmedAndKeepsTheGrant(long outage) throws IOException {
    outageMs = outage;
    try (var member = new FakeMember(this::serve);
        var q = connect(member)) {
      try (Holding lock = q.lockOnce("/a", PERIOD).orElseThrow()) {
        clockMs.addAndGet(TIMEOUT_MS / 2);
        assertTrue(lock.isHeld());
      }

      assertEquals(
          List.of("POST /sessions", "POST /locks", "PUT /sessions/1", "DELETE /sessions/1"),
          member.requests().stream().map(one -> one.method() + " " + one.path()).toList());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void grantInAnExpiredSessionFailsTheAcquisition(boolean isResponseLost) throws IOException {
    expiresSession = true;
    dropsGrant = isResponseLost;
    outageMs = isResponseLost ? 0 : TIMEOUT_MS;
    try (var member = new FakeMember(this::serve);
        var q = connect(member)) {
      var failure =
          assertThrows(QuorateException.class, q.lockBuilder("/a").every(PERIOD)::acquire);

      assertEquals(ErrorCode.SESSIONEXPIRED, failure.errorCode());
      assertEquals(QuorateException.Outcome.UNKNOWN, failure.outcome());
    }
  }

  @Test
  void unknownOutcomeIsNoFailureIfAnotherOwnerGotThePeriod() throws IOException {
    expiresSession = true;
    dropsGrant = true;
    outageMs = 0;
    done = Map.of("code", "DONE", "last", Map.of("owner", "another host"));
    try (var member = new FakeMember(this::serve);
        var q = connect(member)) {
      assertEquals(Optional.empty(), q.lockBuilder("/a").every(PERIOD).acquire());
    }
  }

  @Test
  void errorAfterAGrantIsNotReportedAsNotApplied() throws IOException {
    expiresSession = true;
    rejectsNewSessions = true;
    try (var member = new FakeMember(this::serve);
        var q = connect(member)) {
      var failure = assertThrows(QuorateException.class, () -> q.lockOnce("/a", PERIOD));

      assertEquals(QuorateException.Outcome.UNKNOWN, failure.outcome());
    }
  }

  @Test
  void lockOnceFailsForAGrantInAnExpiredSession() throws IOException {
    expiresSession = true;
    try (var member = new FakeMember(this::serve);
        var q = connect(member)) {
      var failure = assertThrows(QuorateException.class, () -> q.lockOnce("/a", PERIOD));

      assertEquals(ErrorCode.SESSIONEXPIRED, failure.errorCode());
    }
  }
}
