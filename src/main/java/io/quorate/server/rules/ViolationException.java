package io.quorate.server.rules;

/** Aborts the validation of a value that cannot be parsed or exceeds a limit. */
final class ViolationException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final int line;

  /** See {@link Violation} for the parameters. */
  ViolationException(int line, String message) {
    super(message, null, false, false);
    this.line = line;
  }

  Violation violation() {
    return new Violation("", line, String.valueOf(getMessage()));
  }
}
