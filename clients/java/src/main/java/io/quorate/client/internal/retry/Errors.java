package io.quorate.client.internal.retry;

import io.quorate.client.ErrorCode;
import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Outcome;
import io.quorate.client.internal.support.Json;
import io.quorate.client.internal.transport.Failures;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** Creates and classifies each {@link QuorateException}. */
public final class Errors {
  /** A member's claim about its own attempt, which does not hold for an earlier one. */
  private static final Pattern NOTHING_APPLIED =
      Pattern.compile("[;,.] [Nn]othing was (applied|changed)");

  private Errors() {}

  public static QuorateException closed() {
    return notApplied(ErrorCode.CLOSED, "the client is closed");
  }

  /** Also sets the thread's interrupt status. */
  public static QuorateException interrupted() {
    Thread.currentThread().interrupt();
    return notApplied(ErrorCode.INTERRUPTED, "the thread was interrupted while waiting");
  }

  public static QuorateException notApplied(ErrorCode code, String message) {
    return new QuorateException(code.name(), 0, Outcome.NOT_APPLIED, message, null);
  }

  public static QuorateException of(Response response) {
    QuorateException error = parse(response.status(), response.body());
    if (response.mayRejectResentWrite()) {
      return withUnknownOutcome(error);
    }
    return response.isRead() && error.outcome() == Outcome.UNKNOWN
        ? new QuorateException(
            error.code(), error.status(), Outcome.NOT_APPLIED, Failures.reason(error), null)
        : error;
  }

  /**
   * Returns the error with the outcome {@code UNKNOWN}, after an attempt that may have been
   * applied.
   */
  public static QuorateException withUnknownOutcome(QuorateException error) {
    return error.outcome() == Outcome.UNKNOWN
        ? error
        : new QuorateException(
            error.code(),
            error.status(),
            Outcome.UNKNOWN,
            NOTHING_APPLIED.matcher(Failures.reason(error)).replaceAll("")
                + "; the write may have been applied",
            error);
  }

  /** Whether no member accepted the request, or responded to it, in time. */
  public static boolean isTimeout(QuorateException error) {
    return error.errorCode() == ErrorCode.CONNECTIONLOSS
        || error.errorCode() == ErrorCode.OPERATIONTIMEOUT;
  }

  /** Whether a member rejected the token in {@code Quorate-Holding}. */
  public static boolean isStaleFencingToken(QuorateException error) {
    return error.status() == 412 && error.errorCode() == ErrorCode.FENCED;
  }

  /** Whether a member rejected the token of an item's lease. */
  public static boolean isLeaseEnded(QuorateException error) {
    return error.status() == 409 && error.errorCode() == ErrorCode.FENCED;
  }

  /** Returns the code of an error response, or empty if the response comes from a proxy. */
  static Optional<String> codeOf(byte[] body) {
    // Gateways also return JSON errors, but their code is a number or a sentence.
    return parseProblem(body).get("code") instanceof String code && code.matches("[A-Z]+")
        ? Optional.of(code)
        : Optional.empty();
  }

  private static Map<String, Object> parseProblem(byte[] body) {
    try {
      return Json.object(Json.read(new String(body, StandardCharsets.UTF_8)));
    } catch (RuntimeException e) {
      return Map.of();
    }
  }

  /** Returns the error of a single response. */
  public static QuorateException parse(int status, byte[] body) {
    Map<String, Object> problem = parseProblem(body);
    Object outcome = problem.get("outcome");
    boolean isNotApplied =
        status < 500 ? !"unknown".equals(outcome) : "not-applied".equals(outcome);
    Optional<String> code = codeOf(body);
    String detail =
        code.map(name -> problem.getOrDefault("detail", name).toString())
            .orElse("status " + status + " is not from a member: check the address and the proxy");
    return new QuorateException(
        code.orElse("HTTP" + status),
        status,
        isNotApplied ? Outcome.NOT_APPLIED : Outcome.UNKNOWN,
        detail,
        null);
  }
}
