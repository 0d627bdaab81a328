package io.quorate.protocol.http.exchange;

import io.quorate.server.WriteResult;
import io.quorate.server.rules.InvalidValue;
import io.quorate.server.rules.Violation;
import io.quorate.state.ErrorCode;
import io.quorate.state.Outcome;
import io.quorate.state.tree.Bytes;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Converts the violations of a rule to JSON. */
public final class Violations {
  private Violations() {}

  /** Returns the status for a transaction in which one operation was rejected. */
  public static int statusOf(Outcome.MultiRejected failed) {
    return failed.rejection().code() == ErrorCode.INVALIDVALUE ? 422 : 409;
  }

  /** Returns the fields that a problem document has because of an invalid value, if any. */
  static Map<String, Object> fieldsOf(WriteResult result) {
    InvalidValue invalid = result.invalidValue();
    return invalid == null ? Map.of() : document(invalid);
  }

  /** Returns the path or key of a value, and its violations. */
  public static Map<String, Object> document(InvalidValue invalid) {
    var document = new LinkedHashMap<String, Object>();
    Bytes key = invalid.key();
    if (key == null) {
      document.put("path", String.valueOf(invalid.path()));
    } else {
      putBytes(document, "key", key);
    }
    document.put("violations", documents(invalid.violations()));
    return document;
  }

  public static List<Map<String, Object>> documents(List<Violation> violations) {
    return violations.stream().map(Violations::document).toList();
  }

  private static Map<String, Object> document(Violation violation) {
    var document = new LinkedHashMap<String, Object>();
    document.put("pointer", violation.pointer());
    if (violation.line() > 0) {
      document.put("line", violation.line());
    }
    document.put("message", violation.message());
    return document;
  }

  /** Adds the field {@code name} for UTF-8 text, or else that name with the suffix Base64. */
  public static void putBytes(Map<String, Object> document, String name, Bytes bytes) {
    Json.text(bytes)
        .ifPresentOrElse(
            text -> document.put(name, text),
            () ->
                document.put(name + "Base64", Base64.getEncoder().encodeToString(bytes.toArray())));
  }
}
