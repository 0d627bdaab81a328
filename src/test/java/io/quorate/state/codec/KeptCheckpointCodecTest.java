package io.quorate.state.codec;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.state.ClusterSettings;
import io.quorate.state.LeaderStamp;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.apply.KeyWorkload;
import io.quorate.state.apply.StateMachine;
import io.quorate.state.apply.States;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;

class KeptCheckpointCodecTest {
  private final long seed = Long.getLong("quorate.seed", System.nanoTime());

  /** Runs the simulation's workload on one member that restarts from incremental checkpoints. */
  @Test
  void rulesKeptVersionsAndPurgesSurviveRestarts() throws Exception {
    System.out.println("seed " + seed);
    var workload = new KeyWorkload(seed);
    var store = new InMemoryCheckpoint();
    State state = State.initial(ClusterSettings.DEFAULT);
    State stored = null;

    for (int step = 1; step <= 3_000; step++) {
      byte[] entry =
          EntryCodec.encodeUnsequenced(
              workload.next().stream().map(EntryCodec::encodeSubmission).toList());
      for (Submission submission : EntryCodec.decode(ByteBuffer.wrap(entry)).readSubmissions()) {
        StateMachine.Applied applied = StateMachine.apply(state, submission, new LeaderStamp(step));
        state = applied.state();
        assertThat(workload.check(submission, applied.result().outcome(), state))
            .as("seed %d", seed)
            .isEmpty();
      }
      if (step % 100 == 0) {
        store.write(state, stored);
        var snapshot = new ByteArrayOutputStream();
        SnapshotCodec.write(state, snapshot);
        List<String> expected = States.describe(state);
        State restarted = store.read();
        assertThat(States.describe(restarted)).as("seed %d", seed).isEqualTo(expected);
        assertThat(
                States.describe(
                    SnapshotCodec.read(new ByteArrayInputStream(snapshot.toByteArray()))))
            .as("seed %d", seed)
            .isEqualTo(expected);
        state = step % 300 == 0 ? restarted : state;
        stored = state;
      }
    }

    assertThat(workload.hasExercisedRules()).as("seed %d", seed).isTrue();
  }
}
