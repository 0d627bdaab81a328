package io.quorate.cli;

import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.CliClient.Request;
import io.quorate.cli.client.CliException;
import io.quorate.cli.subtree.TransactionBuilder;
import java.util.List;
import java.util.Map;
import tools.jackson.databind.JsonNode;

/** Validates the values of a plan against the cluster's rules, before anything is written. */
final class PlanValidation {
  private PlanValidation() {}

  /**
   * Prints the violations of the values that {@code changes} would write.
   *
   * @throws CliException if there are any
   */
  static void requireValid(CliCommand command, TransactionBuilder changes) {
    int invalidCount = 0;
    for (List<Map<String, Object>> values : changes.valuesInChunks()) {
      CliClient.Response response =
          command
              .client()
              .sendUnchecked(
                  Request.of("POST", "/rules/validate-all").json(Map.of("values", values)));
      if (response.status() == 404) {
        return; // an earlier release, which has no rules
      }
      JsonNode report = response.requireSuccess().json();
      printInvalid(command, report);
      invalidCount += report.path("invalidCount").asInt(0);
    }
    if (invalidCount > 0) {
      throw CliException.failed(
          "values that violate a rule: " + invalidCount + "; nothing was changed (INVALIDVALUE)");
    }
  }

  /** Prints the list {@code invalid} of a report on standard error, or as JSON. */
  static void printInvalid(CliCommand command, JsonNode report) {
    for (JsonNode value : report.path("invalid")) {
      if (command.cli.isJson()) {
        command.printer().json(value);
      } else {
        value.path("violations").forEach(violation -> command.warn(describe(value, violation)));
      }
    }
  }

  /** Formats a violation like a compiler's error: name, line, field and message. */
  static String describe(JsonNode value, JsonNode violation) {
    String name =
        value
            .path("path")
            .asString(value.path("key").asString(value.path("keyBase64").asString("")));
    String pointer = violation.path("pointer").asString("");
    return name
        + (violation.has("line") ? ":" + violation.path("line").asInt(0) : "")
        + (pointer.isEmpty() ? "" : ": " + pointer)
        + ": "
        + violation.path("message").asString("");
  }
}
