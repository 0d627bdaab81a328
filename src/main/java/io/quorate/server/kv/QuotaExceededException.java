package io.quorate.server.kv;

/** A write would exceed the quota of a key prefix. The request had no effect. */
public final class QuotaExceededException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  QuotaExceededException(String detail) {
    super(detail, null, false, false);
  }
}
