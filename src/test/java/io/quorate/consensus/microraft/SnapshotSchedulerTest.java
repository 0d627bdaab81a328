package io.quorate.consensus.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import io.microraft.model.impl.log.DefaultRaftGroupMembersViewOrBuilder;
import io.quorate.consensus.microraft.frame.PeerEndpoint;
import io.quorate.consensus.microraft.frame.PeerFrame;
import io.quorate.consensus.microraft.frame.SnapshotMetadata;
import io.quorate.consensus.microraft.node.RaftAssertions;
import io.quorate.consensus.microraft.node.TestContext;
import io.quorate.consensus.microraft.store.DiskRaftStore;
import io.quorate.consensus.microraft.store.OutgoingSnapshots;
import io.quorate.consensus.microraft.store.SnapshotFiles;
import io.quorate.consensus.wal.LogMetrics;
import io.quorate.consensus.wal.WriteAheadLog;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

class SnapshotSchedulerTest {
  private final TestContext context = new TestContext();
  private final SimDisk disk = new SimDisk(new Random(1), nanos -> {});
  private final List<String> events = new ArrayList<>();
  private final SnapshotScheduler snapshots =
      new SnapshotScheduler(
          context,
          SnapshotFiles.create(
              disk, context.thread, Runnable::run, context::send, failure -> events.add("failed")),
          new RaftAssertions(context, failure -> events.add("failed")),
          () -> false,
          () -> events.add("proposals resumed"));

  private void open() throws IOException {
    snapshots.setStore(
        new DiskRaftStore(
            disk,
            new WriteAheadLog.Options(4096, 0, 0),
            Runnable::run,
            LogMetrics.NONE,
            context.identity,
            snapshots,
            failure -> events.add("failed")));
  }

  @Test
  void checkpointBacklogStaysFullUntilCheckpointIsDurable() throws IOException {
    open();
    snapshots.addAppliedBytes(100 * 1000); // a checkpoint is due after 1000 bytes
    assertThat(snapshots.isCheckpointBacklogFull()).isTrue();

    snapshots.recordSnapshot(10);
    assertThat(snapshots.isCheckpointBacklogFull()).isTrue();
    snapshots.markCheckpointDurable(10);

    assertThat(snapshots.isCheckpointBacklogFull()).isFalse();
    assertThat(events).containsExactly("proposals resumed");
  }

  @Test
  void failedSnapshotLeavesNoFile() {
    OutgoingSnapshots outgoing =
        SnapshotFiles.create(
                disk, context.thread, Runnable::run, context::send, failure -> events.add("failed"))
            .outgoing();
    var meta =
        new SnapshotMetadata(1, new DefaultRaftGroupMembersViewOrBuilder().setLogIndex(0).build());

    outgoing.create(7, meta, new DiskFullConsumer());

    assertThat(outgoing.has(7)).isFalse();
    assertThat(disk.list()).isEmpty();
  }

  @Test
  void largeSnapshotPinsTheLogWhileThePeerLoadsIt() {
    int bytes = 10_000_000;
    var background = new ArrayDeque<Runnable>();
    var outgoing = new OutgoingSnapshots(disk, context.thread, background::add, (to, frame) -> {});
    var peer = new PeerEndpoint(2, 1, "127.0.0.1:1");
    var meta =
        new SnapshotMetadata(1, new DefaultRaftGroupMembersViewOrBuilder().setLogIndex(0).build());
    outgoing.create(7, meta, new ZeroesConsumer(bytes));
    background.remove().run();
    outgoing.offer(peer, 7, new PeerFrame.SnapshotAck(7, bytes));
    for (int offset = 0; offset <= bytes; offset += bytes / 10) {
      outgoing.onAck(peer, new PeerFrame.SnapshotAck(7, offset));
    }
    long idleNanos = context.nanoTime() + OutgoingSnapshots.IDLE_TIMEOUT_NANOS;

    outgoing.tick(idleNanos + 999_000_000);
    assertThat(outgoing.isServing()).isTrue();
    outgoing.tick(idleNanos + 1_000_000_000);

    assertThat(outgoing.isServing()).isFalse();
    assertThat(disk.list()).as("files before the background task").hasSize(1);
    background.remove().run();
    assertThat(disk.list()).isEmpty();
  }

  private static final class ZeroesConsumer extends RecordingLogConsumer {
    private final int bytes;

    ZeroesConsumer(int bytes) {
      super(new Checkpoint());
      this.bytes = bytes;
    }

    @Override
    public CompletionStage<Snapshot> snapshotAt(long index) {
      return CompletableFuture.completedFuture(
          new Snapshot() {
            @Override
            public void writeTo(OutputStream out) throws IOException {
              out.write(new byte[bytes]);
            }

            @Override
            public void close() {}
          });
    }
  }

  /** Fails partway through writing its snapshot, as on a full disk. */
  private static final class DiskFullConsumer extends RecordingLogConsumer {
    DiskFullConsumer() {
      super(new Checkpoint());
    }

    @Override
    public CompletionStage<Snapshot> snapshotAt(long index) {
      return CompletableFuture.completedFuture(
          new Snapshot() {
            @Override
            public void writeTo(OutputStream out) throws IOException {
              out.write(new byte[1 << 20]);
              throw new IOException("No space left on device");
            }

            @Override
            public void close() {}
          });
    }
  }

  @Test
  void memberOutsideClusterNeedsNoShutdownCheckpoint() {
    var shutdownCheckpoint = new CompletableFuture<Void>();

    snapshots.awaitCheckpoint(shutdownCheckpoint);

    assertThat(shutdownCheckpoint).isCompleted();
  }
}
