package io.quorate.backup;

import io.quorate.storage.files.AtomicFiles;
import io.quorate.storage.files.DirectorySync;
import io.quorate.storage.files.DiskSpace;
import io.quorate.storage.files.LockedFile;
import io.quorate.storage.files.OwnerOnlyFiles;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Stores one member's archive in a dedicated directory. */
final class DirectoryArchiveStore implements ArchiveStore {
  private static final int BUFFER_BYTES = 256 << 10;

  /**
   * Backups are synced incrementally, because one large fsync would stall a WAL on the same disk.
   */
  private static final int SYNC_INTERVAL_BYTES = 8 << 20;

  private static final String PARTIAL_SUFFIX = ".part";

  private final Path archive;
  private final Path directory;
  private final boolean sharesDisk;
  private final @Nullable LockedFile lock;

  private DirectoryArchiveStore(
      Path archive, Path directory, boolean sharesDisk, @Nullable LockedFile lock) {
    this.archive = archive;
    this.directory = directory;
    this.sharesDisk = sharesDisk;
    this.lock = lock;
  }

  /** Opens an existing archive read-only. */
  static DirectoryArchiveStore openReadOnly(Path directory) {
    return new DirectoryArchiveStore(directory, directory, false, null);
  }

  /**
   * Opens the directory {@code CLUSTER/member-N} under {@code archive} for writing, and locks it
   * against other processes.
   *
   * @param dataDir the member's data directory
   * @throws IOException with a message for the operator
   */
  static DirectoryArchiveStore open(Path archive, String clusterId, int member, Path dataDir)
      throws IOException {
    Path directory = archive.resolve(clusterId).resolve("member-" + member);
    prepare(archive, directory);
    LockedFile lock = lockDirectory(directory);
    try {
      var store =
          new DirectoryArchiveStore(
              archive, directory, DiskSpace.isSameFileSystem(directory, dataDir), lock);
      store.deletePartialFiles();
      return store;
    } catch (IOException | RuntimeException e) {
      if (lock != null) {
        lock.close();
      }
      throw e;
    }
  }

  /** Locks the directory. Returns null if the file system does not support locks. */
  private static @Nullable LockedFile lockDirectory(Path directory) throws IOException {
    Optional<LockedFile> acquired;
    try {
      acquired = LockedFile.tryLock(directory, "lock");
    } catch (FileSystemException e) {
      throw e;
    } catch (IOException e) {
      return null;
    }
    return acquired.orElseThrow(
        () ->
            new IOException(
                directory
                    + " is in use by another process: two members have the same member ID and"
                    + " cluster ID"));
  }

  private static void prepare(Path archive, Path directory) throws IOException {
    if (!Files.isDirectory(archive)) {
      // Never create the root: if it is a missing mount, the archive would fill another disk.
      throw new IOException(archive + " does not exist: mount or create it");
    }
    OwnerOnlyFiles.ensureDirectory(directory);
  }

  private void deletePartialFiles() throws IOException {
    for (Path file : files()) {
      if (file.toString().endsWith(PARTIAL_SUFFIX)) {
        Files.deleteIfExists(file);
      }
    }
  }

  private List<Path> files() throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.toList();
    }
  }

  @Override
  public SortedMap<ArchiveFileName, Long> list() throws IOException {
    var sizes = new TreeMap<ArchiveFileName, Long>();
    for (Path path : files()) {
      ArchiveFileName file = ArchiveFileName.parse(path.getFileName().toString()).orElse(null);
      if (file != null && Files.isDirectory(path)) {
        throw new IOException(
            directory
                + " is a copy of a bucket, whose layout differs from a directory's; upload it to a"
                + " bucket, and pass that s3:// URL");
      }
      try {
        if (file != null) {
          sizes.put(file, Files.size(path));
        }
      } catch (NoSuchFileException expired) {
        // The archiving member has just deleted it.
      }
    }
    return Collections.unmodifiableSortedMap(sizes);
  }

  @Override
  public InputStream read(ArchiveFileName file) throws IOException {
    return new BufferedInputStream(Files.newInputStream(path(file)), BUFFER_BYTES);
  }

  @Override
  public void write(ArchiveFileName file, Contents contents) throws IOException {
    prepare(archive, directory);
    Path partial = directory.resolve(file.name() + PARTIAL_SUFFIX);
    AtomicFiles.replace(
        path(file),
        partial,
        channel -> {
          var out = new BufferedOutputStream(syncingStream(channel), BUFFER_BYTES);
          contents.writeTo(out);
          out.flush();
        });
  }

  private static OutputStream syncingStream(FileChannel channel) {
    return new FilterOutputStream(Channels.newOutputStream(channel)) {
      private long unsyncedBytes;

      @Override
      public void write(byte[] bytes, int offset, int length) throws IOException {
        out.write(bytes, offset, length);
        unsyncedBytes += length;
        if (unsyncedBytes >= SYNC_INTERVAL_BYTES) {
          channel.force(false);
          unsyncedBytes = 0;
        }
      }
    };
  }

  @Override
  public AppendableFile createAppendable(ArchiveFileName file) throws IOException {
    prepare(archive, directory);
    FileChannel channel = create(path(file));
    try {
      DirectorySync.force(directory);
    } catch (IOException | RuntimeException e) {
      channel.close();
      throw e;
    }
    return new AppendableDiskFile(channel);
  }

  private static FileChannel create(Path path) throws IOException {
    return OwnerOnlyFiles.open(
        path,
        StandardOpenOption.CREATE,
        StandardOpenOption.TRUNCATE_EXISTING,
        StandardOpenOption.WRITE);
  }

  @Override
  public void delete(ArchiveFileName file) throws IOException {
    Files.deleteIfExists(path(file));
  }

  @Override
  public long availableBytes(long reservedBytes) throws IOException {
    prepare(archive, directory);
    long free = DiskSpace.usableBytes(directory);
    return sharesDisk ? free - reservedBytes : free;
  }

  private Path path(ArchiveFileName file) {
    return directory.resolve(file.name());
  }

  @Override
  public String toString() {
    return directory.toString();
  }

  @Override
  public void close() throws IOException {
    if (lock != null) {
      lock.close();
    }
  }

  private static final class AppendableDiskFile implements AppendableFile {
    private final FileChannel channel;
    private final OutputStream out;
    private long sizeBytes;

    AppendableDiskFile(FileChannel channel) {
      this.channel = channel;
      this.out = new BufferedOutputStream(Channels.newOutputStream(channel), BUFFER_BYTES);
    }

    @Override
    public void append(byte[] bytes) throws IOException {
      out.write(bytes);
      sizeBytes += bytes.length;
    }

    @Override
    public void force() throws IOException {
      out.flush();
      channel.force(false);
    }

    @Override
    public long sizeBytes() {
      return sizeBytes;
    }

    /** Discards the bytes that were not forced, since writing them may be impossible by now. */
    @Override
    public void close() throws IOException {
      channel.close();
    }
  }
}
