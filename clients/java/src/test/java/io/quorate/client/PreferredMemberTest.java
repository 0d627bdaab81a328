package io.quorate.client;

import static io.quorate.client.CacheTest.bookmark;
import static io.quorate.client.CacheTest.created;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(Waits.LIMIT_SECONDS)
class PreferredMemberTest {
  private static final Map<String, String> HEADERS =
      Map.of("Quorate-Version", "0", "Quorate-Zxid", "0x5");

  private static void serve(FakeMember.ReceivedRequest request, String name) throws IOException {
    if (!request.path().equals("/watch")) {
      request.respond(200, HEADERS, request.method().equals("HEAD") ? "" : name);
    } else if (request.query().contains("since=0x6")) {
      request.stream(created("0x7.1", "/t/" + name, ""));
    } else {
      request.stream(created("0x5.1", "/t", "") + bookmark("0x5"));
    }
  }

  private static long count(FakeMember member, String method) {
    return member.requests().stream().filter(request -> request.method().equals(method)).count();
  }

  @Test
  void callsAndCachesReturnOnlyAfterTheMemberItselfResponds() throws Exception {
    var isBehindFailingProxy = new AtomicBoolean();
    var currents = new CopyOnWriteArrayList<Boolean>();
    FakeMember.Handler nearHandler =
        request -> {
          if (isBehindFailingProxy.get()) {
            request.respond(404, Map.of(), "");
          } else {
            serve(request, "near");
          }
        };
    try (var near = new FakeMember(nearHandler);
        var far = new FakeMember(request -> serve(request, "far"));
        var q =
            QuorateTest.to(far)
                .prefer(near.address())
                .probeInterval(Duration.ofMillis(20))
                .connect()) {
      assertEquals("near", q.get("/").text());

      isBehindFailingProxy.set(true);
      assertEquals("far", q.get("/").text());
      Waits.until(() -> count(near, "HEAD") >= 3);
      Cache cache = q.cache("/t");
      cache.onCurrent(currents::add);
      FakeMember.ReceivedRequest farStream = far.requests().getLast();
      assertEquals("far", q.get("/").text());
      assertEquals(2, count(near, "GET"));

      isBehindFailingProxy.set(false);
      Waits.until(() -> q.get("/").text().equals("near"));
      farStream.stream(bookmark("0x6"));
      Waits.until(() -> cache.find("/t/near").isPresent());
      assertEquals(List.of(), currents);
    }
  }

  @Test
  void preferTakesOneAddress() {
    assertThrows(IllegalArgumentException.class, () -> Quorate.to("a").prefer("a,b"));
    assertThrows(IllegalArgumentException.class, () -> Quorate.to("a").prefer(""));
  }
}
