package io.quorate.consensus.wal;

import io.quorate.storage.encryption.Encryption;
import io.quorate.storage.files.AtomicFiles;
import io.quorate.storage.files.DirectorySync;
import io.quorate.storage.files.DiskSpace;
import io.quorate.storage.files.OwnerOnlyFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Disk} backed by a directory of the local file system. Appends use direct I/O where it is
 * supported.
 */
public final class FileDisk implements Disk {
  private final Path directory;
  private final Encryption encryption;

  /**
   * The direct I/O buffer of the file being appended to; null if writes go through the page cache.
   */
  private final @Nullable ByteBuffer directIoBuffer;

  public FileDisk(Path directory) throws IOException {
    this(directory, Encryption.NONE);
  }

  public FileDisk(Path directory, Encryption encryption) throws IOException {
    this.encryption = encryption;
    this.directory = directory.toAbsolutePath().normalize();
    if (!Files.isDirectory(this.directory)) {
      OwnerOnlyFiles.ensureDirectory(this.directory);
      Path parent = this.directory.getParent();
      if (parent != null) {
        DirectorySync.force(parent);
      }
    }
    directIoBuffer =
        DirectIoFile.isSupportedIn(this.directory) ? DirectIoFile.allocateBuffer() : null;
  }

  @Override
  public List<String> list() throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.filter(Files::isRegularFile).map(p -> p.getFileName().toString()).toList();
    }
  }

  @Override
  public DiskFile open(String name) throws IOException {
    return new ChannelFile(
        FileChannel.open(
            directory.resolve(name), StandardOpenOption.READ, StandardOpenOption.WRITE));
  }

  @Override
  public DiskFile openToAppend(String name) throws IOException {
    DiskFile bufferedFile = open(name);
    DiskFile directFile =
        directIoBuffer == null
            ? null
            : DirectIoFile.open(directory.resolve(name), bufferedFile, directIoBuffer);
    return directFile == null ? bufferedFile : directFile;
  }

  @Override
  public DiskFile create(String name) throws IOException {
    return new ChannelFile(
        OwnerOnlyFiles.open(
            directory.resolve(name),
            StandardOpenOption.CREATE,
            StandardOpenOption.TRUNCATE_EXISTING,
            StandardOpenOption.READ,
            StandardOpenOption.WRITE));
  }

  @Override
  public void createZeroFilled(String name, long bytes) throws IOException {
    if (directIoBuffer != null && bytes % BLOCK_BYTES == 0) {
      create(name).close();
      if (DirectIoFile.tryZeroFill(directory.resolve(name), bytes)) {
        return;
      }
    }
    Disk.super.createZeroFilled(name, bytes);
  }

  @Override
  public void rename(String from, String to) throws IOException {
    AtomicFiles.move(directory.resolve(from), directory.resolve(to));
  }

  @Override
  public void delete(String name) throws IOException {
    Files.deleteIfExists(directory.resolve(name));
  }

  @Override
  public void syncDirectory() throws IOException {
    DirectorySync.force(directory);
  }

  @Override
  public long usableBytes() throws IOException {
    return DiskSpace.usableBytes(directory);
  }

  @Override
  public String describe(String name) {
    return directory.resolve(name).toString();
  }

  @Override
  public Encryption encryption() {
    return encryption;
  }

  private record ChannelFile(FileChannel channel) implements DiskFile {
    @Override
    public long size() throws IOException {
      return channel.size();
    }

    @Override
    public int read(ByteBuffer destination, long position) throws IOException {
      int total = 0;
      while (destination.hasRemaining()) {
        int n = channel.read(destination, position + total);
        if (n < 0) {
          break;
        }
        total += n;
      }
      return total;
    }

    @Override
    public void write(ByteBuffer source, long position) throws IOException {
      long offset = position;
      while (source.hasRemaining()) {
        offset += channel.write(source, offset);
      }
    }

    @Override
    public void force() throws IOException {
      channel.force(false);
    }

    @Override
    public void close() throws IOException {
      channel.close();
    }
  }
}
