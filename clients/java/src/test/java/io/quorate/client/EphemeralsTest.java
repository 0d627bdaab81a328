package io.quorate.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.internal.support.Json;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests which ephemeral znodes the client re-creates after its session expires. */
class EphemeralsTest {
  private static final byte[] ONE = Znodes.bytes("one");

  private final Map<String, String> znodes = new ConcurrentHashMap<>();
  private final AtomicInteger session = new AtomicInteger(1);
  private final AtomicInteger listings = new AtomicInteger();
  private final AtomicInteger conflicts = new AtomicInteger();
  private volatile FakeMember.Handler handler = this::respond;
  private FakeMember member;
  private Quorate q;

  @BeforeEach
  void start() throws IOException {
    member = new FakeMember(request -> handler.handle(request));
    q = QuorateTest.to(member).connect();
  }

  @AfterEach
  void stop() {
    q.close();
    member.close();
  }

  private synchronized void expire() {
    session.incrementAndGet();
    znodes.clear();
  }

  private synchronized void respond(FakeMember.ReceivedRequest request) throws IOException {
    String token = request.header("Quorate-Session");
    if (!token.equals("null") && !token.equals("t" + session)) {
      request.reject(410, "SESSIONEXPIRED", Map.of("Quorate-Zxid", "0x1"));
      return;
    }
    switch (request.method() + " " + request.path()) {
      case "POST /sessions" ->
          json(request, Map.of("id", "s", "token", "t" + session, "timeoutMs", 2_000));
      case "GET /sessions/s" -> {
        json(request, Map.of("ephemerals", List.copyOf(znodes.keySet())));
        listings.incrementAndGet();
      }
      case "POST /znodes" -> {
        String path = "/" + option(request, "name");
        if (znodes.putIfAbsent(path, request.body()) == null) {
          json(request, Map.of("path", path));
        } else {
          conflicts.incrementAndGet();
          request.reject(409, "NODEEXISTS", Map.of());
        }
      }
      case "PUT /znodes" -> {
        String path = option(request, "path");
        if (request.header("If-Match").equals("*") && !znodes.containsKey(path)) {
          request.reject(412, "NONODE", Map.of());
        } else {
          boolean isNew = znodes.put(path, request.body()) == null;
          request.respond(isNew ? 201 : 200, Map.of("Quorate-Version", "0"), "{}");
        }
      }
      case "POST /txn" -> {
        znodes.remove("/deleted");
        znodes.put("/created", "two");
        json(request, Map.of("succeeded", true, "results", List.of(Map.of("path", "/created"))));
      }
      default -> request.respond(204, Map.of(), "");
    }
  }

  private static void json(FakeMember.ReceivedRequest request, Map<String, ?> body)
      throws IOException {
    request.respond(200, Map.of("ETag", "\"1\""), Json.write(body));
  }

  private static String option(FakeMember.ReceivedRequest request, String name) {
    return Stream.of(request.query().split("&"))
        .filter(pair -> pair.startsWith(name + "="))
        .map(pair -> pair.substring(name.length() + 1))
        .collect(Collectors.joining());
  }

  @Test
  void transactionsCreateChangeAndDeleteEphemerals() throws Exception {
    var states = new CopyOnWriteArrayList<ConnectionState>();
    q.onState(states::add);
    q.create("/deleted", ONE, CreateMode.EPHEMERAL);
    q.transaction()
        .create("/created", ONE, CreateMode.EPHEMERAL)
        .set("/created", Znodes.bytes("two"))
        .delete("/deleted")
        .commit();

    expire();

    Waits.until(() -> znodes.containsKey("/created"));
    assertEquals(Map.of("/created", "two"), znodes);
    Waits.until(() -> states.contains(ConnectionState.EXPIRED));
    Waits.until(() -> states.getLast() == ConnectionState.CONNECTED);
  }

  @Test
  void ephemeralDeletedByAnOperatorStaysDeleted() throws Exception {
    q.create("/deleted", ONE, CreateMode.EPHEMERAL);
    q.create("/kept", ONE, CreateMode.EPHEMERAL);
    znodes.remove("/deleted");
    int before = listings.get();
    Waits.until(() -> listings.get() > before + 2);

    expire();

    Waits.until(() -> znodes.containsKey("/kept"));
    assertEquals(Map.of("/kept", "one"), znodes);
  }

  @Test
  void ephemeralIsRecreatedOnceItsPathIsFree() throws Exception {
    q.create("/name", ONE, CreateMode.EPHEMERAL);
    synchronized (this) {
      expire();
      znodes.put("/name", "other");
    }
    Waits.until(() -> conflicts.get() > 0);

    znodes.remove("/name");

    Waits.until(() -> "one".equals(znodes.get("/name")));
  }

  @Test
  void setAfterExpiryCreatesNoPersistentZnode() {
    q.create("/me", ONE, CreateMode.EPHEMERAL);
    expire();

    q.set("/me", "two");

    assertEquals("two", znodes.get("/me"));
    assertTrue(
        member.requests().stream()
            .filter(request -> request.method().equals("PUT") && request.path().equals("/znodes"))
            .filter(request -> !request.header("If-Match").equals("*"))
            .allMatch(request -> option(request, "mode").equals("ephemeral")));
  }

  @Test
  void transactionWithUnknownOutcomeIsNotRepeatedInANewSession() {
    var applied = new AtomicInteger();
    handler =
        request -> {
          if (request.path().equals("/txn") && applied.compareAndSet(0, 1)) {
            expire();
            request.drop();
          } else {
            respond(request);
          }
        };
    Transaction transaction =
        q.transaction().create("/created", ONE, CreateMode.EPHEMERAL).add("/n", 1);

    var error = assertThrows(QuorateException.class, transaction::commit);

    assertEquals(ErrorCode.SESSIONEXPIRED, error.errorCode());
    assertEquals(QuorateException.Outcome.UNKNOWN, error.outcome());
  }

  @Test
  void expiredBearerTokenDoesNotExpireTheSession() throws Exception {
    q.create("/me", ONE, CreateMode.EPHEMERAL);
    var rejections = new AtomicInteger();
    handler =
        request -> {
          rejections.incrementAndGet();
          request.reject(401, "AUTHFAILED", Map.of("WWW-Authenticate", "Bearer"));
        };
    Waits.until(() -> rejections.get() > 1);
    int before = listings.get();

    handler = this::respond;

    Waits.until(() -> listings.get() > before);
    assertEquals(0, conflicts.get());
  }
}
