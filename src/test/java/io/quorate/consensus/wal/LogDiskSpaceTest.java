package io.quorate.consensus.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/**
 * Tests the write-ahead log on a nearly full disk: a small tmpfs if one can be mounted, otherwise a
 * {@link CountingDisk}.
 */
class LogDiskSpaceTest {
  private static final long DISK_BYTES = 4 << 20;
  private static final int SEGMENT_BYTES = 256 * 1024;
  private static final WriteAheadLog.Options OPTIONS =
      new WriteAheadLog.Options(SEGMENT_BYTES, 2, 512 * 1024);

  @TempDir Path directory;

  private boolean mounted;
  private long simulatedUsedBytes;

  @AfterEach
  void unmount() throws Exception {
    if (mounted) {
      run("umount", "-l", directory.toString());
    }
  }

  @Test
  void detectsFullDiskEarlyAndRecoversWhenSpaceIsFreed() throws Exception {
    Disk disk = smallDisk();
    WriteAheadLog log = WriteAheadLog.open(disk, OPTIONS, Runnable::run, LogMetrics.NONE);
    log.checkDiskSpace();
    assertThat(log.hasReserve()).isTrue();

    fill(disk);
    log.checkDiskSpace();
    assertThat(log.hasReserve()).isFalse();
    assertThat(log.freeBytes()).isLessThan(OPTIONS.reserveBytes());

    // The preallocated spare segments still accept essential writes.
    int written = 0;
    for (; written < 2 * SEGMENT_BYTES; written += 1000) {
      log.append(log.lastIndex() + 1, 1, new byte[900]);
      log.flush();
    }
    assertThat(log.hasReserve()).isFalse();

    disk.delete("filler");
    log.checkDiskSpace();
    assertThat(log.hasReserve()).isTrue();
    for (int i = 0; i < 1000; i++) {
      log.append(log.lastIndex() + 1, 1, new byte[900]);
    }
    log.flush();
    long last = log.lastIndex();
    assertThat(recovered(disk)).hasSize((int) last);
  }

  @Test
  void logFailsPermanentlyWhenSpareSegmentsRunOut() throws Exception {
    Disk disk = smallDisk();
    WriteAheadLog log = WriteAheadLog.open(disk, OPTIONS, Runnable::run, LogMetrics.NONE);
    fill(disk);

    assertThatThrownBy(
            () -> {
              for (int i = 0; i < 10_000; i++) {
                log.append(log.lastIndex() + 1, 1, new byte[900]);
                log.flush();
              }
            })
        .isInstanceOf(IOException.class);
    disk.delete("filler");

    assertThatThrownBy(() -> log.append(log.lastIndex() + 1, 1, new byte[10]))
        .hasMessageContaining("failed before");
    long last = log.lastIndex();
    assertThat(recovered(disk)).hasSize((int) last);
  }

  @Test
  void reservesSpaceForNextCheckpoint() throws Exception {
    long checkpointBytes = DISK_BYTES / 2;
    Disk disk = smallDisk();
    WriteAheadLog log = WriteAheadLog.open(disk, OPTIONS, Runnable::run, LogMetrics.NONE);
    log.reserveForCheckpoint(checkpointBytes);
    log.checkDiskSpace();

    while (log.canAppend()) {
      log.append(log.lastIndex() + 1, 1, new byte[900]);
      log.flush();
    }
    assertThat(log.hasReserve()).isFalse();
    assertThat(log.freeBytes()).isGreaterThanOrEqualTo(checkpointBytes);

    log.reserveForCheckpoint(0); // the checkpoint has been written
    log.checkDiskSpace();
    assertThat(log.canAppend()).isTrue();
  }

  @Test
  void appendsCanBeSuspendedOnlyWhenSpaceIsLow() throws Exception {
    Disk disk = smallDisk();
    WriteAheadLog log = WriteAheadLog.open(disk, OPTIONS, Runnable::run, LogMetrics.NONE);
    log.checkDiskSpace();
    log.setAppendsSuspended(true);
    assertThat(log.canAppend()).as("with free space").isTrue();

    fill(disk);
    log.checkDiskSpace();
    assertThat(log.canAppend()).isFalse();
    log.setAppendsSuspended(false);
    assertThat(log.canAppend()).as("using the spare segments").isTrue();
  }

