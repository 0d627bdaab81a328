package io.quorate.storage.encryption;

import com.google.crypto.tink.Aead;
import java.security.GeneralSecurityException;
import org.jspecify.annotations.Nullable;

/** One key of a {@link KeyFile}, for authenticated encryption (AEAD). Thread-safe. */
public final class EncryptionKey {
  /** The key ID that stands for unencrypted data. No key has it. */
  public static final long PLAIN_TEXT = 0;

  /** A ciphertext exceeds its plaintext by Tink's key prefix (5), nonce (24) and tag (16). */
  public static final int OVERHEAD_BYTES = 45;

  private final long id;
  private final Aead aead;

  EncryptionKey(long id, Aead aead) {
    this.id = id;
    this.aead = aead;
  }

  /** Returns the ID of {@code key}, or {@link #PLAIN_TEXT} for null. */
  public static long idOf(@Nullable EncryptionKey key) {
    return key == null ? PLAIN_TEXT : key.id;
  }

  /** Returns the key's random ID, an unsigned 32-bit number. */
  public long id() {
    return id;
  }

  /**
   * @param associatedData identifies the ciphertext's position, so that it decrypts nowhere else
   */
  public byte[] encrypt(byte[] plaintext, byte[] associatedData) {
    try {
      return aead.encrypt(plaintext, associatedData);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("encryption with key " + id + " failed", e);
    }
  }

  public byte[] decrypt(byte[] ciphertext, byte[] associatedData) throws DecryptionException {
    try {
      return aead.decrypt(ciphertext, associatedData);
    } catch (GeneralSecurityException e) {
      throw new DecryptionException("encrypted data failed authentication");
    }
  }

  /** Returns whether {@code other} decrypts what this key encrypts. */
  boolean isSameKey(EncryptionKey other) {
    try {
      other.decrypt(encrypt(new byte[0], new byte[0]), new byte[0]);
      return true;
    } catch (DecryptionException e) {
      return false;
    }
  }
}
