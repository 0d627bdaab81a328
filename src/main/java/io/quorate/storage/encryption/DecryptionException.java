package io.quorate.storage.encryption;

import java.io.IOException;

/** Encrypted data is truncated, corrupt or has been modified. */
public final class DecryptionException extends IOException {
  private static final long serialVersionUID = 1L;

  public DecryptionException(String message) {
    super(message);
  }
}
