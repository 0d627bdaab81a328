package io.quorate.storage.encryption;

import java.io.IOException;

/** Encrypted data is truncated, corrupt or has been modified. */
public final class DecryptionException extends IOException {
  private static final long serialVersionUID = 1L;

  private final boolean isTornTail;

  public DecryptionException(String message) {
    this(message, false);
  }

  DecryptionException(String message, boolean isTornTail) {
    super(message);
    this.isTornTail = isTornTail;
  }

  /** Returns whether the data merely ends early, as after a crash, with no complete frame lost. */
  public boolean isTornTail() {
    return isTornTail;
  }
}
