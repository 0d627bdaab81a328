package io.quorate.consensus.microraft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.microraft.model.groupop.UpdateRaftGroupMembersOp;
import io.quorate.consensus.microraft.frame.LogOperation;
import io.quorate.consensus.microraft.node.RaftAssertions;
import io.quorate.consensus.microraft.node.TestContext;
import io.quorate.consensus.microraft.store.SnapshotFiles;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class CommitDispatcherTest {
  private final TestContext context = new TestContext();
  private final List<String> events = new ArrayList<>();
  private final SnapshotFiles files =
      SnapshotFiles.create(
          new SimDisk(new Random(1), nanos -> {}),
          context.thread,
          Runnable::run,
          context::send,
          failure -> {});
  private final CommitDispatcher dispatcher =
      new CommitDispatcher(
          context,
          files,
          new SnapshotScheduler(
              context, files, new RaftAssertions(context, failure -> {}), () -> false, () -> {}),
          new CommitDispatcher.Listener() {
            @Override
            public void onTermStarted(int term) {}

            @Override
            public void onDelivering(long index) {}

            @Override
            public void onApplied(long index) {
              events.add("applied " + index);
            }

            @Override
            public void onMembershipChange(UpdateRaftGroupMembersOp change) {}

            @Override
            public void onMembershipMayHaveChanged() {}

            @Override
            public void onFailure(Throwable cause) {
              events.add("failed: " + cause.getMessage());
            }
          });

  @Test
  void appliesEntriesButNotReadIndexQueries() {
    RecordingLogConsumer consumer = new RecordingLogConsumer();
    context.logConsumer = consumer;

    dispatcher.runOperation(5, new LogOperation.Entry(1, "x".getBytes(UTF_8)));
    dispatcher.runOperation(6, LogOperation.ReadIndexQuery.INSTANCE);

    assertThat(consumer.state()).containsExactly("x");
    assertThat(dispatcher.appliedIndex()).isEqualTo(5);
    assertThat(events).containsExactly("applied 5");
  }

  /** MicroRaft would only log the exception and treat the entry as applied. */
  @Test
  void applyFailureStopsMember() {
    context.logConsumer =
        new RecordingLogConsumer() {
          @Override
          public void onCommitted(long index, long stampMs, ByteBuffer entry) {
            throw new IllegalStateException("zxid went backwards");
          }
        };

    assertThatThrownBy(() -> dispatcher.runOperation(5, new LogOperation.Entry(1, new byte[1])))
        .hasMessage("zxid went backwards");

    assertThat(events).containsExactly("failed: zxid went backwards");
    assertThat(dispatcher.appliedIndex()).isZero();
  }
}
