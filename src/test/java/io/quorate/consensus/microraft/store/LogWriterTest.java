package io.quorate.consensus.microraft.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.microraft.node.RaftExecutor;
import io.quorate.consensus.wal.FileDisk;
import io.quorate.consensus.wal.LogMetrics;
import io.quorate.consensus.wal.WriteAheadLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogWriterTest {
  private static final long FSYNC_NANOS = 3_000_000;

  private final ArrayDeque<Runnable> raftTasks = new ArrayDeque<>();
  private final ArrayDeque<Runnable> walTasks = new ArrayDeque<>();
  private final List<Long> locations = new ArrayList<>();
  private final List<Long> notified = new ArrayList<>();
  private int fsyncs;
  private long nowNanos;
  private long fsyncNanos = FSYNC_NANOS;
  private LogWriter writer;

  @BeforeEach
  void open(@TempDir Path directory) throws IOException {
    var metrics =
        new LogMetrics() {
          @Override
          public void recordFsync(long nanos) {
            fsyncs++;
            nowNanos += fsyncNanos;
          }
        };
    var options = new WriteAheadLog.Options(1 << 20, 0, 0);
    writer =
        new LogWriter(
            WriteAheadLog.open(new FileDisk(directory), options, Runnable::run, metrics),
            failure -> {
              throw new AssertionError(failure);
            });
    writer.syncInBackground(
        walTasks::add, new QueuedRaftThread(), () -> notified.add(writer.durableIndex()));
  }

  @AfterEach
  void close() throws IOException {
    writer.close(false);
  }

  @Test
  void queuedEntriesShareOneFsync() throws IOException {
    append(1, 10);
    append(2, 10);
    run(raftTasks);
    append(3, 10);
    assertThat(writer.lastIndex()).isEqualTo(3);
    assertThat(writer.durableIndex()).isZero();

    runAll();

    assertThat(fsyncs).isEqualTo(1);
    assertThat(notified).containsExactly(3L);
    assertThat(writer.read(locations.get(1), 2)).hasSize(10);
  }

  @Test
  void appendBlocksWhenTooMuchWaitsForTheDisk() throws IOException {
    int entries = (int) (LogWriter.MAX_UNSYNCED_BYTES >> 20);
    for (int index = 1; index < entries; index++) {
      append(index, 1 << 20);
    }
    assertThat(writer.durableIndex()).isZero();

    append(entries, 1 << 20);

    assertThat(writer.durableIndex()).isEqualTo(entries);
    runAll();
    assertThat(notified).containsExactly((long) entries);
  }

  @Test
  void syncPostponedByAReadStillHappens() throws IOException {
    append(1, 10);
    runAll();
    append(2, 10);
    run(raftTasks);

    writer.read(locations.getFirst(), 1);
    run(walTasks);
    assertThat(fsyncs).isEqualTo(1);

    runAll();
    assertThat(notified).containsExactly(1L, 2L);
  }

  @Test
  void latencyEstimateIgnoresAnOutlier() throws IOException {
    for (int index = 1; index <= 100; index++) {
      fsyncNanos = index == 99 ? 100 * FSYNC_NANOS : FSYNC_NANOS;
      append(index, 10);
      runAll();
    }

    assertThat(writer.syncLatencyNanos()).isEqualTo(FSYNC_NANOS);
  }

  @Test
  void latencyEstimateStaysNearTheMinimumWhenMostSyncsWaitForTheCpu() throws IOException {
    for (int index = 1; index <= 199; index++) {
      fsyncNanos = index % 20 == 0 ? FSYNC_NANOS : 5 * FSYNC_NANOS;
      append(index, 10);
      runAll();
    }

    assertThat(writer.syncLatencyNanos()).isBetween(FSYNC_NANOS, 2 * FSYNC_NANOS);
  }

  private void append(long index, int bytes) throws IOException {
    writer.append(index, 1, new byte[bytes], locations::add);
  }

  private void runAll() {
    while (!raftTasks.isEmpty() || !walTasks.isEmpty()) {
      run(raftTasks);
      run(walTasks);
    }
  }

  private static void run(ArrayDeque<Runnable> tasks) {
    for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
      task.run();
    }
  }

  private final class QueuedRaftThread implements RaftExecutor {
    @Override
    public void execute(Runnable task) {
      raftTasks.add(task);
    }

    @Override
    public void schedule(Runnable task, long delayNanos) {
      throw new UnsupportedOperationException();
    }

    @Override
    public long nanoTime() {
      return nowNanos;
    }

    @Override
    public boolean isCurrent() {
      return true;
    }

    @Override
    public void halt() {}
  }
}
