package io.quorate.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.quorate.security.auth.CallerView;
import io.quorate.server.env.SystemEnvironment;
import io.quorate.server.limit.HeapSize;
import io.quorate.server.limit.HeapTooSmallException;
import io.quorate.server.limit.HeapUsage;
import io.quorate.server.monitoring.ServerMetrics;
import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.FormatLevel;
import io.quorate.state.Precondition;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.codec.CorruptCheckpointException;
import io.quorate.state.codec.SnapshotCodec;
import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.RevisionRetention;
import io.quorate.state.mvcc.Txn;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.testing.InMemoryCheckpointStore;
import io.quorate.testing.InMemoryReplicator;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A member that takes its heap to be 64 MB, of which the state may use 32 MB. */
class FullHeapTest {
  private static final HeapSize HEAP = new HeapSize(64 << 20, 1 << 20);
  private static final int VALUE_BYTES = 100_000;

  private final InMemoryReplicator replicator = new InMemoryReplicator();
  private final CompletableFuture<Throwable> fatalError = new CompletableFuture<>();
  private final QuorateServer server;
  private final Coordinator coordinator;

  FullHeapTest() throws CorruptCheckpointException {
    var store = new InMemoryCheckpointStore();
    var options =
        new QuorateServer.Options(
            1,
            1,
            ClusterSettings.DEFAULT,
            Duration.ofMinutes(2),
            Duration.ZERO,
            Clock.SYSTEM,
            ServerMetrics.NONE,
            Optional.empty(),
            divergence -> {},
            fatalError::complete);
    server =
        new QuorateServer(
            options, replicator, store, RestoredState.load(store), new SystemEnvironment(HEAP));
    coordinator = server.coordinator();
    server.start();
    await().until(() -> coordinator.state().level() == FormatLevel.NEWEST);
  }

  @AfterEach
  void stop() {
    server.close();
  }

  @Test
  void valuesOfHalfARegionCountAsWholeRegions() {
    for (int i = 0; i < 32; i++) {
      submit(putKey("chart/" + i, 530_000)).join();
    }

    assertThatThrownBy(() -> submit(putKey("chart/last", 530_000)).join())
        .hasMessageContaining("member 1 (budget 32 MB: data 32 MB");
  }

  @Test
  void completedWriteIsNotCountedTwice() {
    for (int i = 0; i < 30; i++) {
      submit(putKey("chart/" + i, 530_000)).join();
    }
    var unblock = new CompletableFuture<Boolean>();
    replicator.blockProposalThread(unblock::join);

    var last = submit(putKey("a", 530_000)).thenCompose(result -> submit(putKey("b", 530_000)));
    unblock.complete(true);

    assertThat(last.join().outcome().isRejection()).isFalse();
  }

  @Test
  void writesInFlightCountAgainstTheBudget() {
    var unblock = new CompletableFuture<Boolean>();
    replicator.blockProposalThread(unblock::join);

    var writes = IntStream.range(0, 40).mapToObj(i -> submit(putKey("k" + i, 530_000))).toList();
    unblock.complete(true);

    assertThat(writes.stream().filter(CompletableFuture::isCompletedExceptionally))
        .hasSizeBetween(7, 8);
  }

  @Test
  void bothHistoriesMakeWayForData() {
    for (int i = 0; i < 100; i++) {
      submitWhenAdmitted(putKey("updated", VALUE_BYTES));
    }

    for (int i = 0; i < 290; i++) {
      submitWhenAdmitted(putZnode("/n" + i));
    }

    assertThat(HeapUsage.of(coordinator.state(), HEAP).historyBytes()).isLessThan(5 << 20);
  }

  @Test
  @Tag("campaign")
  void deletedKeysAreFreedWithoutAZnodeChange() {
    putKeys();
    submit(putZnode("/last")).join();
    var oldKeys = new WeakReference<>(coordinator.state().keys().keys());

    submit(
            new Command.OfKeys(
                new KeyCommand.Transact(
                    Txn.of(new Txn.DeleteRange(KeyRange.ALL, Txn.Previous.OMIT)))))
        .join();

    await()
        .until(
            () -> {
              System.gc();
              return oldKeys.get() == null;
            });
  }

