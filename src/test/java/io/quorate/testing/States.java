package io.quorate.testing;

import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.LeaderStamp;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.apply.StateMachine;

/** States from which a test starts. */
public final class States {
  private States() {}

  /** Returns the state of a cluster at a format level, before its settings and its first write. */
  public static State atLevel(int level) {
    return StateMachine.apply(
            State.initial(ClusterSettings.DEFAULT),
            Submission.of(Author.CLUSTER, new Command.RaiseLevel(level)),
            new LeaderStamp(0))
        .state();
  }
}
