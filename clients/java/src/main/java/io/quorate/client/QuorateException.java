package io.quorate.client;

import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Thrown when a request fails. {@link #errorCode} gives the reason, and {@link #outcome} indicates
 * whether a write may have been applied.
 */
public final class QuorateException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** A member's claim about its own attempt, which does not hold for an earlier one. */
  private static final Pattern NOTHING_APPLIED =
      Pattern.compile("[;,.] [Nn]othing was (applied|changed)");

  /** Whether the failed request may have changed any state. */
  public enum Outcome {
    /** No attempt was applied, and none will be. */
    NOT_APPLIED,
    /** The write may have been applied, or may still be. */
    UNKNOWN
  }

  private final String code;
  private final int status;
  private final Outcome outcome;

  QuorateException(String code, int status, Outcome outcome, String message, Throwable cause) {
    super(message, cause);
    this.code = code;
    this.status = status;
    this.outcome = outcome;
  }

  static QuorateException notApplied(ErrorCode code, String message) {
    return new QuorateException(code.name(), 0, Outcome.NOT_APPLIED, message, null);
  }

  static QuorateException of(Response response) {
    QuorateException error = of(response.status(), response.body());
    if (response.mayRejectResentWrite()) {
      return error.withUnknownOutcome();
    }
    return response.isRead() && error.outcome == Outcome.UNKNOWN
        ? new QuorateException(
            error.code, error.status, Outcome.NOT_APPLIED, Failures.reason(error), null)
        : error;
  }

  /**
   * Returns this error with the outcome {@code UNKNOWN}, after an attempt that may have been
   * applied.
   */
  QuorateException withUnknownOutcome() {
    return outcome == Outcome.UNKNOWN
        ? this
        : new QuorateException(
            code,
            status,
            Outcome.UNKNOWN,
            NOTHING_APPLIED.matcher(Failures.reason(this)).replaceAll("")
                + "; the write may have been applied",
            this);
  }

  /** Whether no member accepted the request, or responded to it, in time. */
  boolean isTimeout() {
    return errorCode() == ErrorCode.CONNECTIONLOSS || errorCode() == ErrorCode.OPERATIONTIMEOUT;
  }

  /** Whether a member rejected the token in {@code Quorate-Holding}. */
  boolean isStaleFencingToken() {
    return status == 412 && errorCode() == ErrorCode.FENCED;
  }

  /** Whether a member rejected the token of an item's lease. */
  boolean isLeaseEnded() {
    return status == 409 && errorCode() == ErrorCode.FENCED;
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

  /**
   * Creates an exception from a member's error response. Also usable for the caller's own HTTP
   * requests.
   */
  public static QuorateException of(int status, byte[] body) {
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

  /**
   * Returns the error code, using ZooKeeper's name where one exists.
   *
   * @return a code such as {@code NONODE}, {@code NODEEXISTS} or {@code BADVERSION}; {@code FENCED}
   *     if a lock was lost
   */
  public String code() {
    return code;
  }

  /** Returns {@link #code} as an enum constant, for use in a {@code switch}. */
  public ErrorCode errorCode() {
    return ErrorCode.of(code);
  }

  /**
   * Returns the HTTP status of the response.
   *
   * @return 0 if no member responded
   */
  public int status() {
    return status;
  }

  /** Returns whether the write may have been applied despite the error. */
  public Outcome outcome() {
    return outcome;
  }
}
