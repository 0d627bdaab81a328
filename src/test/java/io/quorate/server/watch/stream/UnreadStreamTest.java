package io.quorate.server.watch.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.server.history.PinnedStates;
import io.quorate.server.overload.ClientMemory.Kind;
import io.quorate.server.overload.RequestClass;
import io.quorate.server.watch.WatchTable.Scope;
import io.quorate.server.watch.stream.ZnodeWatchStream.Reader;
import io.quorate.server.watch.stream.ZnodeWatchStream.WatchSpec;
import io.quorate.state.Command;
import io.quorate.state.Precondition;
import io.quorate.state.history.EventPosition;
import io.quorate.state.history.TreeEvent;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.ZnodeTree;
import io.quorate.testing.ClientMemories;
import io.quorate.testing.TestServer;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests how much memory a stream retains when its client stops reading and the data is overwritten.
 */
class UnreadStreamTest {
  private static final int NODES = 20;
  private static final int VALUE_BYTES = 100_000;
  private static final String ADDRESS = "10.0.0.1";

  /** The charge for one event: 3 copies of its value, rounded up to 64 KB. */
  private static final long EVENT_BYTES = 320 << 10;

  private TestServer member;

  @BeforeEach
  void start() {
    member = TestServer.start();
    rewrite("/n");
  }

  @AfterEach
  void stop() {
    member.close();
  }

  @Test
  void unreadSnapshotUnpinsItsStateAndResumesFromHistory() throws Exception {
    var states =
        new PinnedStates(
            member.coordinator()::state, ClientMemories.withPayloadLimit(20 * VALUE_BYTES));
    var sources =
        new ZnodeWatchStream.Sources(member.watches(), states, member.server.clientMemory());
    var client = new Client();
    var oldTree = new WeakReference<ZnodeTree>(member.coordinator().state().tree());
    client.run(open(sources, new WatchSpec(ZPath.ROOT, Scope.SUBTREE, null, true), client));
    client.firstEvent.await();

    rewrite("/n");
    states.sweep();

    assertThat(states.count()).isZero();
    await()
        .atMost(20, TimeUnit.SECONDS)
        .until(
            () -> {
              System.gc();
              return oldTree.get() == null;
            });
    client.resumeReading.countDown();
    client.finished.get(20, TimeUnit.SECONDS);
    EventPosition resume = client.resumePositions.get(0);
    var resumed = new Client();
    resumed.resumeReading.countDown();
    var stream = open(sources, new WatchSpec(ZPath.ROOT, Scope.SUBTREE, resume, false), resumed);
    resumed.run(stream);
    stream.whenCaughtUp().get(20, TimeUnit.SECONDS);
    stream.close();
    var initial = new ArrayList<>(client.initial);
    initial.addAll(resumed.initial);
    assertThat(initial).doesNotHaveDuplicates().hasSizeGreaterThan(NODES);
    assertThat(resumed.changed).hasSize(NODES);
  }

  @Test
  void evictionOfAResumedSnapshotKeepsTheClientsPosition() throws Exception {
    var states =
        new PinnedStates(
            member.coordinator()::state, ClientMemories.withPayloadLimit(20 * VALUE_BYTES));
    var sources =
        new ZnodeWatchStream.Sources(member.watches(), states, member.server.clientMemory());
    var client = new Client();
    client.resumeReading.countDown();
    var first = open(sources, new WatchSpec(ZPath.ROOT, Scope.SUBTREE, null, true), client);
    while (client.initial.isEmpty() && first.step()) {}
    first.close();
    first.run();
    EventPosition since = client.initial.getLast();
    var resumed = open(sources, new WatchSpec(ZPath.ROOT, Scope.SUBTREE, since, true), client);
    resumed.step();

    rewrite("/n");
    states.sweep();

    assertThat(resumed.step()).isFalse();
    assertThat(client.resumePositions).containsExactly(since);
  }

