package io.quorate.cli;

import io.quorate.cli.client.CliClient.Request;
import io.quorate.cli.client.CliException;
import io.quorate.cli.subtree.TransactionBuilder;
import io.quorate.cli.subtree.TransactionBuilder.Prediction;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import tools.jackson.databind.JsonNode;

/** Lets the cluster validate a plan, before anything is written. */
final class PlanValidation {
  private PlanValidation() {}

  /**
   * Checks that the cluster would apply each of {@code transactions}.
   *
   * @return the first error, if the only known obstacle is a missing permission
   * @throws CliException for any other rejection
   */
  static Optional<CliException> dryRun(CliCommand command, List<TransactionBuilder> transactions) {
    Optional<CliException> firstDenial = Optional.empty();
    boolean areValuesValid = false;
    String usage = "";
    for (int i = 0; i < transactions.size(); i++) {
      TransactionBuilder changes = transactions.get(i);
      Prediction prediction = changes.dryRun(command.client(), usage);
      usage = prediction.usage();
      if (prediction.error() instanceof CliException error) {
        if (!areValuesValid) { // a dry run stops at the first violation
          requireValid(command, transactions.subList(i, transactions.size()));
          areValuesValid = true;
        }
        CliException rejection = withRemedy(error, changes, i > 0);
        if (!prediction.isDenial()) {
          throw rejection;
        }
        firstDenial = firstDenial.or(() -> Optional.of(rejection));
      }
    }
    return firstDenial;
  }

  private static CliException withRemedy(
      CliException error, TransactionBuilder changes, boolean followsOthers) {
    String message = error.getMessage() + "; nothing was written";
    if (error.httpStatus() == 413 && changes.inBatches().size() > 1) {
      message += "; " + InBatchesOption.REMEDY;
    } else if (followsOthers && message.contains("(QUOTAEXCEEDED)")) {
      message +=
          ". A quota must hold after each transaction, so delete the old znodes first, or raise it";
    }
    return CliException.failed(message);
  }

  /** Like {@link #dryRun}, but also throws for a missing permission. */
  static void requireApplicable(CliCommand command, List<TransactionBuilder> transactions) {
    Optional<CliException> denial = dryRun(command, transactions);
    if (denial.isPresent()) {
      throw denial.get();
    }
  }

  /**
   * Prints the violations of the values that {@code transactions} would write.
   *
   * @throws CliException if there are any
   */
  private static void requireValid(CliCommand command, List<TransactionBuilder> transactions) {
    int invalidCount = 0;
    for (TransactionBuilder transaction : transactions) {
      for (List<Map<String, Object>> values : transaction.valuesInChunks()) {
        Request request = Request.of("POST", "/rules/validate-all").json(Map.of("values", values));
        JsonNode report = command.client().send(request).json();
        printInvalid(command, report);
        invalidCount += report.path("invalidCount").asInt(0);
      }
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
