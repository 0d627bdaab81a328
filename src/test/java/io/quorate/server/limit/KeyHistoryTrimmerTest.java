package io.quorate.server.limit;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.FormatLevel;
import io.quorate.state.LeaderStamp;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.apply.StateMachine;
import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.Txn;
import io.quorate.state.tree.Bytes;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class KeyHistoryTrimmerTest {
  private static final Command PUT = transact(List.of(Txn.Put.of(Bytes.utf8("new"), Bytes.EMPTY)));

  private State state = State.initial(ClusterSettings.DEFAULT);

  @BeforeEach
  void putKeys() {
    apply(new Command.RaiseLevel(FormatLevel.NEWEST));
    var puts = new ArrayList<Txn.Op>();
    for (int i = 0; i < 5_000; i++) {
      puts.add(Txn.Put.of(Bytes.utf8("job/" + i), Bytes.wrap(new byte[500])));
    }
    apply(transact(puts));
  }

  private void apply(Command command) {
    state =
        StateMachine.apply(state, Submission.of(Author.CLUSTER, command), new LeaderStamp(1))
            .state();
  }

  private static Command transact(List<Txn.Op> ops) {
    return new Command.OfKeys(new KeyCommand.Transact(new Txn(List.of(), ops, List.of())));
  }

  @Test
  void historyIsTrimmedAfterDeleteSoWritesResume() {
    var heap = Heaps.budget(Heaps.usedBytes(state) * 100 / 60, () -> 0);
    var trimmer = new KeyHistoryTrimmer(heap);
    apply(transact(List.of(new Txn.DeleteRange(KeyRange.ALL, Txn.Previous.OMIT))));
    assertThat(heap.hasCapacityFor(PUT, 100, state)).isFalse();

    assertThat(trimmer.maybeTrim(state, 0)).isEmpty();
    assertThat(trimmer.maybeTrim(state, TrimPolicy.GRACE_MS - 1)).isEmpty();
    apply(trimmer.maybeTrim(state, TrimPolicy.GRACE_MS).orElseThrow());

    assertThat(heap.hasCapacityFor(PUT, 100_000, state)).isTrue();
    assertThat(state.keys().revision()).isEqualTo(3);
    assertThat(trimmer.maybeTrim(state, 10 * TrimPolicy.GRACE_MS)).isEmpty();
  }

  @Test
  void historyIsKeptWhileHeapHasCapacity() {
    var trimmer = new KeyHistoryTrimmer(Heaps.budget(Heaps.usedBytes(state) * 3, () -> 0));

    assertThat(trimmer.maybeTrim(state, 0)).isEmpty();
    assertThat(trimmer.maybeTrim(state, TrimPolicy.GRACE_MS)).isEmpty();
  }

  @Test
  void smallHistoryIsKeptWhenLiveKeysFillHeap() {
    apply(PUT);
    apply(new Command.OfKeys(new KeyCommand.Compact(3)));
    var trimmer = new KeyHistoryTrimmer(Heaps.budget(Heaps.usedBytes(state), () -> 0));

    assertThat(trimmer.maybeTrim(state, 0)).isEmpty();
    assertThat(trimmer.maybeTrim(state, TrimPolicy.GRACE_MS)).isEmpty();
  }
}
