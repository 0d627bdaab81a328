package io.quorate.server.rules;

/** A rule's schema cannot be used. The message is meant for the rule's author. */
public final class InvalidRuleException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  InvalidRuleException(String message) {
    super(message, null, false, false);
  }
}
