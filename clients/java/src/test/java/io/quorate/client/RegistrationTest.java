package io.quorate.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.internal.support.Json;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** Tests the failure reports and the default address of a registration. */
class RegistrationTest {
  private static final ServiceInstance INSTANCE = ServiceInstance.of("a", "10.0.0.1", 80);

  private final AtomicLong nowMs = new AtomicLong();

  /** Each deregistration, and the output of each report. */
  private final List<Object> writes = new CopyOnWriteArrayList<>();

  private volatile boolean isUpgrading;

  private void respond(FakeMember.ReceivedRequest request) throws IOException {
    switch (request.method() + " " + request.path()) {
      case "POST /sessions" ->
          request.respond(
              201, Map.of(), Json.write(Map.of("id", "s", "token", "t", "timeoutMs", 3_600_000)));
      case "PUT /services/web/a" -> {
        Map<String, Object> instance = INSTANCE.toJson();
        instance.putAll(Map.of("id", "a", "path", "/services/web/a"));
        request.respond(201, Map.of(), Json.write(instance));
      }
      case "DELETE /services/web/a" -> {
        writes.add("deregister");
        request.respond(204, Map.of(), "");
      }
      case "PUT /services/web/a/failure" -> {
        writes.add(Json.object(Json.read(request.body())).get("output"));
        if (isUpgrading) {
          request.reject(503, "UPGRADING", Map.of());
        } else {
          request.respond(204, Map.of(), "");
        }
      }
      default -> request.reject(403, "NOAUTH", Map.of());
    }
  }

  @Test
  void rejectedReportFollowsDeregistrationAndIsNotRetried() throws IOException {
    try (var member = new FakeMember(this::respond);
        var q = QuorateTest.to(member).connect()) {
      Registration registration = q.register("web", INSTANCE);
      isUpgrading = true;

      registration.reportFailing("down");

      assertEquals(List.of("deregister", "down"), writes);
    }
  }

  @Test
  void outputChangesAtMostEvery30SecondsWhileCheckFails() throws IOException {
    try (var member = new FakeMember(this::respond);
        var q = HoldingTest.withClock(nowMs, member).connect()) {
      Registration registration = q.registration("web", INSTANCE, List.of());
      for (long timeMs : new long[] {0, 29_999, 30_000, 59_999}) {
        nowMs.set(timeMs);
        registration.reportFailing("at " + timeMs);
      }
      registration.reportPassing();
      registration.reportFailing("again");

      assertEquals(List.of("at 0", "at 0", "at 30000", "at 30000", "deregister", "again"), writes);
    }
  }

  @Test
  void dialedAndLoopbackAddressesBelongToProxy() {
    assertTrue(HostAddress.isProxyAddress("203.0.113.7", "203.0.113.7"));
    assertTrue(HostAddress.isProxyAddress("2001:db8:0:0:0:0:0:7", "[2001:db8::7]"));
    assertTrue(HostAddress.isProxyAddress("127.0.0.99", "203.0.113.7"));
    assertFalse(HostAddress.isProxyAddress("203.0.113.8", "203.0.113.7"));
  }
}
