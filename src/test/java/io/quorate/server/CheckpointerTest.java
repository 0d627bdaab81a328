package io.quorate.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.consensus.LogConsumer.RestorePoint;
import io.quorate.server.env.Environment;
import io.quorate.server.monitoring.ServerMetrics;
import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.FormatLevel;
import io.quorate.state.LeaderStamp;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.apply.StateMachine;
import io.quorate.state.apply.States;
import io.quorate.state.codec.CheckpointCodec;
import io.quorate.state.history.History;
import io.quorate.state.rules.Glob;
import io.quorate.state.rules.Rule;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.storage.checkpoint.CheckpointFailedException;
import io.quorate.storage.checkpoint.CheckpointStore;
import io.quorate.storage.checkpoint.mvstore.MvCheckpointStore;
import io.quorate.testing.InMemoryCheckpointStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CheckpointerTest {
  private static final ClusterSettings LIMITS =
      new ClusterSettings(1 << 20, 1_000, 4 << 20, 1, 1, 1, 1, 1, 1, false);

  private static final int MAX_DELETED_BYTES = 100;

  private State state = State.initial(LIMITS);

  /**
   * History entries that are evicted before they are written are missing from the checkpoint. That
   * is harmless, because replaying the log after the checkpoint would evict them again.
   */
  @ParameterizedTest
  @CsvSource({"0, 0", "0, 40", "300, 0", "300, 40", "5000, 0"})
  void historyEvictedDuringCheckpointMatchesAfterReplay(int writesBefore, int writesPerBlock)
      throws Exception {
    write(1_000);
    State requested = state;
    write(writesBefore);
    var store = new InterceptingStore(() -> write(writesPerBlock));
    var durable = new CompletableFuture<Long>();
    try (var checkpointer = newCheckpointer(store)) {
      checkpointer.setDurableListener(durable::complete);
      checkpointer.requestCheckpoint(requested, 7, new byte[0]);
      assertThat(durable.get(20, TimeUnit.SECONDS)).isEqualTo(7);
    }
    State live = state;

    state = RestoredState.load(store).state();

    assertThat(state.zxid()).isEqualTo(requested.zxid());
    assertThat(state.tree().digest()).isEqualTo(requested.tree().digest());
    if (writesBefore + writesPerBlock == 0) {
      assertThat(describe(state.history())).isEqualTo(describe(requested.history()));
    }
    if (live.history().retainedAfter() < requested.zxid()) {
      assertThat(state.history().size())
          .as("entries that were not evicted are restored")
          .isPositive();
    }
    write((int) (live.zxid() - requested.zxid()));
    assertThat(state.history().retainedAfter()).isEqualTo(live.history().retainedAfter());
    assertThat(describe(state.history())).isEqualTo(describe(live.history()));
  }

  @Test
  void laterCheckpointContainsHistoryThatEarlierOneTruncated() throws Exception {
    write(1_000);
    var store = new InterceptingStore(() -> write(60));
    var durable = new ArrayBlockingQueue<Long>(2);
    try (var checkpointer = newCheckpointer(store)) {
      checkpointer.setDurableListener(durable::add);
      for (long index = 1; index <= 4; index++) {
        State requested = state;
        checkpointer.requestCheckpoint(requested, index, new byte[0]);
        assertThat(durable.poll(20, TimeUnit.SECONDS)).isEqualTo(index);
        assertThat(RestoredState.load(store).state().zxid()).isEqualTo(requested.zxid());
      }
      store.beforeHistoryBlock = () -> {};
      checkpointer.requestCheckpoint(state, 5, new byte[0]);
      assertThat(durable.poll(20, TimeUnit.SECONDS)).isEqualTo(5);
    }

    State restored = RestoredState.load(store).state();

    assertThat(describe(restored.history())).isEqualTo(describe(state.history()));
    assertThat(restored.history().retainedAfter()).isEqualTo(state.history().retainedAfter());
  }

  /**
   * The tree of the last checkpoint, which is the base of the next, keeps deleted data in memory.
   */
  @Test
  void largeDeletionForcesFullCheckpoint() throws Exception {
    State empty = state;
    write(1);
    var bases = new ArrayList<CheckpointStore.Base>();
    var store =
        new InMemoryCheckpointStore() {
          @Override
          public synchronized void save(Base base, Function<Edit, Meta> changes) {
            bases.add(base);
            super.save(base, changes);
          }
        };
    var durable = new ArrayBlockingQueue<Long>(3);
    try (var checkpointer = newCheckpointer(store)) {
      checkpointer.setDurableListener(durable::add);
      for (State current : List.of(state, state, empty)) {
        checkpointer.limitRetainedData(current);
        checkpointer.requestCheckpoint(current, 1, new byte[0]);
        assertThat(durable.poll(20, TimeUnit.SECONDS)).isNotNull();
      }
    }

    assertThat(bases)
        .containsExactly(
            CheckpointStore.Base.EMPTY, CheckpointStore.Base.NEWEST, CheckpointStore.Base.EMPTY);
  }

  @Test
  void failedIncrementalCheckpointIsWrittenInFullAtOnce() throws Exception {
    var store =
        new InMemoryCheckpointStore() {
          @Override
          public synchronized void save(Base base, Function<Edit, Meta> changes) {
            if (base == Base.NEWEST) {
              throw new CheckpointFailedException("a page is corrupt", new IOException());
            }
            super.save(base, changes);
          }
        };
    var durable = new ArrayBlockingQueue<Long>(2);

    try (var checkpointer = newCheckpointer(store)) {
      checkpointer.setDurableListener(durable::add);
      for (long index = 1; index <= 2; index++) {
        write(3);
        checkpointer.requestCheckpoint(state, index, new byte[0]);
        assertThat(durable.poll(20, TimeUnit.SECONDS)).isEqualTo(index);
      }
      assertThat(checkpointer.isFailing()).isFalse();
    }

    assertThat(States.describe(RestoredState.load(store).state()))
        .isEqualTo(States.describe(state));
  }

  @Test
  void checkpointThatCompactionFindsCorruptIsReplaced(@TempDir Path directory) throws Exception {
    String cold = "cold value";
    apply(new Command.SetData(ZPath.ROOT, Bytes.utf8(cold.repeat(1_000)), null, Precondition.NONE));
    var limits = new MvCheckpointStore.Limits(Long.MAX_VALUE, 64 << 20);
    RestoredState restored;
    try (var store = MvCheckpointStore.open(directory, limits)) {
      restored = RestoredState.bootstrap(store, state);
      for (int i = 0; i < 8; i++) { // garbage, which makes a compaction due
        store.save(
            CheckpointStore.Base.NEWEST,
            edit -> {
              edit.put("garbage", new byte[1], new byte[1 << 20]);
              return store.latest().orElseThrow();
            });
      }
    }
    Path file = directory.resolve("checkpoint-1.mv");
    Files.writeString(
        file, Files.readString(file, ISO_8859_1).replace(cold, "cold valuf"), ISO_8859_1);
    var durable = new ArrayBlockingQueue<Long>(1);

    try (var store = MvCheckpointStore.open(directory, limits);
        var checkpointer =
            new Checkpointer(
                Environment.SYSTEM, store, restored, ServerMetrics.NONE, Long.MAX_VALUE)) {
      checkpointer.setDurableListener(durable::add);
      checkpointer.requestCheckpoint(state, 2, new byte[0]);
      assertThat(durable.poll(20, TimeUnit.SECONDS)).isEqualTo(2);
      await().until(checkpointer::needsRequest);
      checkpointer.requestCheckpoint(state, 3, new byte[0]);

      assertThat(durable.poll(20, TimeUnit.SECONDS)).isEqualTo(3);
      assertThat(checkpointer.needsRequest()).isFalse();
      assertThat(RestoredState.load(store).state().tree().digest())
          .isEqualTo(state.tree().digest());
    }
  }

  private void apply(Command command) {
    state =
        StateMachine.apply(
                state, Submission.of(Submission.Author.CLUSTER, command), new LeaderStamp(1))
            .state();
  }

  /** Overwritten data counts as retained even though the tree has not shrunk. */
  @Test
  void largeOverwriteReleasesCheckpointBase() throws Exception {
    write(1);
    var durable = new ArrayBlockingQueue<Long>(1);
    try (var checkpointer = newCheckpointer(new InMemoryCheckpointStore())) {
      checkpointer.setDurableListener(durable::add);
      checkpointer.requestCheckpoint(state, 1, new byte[0]);
      assertThat(durable.poll(20, TimeUnit.SECONDS)).isNotNull();
      assertThat(checkpointer.retainedBytes()).isZero();

      write(1);
      var entries = state.history().entries();
      while (entries.nextOffset()) {
        checkpointer.recordChanges(state, List.of(entries.value()), state);
      }

      assertThat(checkpointer.retainedBytes()).isGreaterThan(MAX_DELETED_BYTES);
      checkpointer.limitRetainedData(state);
      assertThat(checkpointer.retainedBytes()).isZero();
    }
  }

  @Test
  void keptVersionCountsAsRetainedOnlyOnceItIsDropped() {
    write(1);
    var keepTwo =
        new Command.SetRules(
            new RuleScope.Subtree(ZPath.ROOT),
            List.of(new Rule(Glob.parse("n"), null, null, false, 2)));
    for (Command command : List.of(new Command.RaiseLevel(FormatLevel.NEWEST), keepTwo)) {
      state =
          StateMachine.apply(
                  state, Submission.of(Submission.Author.CLUSTER, command), new LeaderStamp(1))
              .state();
    }
    var saved = new RestoredState(state, RestorePoint.NONE, true);
    var retainedBytes = new ArrayList<Long>();

    try (var checkpointer =
        new Checkpointer(
            Environment.SYSTEM,
            new InMemoryCheckpointStore(),
            saved,
            ServerMetrics.NONE,
            MAX_DELETED_BYTES)) {
      for (int i = 0; i < 2; i++) {
        State before = state;
        write(1);
        for (var entries = state.history().entries(); entries.nextOffset(); ) {
          if (entries.zxid() == state.zxid()) {
            checkpointer.recordChanges(before, List.of(entries.value()), state);
          }
        }
        retainedBytes.add(checkpointer.retainedBytes());
      }
    }

    assertThat(retainedBytes).containsExactly(0L, 600L);
  }

  /** Applies the writes, retiring each history once its successor exists. */
  private void write(int changes) {
    for (int i = 0; i < changes; i++) {
      History before = state.history();
      state =
          StateMachine.apply(
                  state,
                  Submission.of(
                      Submission.Author.CLUSTER,
                      new Command.Put(
                          ZPath.of("/n"),
                          Bytes.wrap(("data " + state.zxid()).repeat(100).getBytes()),
                          null,
                          Precondition.NONE,
                          Acl.OPEN,
                          Lifetime.PERSISTENT,
                          Command.Parents.REQUIRED)),
                  new LeaderStamp(1))
              .state();
      before.retire(state.history());
    }
  }

  private static List<String> describe(History history) {
    var lines = new ArrayList<String>();
    History.Entries entries = history.entries();
    while (entries.nextOffset()) {
      Znode after = Objects.requireNonNull(entries.value().changes().getFirst().after());
      lines.add(entries.zxid() + " " + after.version() + " " + Objects.hashCode(after.data()));
    }
    return lines;
  }

  private static Checkpointer newCheckpointer(CheckpointStore store) {
    return new Checkpointer(
        Environment.SYSTEM,
        store,
        new RestoredState(State.initial(LIMITS), RestorePoint.NONE, false),
        ServerMetrics.NONE,
        MAX_DELETED_BYTES);
  }

  /** Runs a hook before each history block is written. */
  private static final class InterceptingStore extends InMemoryCheckpointStore {
    private Runnable beforeHistoryBlock;

    InterceptingStore(Runnable meanwhile) {
      this.beforeHistoryBlock = meanwhile;
    }

    @Override
    protected void beforePut(String map) {
      if (map.equals(CheckpointCodec.HISTORY)) {
        beforeHistoryBlock.run();
      }
    }
  }
}
