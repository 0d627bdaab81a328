package io.quorate.protocol.http.description;

import io.swagger.v3.oas.annotations.media.Schema;
import java.util.List;

/**
 * JSON schemas shared by several resources. Used only for the OpenAPI document; handlers build
 * their responses from maps.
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
      int timeoutMs) {}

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
          List<ViolationDocument> violations) {}

  /** One reason why a value violates a rule. */
  @Schema(
      name = "Violation",
      requiredProperties = {"pointer", "message"})
  public record ViolationDocument(
      @Schema(description = "JSON Pointer of the field; empty for the value as a whole.")
          String pointer,
      @Schema(description = "Line in the value, counted from 1.") Integer line,
      @Schema(description = "What was expected. Never quotes the value.") String message) {}
}
