package io.quorate.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(Waits.LIMIT_SECONDS)
class CallListenerTest {
  private static final Map<String, String> VERSION = Map.of("Quorate-Version", "0");

  private final List<String> seen = new CopyOnWriteArrayList<>();

  private void record(CallAttempt attempt) {
    String start =
        "%s %s %s #%d"
            .formatted(attempt.method(), attempt.route(), attempt.path(), attempt.number());
    attempt.onEnd(
        result ->
            seen.add(
                "%s %d %s"
                    .formatted(
                        start,
                        result.status().orElse(0),
                        result.error().map(QuorateException::code).orElse("ok"))));
  }

  @Test
  void eachAttemptIsReportedAndHasItsOwnHeaders() throws IOException {
    var count = new AtomicInteger();
    FakeMember.Handler handler =
        request -> {
          switch (count.incrementAndGet()) {
            case 1 -> request.drop();
            case 2 -> request.reject(503, "CONNECTIONLOSS", Map.of());
            default -> request.respond(201, VERSION, "{}");
          }
        };
    try (var member = new FakeMember(handler);
        var q = QuorateTest.to(member).connect()) {
      q.onCall(this::record);
      q.onCall(
          attempt -> {
            if (attempt.number() < 3) {
              attempt.header("traceparent", "span" + attempt.number());
            }
          });

      q.set("/a b+c", "value");

      assertEquals(
          List.of(
              "PUT znodes /a b+c #1 0 CONNECTIONLOSS",
              "PUT znodes /a b+c #2 503 CONNECTIONLOSS",
              "PUT znodes /a b+c #3 201 ok"),
          seen);
      assertEquals(
          List.of("span1", "span2", "null"),
          member.requests().stream().map(request -> request.header("traceparent")).toList());
    }
  }

  @Test
  void listenerCannotReplaceTheClientsHeadersOrFailTheCall() throws IOException {
    try (var member = new FakeMember(request -> request.respond(201, VERSION, "{}"));
        var q = QuorateTest.to(member).token("own").header("X-Key", "own").connect()) {
      for (String name : List.of("authorization", "x-key", "Quorate-Holding", "If-Match")) {
        q.onCall(attempt -> attempt.header(name, "other"));
      }
      q.onCall(attempt -> attempt.header("X-Lines", "a\nb"));
      q.onCall(this::record);

      q.set("/a", "value");

      assertEquals(
          List.of("Bearer own", "own", "null", "null", "null"),
          Stream.of("Authorization", "X-Key", "Quorate-Holding", "If-Match", "X-Lines")
              .map(member.requests().getFirst()::header)
              .toList());
      assertEquals(List.of("PUT znodes /a #1 201 ok"), seen);
    }
  }

  @Test
  void cancelledAttemptEndsOnce() throws Exception {
    try (var member = new FakeMember(request -> {});
        var q = QuorateTest.to(member).connect()) {
      q.onCall(this::record);
      Future<Integer> write = Waits.start(() -> q.set("/a", "value"));
      Waits.until(() -> !member.requests().isEmpty());

      write.cancel(true);

      Waits.until(() -> !seen.isEmpty());
      assertEquals(List.of("PUT znodes /a #1 0 INTERRUPTED"), seen);
    }
  }

  @Test
  void absentZnodeIsNoErrorAndRemovedListenerIsNotCalled() throws IOException {
    try (var member = new FakeMember(request -> request.reject(404, "NONODE", Map.of()));
        var q = QuorateTest.to(member).connect()) {
      Runnable remove = q.onCall(this::record);

      q.find("/a");
      q.send("GET", "/znodes/b%20c?view=stat", Map.of(), new byte[0]);
      remove.run();
      q.find("/d");

      assertEquals(List.of("GET znodes /a #1 404 ok", "GET znodes /b c #1 404 NONODE"), seen);
    }
  }
}
