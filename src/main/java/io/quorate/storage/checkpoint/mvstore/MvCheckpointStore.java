package io.quorate.storage.checkpoint.mvstore;

import io.quorate.storage.checkpoint.CheckpointFailedException;
import io.quorate.storage.checkpoint.CheckpointStore;
import io.quorate.storage.checkpoint.CheckpointUnreadableException;
import io.quorate.storage.encryption.Encryption;
import io.quorate.storage.encryption.KeyException;
import io.quorate.storage.files.AtomicFiles;
import io.quorate.storage.files.DirectorySync;
import io.quorate.storage.files.LockedFile;
import io.quorate.storage.files.OwnerOnlyFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import org.h2.mvstore.MVStoreException;
import org.jspecify.annotations.Nullable;

/**
 * A {@link CheckpointStore} on H2's MVStore, in a dedicated directory.
 *
 * <p>Checkpoint files are append-only. A small marker file names the file and length of the latest
 * checkpoint, and atomically replacing the marker is the commit point. An incremental save appends
 * MVStore versions to the current file. A full save writes a new file, and so does compaction,
 * which runs when less than half of a file is live. Data is written in throttled, individually
 * synced batches that stay invisible until the marker includes the last one. As a result, memory
 * use is bounded, the disk is never monopolized, a crash at any point leaves the previous
 * checkpoint intact, and no data that a checkpoint needs is ever overwritten.
 *
 * <p>The cost is space amplification: up to 2 times the live data (4.5 times with values of 1 MB),
 * plus the changes of a save in progress, plus a full checkpoint while a new file is being written.
 *
 * <p>A file is under one encryption key or in plain text. If that is not the current write key, the
 * next save or compaction moves the checkpoint to a new file.
 *
 * <p>Values above 4 MB are chunked, because MVStore holds 3 copies of a value while writing it.
 *
 * <p>Thread-safe: state is guarded by {@code this}. A file lock keeps other processes out of the
 * directory.
 */
public final class MvCheckpointStore implements CheckpointStore {
  private static final String LOCK_FILE = "checkpoint.lock";
  private static final String MARKER_FILE = "checkpoint.current";
  private static final String MARKER_TEMP_FILE = "checkpoint.current.next";
  private static final Pattern FILE_NAME_PATTERN = Pattern.compile("checkpoint-(\\d{1,18})\\.mv");
  private static final long MAGIC = 0x51756f7261746531L; // "Quorate1"
  private static final int MARKER_BYTES = 40;
  private static final long COMPACTION_SLACK_BYTES = 4 << 20;

  private final Path directory;
  private final Limits limits;
  private final CheckpointThrottle throttle;
  private final LockedFile lock;
  private final Encryption encryption;
  private @Nullable Marker marker;
  private @Nullable CheckpointFile currentFile;

  /**
   * File bytes per live byte after the last compaction. Each batch rewrites the last page of the
   * batch before, so with values of 1 MB even a new file is 2/3 garbage.
   */
  private double compactedAmplification = 1;

  /**
   * Whether the marker on disk may be ahead of {@link #marker}, because a save failed while
   * committing.
   */
  private boolean needsRollback;

  /**
   * Resource limits of a save.
   *
   * @param bytesPerSecond the average write rate; at least 1
   * @param unsavedBytes the approximate heap limit for changes that are not on disk yet
   */
  public record Limits(long bytesPerSecond, long unsavedBytes) {
    public static final Limits DEFAULT = new Limits(24L << 20, 2L << 20);
  }

  private MvCheckpointStore(Path directory, Limits limits, LockedFile lock, Encryption encryption) {
    this.encryption = encryption;
    this.directory = directory;
    this.limits = limits;
    this.throttle = new CheckpointThrottle(limits.bytesPerSecond());
    this.lock = lock;
  }

  /**
   * Opens the store in {@code directory}, which is created if absent and must contain nothing else.
   *
   * @throws CheckpointUnreadableException if another process is using it, or its data is corrupt
   */
  public static MvCheckpointStore open(Path directory, Limits limits) {
    return open(directory, limits, Encryption.NONE);
  }

