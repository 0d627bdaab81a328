package io.quorate.server.history;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.FormatLevel;
import io.quorate.state.LeaderStamp;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.apply.StateMachine;
import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.Txn;
import io.quorate.state.rules.Rule;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.tree.Bytes;
import java.util.List;
import org.junit.jupiter.api.Test;

class KeptKeysTest {
  private static final Bytes PREFIX = Bytes.utf8("k/");

  private State state = State.initial(ClusterSettings.DEFAULT);

  @Test
  void pastBeforeThePurgeOfADeletedKeyIsIncomplete() {
    KeyRange purged = KeyRange.of(Bytes.utf8("k/purged"));
    apply(new Command.RaiseLevel(FormatLevel.NEWEST));
    apply(
        new Command.SetRules(
            new RuleScope.KeyPrefix(PREFIX), List.of(new Rule(null, null, null, false, 3))));
    transact(Txn.Put.of(Bytes.utf8("k/other"), Bytes.utf8("1")));
    transact(Txn.Put.of(purged.from(), Bytes.utf8("2")));
    long revision = state.keys().revision();
    transact(new Txn.DeleteRange(purged, Txn.Previous.OMIT));
    assertThat(KeptKeys.changedSince(state, PREFIX, revision)).isInstanceOf(KeptKeys.Found.class);

    apply(new Command.PurgeKeys(purged));

    assertThat(KeptKeys.changedSince(state, PREFIX, revision))
        .isInstanceOf(KeptKeys.Incomplete.class);
  }

  private void transact(Txn.Op op) {
    apply(new Command.OfKeys(new KeyCommand.Transact(Txn.of(op))));
  }

  private void apply(Command command) {
    state =
        StateMachine.apply(
                state, Submission.of(Submission.Author.CLUSTER, command), new LeaderStamp(1))
            .state();
  }
}
