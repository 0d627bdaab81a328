package io.quorate.protocol.http.session;

import io.quorate.protocol.http.description.Api;
import io.swagger.v3.oas.annotations.media.Schema;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Request and response bodies of the session resources. */
final class SessionSchemas {
  private SessionSchemas() {}

  @Api.Sample(name = "30-second timeout", value = "{\"timeout\":\"30s\"}")
  @Schema(name = "SessionRequest")
  record SessionRequest(
      @Schema(example = "30s", implementation = String.class) @Nullable Duration timeout) {}

  @Api.Sample(
      name = "session",
      value = "{\"id\":\"0x100019e2f3a40001\",\"timeoutMs\":30000,\"ephemerals\":[\"/app/lock\"]}")
  @Schema(name = "Session")
  record SessionDocument(String id, int timeoutMs, List<String> ephemerals) {}

  @Schema(name = "OpenSession")
  record OpenSession(
      String id,
      int timeoutMs,
      @Schema(description = "ID of the member that the session was last attached to.") int member,
      int ephemerals,
      @Schema(
              description =
                  "The protocol that the client uses. Like address and heard, reported only by the"
                      + " member that the client is connected to.",
              allowableValues = {"http", "zookeeper"})
          @Nullable String door,
      @Schema(description = "The client's IP address.") @Nullable String address,
      @Schema(description = "Time of the last heartbeat.") @Nullable String heard) {}

  @Schema(name = "EndedSession")
  record EndedSession(
      String id,
      String time,
      @Schema(description = "False if the session was closed.") boolean expired,
      @Schema(description = "Whether the session expired or was closed, as a message.")
          String reason,
      int timeoutMs,
      int member,
      @Schema(description = "Number of ephemeral znodes that were deleted with the session.")
          int ephemerals,
      @Schema(description = "Paths of the first few deleted ephemeral znodes.") List<String> paths,
      @Schema(description = "The protocol that the client used.") @Nullable String door,
      @Schema(description = "The client's IP address.") @Nullable String address) {}

  @Api.Sample(
      name = "sessions",
      value =
          "{\"zxid\":\"0x2a\",\"total\":1,\"sessions\":[{\"id\":\"0x100019e2f3a40001\",\"timeoutMs\":30000,"
              + "\"member\":1,\"ephemerals\":1,\"door\":\"zookeeper\",\"address\":\"10.0.0.7\",\"heard\":\"2026-12-01T10:00:00Z\"}],\"ended\":[{\"id\":\"0x100019e2f3a40000\",\"time\":\"2026-12-01T09:00:00Z\",\"expired\":true,\"reason\":\"nothing"
              + " was heard from the client for 10 s (session expired)\",\"timeoutMs\":10000,"
              + "\"member\":1,\"ephemerals\":1,\"paths\":[\"/app/workers/web-1\"]}]}")
  @Schema(name = "Sessions")
  record SessionList(
      String zxid,
      int total,
      List<OpenSession> sessions,
      @Schema(
              description =
                  "Pagination cursor; pass it as the after parameter. Absent on the last page.")
          @Nullable String next,
      @Schema(
              description =
                  "Sessions that were closed or expired since this member started, newest first.")
          List<EndedSession> ended) {}
}
