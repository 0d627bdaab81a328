package io.quorate.spring;

/**
 * Imported configuration is unusable. Has no cause, because a parser's message can quote a secret.
 */
final class InvalidConfigException extends RuntimeException {
  private static final long serialVersionUID = 1;

  InvalidConfigException(String message) {
    super(message);
  }
}
