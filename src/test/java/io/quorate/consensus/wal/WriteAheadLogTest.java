package io.quorate.consensus.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class WriteAheadLogTest extends WriteAheadLogTestBase {
  @Test
  void flushedEntriesSurviveCrash() throws IOException {
    WriteAheadLog log = open();
    append(log, 1, 100);
    log.flush();

    List<LogRecord> found = recovered(open(), 0);

    assertThat(found).hasSize(100);
    assertThat(found.get(99).index()).isEqualTo(100);
    assertThat(found.get(41).payload()).isEqualTo(payload(42, 42));
    assertThat(segments()).hasSizeGreaterThan(1);
  }

  @Test
  void randomAppendsTruncationsResetsAndRestartsMatchModel() throws IOException {
    long seed = Long.getLong("quorate.seed", System.nanoTime());
    Random random = new Random(seed);
    List<LogRecord> model = new ArrayList<>();
    long last = 0;
    long base = 0;
    WriteAheadLog log = open();
    for (int step = 0; step < 3000; step++) {
      switch (random.nextInt(20)) {
        case 0 -> {
          if (last > base) {
            long from = base + 1 + random.nextInt((int) (last - base));
            log.truncateFrom(from);
            model.removeIf(r -> r.index() >= from);
            last = from - 1;
          }
        }
        case 1 -> log.flush();
        case 2 -> {
          if (random.nextInt(10) == 0) {
            last += 1 + random.nextInt(50);
            base = last;
            log.reset(last, 7);
            model.clear();
          }
        }
        case 3 -> {
          if (last > base && random.nextInt(4) == 0) {
            base += random.nextInt((int) (last - base) + 1);
            long until = base;
            log.flush();
            log.discardUntil(until);
            model.removeIf(r -> r.index() <= until);
          }
        }
        case 4 -> {
          if (random.nextBoolean()) {
            log.close();
          } else {
            log.flush();
          }
          log = open();
          List<LogRecord> found = recovered(log, base);
          assertThat(log.lastIndex()).as("seed %d", seed).isEqualTo(last);
          assertSame(found, model, seed);
        }
        case 5 -> {
          if (!model.isEmpty()) {
            LogRecord sample = model.get(random.nextInt(model.size()));
            assertThat(log.read(sample.location(), sample.index()))
                .as("seed %d", seed)
                .isEqualTo(sample.payload());
          }
        }
        default -> {
          last++;
          byte[] payload = payload(last, random.nextInt(900));
          model.add(new LogRecord(last, 7, log.append(last, 7, payload), payload));
        }
      }
    }
  }

  @Test
  void readingCorruptEntryThrows() throws IOException {
    WriteAheadLog log = open();
    long location = log.append(1, 1, payload(1, 100));
    log.append(2, 1, payload(2, 100));
    log.flush();
    try (FileChannel channel = FileChannel.open(segments().get(0), StandardOpenOption.WRITE)) {
      channel.write(ByteBuffer.wrap(new byte[] {1, 2, 3}), (int) location + 60);
    }

    assertThatThrownBy(() -> log.read(location, 1))
        .isInstanceOf(CorruptLogException.class)
        .hasMessageContaining("entry 1");
  }

  @Test
  void recycledSegmentsDoNotResurrectOldRecords() throws IOException {
    WriteAheadLog log = open();
    for (int round = 0; round < 20; round++) {
      append(log, log.lastIndex() + 1, log.lastIndex() + 60);
      log.flush();
      log.discardUntil(log.lastIndex() - 1);
      log = open();
      assertThat(recovered(log, log.lastIndex() - 1)).hasSize(1);
    }
    assertThat(segments()).hasSize(1);
  }

  @Test
  void crashBeforeHeaderOfRecycledSegmentLosesNothing() throws IOException {
    boolean[] killed = {false};
    Disk disk = diskFailingHeaderWrites(killed);
    WriteAheadLog log = WriteAheadLog.open(disk, SMALL, Runnable::run, LogMetrics.NONE);
    append(log, 1, 400);
    log.flush();
    log.discardUntil(399);
    // Zero-filled spares are used before recycled ones.
    append(log, 401, 650);
    log.flush();
    assertThat(Files.list(directory).filter(f -> f.getFileName().toString().startsWith("spare-")))
        .hasSizeGreaterThan(SMALL.spares());
    killed[0] = true;
    long[] durable = {log.lastIndex()};
    assertThatThrownBy(
            () -> {
              while (true) {
                append(log, log.lastIndex() + 1, log.lastIndex() + 1);
                log.flush();
                durable[0] = log.lastIndex();
              }
            })
        .hasMessage("killed");

    WriteAheadLog reopened = open();

    assertThat(reopened.lastIndex()).isGreaterThanOrEqualTo(durable[0]);
    long next = reopened.lastIndex() + 1;
    append(reopened, next, next + 100);
    reopened.flush();
    assertThat(open().lastIndex()).isEqualTo(next + 100);
  }

  /** Returns a disk that fails segment header writes (offset 0) once {@code killed[0]} is set. */
  private Disk diskFailingHeaderWrites(boolean[] killed) throws IOException {
    var real = new FileDisk(directory);
    return (Disk)
        Proxy.newProxyInstance(
            Disk.class.getClassLoader(),
            new Class<?>[] {Disk.class},
            (proxy, method, arguments) -> {
              Object result = method.invoke(real, arguments);
              if (!method.getName().equals("openToAppend")) {
                return result;
              }
              return Proxy.newProxyInstance(
                  Disk.class.getClassLoader(),
                  new Class<?>[] {Disk.DiskFile.class},
                  (file, call, callArguments) -> {
                    if (killed[0]
                        && call.getName().equals("write")
                        && (long) callArguments[1] == 0) {
                      throw new IOException("killed");
                    }
                    return call.invoke(result, callArguments);
                  });
            });
  }

  @Test
  void oversizedRecordGetsItsOwnSegment() throws IOException {
    WriteAheadLog log = open();
    log.append(1, 1, payload(1, 50_000));
    log.append(2, 1, payload(2, 5));
    log.flush();

    List<LogRecord> found = recovered(open(), 0);

    assertThat(found).hasSize(2);
    assertThat(found.get(0).payload()).isEqualTo(payload(1, 50_000));
  }

  @Test
  void atomicFileIsReplacedAndDetectsCorruption() throws IOException {
    AtomicFile file = new AtomicFile(new FileDisk(directory), "term");
    assertThat(file.read()).isEmpty();
    file.write(new byte[] {1, 2, 3});
    file.write(new byte[] {4});
    assertThat(file.read().orElseThrow()).containsExactly(4);

    byte[] bytes = Files.readAllBytes(directory.resolve("term"));
    bytes[12] ^= 1;
    Files.write(directory.resolve("term"), bytes);

    assertThatThrownBy(file::read).isInstanceOf(CorruptLogException.class);
  }

  @Test
  void directoryLockIsExclusive() throws IOException {
    try (DirectoryLock lock = DirectoryLock.acquire(directory)) {
      assertThatThrownBy(() -> DirectoryLock.acquire(directory))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("in use by another process");
    }
    DirectoryLock.acquire(directory).close();
  }

  private static void assertSame(List<LogRecord> found, List<LogRecord> model, long seed) {
    assertThat(found).as("seed %d", seed).hasSameSizeAs(model);
    for (int i = 0; i < model.size(); i++) {
      assertThat(found.get(i).index()).as("seed %d", seed).isEqualTo(model.get(i).index());
      assertThat(found.get(i).location()).as("seed %d", seed).isEqualTo(model.get(i).location());
      assertThat(found.get(i).payload()).as("seed %d", seed).isEqualTo(model.get(i).payload());
    }
  }

  @Test
  void recordIsNotWrittenToASpareFromBeforeTheSegmentSizeWasRaised() throws IOException {
    open().close();
    long raisedBytes = 8 * SMALL.segmentBytes();
    var raised = new WriteAheadLog.Options(raisedBytes, SMALL.spares(), SMALL.reserveBytes());

    try (var log =
        WriteAheadLog.open(new FileDisk(directory), raised, Runnable::run, LogMetrics.NONE)) {
      log.append(1, 1, payload(1, (int) raisedBytes / 2));
    }

    assertThat(segments().getLast()).hasSize(raisedBytes);
  }
}
