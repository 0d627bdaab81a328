package io.quorate.backup;

import io.quorate.state.codec.CorruptSnapshotException;
import io.quorate.storage.encryption.DamagedFrames;
import io.quorate.storage.encryption.DecryptionException;
import io.quorate.storage.encryption.EncryptingOutputStream;
import io.quorate.storage.encryption.Encryption;
import io.quorate.storage.encryption.EncryptionKey;
import io.quorate.storage.encryption.FileCipher;
import io.quorate.storage.files.ZeroFill;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.Map;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentHashMap;

/** Encrypts the files of another store, and reads them whether they are encrypted or not. */
final class EncryptedArchiveStore implements ArchiveStore {
  private final ArchiveStore store;
  private final Encryption encryption;

  /** Caches each file's key ID, because reading a header from a bucket takes 2 requests. */
  private final Map<ArchiveFileName, Long> keyIds = new ConcurrentHashMap<>();

  EncryptedArchiveStore(ArchiveStore store, Encryption encryption) {
    this.store = store;
    this.encryption = encryption;
  }

  Encryption encryption() {
    return encryption;
  }

  /** Returns the ID of a file's key, or {@link EncryptionKey#PLAIN_TEXT}. */
  long keyIdOf(ArchiveFileName file) throws IOException {
    Long keyId = keyIds.get(file);
    if (keyId == null) {
      try {
        keyId = FileCipher.keyIdOf(store.readHead(file, FileCipher.HEADER_BYTES));
      } catch (DecryptionException tornHeader) {
        keyId = EncryptionKey.PLAIN_TEXT; // needs no key
      }
      keyIds.putIfAbsent(file, keyId);
    }
    return keyId;
  }

  @Override
  public SortedMap<ArchiveFileName, Long> list() throws IOException {
    return store.list();
  }

  @Override
  public boolean mayHideOldCopy(ArchiveFileName file) {
    return store.mayHideOldCopy(file);
  }

  /**
   * A changes file ends at a torn frame, as it does at a torn record. Any other unreadable frame is
   * a {@link CorruptSnapshotException}.
   *
   * @throws io.quorate.storage.encryption.KeyException if the file's key is missing
   */
  @Override
  public InputStream read(ArchiveFileName file) throws IOException {
    InputStream plaintext;
    try {
      plaintext = encryption.read(store.read(file), store + "/" + file.name());
    } catch (DecryptionException e) {
      if (file.isBackup() || hasDataAfterHeader(file)) {
        throw corrupt(e);
      }
      return InputStream.nullInputStream();
    }
    return new FilterInputStream(plaintext) {
      private boolean ended;

      @Override
      public int read() throws IOException {
        try {
          return ended ? -1 : in.read();
        } catch (DecryptionException e) {
          return end(e);
        }
      }

      @Override
      public int read(byte[] bytes, int offset, int length) throws IOException {
        try {
          return ended ? -1 : in.read(bytes, offset, length);
        } catch (DecryptionException e) {
          return end(e);
        }
      }

      private int end(DecryptionException cause) throws CorruptSnapshotException {
        if (file.isBackup() || !cause.isTornTail()) {
          throw corrupt(cause);
        }
        ended = true;
        return -1;
      }
    };
  }

  private boolean hasDataAfterHeader(ArchiveFileName file) throws IOException {
    try (InputStream in = store.read(file)) {
      in.readNBytes(FileCipher.HEADER_BYTES);
      return !ZeroFill.isRestOf(in);
    }
  }

  private static CorruptSnapshotException corrupt(DecryptionException cause) {
    return new CorruptSnapshotException(String.valueOf(cause.getMessage()));
  }

  @Override
  public byte[] salvage(ArchiveFileName file) throws IOException {
    byte[] content = store.salvage(file);
    try {
      return FileCipher.isEncrypted(content)
          ? DamagedFrames.salvage(content, encryption, store + "/" + file.name())
          : content;
    } catch (DecryptionException corruptHeader) {
      return new byte[0];
    }
  }

  @Override
  public void write(ArchiveFileName file, Contents contents) throws IOException {
    try {
      store.write(file, out -> encryption.write(out, contents::writeTo));
    } finally {
      keyIds.remove(file);
    }
  }

  @Override
  public AppendableFile createAppendable(ArchiveFileName file) throws IOException {
    EncryptionKey key = encryption.writeKey();
    AppendableFile created = store.createAppendable(file);
    if (encryption.hasKeyFile()) {
      keyIds.put(file, EncryptionKey.idOf(key));
    }
    return key == null ? created : new EncryptedFile(created, key);
  }

  @Override
  public void delete(ArchiveFileName file) throws IOException {
    store.delete(file);
    keyIds.remove(file);
  }

  @Override
  public long availableBytes(long reservedBytes) throws IOException {
    return store.availableBytes(reservedBytes);
  }

  @Override
  public String toString() {
    return store.toString();
  }

  @Override
  public void close() throws IOException {
    store.close();
  }

  /** Ends a frame at every sync, so that all synced bytes can be decrypted. */
  private static final class EncryptedFile implements AppendableFile {
    private final AppendableFile file;
    private final EncryptingOutputStream out;

    EncryptedFile(AppendableFile file, EncryptionKey key) throws IOException {
      this.file = file;
      out =
          new EncryptingOutputStream(
              FileCipher.create(key),
              new OutputStream() {
                @Override
                public void write(int b) throws IOException {
                  file.append(new byte[] {(byte) b});
                }

                @Override
                public void write(byte[] bytes, int offset, int length) throws IOException {
                  file.append(Arrays.copyOfRange(bytes, offset, offset + length));
                }
              });
    }

    @Override
    public void append(byte[] bytes) throws IOException {
      out.write(bytes);
    }

    @Override
    public void force() throws IOException {
      out.endFrame();
      file.force();
    }

    @Override
    public long sizeBytes() {
      return file.sizeBytes();
    }

    @Override
    public void close() throws IOException {
      file.close();
    }
  }
}
