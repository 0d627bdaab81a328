package io.quorate.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.server.Consistency;
import io.quorate.state.Command;
import io.quorate.state.Command.ApplySetup;
import io.quorate.state.Command.SetupMode;
import io.quorate.state.ErrorCode;
import io.quorate.state.ItemQueue;
import io.quorate.state.Outcome;
import io.quorate.state.Policies;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.rules.Quota;
import io.quorate.state.rules.Rule;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.rules.RuleSet;
import io.quorate.state.rules.Usage;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.testing.Setups;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Applies numbered setups, each of which writes its number into 3 policies, 3 rules and a queue,
 * while a tenant sometimes stores a value where the queue belongs. No state has half of a setup,
 * and none is applied that was planned before another.
 */
final class SetupWorkload implements Workload {
  private static final ZPath ROOT = ZPath.of("/setup");
  private static final ZPath QUEUE = ROOT.child("queue");
  private static final List<ZPath> PATHS = List.of(ROOT, ROOT.child("a"), ROOT.child("b"));

  /** Keeps the quotas, which hold the number, from being reached. */
  private static final int FIRST_NUMBER = 1_000;

  private final Requests requests;

  /** The number that each setup has seen in its plan; 0 for none. */
  private final Map<Integer, Integer> plannedFrom = new HashMap<>();

  private int applied;
  private int appliedToQueue;
  private boolean hasValue;

  SetupWorkload(Requests requests) {
    this.requests = requests;
  }

  @Override
  public void act(Node node) {
    switch (requests.random.nextInt(5)) {
      case 0 ->
          requests.write(
              node,
              Author.ANYONE,
              new Command.Multi(
                  List.of(
                      ZnodeWorkload.put(ROOT, Bytes.EMPTY, Lifetime.PERSISTENT),
                      ZnodeWorkload.put(QUEUE, Bytes.utf8("value"), Lifetime.PERSISTENT))));
      case 1 ->
          requests.write(node, Author.ANYONE, new Command.DeleteTree(ROOT, Precondition.NONE));
      default ->
          requests.call(
              node,
              "plan of a setup",
              node.server().coordinator().read(Consistency.LOCAL),
              state -> node.schedule(() -> requests.write(node, Author.ANYONE, plan(state)), 0));
    }
  }

  private Command plan(State state) {
    int number = FIRST_NUMBER + plannedFrom.size();
    plannedFrom.put(number, numberOf(state));
    var changes = new ArrayList<Command>();
    for (ZPath path : PATHS) {
      var grants =
          new Acl(
              List.of(
                  new Acl.Entry(Acl.READ, "group", "" + number), Acl.OPEN.entries().getFirst()));
      changes.add(new Command.SetPolicy(path, grants));
      changes.add(
          new Command.SetRules(
              new RuleScope.Subtree(path), List.of(Rule.of(new Quota(number, Quota.UNLIMITED)))));
      changes.add(Setups.folder(path));
    }
    changes.add(new Command.SetQueue(QUEUE, 0, null, number));
    SetupMode mode = requests.oneIn(2) ? SetupMode.STRICT : SetupMode.REVOKING;
    boolean withholdsQueue = mode == SetupMode.REVOKING && requests.oneIn(4);
    return Setups.of(state, List.of(ROOT), mode, changes)
        .withholding(change -> withholdsQueue && change instanceof Command.SetQueue);
  }

  /** Returns the number that all policies and rules have. */
  private static int numberOf(State state) {
    var numbers = new HashSet<Integer>();
    for (ZPath path : PATHS) {
      numbers.add(
          state.policies().at(path) instanceof Policies.Policy policy
              ? Integer.parseInt(policy.grants().entries().getFirst().id())
              : 0);
      numbers.add(
          state.rules().at(new RuleScope.Subtree(path)) instanceof RuleSet set
              ? (int) set.quota().maxCount()
              : 0);
    }
    assertThat(numbers).as("setups in one state").hasSize(1);
    return numbers.iterator().next();
  }

  @Override
  public void onCommand(Submission submission, Outcome outcome) {
    Command command = submission.command();
    if (command instanceof ApplySetup setup) {
      onSetup(setup, outcome);
    } else if (Objects.equals(command.path(), ROOT) && !outcome.isRejection()) {
      hasValue = command instanceof Command.Multi;
      appliedToQueue = 0;
    }
  }

  private void onSetup(ApplySetup setup, Outcome outcome) {
    int number = setup.queues().getFirst().maxItems();
    ErrorCode expected = null;
    if (!Objects.equals(plannedFrom.get(number), applied)) {
      expected = ErrorCode.BADVERSION;
    } else if (hasValue && setup.mode() == SetupMode.STRICT) {
      expected = ErrorCode.CONFLICT;
    }
    Requests.checkError(setup, outcome, expected);
    if (expected == null) {
      applied = number;
      if (setup.withheld().isEmpty()) {
        appliedToQueue = hasValue ? 0 : number;
      }
    }
  }

  @Override
  public void onEntry(State after) {
    assertThat(numberOf(after)).as("applied setup").isEqualTo(applied);
    int maxItems =
        after.find(QUEUE) instanceof Znode node && !hasValue
            ? ItemQueue.Config.of(QUEUE, node, after.level()).maxItems()
            : 0;
    assertThat(maxItems).as("setup of the queue").isEqualTo(appliedToQueue);
    if (after.rules().at(new RuleScope.Subtree(ROOT)) instanceof RuleSet set) {
      assertThat(after.quotaUsage().of(set))
          .isEqualTo(Usage.ofScope(set.scope(), after.tree(), after.keys().keys()));
    }
  }
}
