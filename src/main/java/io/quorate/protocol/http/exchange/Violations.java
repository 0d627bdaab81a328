package io.quorate.protocol.http.exchange;

import io.quorate.server.WriteResult;
import io.quorate.server.rules.InvalidValue;
import io.quorate.server.rules.Violation;
import io.quorate.state.Outcome;
import io.swagger.v3.oas.annotations.media.Schema;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Converts the violations of a rule to JSON. */
public final class Violations {
  private Violations() {}

  /** One reason why a value violates a rule. */
  @Schema(
      name = "Violation",
      requiredProperties = {"pointer", "message"})
  public record ViolationDocument(
      @Schema(description = "JSON Pointer of the field; empty for the value as a whole.")
          String pointer,
      @Schema(description = "Line in the value, counted from 1.") @Nullable Integer line,
      @Schema(description = "What was expected. Never quotes the value.") String message) {}

  @Schema(name = "InvalidValue", requiredProperties = "violations")
  public record InvalidValueDocument(
      @Nullable String path,
      @Nullable String key,
      @Nullable String keyBase64,
      List<ViolationDocument> violations) {}

  /** Returns the status for a transaction in which one operation was rejected. */
  public static int statusOf(Outcome.MultiRejected failed) {
    return switch (failed.rejection().code()) {
      case INVALIDVALUE -> 422;
      case QUOTAEXCEEDED -> 507;
      default -> 409;
    };
  }

  /** Returns the fields that a problem document has because of an invalid value, if any. */
  static Map<String, Object> fieldsOf(WriteResult result) {
    InvalidValue invalid = result.invalidValue();
    return invalid == null ? Map.of() : Json.fields(document(invalid));
  }

  /** Returns the path or key of a value, and its violations. */
  public static InvalidValueDocument document(InvalidValue invalid) {
    String path = invalid.key() == null ? String.valueOf(invalid.path()) : null;
    var key = TextOrBase64.of(invalid.key());
    return new InvalidValueDocument(
        path, key.text(), key.base64(), documents(invalid.violations()));
  }

  public static List<ViolationDocument> documents(List<Violation> violations) {
    return violations.stream().map(Violations::document).toList();
  }

  private static ViolationDocument document(Violation violation) {
    Integer line = violation.line() > 0 ? violation.line() : null;
    return new ViolationDocument(violation.pointer(), line, violation.message());
  }
}
