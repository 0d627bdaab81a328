package io.quorate.consensus.microraft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.microraft.RaftEndpoint;
import io.microraft.RaftRole;
import io.microraft.impl.state.RaftState;
import io.microraft.model.impl.DefaultRaftModelFactory;
import io.microraft.model.impl.log.DefaultLogEntryOrBuilder;
import io.microraft.model.impl.log.DefaultRaftGroupMembersViewOrBuilder;
import io.microraft.model.impl.persistence.DefaultRaftTermPersistentStateOrBuilder;
import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import io.quorate.consensus.LogConsumer.RestorePoint;
import io.quorate.consensus.ReplicatorStartupException;
import io.quorate.consensus.microraft.frame.LogOperation;
import io.quorate.consensus.microraft.frame.OperationCodec;
import io.quorate.consensus.microraft.frame.PeerEndpoint;
import io.quorate.consensus.microraft.frame.SnapshotMetadata;
import io.quorate.consensus.microraft.node.MemberIdentity;
import io.quorate.consensus.microraft.node.RaftAssertions;
import io.quorate.consensus.microraft.node.TestContext;
import io.quorate.consensus.microraft.store.DiskRaftStore;
import io.quorate.consensus.microraft.store.RestoredLog;
import io.quorate.consensus.microraft.store.SnapshotFiles;
import io.quorate.consensus.wal.LogMetrics;
import io.quorate.consensus.wal.WriteAheadLog;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Tests startup recovery from a checkpoint and the log entries that follow it. */
class RestoredLogTest {
  private final TestContext context = new TestContext();
  private final SimDisk disk = new SimDisk(new Random(1), nanos -> {});
  private final SnapshotFiles files =
      SnapshotFiles.create(disk, context.thread, Runnable::run, context::send, failure -> {});
  private final SnapshotScheduler snapshots =
      new SnapshotScheduler(
          context, files, new RaftAssertions(context, failure -> {}), () -> false, () -> {});

  private DiskRaftStore open() throws IOException {
    DiskRaftStore store =
        new DiskRaftStore(
            disk,
            new WriteAheadLog.Options(4096, 0, 0),
            Runnable::run,
            LogMetrics.NONE,
            context.identity,
            snapshots,
            failure -> {
              throw new AssertionError(failure);
            });
    snapshots.setStore(store);
    return store;
  }

  private void write(DiskRaftStore store, long from, long to, int term) {
    store.persistAndFlushTerm(
        new DefaultRaftTermPersistentStateOrBuilder().setTerm(term).setVotedFor(null).build());
    for (long index = from; index <= to; index++) {
      LogEntry entry =
          new DefaultLogEntryOrBuilder()
              .setIndex(index)
              .setTerm(term)
              .setOperation(new LogOperation.Entry(1, new byte[10]))
              .build();
      store.persistLogEntries(List.of(entry));
    }
    store.flush();
  }

  private static RestorePoint checkpointAt(long index, int term) throws IOException {
    byte[] meta =
        OperationCodec.toBytes(
            out -> {
              out.writeByte(1);
              out.writeInt(term);
              out.writeLong(0);
              out.writeByte(0);
              out.writeByte(0);
            });
    return new RestorePoint(index, meta);
  }

  @Test
  void restoresEntriesAfterCheckpoint() throws IOException {
    write(open(), 1, 10, 3);

    RestoredLog restored = RestoredLog.read(checkpointAt(7, 3), open(), files, context.logConsumer);

    assertThat(restored.index()).isEqualTo(7);
    assertThat(restored.term()).isEqualTo(3);
    assertThat(restored.entries()).extracting(LogEntry::getIndex).containsExactly(8L, 9L, 10L);
  }

  @Test
  void gapAfterCheckpointFailsStartup() throws IOException {
    DiskRaftStore store = open();
    write(store, 1, 10, 3);
    store.log().reset(20, 3);
    write(store, 21, 25, 3);

    assertThatThrownBy(
            () -> RestoredLog.read(checkpointAt(7, 3), open(), files, context.logConsumer))
        .isInstanceOf(ReplicatorStartupException.class)
        .hasMessageContaining("entries in between are lost");
  }

  /** The checkpoint was deleted, and the log has no entries after the checkpoint's index. */
  @Test
  void missingCheckpointFailsStartup() throws IOException {
    DiskRaftStore store = open();
    write(store, 1, 3, 3);
    store.log().reset(20, 3);
    store.flush();

    assertThatThrownBy(
            () -> RestoredLog.read(RestorePoint.NONE, open(), files, context.logConsumer))
        .isInstanceOf(ReplicatorStartupException.class)
        .hasMessageContaining("entries in between are lost");
  }

  /** Terms never decrease along a log, so these entries belong to a different history. */
  @Test
  void dropsEntriesWithLowerTermThanCheckpoint() throws IOException {
    write(open(), 1, 10, 3);

    RestoredLog restored = RestoredLog.read(checkpointAt(7, 4), open(), files, context.logConsumer);

    assertThat(restored.entries()).isEmpty();
  }

  /**
   * The member crashed while installing that snapshot, before it persisted its promotion to voter.
   */
  @Test
  void learnerPromotedBySnapshotRestartsAsVoter() throws IOException {
    List<RaftEndpoint> initialVoters = List.of(new PeerEndpoint(2, 22, ""));
    List<RaftEndpoint> currentVoters = List.of(initialVoters.getFirst(), context.identity.self());
    MemberIdentity learner =
        new MemberIdentity(context.identity.self(), "", false, view(0, initialVoters));
    byte[] meta = new SnapshotMetadata(3, view(5, currentVoters)).encode();
    DiskRaftStore store = open();

    RestoredLog restored =
        RestoredLog.read(new RestorePoint(7, meta), store, files, context.logConsumer);
    RaftState state =
        RaftState.restore(
            "", restored.toRaftState(learner, store), 100, store, new DefaultRaftModelFactory());

    assertThat(state.role()).isEqualTo(RaftRole.FOLLOWER);
  }

  private static RaftGroupMembersView view(long index, List<RaftEndpoint> voters) {
    return new DefaultRaftGroupMembersViewOrBuilder()
        .setLogIndex(index)
        .setMembers(voters)
        .setVotingMembers(voters)
        .build();
  }

  @Test
  void checkpointBacklogStaysFullUntilCheckpointIsDurable() throws IOException {
    write(open(), 1, 10, 3);
    assertThat(snapshots.isCheckpointBacklogFull()).isFalse();

    snapshots.addAppliedBytes(4_000);
    assertThat(snapshots.isCheckpointBacklogFull()).isTrue();

    snapshots.recordSnapshot(10);
    assertThat(snapshots.isCheckpointBacklogFull()).as("not durable yet").isTrue();
    snapshots.markCheckpointDurable(10);
    assertThat(snapshots.isCheckpointBacklogFull()).isFalse();
  }
}
