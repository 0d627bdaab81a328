package io.quorate.storage.encryption;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PushbackInputStream;
import java.nio.file.Path;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The keys of one process, shared by everything that writes or reads its files.
 *
 * <p>Each file is under one key or in plain text, and its header says which. New files use the
 * {@linkplain #writeKey write key}, which changes when the key file is {@linkplain #reload
 * reloaded}. A file that is not under the write key is <em>stale</em>, and its owner rewrites it.
 *
 * <p>Thread-safe.
 */
public final class Encryption {
  /** No key file: files are written in plain text, and encrypted files are rejected. */
  public static final Encryption NONE = new Encryption(null, false);

  private static final String KEY_FILE_SETTING = "quorate.encryption.key-file";

  private final @Nullable Path file;
  private final boolean decryptOnly;
  private volatile @Nullable Keys keys;
  private String loadedText = "";

  /** Publishes the keys and the write key together. */
  private record Keys(KeyFile all, @Nullable EncryptionKey writeKey) {}

  /** Writes the plaintext of a file. It must not close the stream. */
  @FunctionalInterface
  public interface Plaintext {
    void writeTo(OutputStream out) throws IOException;
  }

  private Encryption(@Nullable Path file, boolean decryptOnly) {
    this.file = file;
    this.decryptOnly = decryptOnly;
  }

  /** Loads a key file, whose primary key encrypts new files. */
  public static Encryption load(Path keyFile) throws KeyException {
    return load(keyFile, false);
  }

  /**
   * @param decryptOnly whether to write new files in plain text
   */
  public static Encryption load(Path keyFile, boolean decryptOnly) throws KeyException {
    var encryption = new Encryption(keyFile, decryptOnly);
    encryption.reload(Set.of());
    return encryption;
  }

  /** Returns whether there is a key file, even if it is used only for reading. */
  public boolean hasKeyFile() {
    return file != null;
  }

  /** Returns the key for new files, or null if they are written in plain text. */
  public @Nullable EncryptionKey writeKey() {
    Keys current = keys;
    return current == null ? null : current.writeKey;
  }

  /** Returns the ID of the write key, or {@link EncryptionKey#PLAIN_TEXT}. */
  public long writeKeyId() {
    return EncryptionKey.idOf(writeKey());
  }

  /** Returns the IDs of all loaded keys. */
  public Set<Long> keyIds() {
    Keys current = keys;
    return current == null ? Set.of() : Set.copyOf(current.all.ids());
  }

  /**
   * Returns the key with this ID.
   *
   * @param source the file that needs the key, for the error message
   */
  public EncryptionKey key(long id, String source) throws KeyException {
    Keys current = keys;
    if (current == null) {
      throw new KeyException(
          "%s is encrypted with key %d, but %s is not set. Set it to the key file that holds this key."
              .formatted(source, id, KEY_FILE_SETTING));
    }
    EncryptionKey key = current.all.key(id);
    if (key == null) {
      throw new KeyException(
          "%s is encrypted with key %d, but the key file %s holds only %s. Set %s to a key file that holds this key."
              .formatted(source, id, file, current.all.ids(), KEY_FILE_SETTING));
    }
    return key;
  }

  /** Returns the error for a key that has the right ID but does not decrypt {@code source}. */
  public KeyException wrongKeyError(long id, String source) {
    return new KeyException(
        "Key %d in the key file %s does not decrypt %s, so one of the two files has been modified. Restore the key file from a copy."
            .formatted(id, file, source));
  }

  /**
   * Reads the key file again, and uses its keys from now on.
   *
   * @param keysInUse the IDs of the keys that existing files need
   * @return whether the file has changed
   * @throws KeyException if the file is unusable or lacks a loaded key that is in use; the loaded
   *     keys are kept
   */
  public synchronized boolean reload(Set<Long> keysInUse) throws KeyException {
    if (file == null) {
      return false;
    }
    Keys current = keys;
    String text = KeyFile.readText(file);
    if (current != null && text.equals(loadedText)) {
      return false;
    }
    KeyFile next = KeyFile.parse(text, file);
    if (current != null) {
      for (long id : current.all.ids()) {
        EncryptionKey replacement = next.key(id);
        boolean isKept = replacement != null && replacement.isSameKey(key(id, ""));
        if (!isKept && (keysInUse.contains(id) || id == writeKeyId())) {
          throw new KeyException(
              "The key file %s no longer holds key %d, which existing files need. Restore the previous key file before this member restarts."
                  .formatted(file, id));
        }
      }
    }
    keys = new Keys(next, decryptOnly ? null : next.primary());
    loadedText = text;
    return true;
  }

  /** Writes a whole file to {@code out} under the write key. Does not close {@code out}. */
  public void write(OutputStream out, Plaintext plaintext) throws IOException {
    EncryptionKey key = writeKey();
    if (key == null) {
      plaintext.writeTo(out);
    } else {
      var encrypting = new EncryptingOutputStream(FileCipher.create(key), out);
      plaintext.writeTo(encrypting);
      encrypting.finish();
    }
  }

  /**
   * Returns the plaintext of a file, which may be encrypted or not. Its methods throw {@link
   * DecryptionException} if an encrypted file is truncated or corrupt.
   *
   * @param in should be buffered; is closed with the result, or if this method throws
   * @param source the file's name, for error messages
   * @throws KeyException if the file's key is missing
   */
  public InputStream read(InputStream in, String source) throws IOException {
    try {
      byte[] header = in.readNBytes(FileCipher.HEADER_BYTES);
      if (FileCipher.isEncrypted(header)) {
        return new DecryptingInputStream(FileCipher.open(header, this, source), in, 0);
      }
      var whole = new PushbackInputStream(in, FileCipher.HEADER_BYTES);
      whole.unread(header);
      return whole;
    } catch (IOException | RuntimeException e) {
      in.close();
      throw e;
    }
  }
}
