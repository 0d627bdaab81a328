package io.quorate.client;

import io.quorate.client.internal.retry.Errors;

/**
 * Thrown when a request fails. {@link #errorCode} gives the reason, and {@link #outcome} indicates
 * whether a write may have been applied.
 */
public final class QuorateException extends RuntimeException {
  private static final long serialVersionUID = 1L;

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

  /** For the client itself, and for tests of an application. */
  public QuorateException(
      String code, int status, Outcome outcome, String message, Throwable cause) {
    super(message, cause);
    this.code = code;
    this.status = status;
    this.outcome = outcome;
  }

  /**
   * Creates an exception from a member's error response. Also usable for the caller's own HTTP
   * requests.
   */
  public static QuorateException of(int status, byte[] body) {
    return Errors.parse(status, body);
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
