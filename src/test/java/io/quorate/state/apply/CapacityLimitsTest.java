package io.quorate.state.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.state.Command;
import io.quorate.state.FormatLevel;
import io.quorate.state.Outcome;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.rules.Rule;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import java.util.Collections;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;

/** Fills the tables of docs/operating/limits.md that take too many requests to fill over HTTP. */
class CapacityLimitsTest {
  private final StateMachineFixture machine = new StateMachineFixture();

  @Test
  void clusterHoldsItsLimitOfPolicies() {
    assertCapacity(10_000, 1, i -> new Command.SetPolicy(ZPath.of("/p" + i), Acl.OPEN));
  }

  @Test
  void clusterHoldsItsLimitOfRules() {
    var rules = Collections.nCopies(20, new Rule(null, null, null, true, 0));

    assertCapacity(
        2_000, 20, i -> new Command.SetRules(new RuleScope.Subtree(ZPath.of("/r" + i)), rules));
  }

  @Test
  void queueHoldsItsLimitOfItems() {
    assertCapacity(100_000, 1, i -> new Command.AddItem(ZPath.of("/q"), Bytes.EMPTY, null, 0, 0));
  }

  /**
   * @param step the number of entries that each command adds
   */
  private void assertCapacity(int limit, int step, IntFunction<Command> command) {
    machine.apply(new Command.RaiseLevel(FormatLevel.NEWEST));
    for (int count = 0; count < limit; count += step) {
      assertThat(apply(command.apply(count)).isRejection()).as("entry %d", count).isFalse();
    }

    assertThat(apply(command.apply(limit)))
        .isInstanceOfSatisfying(
            Outcome.Rejected.class, full -> assertThat(full.detail()).contains(" " + limit + " "));
  }

  private Outcome apply(Command command) {
    return machine.apply(Submission.of(Author.CLUSTER, command));
  }
}
