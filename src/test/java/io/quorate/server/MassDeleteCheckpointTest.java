package io.quorate.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.FormatLevel;
import io.quorate.state.LeaderStamp;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.apply.StateMachine;
import io.quorate.state.codec.CheckpointCodec;
import io.quorate.state.codec.SnapshotCodec;
import io.quorate.state.history.History;
import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.Txn;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.storage.checkpoint.mvstore.MvCheckpointStore;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The record of one delete can be as large as the data set, so it must never be one array. */
class MassDeleteCheckpointTest {
  private static final List<Integer> VALUE_BYTES = List.of(0, 10, 4_090, 70_000, 530_000);

  private State state = State.initial(ClusterSettings.DEFAULT);

  @ParameterizedTest
  @ValueSource(ints = {5, 20, 50}) // one array; streamed but stored whole; stored in fragments
  void massDeleteSurvivesCheckpointAndSnapshot(int count, @TempDir Path directory)
      throws Exception {
    put(count);
    deleteAll();
    byte[] snapshot = snapshotOf(state);

    SnapshotCodec.verifyChecksum(new ByteArrayInputStream(snapshot));
    assertRestored(SnapshotCodec.read(new ByteArrayInputStream(snapshot)));
    try (var store = MvCheckpointStore.open(directory, MvCheckpointStore.Limits.DEFAULT)) {
      store.disableThrottling();
      RestoredState.bootstrap(store, state);
      assertRestored(RestoredState.load(store).state());
      // Earlier releases read each record as one array.
      assertRestored(CheckpointCodec.read(store.latest().orElseThrow().header(), store::read));
    }
  }

  @Test
  void deleteAndSnapshotDoNotCopyTheDeletedData() throws IOException {
    put(200);
    long dataBytes = state.keys().currentBytes();
    var threads = (com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();

    state = state.withHistory(History.startingAfter(state.zxid()));
    deleteAll();
    SnapshotCodec.write(state, OutputStream.nullOutputStream());

    assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(dataBytes / 2);
  }

  @Test
  void corruptChunkIsDetected() throws IOException {
    put(20);
    deleteAll();
    byte[] snapshot = snapshotOf(state);
    snapshot[1 << 20]++;

    assertThatThrownBy(() -> SnapshotCodec.read(new ByteArrayInputStream(snapshot)))
        .hasMessageContaining("checksum mismatch over");
  }

  private void assertRestored(State restored) throws IOException {
    assertThat(Arrays.mismatch(snapshotOf(restored), snapshotOf(state))).isEqualTo(-1);
    assertThat(restored.keys().historyPadding()).isEqualTo(state.keys().historyPadding());
    assertThat(restored.history().weightBytes()).isEqualTo(state.history().weightBytes());
  }

  private static byte[] snapshotOf(State state) throws IOException {
    var out = new ByteArrayOutputStream();
    SnapshotCodec.write(state, out);
    return out.toByteArray();
  }

  private void put(int count) {
    apply(new Command.RaiseLevel(FormatLevel.KEY_STEPS));
    for (int i = 0; i < count; i++) {
      var value = new byte[VALUE_BYTES.get(i % VALUE_BYTES.size())];
      new Random(i).nextBytes(value);
      apply(Txn.Put.of(Bytes.utf8("job/" + i), Bytes.wrap(value)));
      apply(
          new Command.Put(
              ZPath.of("/job/" + i),
              Bytes.wrap(value),
              null,
              Precondition.NONE,
              Acl.OPEN,
              Lifetime.PERSISTENT,
              Command.Parents.CREATED));
    }
  }

  private void deleteAll() {
    apply(new Txn.DeleteRange(KeyRange.ALL, Txn.Previous.OMIT));
    apply(new Command.DeleteTree(ZPath.of("/job"), Precondition.NONE));
  }

  private void apply(Txn.Op op) {
    apply(new Command.OfKeys(new KeyCommand.Transact(Txn.of(op))));
  }

  private void apply(Command command) {
    state =
        StateMachine.apply(
                state, Submission.of(Submission.Author.CLUSTER, command), new LeaderStamp(1))
            .state();
  }
}