  /** Like {@link #open(Path, Limits)}, with the keys for its files. */
  public static MvCheckpointStore open(Path directory, Limits limits, Encryption encryption) {
    LockedFile lock = lock(directory);
    var store = new MvCheckpointStore(directory, limits, lock, encryption);
    try {
      // The marker of a killed process may exist only in the page cache.
      DirectorySync.force(directory);
      store.marker = store.readMarker();
      if (store.marker == null) {
        store.marker = store.recoverMarker();
        if (store.marker == null && Files.exists(directory.resolve(MARKER_FILE))) {
          throw new IOException(MARKER_FILE + " is corrupt");
        }
      }
      store.deleteUnreferencedFiles();
      if (store.marker != null) {
        store.currentFile();
      }
      return store;
    } catch (IOException | MVStoreException e) {
      store.close();
      throw unreadable(directory, e);
    } catch (RuntimeException e) {
      store.close();
      throw e;
    }
  }

  @Override
  public synchronized Optional<Meta> latest() {
    return marker == null ? Optional.empty() : Optional.of(currentFile().meta());
  }

  @Override
  public synchronized long dataBytes() {
    return marker == null ? 0 : currentFile().dataBytes();
  }

  @Override
  public synchronized void readChunked(
      String map,
      BiConsumer<byte[], byte[]> entries,
      BiConsumer<byte[], Queue<byte[]>> largeEntries) {
    if (marker == null) {
      return;
    }
    CheckpointFile checkpoint = currentFile();
    try {
      checkpoint.readChunked(map, entries, largeEntries);
    } catch (IOException | MVStoreException e) {
      closeCurrentFile();
      throw unreadable(checkpoint.path(), e);
    }
  }

  @Override
  public synchronized void save(Base base, Function<Edit, Meta> changes) {
    try (var next = new NextCheckpoint(base)) {
      next.moveToWriteKey();
      next.commit(changes.apply(next));
    } catch (IOException | MVStoreException | UnwritableException e) {
      throw new CheckpointFailedException(
          "Failed to write a checkpoint in %s (%s). %s is intact; free up disk space or repair the disk."
              .formatted(
                  directory,
                  reason(e),
                  marker == null ? "The existing data" : "The checkpoint at index " + marker.index),
          e);
    }
  }

  @Override
  public void setUrgency(int percent) {
    throttle.setUrgency(percent);
  }

  @Override
  public void disableThrottling() {
    throttle.disable();
  }

