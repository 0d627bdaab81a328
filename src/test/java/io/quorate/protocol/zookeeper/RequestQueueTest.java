package io.quorate.protocol.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import io.quorate.protocol.zookeeper.jute.OpCode;
import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import io.quorate.testing.Waits;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Tests the ordering of one connection's requests, without a socket. */
class RequestQueueTest {
  private static final ZPath PATH = ZPath.of("/a");

  private final List<String> submitted = new ArrayList<>();
  private State published = stateAt(10);
  private State fired = stateAt(10);

  private final RequestQueue queue =
      new RequestQueue(
          new RequestQueue.Backend() {
            @Override
            public void submit(PendingRequest pending, Command command, boolean afterReads) {
              submitted.add(pending.xid + (afterReads ? " afterReads" : ""));
            }

            @Override
            public void sync(PendingRequest pending) {
              submitted.add(pending.xid + " sync");
            }

            @Override
            public State publishedState() {
              return published;
            }

            @Override
            public State firedState() {
              return fired;
            }
          });

  @Test
  void writeIsSubmittedImmediatelyButInvisibleToEarlierRead() {
    PendingRequest read = add(2, new Request.GetData(PATH, false));
    add(3, write());
    published = stateAt(11); // includes the write

    assertThat(submitted).containsExactly("3 afterReads");
    assertThat(queue.head()).isSameAs(read);
    assertThat(queue.stateFor(read).zxid()).isEqualTo(10);
  }

  @Test
  void readSeesPrecedingWrite() {
    add(1, write());
    PendingRequest read = add(2, new Request.GetData(PATH, false));
    add(3, write());
    published = stateAt(12);

    queue.onWriteApplied(stateAt(11));
    queue.removeHead();

    assertThat(queue.stateFor(read).zxid()).isEqualTo(11);
  }

  @Test
  void writesWaitForReplyToEarlierWatchRequest() {
    add(1, new Request.GetData(PATH, true));
    add(2, write());
    add(3, new Request.Sync("/"));
    add(4, write());
    assertThat(submitted).containsExactly("3 sync");

    queue.removeHead();
    assertThat(submitted).containsExactly("3 sync", "2 afterReads");

    queue.removeHead();
    queue.removeHead();
    assertThat(submitted).containsExactly("3 sync", "2 afterReads", "4 afterReads");
  }

  @Test
  void pipelinedSyncsOverlapAndTheirReadsSeeTheSyncedState() {
    add(1, new Request.Sync("/"));
    add(2, new Request.Sync("/"));
    PendingRequest read = add(3, new Request.GetData(PATH, false));
    add(4, write());
    assertThat(submitted).containsExactly("1 sync", "2 sync");

    queue.removeHead();
    published = stateAt(11); // the second sync's read index
    queue.removeHead();
    published = stateAt(12); // includes the write

    assertThat(submitted).containsExactly("1 sync", "2 sync", "4 afterReads");
    assertThat(queue.stateFor(read).zxid()).isEqualTo(11);
  }

  @Test
  void replyIsNeverOlderThanDeliveredEvent() {
    PendingRequest read = add(1, new Request.GetData(PATH, false));
    fired = stateAt(11);

    queue.recordSeenZxid(11);
    assertThat(queue.stateFor(read).zxid()).isEqualTo(11);

    published = stateAt(12);
    assertThat(queue.stateFor(read).zxid()).isEqualTo(12);
  }

  @Test
  void pingOnlyClientRetainsNoOldState() throws Exception {
    add(1, write());
    var oldState = new WeakReference<>(State.initial(ClusterSettings.DEFAULT));
    queue.onWriteApplied(Objects.requireNonNull(oldState.get()));
    queue.removeHead();

    queue.stateFor(add(2, new Request.Ping()));
    queue.removeHead();

    await()
        .pollInterval(Waits.SLOW_POLL)
        .until(
            () -> {
              System.gc();
              return oldState.get() == null;
            });
  }

  private PendingRequest add(int xid, Request request) {
    var pending = new PendingRequest(xid, request, 10, 0, List.of(), 0);
    queue.add(pending);
    return pending;
  }

  private static Request write() {
    return new Request.Write(
        OpCode.SET_DATA, new Command.SetData(PATH, Bytes.EMPTY, null, Precondition.NONE));
  }

  private static State stateAt(long zxid) {
    State state = mock(State.class);
    when(state.zxid()).thenReturn(zxid);
    return state;
  }
}
