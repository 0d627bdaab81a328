package io.quorate.server.kv;

/** A value violates the rules of its key. The request had no effect. */
public final class InvalidValueException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  InvalidValueException(String detail) {
    super(detail, null, false, false);
  }
}