  @Test
  @Tag("campaign")
  void oldStateIsReleasedBeforeASnapshotLoads() throws Exception {
    // The snapshot would undo a later write of the leader's own, and so block all further batches.
    await().until(() -> coordinator.state().settings().revision() > 0);
    replicator.setLeading(false);
    byte[] snapshot = fillAndTakeSnapshot(0);
    server
        .logConsumer()
        .installSnapshot(
            coordinator.appliedIndex(), new byte[] {1}, new ByteArrayInputStream(snapshot));
    await().until(() -> replicator.durableIndex() > 0);
    server.pinnedStates().pin(CallerView.of(coordinator.state(), List.of()));
    var oldTree = new WeakReference<>(coordinator.state().tree());
    var oldKeys = new WeakReference<>(coordinator.state().keys().keys());
    var mayLoad = new CompletableFuture<Boolean>();
    var install =
        new FutureTask<>(
            () -> {
              server
                  .logConsumer()
                  .installSnapshot(
                      coordinator.appliedIndex(), new byte[] {1}, readableAfter(mayLoad, snapshot));
              return true;
            });
    var reader = new FutureTask<>(coordinator::state);

    Thread.ofPlatform().start(install);
    try {
      await()
          .until(
              () -> {
                System.gc();
                return oldTree.get() == null && oldKeys.get() == null;
              });
      Thread readerThread = Thread.ofPlatform().start(reader);
      await().until(() -> readerThread.getState() == Thread.State.WAITING);
      assertThatThrownBy(() -> coordinator.read(new Consistency.Local()).join())
          .hasMessageContaining("loading a snapshot");
      assertThatThrownBy(() -> submit(putZnode("/n")).join())
          .hasMessageContaining("loading a snapshot");
    } finally {
      mayLoad.complete(true);
    }

    assertThat(install.get()).isTrue();
    assertThat(reader.get().keys().keys().size()).isEqualTo(100);
    assertThat(submit(putZnode("/n")).join().state().find(ZPath.of("/n"))).isNotNull();
  }

  @Test
  void snapshotThatCannotFitStopsTheMemberAndNamesTheHeap() throws Exception {
    var snapshot = new ByteArrayInputStream(fillAndTakeSnapshot(512 << 20));

    assertThatThrownBy(() -> server.logConsumer().installSnapshot(1_000, new byte[] {1}, snapshot))
        .hasMessageContaining("-Xmx512m");
    assertThat(fatalError.get()).isInstanceOf(HeapTooSmallException.class);
    assertThatThrownBy(coordinator::state).hasCauseInstanceOf(HeapTooSmallException.class);
  }

  @Test
  void revisionsOutliveTheDefaultRetentionUnlessItIsExplicit() {
    server.setRevisionRetention(RevisionRetention.BY_AGE);
    putKeys();
    await().until(() -> coordinator.state().keys().retention().equals(RevisionRetention.BY_AGE));

    server.setRevisionRetention(RevisionRetention.DEFAULT);
    await().until(() -> coordinator.state().keys().retention().equals(RevisionRetention.DEFAULT));
  }

  private void putKeys() {
    for (int i = 0; i < 100; i++) {
      submit(putKey("k" + i, VALUE_BYTES)).join();
    }
  }

  private byte[] fillAndTakeSnapshot(long requiredHeapBytes) throws IOException {
    putKeys();
    var out = new ByteArrayOutputStream();
    SnapshotCodec.write(coordinator.state(), requiredHeapBytes, out);
    return out.toByteArray();
  }

  private static InputStream readableAfter(CompletableFuture<?> condition, byte[] bytes) {
    return new FilterInputStream(new ByteArrayInputStream(bytes)) {
      @Override
      public int read() throws IOException {
        condition.join();
        return super.read();
      }
    };
  }

  private void submitWhenAdmitted(Command command) {
    if (submit(command).handle((result, failure) -> failure != null).join()) {
      await().ignoreExceptions().untilAsserted(() -> submit(command).join());
    }
  }

  private CompletableFuture<WriteResult> submit(Command command) {
    return coordinator.submit(Submission.of(Author.ANYONE, command));
  }

  private static Command putKey(String key, int bytes) {
    return new Command.OfKeys(
        new KeyCommand.Transact(Txn.of(Txn.Put.of(Bytes.utf8(key), Bytes.wrap(new byte[bytes])))));
  }

  private static Command putZnode(String path) {
    return new Command.Put(
        ZPath.of(path),
        Bytes.wrap(new byte[VALUE_BYTES]),
        null,
        Precondition.NONE,
        Acl.OPEN,
        Lifetime.PERSISTENT,
        Command.Parents.REQUIRED);
  }
}
