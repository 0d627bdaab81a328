package io.quorate.protocol.http.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.config.AuditLevel;
import io.quorate.protocol.http.WebServer;
import io.quorate.server.monitoring.AuditLog;
import io.quorate.server.overload.RateLimiter;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Test;

class AdministrativeAuditTest {
  @Test
  void downloadsAndMemberChangesAreAuditedLikeWrites() {
    var events = new ConcurrentLinkedQueue<AuditLog.Event>();
    try (WebServer server =
        WebServer.start(new AuditLog(AuditLevel.WRITES, events::add), RateLimiter.NONE)) {
      server.http().get("/cluster");
      server.http().get("/backup");
      server.http().get("/%62ackup");
      server.http().get("/export?format=zookeeper");
      server.http().delete("/cluster/members/9");

      assertThat(events.stream().map(each -> each.operation() + each.path() + " " + each.outcome()))
          .containsExactly(
              "GET /backup OK",
              "GET /backup OK",
              "GET /export OK",
              "DELETE /cluster/members/9 NONODE");
    }
  }

  @Test
  void deniedDryRunOfATransactionIsAudited() {
    var events = new ConcurrentLinkedQueue<AuditLog.Event>();
    try (WebServer server =
        WebServer.start(new AuditLog(AuditLevel.WRITES, events::add), RateLimiter.NONE)) {
      server.http().as("owner:pw").put("/znodes/closed?acl=creator", "");

      server
          .http()
          .with("Content-Type", "application/json")
          .post("/txn", "{\"dryRun\":true,\"then\":[{\"set\":\"/closed\",\"data\":\"\"}]}");

      assertThat(events.stream().map(each -> each.operation() + " " + each.outcome()))
          .contains("POST /txn NOAUTH");
    }
  }
}
