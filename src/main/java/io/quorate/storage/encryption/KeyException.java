package io.quorate.storage.encryption;

import java.io.IOException;

/** The key file is unusable, or lacks a key that the data needs. The message gives the remedy. */
public final class KeyException extends IOException {
  private static final long serialVersionUID = 1L;

  public KeyException(String message) {
    super(message);
  }
}