  @Test
  void clientAtItsShareGetsOneMoreBatchFromTheHistory() throws Exception {
    var budget = ClientMemories.withShare(10L * VALUE_BYTES);
    var sources =
        new ZnodeWatchStream.Sources(member.watches(), member.server.pinnedStates(), budget);
    var spec = new WatchSpec(ZPath.ROOT, Scope.SUBTREE, null, false);
    var stalled = new Client();
    var waiting = new Client();
    waiting.resumeReading.countDown();
    ZnodeWatchStream first = open(sources, spec, stalled);
    ZnodeWatchStream second = open(sources, spec, waiting);
    budget.open(ADDRESS, Kind.EVENTS).charge(3 * EVENT_BYTES);
    rewrite("/n");

    stalled.run(first);
    stalled.firstEvent.await();
    while (second.tryPrepareStep() && second.step()) {}

    // A batch holds the event that is being written, and the next one.
    assertThat(budget.memory().usedBytes(Kind.EVENTS)).isEqualTo(5 * EVENT_BYTES);
    assertThat(waiting.changed).isEmpty();
    stalled.close();
    stalled.resumeReading.countDown();
    stalled.finished.get(20, TimeUnit.SECONDS);
    assertThat(second.tryPrepareStep()).isTrue();
  }

  @RepeatedTest(5) // Repeated because streams of one client can race and block each other.
  @Tag("campaign")
  void unreadEventsStayWithinTheDeliveryLimit() throws Exception {
    var budget = ClientMemories.withShare(10L * VALUE_BYTES);
    var sources =
        new ZnodeWatchStream.Sources(member.watches(), member.server.pinnedStates(), budget);
    var unread = new ArrayList<Client>();
    for (int i = 0; i < 10; i++) {
      var client = new Client();
      unread.add(client);
      ZnodeWatchStream stream =
          open(sources, new WatchSpec(ZPath.ROOT, Scope.SUBTREE, null, false), client);
      client.run(stream);
      stream.whenCaughtUp().get(20, TimeUnit.SECONDS);
    }

    for (int round = 0; round < 3; round++) {
      rewrite("/n");
    }

    assertThat(budget.usedBytes()).isPositive();
    assertThat(budget.memory().freePayloadBytes(RequestClass.DELIVERY, false)).isNotNegative();
    for (Client client : unread) {
      client.resumeReading.countDown();
    }
    for (Client client : unread) {
      await().atMost(20, TimeUnit.SECONDS).until(() -> client.changed.size() == 3 * NODES);
      assertThat(client.changed).isSorted().doesNotHaveDuplicates();
      client.close();
      client.finished.get(20, TimeUnit.SECONDS);
    }
    assertThat(budget.usedBytes()).isZero();
  }

  private static ZnodeWatchStream open(
      ZnodeWatchStream.Sources sources, WatchSpec spec, Client client) {
    return ZnodeWatchStream.open(sources, spec, new Reader(List.of(), ADDRESS), client)
        .orElseThrow();
  }

  private void rewrite(String prefix) {
    for (int i = 0; i < NODES; i++) {
      member.submit(
          new Command.Put(
              ZPath.of(prefix + i),
              Bytes.wrap(new byte[VALUE_BYTES]),
              null,
              Precondition.NONE,
              Acl.OPEN,
              Lifetime.PERSISTENT,
              Command.Parents.REQUIRED));
    }
  }

  /** A sink that blocks on its first event until {@link #resumeReading} is released. */
  private static final class Client implements ZnodeWatchStream.Sink {
    final CountDownLatch firstEvent = new CountDownLatch(1);
    final CountDownLatch resumeReading = new CountDownLatch(1);
    final List<EventPosition> initial = java.util.Collections.synchronizedList(new ArrayList<>());
    final List<EventPosition> changed = java.util.Collections.synchronizedList(new ArrayList<>());
    final List<EventPosition> resumePositions = new ArrayList<>();
    final CompletableFuture<Void> finished = new CompletableFuture<>();
    private @Nullable ZnodeWatchStream stream;

    void run(ZnodeWatchStream opened) {
      stream = opened;
      Thread.ofVirtual()
          .start(
              () -> {
                try {
                  opened.run();
                  finished.complete(null);
                } catch (IOException | InterruptedException e) {
                  finished.completeExceptionally(e);
                }
              });
    }

    void close() {
      if (stream != null) {
        stream.close();
      }
    }

    @Override
    public void onStart(long zxid) {}

    @Override
    public void onEvent(TreeEvent event, boolean isInitial) {
      firstEvent.countDown();
      try {
        resumeReading.await();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      if (isInitial) {
        initial.add(event.position());
      } else if (event.kind() == TreeEvent.Kind.CHANGED) {
        changed.add(event.position());
      }
    }

    @Override
    public void onBookmark(EventPosition position) {}

    @Override
    public void onLagged(EventPosition sent, EventPosition resume) {
      resumePositions.add(resume);
    }

    @Override
    public void flush() {}
  }
}