  @Override
  public synchronized long sizeBytes() {
    long totalBytes = 0;
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
      for (Path file : files) {
        totalBytes += Files.size(file);
      }
    } catch (IOException e) {
      throw unreadable(directory, e);
    }
    return totalBytes;
  }

  @Override
  public synchronized void close() {
    closeCurrentFile();
    try {
      lock.close();
    } catch (IOException e) {
      // Harmless: the lock is released when the process exits.
    }
  }

  private static LockedFile lock(Path directory) {
    try {
      OwnerOnlyFiles.ensureDirectory(directory);
      return LockedFile.tryLock(directory, LOCK_FILE)
          .orElseThrow(
              () ->
                  new CheckpointUnreadableException(
                      "The checkpoint in "
                          + directory
                          + " is in use by another process: stop that process, or configure a"
                          + " different directory.",
                      null));
    } catch (IOException e) {
      throw unreadable(directory, e);
    }
  }

  private CheckpointFile currentFile() {
    if (currentFile == null) {
      Marker current = Objects.requireNonNull(marker);
      Path file = file(current.generation);
      try {
        rollBackIfNeeded();
        currentFile = CheckpointFile.open(file, current.lengthBytes, throttle, encryption);
        if (currentFile.meta().index() != current.index) {
          throw currentFile.missingCheckpoint(
              "the file covers index "
                  + currentFile.meta().index()
                  + ", expected "
                  + current.index);
        }
      } catch (IOException | MVStoreException e) {
        closeCurrentFile();
        throw unreadable(file, e);
      }
    }
    return currentFile;
  }

  /**
   * Rolls back the marker of a save that was reported as failed, because callers continue from the
   * previous checkpoint.
   */
  private void rollBackIfNeeded() throws IOException {
    if (needsRollback) {
      if (marker == null) {
        Files.deleteIfExists(directory.resolve(MARKER_FILE));
      } else if (!marker.equals(readMarker())) {
        writeMarker(marker);
      }
      // An earlier attempt may have restored the marker without syncing it.
      DirectorySync.force(directory);
      deleteUnreferencedFiles();
      needsRollback = false;
    }
  }

  private void closeCurrentFile() {
    if (currentFile != null) {
      currentFile.close();
      currentFile = null;
    }
  }

  @Override
  public synchronized void compact() {
    if (marker == null) {
      return;
    }
    try {
      CheckpointFile checkpoint = currentFile();
      if (!needsCompaction(checkpoint) && checkpoint.keyId() == encryption.writeKeyId()) {
        return;
      }
      Meta meta = checkpoint.meta();
      try (var next = new NextCheckpoint(Base.NEWEST)) {
        next.moveToNewFile();
        next.commit(meta);
      }
    } catch (IOException | RuntimeException | OutOfMemoryError e) {
      // A readable checkpoint is only larger than necessary, and the next save retries.
      verify();
    }
  }

  /** Reads the whole checkpoint. A corrupt page can make MVStore throw any exception. */
  private void verify() {
    CheckpointFile checkpoint = currentFile();
    try {
      checkpoint.verify();
    } catch (IOException | RuntimeException e) {
      closeCurrentFile();
      throw unreadable(checkpoint.path(), e);
    }
  }

  /** Requires that half of the file is garbage, and that compaction would free a third of it. */
  private boolean needsCompaction(CheckpointFile checkpoint) throws IOException {
    double maxAmplification = Math.max(2, 1.5 * compactedAmplification);
    return checkpoint.lengthBytes()
        > maxAmplification * checkpoint.liveBytes() + COMPACTION_SLACK_BYTES;
  }

  private static CheckpointUnreadableException unreadable(Path file, Exception cause) {
    if (cause instanceof KeyException) {
      return new CheckpointUnreadableException(String.valueOf(cause.getMessage()), cause);
    }
    if (cause instanceof NoSuchFileException) {
      return new CheckpointUnreadableException(
          "The checkpoint %s is missing. %s".formatted(file, CheckpointUnreadableException.REBUILD),
          cause);
    }
    if (cause instanceof FileSystemException fileError) {
      return new CheckpointUnreadableException(
          "The checkpoint %s cannot be opened: %s (%s). Grant the user \"%s\" read and write access to it, and restart."
              .formatted(
                  file,
                  fileError.getFile(),
                  fileError.getReason() == null
                      ? fileError.getClass().getSimpleName()
                      : fileError.getReason(),
                  System.getProperty("user.name")),
          cause);
    }
    return new CheckpointUnreadableException(
        "The checkpoint %s cannot be read (%s). %s"
            .formatted(file, reason(cause), CheckpointUnreadableException.REBUILD),
        cause);
  }

  private static String reason(Exception e) {
    Throwable root = e;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    return root.getMessage() == null ? root.toString() : root.getMessage();
  }

  private Path file(long generation) {
    return directory.resolve("checkpoint-" + generation + ".mv");
  }

  /**
   * Deletes the files that the marker does not reference. A file that cannot be deleted is
   * harmless, and is retried later.
   */
  private void deleteUnreferencedFiles() {
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "checkpoint*")) {
      for (Path file : files) {
        String name = file.getFileName().toString();
        boolean isReferenced =
            name.equals(LOCK_FILE)
                || name.equals(MARKER_FILE)
                || (marker != null && file.equals(file(marker.generation)));
        if (!isReferenced) {
          Files.delete(file);
        }
      }
    } catch (IOException | DirectoryIteratorException e) {
      // A leftover only costs disk space: a new checkpoint file or marker replaces one of the same
      // name.
    }
  }

  /** Returns null if the marker is missing or corrupt. */
  private @Nullable Marker readMarker() throws IOException {
    Path path = directory.resolve(MARKER_FILE);
    if (!Files.exists(path)) {
      return null;
    }
    byte[] bytes = Files.readAllBytes(path);
    var in = ByteBuffer.wrap(bytes);
    if (bytes.length != MARKER_BYTES
        || in.getLong() != MAGIC
        || in.getLong(MARKER_BYTES - 8) != crc(bytes)) {
      return null;
    }
    return new Marker(in.getLong(), in.getLong(), in.getLong());
  }

  /** Reconstructs a lost marker from the files. Returns null if none has a committed checkpoint. */
  private @Nullable Marker recoverMarker() throws IOException {
    Marker found = null;
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "checkpoint-*.mv")) {
      for (Path path : files) {
        Matcher name = FILE_NAME_PATTERN.matcher(path.getFileName().toString());
        long lengthBytes =
            name.matches() ? CheckpointFile.committedBytes(path, throttle, encryption) : 0;
        if (lengthBytes > 0) {
          long generation = Long.parseLong(name.group(1));
          try (var file = CheckpointFile.open(path, lengthBytes, throttle, encryption)) {
            if (found == null || found.generation < generation) {
              found = new Marker(generation, lengthBytes, file.meta().index());
            }
          }
        }
      }
    }
    return found;
  }

  private void writeMarker(Marker next) throws IOException {
    var out = ByteBuffer.allocate(MARKER_BYTES);
    out.putLong(MAGIC).putLong(next.generation).putLong(next.lengthBytes).putLong(next.index);
    out.putLong(crc(out.array()));
    // A new file's directory entry must be durable before the marker that names it.
    DirectorySync.force(directory);
    AtomicFiles.replace(
        directory.resolve(MARKER_FILE), directory.resolve(MARKER_TEMP_FILE), out.array());
  }

  private static long crc(byte[] marker) {
    var crc = new CRC32C();
    crc.update(marker, 0, MARKER_BYTES - 8);
    return crc.getValue();
  }

  /** Identifies the latest checkpoint: its file, the file's committed length, and its log index. */
  private record Marker(long generation, long lengthBytes, long index) {}

  /**
   * Carries a disk error through the methods of {@link Edit}, which declare no checked exceptions.
   */
  private static final class UnwritableException extends RuntimeException {
    private static final long serialVersionUID = 1;

    UnwritableException(IOException cause) {
      super(cause);
    }
  }

  /** The checkpoint being written, either appended to the current file or in a new file. */
  private final class NextCheckpoint implements Edit, AutoCloseable {
    private final long newGeneration = marker == null ? 1 : marker.generation + 1;
    private CheckpointFile target;
    private boolean inNewFile;
    private boolean committed;

    NextCheckpoint(Base base) throws IOException {
      rollBackIfNeeded();
      inNewFile = base == Base.EMPTY || marker == null;
      target = inNewFile ? createFile() : currentFile();
    }

    private CheckpointFile createFile() throws IOException {
      return CheckpointFile.create(file(newGeneration), throttle, encryption.writeKey());
    }

    /** Ensures that nothing is appended to a stale file. */
    void moveToWriteKey() throws IOException {
      if (!inNewFile && target.keyId() != encryption.writeKeyId()) {
        moveToNewFile();
      }
    }

    @Override
    public void put(String map, byte[] key, byte[] value) {
      try {
        target.put(map, key, value);
      } catch (IOException e) {
        throw new UnwritableException(e);
      }
      flushIfOverLimit();
    }

    @Override
    public void putStreamed(String map, byte[] key, CheckpointStore.Content value) {
      try {
        target.putStreamed(map, key, value);
      } catch (IOException e) {
        throw new UnwritableException(e);
      }
      flushIfOverLimit();
    }

    @Override
    public void remove(String map, byte[] key) {
      target.remove(map, key);
      flushIfOverLimit();
    }

    @Override
    public void clear(String map) {
      target.clear(map);
    }

    private void flushIfOverLimit() {
      if (target.unsavedBytes() <= limits.unsavedBytes()) {
        return;
      }
      try {
        if (!inNewFile && needsCompaction(target)) {
          // Most of the file is already garbage, so copying the live data is cheaper now than after
          // the save.
          moveToNewFile();
        }
        target.flush();
      } catch (IOException e) {
        throw new UnwritableException(e);
      }
    }

    void moveToNewFile() throws IOException {
      CheckpointFile old = target;
      target = createFile();
      inNewFile = true;
      old.copyTo(target, limits.unsavedBytes());
      compactedAmplification =
          (double) target.lengthBytes() / Math.max(target.liveBytes(), COMPACTION_SLACK_BYTES);
      closeCurrentFile(); // discards the old file's uncommitted changes
    }

    void commit(Meta meta) throws IOException {
      target.commit(meta);
      var next =
          new Marker(
              inNewFile || marker == null ? newGeneration : marker.generation,
              target.lengthBytes(),
              meta.index());
      writeMarker(next);
      marker = next;
      committed = true;
      if (inNewFile) {
        closeCurrentFile();
        currentFile = target;
        deleteUnreferencedFiles();
      }
    }

    /** Rolls back to the previous checkpoint, unless this one was committed. */
    @Override
    public void close() throws IOException {
      if (committed) {
        return;
      }
      target.close();
      closeCurrentFile();
      needsRollback = true;
      rollBackIfNeeded();
      if (marker != null && !inNewFile) {
        currentFile(); // reopening truncates the incomplete save, which may have filled the disk
      }
    }
  }
}
