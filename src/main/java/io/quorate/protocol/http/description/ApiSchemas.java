package io.quorate.protocol.http.description;

import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.Violations.ViolationDocument;
import io.quorate.server.session.SessionService;
import io.swagger.v3.oas.annotations.media.Schema;
import java.util.List;

/**
 * JSON bodies shared by several resources. {@link ProblemDocument} only describes errors, whose
 * fields vary.
 */
public final class ApiSchemas {
  public static final String OPENED_SESSION_EXAMPLE =
      "{\"id\":\"0x100019e2f3a40001\",\"token\":\"100019e2f3a40001.c2l4dGVlbiBieXRlcyE\","
          + "\"timeoutMs\":30000}";

  private ApiSchemas() {}

  @Api.Sample(name = "opened", value = OPENED_SESSION_EXAMPLE)
  @Schema(name = "OpenedSession")
  public record OpenedSession(
      @Schema(example = "0x100019e2f3a40001") String id,
      @Schema(description = "The secret session token. Send it in the Quorate-Session header.")
          String token,
      int timeoutMs) {
    public static OpenedSession of(SessionService.SessionHandle session) {
      String token = session.secret().tokenFor(session.id()).text();
      return new OpenedSession(Json.hex(session.id()), token, session.timeoutMs());
    }
  }

  @Schema(
      name = "Problem",
      description =
          "An RFC 9457 problem document, extended with code, path and outcome. Some errors have"
              + " additional fields, such as limit or oldest.",
      additionalProperties = Schema.AdditionalPropertiesValue.TRUE)
  public record ProblemDocument(
      String type,
      String title,
      int status,
      String detail,
      String instance,
      @Schema(
              description = "Error code; the same as ZooKeeper's where one exists.",
              example = "NONODE")
          String code,
      String path,
      @Schema(
              description =
                  "Whether the request was applied. unknown means that a write was submitted for"
                      + " replication but its result was not received.",
              allowableValues = {"not-applied", "unknown"})
          String outcome,
      @Schema(description = "With the code INVALIDVALUE: why the value violates its rules.")
          List<ViolationDocument> violations,
      @Schema(description = "With a 412 FENCED: the rejected fencing token.", example = "0x2a")
          String fence,
      @Schema(
              description =
                  "With a 413: true if the result could be too large to cache under the"
                      + " Idempotency-Key, so that the request must be split or sent without one.")
          Boolean resultTooLarge) {}
}
