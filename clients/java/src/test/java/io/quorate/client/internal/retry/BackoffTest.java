package io.quorate.client.internal.retry;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.FakeMember;
import io.quorate.client.QuorateException;
import io.quorate.client.QuorateTest;
import java.io.IOException;
import java.net.http.HttpHeaders;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class BackoffTest {
  private static long delayMsAfterRateLimit(String retryAfter) {
    var headers = HttpHeaders.of(Map.of("Retry-After", List.of(retryAfter)), (name, value) -> true);
    var backoff = new Backoff(3);
    backoff.onRejection(new Response(429, headers, new byte[0], true, () -> 0, () -> 0));
    return backoff.delayMs();
  }

  @Test
  void retryAfterHasJitterAndALimit() {
    LongSummaryStatistics delays =
        LongStream.generate(() -> delayMsAfterRateLimit("86400")).limit(100).summaryStatistics();

    assertTrue(delays.getMin() >= 60_000 && delays.getMax() <= 90_000, delays::toString);
    assertTrue(delays.getMin() < delays.getMax(), delays::toString);
  }

  @Test
  void unavailableMembersAreEachTriedOnceBeforeTheirRetryAfter() throws IOException {
    FakeMember.Handler handler =
        request -> request.reject(503, "THROTTLEDOP", Map.of("Retry-After", "60"));
    try (var first = new FakeMember(handler);
        var second = new FakeMember(handler);
        var q = QuorateTest.to(first, second).connect()) {
      assertThrows(QuorateException.class, () -> q.set("/a", "b"));

      assertEquals(List.of(1, 1), List.of(first.requests().size(), second.requests().size()));
    }
  }
}
