package io.quorate.backup;

import io.quorate.server.NotAppliedException;
import io.quorate.server.NotAppliedException.Reason;
import io.quorate.state.State;
import io.quorate.state.mvcc.KeySpace;
import io.quorate.storage.encryption.DecryptingInputStream;
import io.quorate.storage.encryption.EncryptingOutputStream;
import io.quorate.storage.encryption.Encryption;
import io.quorate.storage.encryption.EncryptionKey;
import io.quorate.storage.encryption.FileCipher;
import io.quorate.storage.files.DiskSpace;
import io.quorate.storage.files.OwnerOnlyFiles;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * Creates backups for clients to download. The state is first written to an unlinked temporary file
 * in the data directory, which takes seconds, and then verified. A slow client therefore pins disk
 * space rather than an old tree on the heap, and receives a verified backup.
 *
 * <p>With encryption at rest, the temporary file is encrypted. A backup is served as it is stored;
 * an export for another system is decrypted while it is served.
 *
 * <p>Only one backup is written at a time. Thread-safe; calls block.
 */
public final class BackupService {
  /** Disk space that a backup must leave free for the WAL and checkpoints, which take priority. */
  private static final long RESERVE_BYTES = 256L << 20;

  /** Estimated overhead per znode in a backup, in addition to its path and data. */
  private static final long ZNODE_OVERHEAD_BYTES = 160;

  /** Estimated overhead per etcd key or lease in a backup, in addition to any key and value. */
  private static final long KEY_OVERHEAD_BYTES = 48;

  private static final int BUFFER_BYTES = 256 << 10;

  private final Path directory;
  private final Encryption encryption;
  private final Semaphore writePermit = new Semaphore(1);

  /**
   * @param directory an existing directory on the disk to use for temporary backup files
   */
  public BackupService(Path directory) {
    this(directory, Encryption.NONE);
  }

  public BackupService(Path directory, Encryption encryption) {
    this.encryption = encryption;
    this.directory = directory;
  }

  /**
   * Writes a backup of {@code state} and verifies it.
   *
   * @throws NotAppliedException if another backup is being written, or disk space is low
   */
  public Backup create(State state, String clusterId) throws IOException {
    // Old revisions hold replaced secrets, and only the archive's replay needs them.
    KeySpace keys = state.keys();
    State current =
        keys.eventCount() == 0 ? state : state.withKeys(keys.compactThrough(keys.revision()));
    Backup backup = create(current, out -> BackupFile.write(current, clusterId, out), false);
    try {
      BackupFile.verify(backup.openPlaintext());
      return backup;
    } catch (IOException | RuntimeException | Error e) {
      backup.close();
      throw e;
    }
  }

  /** Serializes a state in a format of the caller's choice. */
  @FunctionalInterface
  public interface Content {
    /**
     * @param out a buffered stream
     */
    void writeTo(OutputStream out) throws IOException;
  }

  /**
   * Writes {@code state} in the format of {@code content}, without verification.
   *
   * @throws NotAppliedException if another file is being written, or disk space is low
   */
  public Backup create(State state, Content content) throws IOException {
    return create(state, content, true);
  }

  private Backup create(State state, Content content, boolean servesPlaintext) throws IOException {
    if (!writePermit.tryAcquire()) {
      throw new NotAppliedException(
          Reason.OVERLOADED, "another backup is being written on this member; retry shortly");
    }
    try {
      requireFreeSpace(state);
      return writeTempFile(state, content, servesPlaintext);
    } finally {
      writePermit.release();
    }
  }

  /** Estimates the size of a backup of {@code state}, in bytes. */
  static long estimateSize(State state) {
    long znodeBytes = state.tree().weightBytes() + state.tree().size() * ZNODE_OVERHEAD_BYTES;
    KeySpace keys = state.keys();
    long overheadBytes = KEY_OVERHEAD_BYTES * (keys.keys().size() + keys.leases().size());
    return znodeBytes + keys.currentBytes() + keys.historyBytes() + overheadBytes;
  }

  /**
   * Returns the bytes that an archive must leave free on the WAL's disk: more than a checkpoint and
   * the WAL need.
   */
  static long walReserveBytes(State state) {
    return 2 * (estimateSize(state) + RESERVE_BYTES);
  }

  private void requireFreeSpace(State state) throws IOException {
    long needed = estimateSize(state) + RESERVE_BYTES;
    long free = DiskSpace.usableBytes(tempDirectory());
    if (free < needed) {
      throw new NotAppliedException(
          Reason.DISK_FULL,
          "a backup needs about "
              + (needed >> 20)
              + " MB of free space in the data directory during the download, but only "
              + (free >> 20)
              + " MB are free; use another member or free up disk space");
    }
  }

  /**
   * Falls back to the system's temporary directory if the data directory has disappeared, which is
   * when a backup is needed most.
   */
  private Path tempDirectory() {
    return Files.isDirectory(directory) ? directory : Path.of(System.getProperty("java.io.tmpdir"));
  }

  private Backup writeTempFile(State state, Content content, boolean servesPlaintext)
      throws IOException {
    Path path = tempDirectory().resolve("backup-" + UUID.randomUUID());
    // The file is unlinked immediately and freed on close, so a crash leaves nothing behind.
    FileChannel file =
        OwnerOnlyFiles.open(
            path,
            StandardOpenOption.CREATE_NEW,
            StandardOpenOption.READ,
            StandardOpenOption.WRITE,
            StandardOpenOption.DELETE_ON_CLOSE);
    try {
      var out = new BufferedOutputStream(Channels.newOutputStream(file), BUFFER_BYTES);
      EncryptionKey key = encryption.writeKey();
      FileCipher cipher = key == null ? null : FileCipher.create(key);
      if (cipher == null) {
        content.writeTo(out);
      } else {
        var encrypting = new EncryptingOutputStream(cipher, out);
        content.writeTo(encrypting);
        encrypting.finish();
      }
      out.flush();
      return new Backup(file, state.zxid(), cipher, servesPlaintext);
    } catch (IOException | RuntimeException | Error e) {
      file.close();
      throw e;
    }
  }

  /** A temporary backup file that exists until it is closed. Not thread-safe. */
  public static final class Backup implements AutoCloseable {
    private final FileChannel file;
    private final long zxid;
    private final long sizeBytes;
    private final @Nullable FileCipher cipher;
    private final boolean servesPlaintext;

    private Backup(
        FileChannel file, long zxid, @Nullable FileCipher cipher, boolean servesPlaintext)
        throws IOException {
      this.file = file;
      this.zxid = zxid;
      this.cipher = cipher;
      this.servesPlaintext = servesPlaintext;
      this.sizeBytes =
          cipher != null && servesPlaintext
              ? EncryptingOutputStream.plaintextBytes(file.size())
              : file.size();
    }

    /** Returns the last write that the backup contains. */
    public long zxid() {
      return zxid;
    }

    public long sizeBytes() {
      return sizeBytes;
    }

    public void writeTo(OutputStream out) throws IOException {
      openStream().transferTo(out);
    }

    /** Returns a stream over the whole backup. Closing the stream does not close the backup. */
    public InputStream openStream() throws IOException {
      return servesPlaintext ? openPlaintext() : openAt(0);
    }

    private InputStream openPlaintext() throws IOException {
      return cipher == null ? openAt(0) : DecryptingInputStream.openAt(cipher, 0, this::openAt);
    }

    private InputStream openAt(long position) throws IOException {
      file.position(position);
      return new BufferedInputStream(Channels.newInputStream(file), BUFFER_BYTES);
    }

    @Override
    public void close() throws IOException {
      file.close();
    }
  }
}
