package io.quorate.state.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.FormatLevel;
import io.quorate.state.LeaderStamp;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.apply.StateMachine;
import io.quorate.state.apply.States;
import io.quorate.state.mvcc.ApplyContext;
import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.KeyStep;
import io.quorate.state.mvcc.RevisionRetention;
import io.quorate.state.mvcc.Txn;
import io.quorate.state.mvcc.auth.AccountChange;
import io.quorate.state.tree.Bytes;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import org.junit.jupiter.api.Test;

class KeyCheckpointCodecTest {
  private final long seed = Long.getLong("quorate.seed", System.nanoTime());
  private final Random random = new Random(seed);

  @Test
  void retainedRevisionsRoundTripThroughIncrementalCheckpoints() throws Exception {
    var store = new InMemoryCheckpoint();
    State state =
        apply(initialState(), new KeyCommand.SetRetention(new RevisionRetention(50, 1 << 20)));
    State before = null;

    for (int round = 0; round < 20; round++) {
      for (int i = random.nextInt(40); i > 0; i--) {
        state = apply(state, randomCommand(state.keys().revision()));
      }
      store.write(state, before);
      before = state;
      State decoded = store.read();

      assertThat(States.describe(decoded)).as("seed %d", seed).isEqualTo(States.describe(state));
      assertThat(decoded.digest()).as("seed %d", seed).isEqualTo(state.digest());
    }
  }

  /**
   * After a reload, a standby can have different contents for revision numbers that are in its
   * checkpoint.
   */
  @Test
  void replacedRevisionsAreRewritten() throws Exception {
    var store = new InMemoryCheckpoint();
    State before = initialState();
    for (int i = 0; i < 5; i++) {
      before = apply(before, put("old " + i, 0));
    }
    store.write(before, null);
    var reload =
        new Command.KeySteps(
            List.of(),
            List.of(
                new KeyStep.Load(KeyRange.ALL, List.of()),
                new KeyStep.Loaded(2, OptionalLong.empty())));
    State state =
        StateMachine.apply(before, Submission.of(Author.CLUSTER, reload), new LeaderStamp(1))
            .state();
    var withoutHistory = new InMemoryCheckpoint();
    withoutHistory.write(state, null);
    assertThat(States.describe(withoutHistory.read())).isEqualTo(States.describe(state));
    for (int i = 0; i < 6; i++) {
      state = apply(state, put("new " + i, 0));
    }

    store.write(state, before);

    assertThat(States.describe(store.read())).isEqualTo(States.describe(state));
  }

  @Test
  void snapshotIncludesKeyHistory() throws IOException {
    State state = apply(initialState(), put("a", 0));
    state = apply(state, put("a", 0));
    var snapshot = new ByteArrayOutputStream();

    SnapshotCodec.write(state, snapshot);
    State decoded = SnapshotCodec.read(new ByteArrayInputStream(snapshot.toByteArray()));

    assertThat(States.describe(decoded)).isEqualTo(States.describe(state));
  }

  @Test
  void restoredClusterContinuesFromBumpedRevision() {
    State state = apply(initialState(), put("a", 0));
    State restored =
        state.withKeys(state.keys().forRestoredCluster(1_000_000_002, ApplyContext.WITHOUT_ZXID));
    var store = new InMemoryCheckpoint();
    store.write(restored, null);

    State next = apply(store.restore(), put("b", 0));

    assertThat(next.keys().revision()).isEqualTo(1_000_000_003);
    assertThat(next.keys().compactRevision()).isEqualTo(1_000_000_002);
    assertThat(next.keys().keys().size()).isEqualTo(2);
  }

  @Test
  void unusedKeySpaceAddsNothingToCheckpoint() {
    var store = new InMemoryCheckpoint();
    store.write(initialState(), null);

    assertThat(store.header).doesNotContainKey("keys");
    assertThat(store.entries(CheckpointCodec.ZNODES).keySet())
        .allMatch(key -> key.length == 0 || key[0] == '/');
  }

  @Test
  void missingKeyIsDetected() {
    var store = new InMemoryCheckpoint();
    State state = apply(initialState(), put("a", 0));
    store.write(state, null);

    store.remove(CheckpointCodec.ZNODES, new byte[] {(byte) 0xf0, 'a'});

    assertThatThrownBy(store::read).isInstanceOf(CorruptCheckpointException.class);
  }

  private static State initialState() {
    return StateMachine.apply(
            State.initial(ClusterSettings.DEFAULT),
            Submission.of(Author.CLUSTER, new Command.RaiseLevel(FormatLevel.NEWEST)),
            new LeaderStamp(1))
        .state();
  }

  /** Applies the command after a round trip through the log format. */
  private static State apply(State state, KeyCommand change) {
    byte[] submission =
        EntryCodec.encodeSubmission(Submission.of(Author.ANYONE, new Command.OfKeys(change)));
    try {
      Submission decoded =
          EntryCodec.decode(EntryCodec.encodeUnsequenced(List.of(submission)))
              .readSubmissions()
              .getFirst();
      assertThat(decoded.command()).isEqualTo(new Command.OfKeys(change));
      return StateMachine.apply(state, decoded, new LeaderStamp(1)).state();
    } catch (CorruptEntryException e) {
      throw new AssertionError(e);
    }
  }

  private KeyCommand randomCommand(long revision) {
    String key = "key " + random.nextInt(30);
    return switch (random.nextInt(20)) {
      case 6 ->
          new KeyCommand.ChangeAccounts(
              new AccountChange.AddRole("role" + random.nextInt(5)), false);
      case 0 -> new KeyCommand.Grant(random.nextInt(5) - 2, 60);
      case 1 -> new KeyCommand.Revoke(random.nextInt(5) - 2);
      case 2 -> new KeyCommand.Compact(revision - random.nextInt(40));
      case 3 -> new KeyCommand.CheckpointLeases(List.of(new KeyCommand.RemainingTtl(1, 7)));
      case 4, 5 ->
          new KeyCommand.Transact(
              Txn.of(
                  new Txn.DeleteRange(KeyRange.ofPrefix(Bytes.utf8(key)), Txn.Previous.INCLUDE),
                  Txn.Put.of(Bytes.utf8("other"), Bytes.EMPTY)));
      default -> put(key, random.nextInt(3) - 2);
    };
  }

  private KeyCommand put(String key, long lease) {
    return new KeyCommand.Transact(
        Txn.of(
            new Txn.Put(
                Bytes.utf8(key),
                Optional.of(Bytes.utf8("value " + random.nextInt())),
                OptionalLong.of(lease),
                Txn.Previous.OMIT)));
  }
}
