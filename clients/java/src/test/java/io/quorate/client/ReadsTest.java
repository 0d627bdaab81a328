package io.quorate.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class ReadsTest {
  private final AtomicLong zxid = new AtomicLong(0x20);

  /** Serves a znode whose data is the request's minimum zxid. */
  private void serve(FakeMember.ReceivedRequest request) throws IOException {
    boolean isSession = request.query().contains("consistency=session");
    String minZxid = isSession ? request.header("Quorate-Min-Zxid") : "linearizable";
    if (isSession && Long.decode(minZxid) > zxid.get()) {
      request.reject(503, "NOQUORUM", Map.of("Retry-After", "60"));
    } else {
      String current = "0x" + Long.toHexString(zxid.get());
      request.respond(200, Map.of("Quorate-Zxid", current, "Quorate-Version", "0"), minZxid);
    }
  }

  @Test
  void sessionIncludesWriteWhoseResponseWasLost() throws IOException {
    var isFirst = new AtomicBoolean(true);
    FakeMember.Handler handler =
        request -> {
          if (isFirst.getAndSet(false)) {
            request.drop();
          } else {
            serve(request);
          }
        };
    try (var member = new FakeMember(handler);
        var q = Quorate.to(member.address()).reads(Reads.SESSION).connect()) {
      q.set("/a", "x");

      assertEquals("0x20", q.withTimeout(Duration.ofSeconds(20)).get("/a").text());
      assertEquals("linearizable", q.linearizable().uninterruptibly().get("/a").text());
    }
  }

  @Test
  void sessionContinuesInClusterWithLowerZxid() throws IOException {
    try (var member = new FakeMember(this::serve);
        var q = Quorate.to(member.address()).reads(Reads.SESSION).connect()) {
      q.set("/a", "x");
      zxid.set(3);

      assertEquals("linearizable", q.get("/a").text());
      assertEquals("0x3", q.get("/a").text());
    }
  }
}