  @Test
  void rejectsAppendsWhenDirectoryIsMissing() throws Exception {
    Path logDir = directory.resolve("log");
    WriteAheadLog log =
        WriteAheadLog.open(
            new FileDisk(Files.createDirectory(logDir)), OPTIONS, Runnable::run, LogMetrics.NONE);
    log.append(1, 1, new byte[900]);
    log.checkDiskSpace();
    assertThat(log.canAppend()).isTrue();

    Files.move(logDir, directory.resolve("elsewhere"));
    var lines = new ListAppender<ILoggingEvent>();
    lines.start();
    var logger = (Logger) LoggerFactory.getLogger(SegmentPreallocator.class);
    logger.addAppender(lines);
    try {
      log.checkDiskSpace();
      log.checkDiskSpace();
    } finally {
      logger.detachAppender(lines);
    }

    assertThat(lines.list.toString())
        .as("the peers may have lost their directories too")
        .contains("Unless another member still has its data directory, run `quorate backup FILE`");
    assertThat(log.isLogMissing()).isTrue();
    assertThat(log.canAppend()).isFalse();
    assertThat(log.hasReserve()).as("makes a leader transfer leadership").isFalse();
  }

  private static List<LogRecord> recovered(Disk disk) throws IOException {
    return WriteAheadLogTestBase.recovered(
        WriteAheadLog.open(disk, OPTIONS, Runnable::run, LogMetrics.NONE), 0);
  }

  private Disk smallDisk() throws Exception {
    mounted =
        run("mount", "-t", "tmpfs", "-o", "size=" + DISK_BYTES, "tmpfs", directory.toString());
    FileDisk delegate = new FileDisk(directory);
    return mounted ? delegate : new CountingDisk(delegate);
  }

  private static boolean run(String... command) throws Exception {
    try {
      Process process =
          new ProcessBuilder(command)
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .start();
      return process.waitFor(10, TimeUnit.SECONDS) && process.exitValue() == 0;
    } catch (IOException noSuchCommand) {
      return false;
    }
  }

  /** Fills the disk completely. */
  private void fill(Disk disk) throws IOException {
    if (disk instanceof CountingDisk) {
      simulatedUsedBytes = DISK_BYTES;
      return;
    }
    try (OutputStream out = Files.newOutputStream(directory.resolve("filler"))) {
      byte[] block = new byte[4096];
      for (int i = 0; i < DISK_BYTES / block.length; i++) {
        out.write(block);
      }
    } catch (IOException full) {
      assertThat(full).hasMessageContaining("No space left");
    }
  }

  /** Simulates a full disk by counting bytes, for users who cannot mount a tmpfs. */
  private final class CountingDisk implements Disk {
    private final Disk delegate;

    CountingDisk(Disk delegate) {
      this.delegate = delegate;
    }

    @Override
    public List<String> list() throws IOException {
      return delegate.list();
    }

    @Override
    public DiskFile open(String name) throws IOException {
      return new CountingFile(delegate.open(name));
    }

    @Override
    public DiskFile openToAppend(String name) throws IOException {
      return new CountingFile(delegate.openToAppend(name));
    }

    @Override
    public DiskFile create(String name) throws IOException {
      return new CountingFile(delegate.create(name));
    }

    @Override
    public void rename(String from, String to) throws IOException {
      delegate.rename(from, to);
    }

    @Override
    public void delete(String name) throws IOException {
      if (name.equals("filler")) {
        simulatedUsedBytes = 0;
      } else if (delegate.list().contains(name)) {
        try (DiskFile file = delegate.open(name)) {
          simulatedUsedBytes -= Math.min(simulatedUsedBytes, file.size());
        }
        delegate.delete(name);
      }
    }

    @Override
    public void syncDirectory() throws IOException {
      delegate.syncDirectory();
    }

    @Override
    public long usableBytes() {
      return DISK_BYTES - simulatedUsedBytes;
    }

    @Override
    public String describe(String name) {
      return delegate.describe(name);
    }
  }

  private final class CountingFile implements Disk.DiskFile {
    private final Disk.DiskFile delegate;

    CountingFile(Disk.DiskFile delegate) {
      this.delegate = delegate;
    }

    @Override
    public long size() throws IOException {
      return delegate.size();
    }

    @Override
    public int read(ByteBuffer into, long position) throws IOException {
      return delegate.read(into, position);
    }

    @Override
    public void write(ByteBuffer from, long position) throws IOException {
      long growth = Math.max(0, position + from.remaining() - delegate.size());
      if (growth > DISK_BYTES - simulatedUsedBytes) {
        throw new IOException("No space left on device");
      }
      simulatedUsedBytes += growth;
      delegate.write(from, position);
    }

    @Override
    public void force() throws IOException {
      delegate.force();
    }

    @Override
    public void close() throws IOException {
      delegate.close();
    }
  }
}
