package io.quorate.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.FormatLevel;
import io.quorate.state.ItemQueue;
import io.quorate.state.Outcome;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.Submission.DefaultAcl;
import io.quorate.state.rules.Rule;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Lets every item of a queue fail, while the ACLs and rules change. A dead letter of a private
 * queue must make the dead-letter queue private. A secret item must wait for as long as the
 * dead-letter queue would unmask it, and no longer. Overlapping requeues must move each dead letter
 * once.
 */
final class DeadLetterWorkload implements Workload {
  private static final ZPath QUEUE = ZPath.of("/failing");
  private static final ZPath DEAD = ZPath.of("/failed");
  private static final List<Identity> OWNER = List.of(new Identity("x509", "owner"));
  private static final RuleScope QUEUE_RULES = new RuleScope.Subtree(QUEUE);
  private static final RuleScope DEAD_RULES = new RuleScope.Subtree(DEAD);
  private static final Rule SECRET = new Rule(null, null, null, true, 0);

  private enum Access {
    ABSENT,
    OPEN,
    PRIVATE
  }

  private final Requests requests;
  private final Set<RuleScope> secrets = new HashSet<>();
  private Access queue = Access.ABSENT;
  private Access dead = Access.ABSENT;
  private long zxid;
  private int level;

  /** The zxid since which each dead letter has been ready, by its name. */
  private final Map<String, Long> deadLetters = new TreeMap<>();

  DeadLetterWorkload(Requests requests) {
    this.requests = requests;
  }

  static boolean owns(Command command) {
    return command.path() instanceof ZPath path && (path.isWithin(QUEUE) || path.isWithin(DEAD));
  }

  @Override
  public void act(Node node) {
    if (requests.oneIn(6)) {
      RuleScope scope = requests.oneIn(2) ? QUEUE_RULES : DEAD_RULES;
      requests.write(
          node,
          Author.CLUSTER,
          requests.oneIn(3)
              ? new Command.RemoveRules(scope)
              : new Command.SetRules(scope, List.of(SECRET)));
      return;
    }
    Command command =
        switch (requests.random.nextInt(9)) {
          case 0 -> new Command.SetQueue(QUEUE, 1, DEAD, 5_000);
          case 1 ->
              new Command.SetAcl(
                  QUEUE, requests.oneIn(3) ? Acl.OPEN : Acl.CREATOR, Precondition.NONE);
          case 2 -> new Command.SetAcl(DEAD, Acl.OPEN, Precondition.NONE);
          case 3, 4, 5 -> new Command.AddItem(QUEUE, Bytes.utf8("job"), null, 0, 0);
          case 6 -> new Command.Requeue(DEAD, QUEUE, List.copyOf(deadLetters.keySet()), zxid);
          default -> new Command.TakeItems(QUEUE, 1, 100);
        };
    DefaultAcl acl = requests.oneIn(2) ? DefaultAcl.CREATOR : DefaultAcl.OPEN;
    requests.write(node, new Author(0, Author.ANY_GENERATION, OWNER, acl), command);
  }

  @Override
  public void onCommand(Submission submission, Outcome outcome) {
    Command command = submission.command();
    if (command instanceof Command.SetRules set && !outcome.isRejection()) {
      secrets.add(set.scope());
    } else if (command instanceof Command.RemoveRules remove && !outcome.isRejection()) {
      secrets.remove(remove.scope());
    } else if (command instanceof Command.RaiseLevel raise) {
      level = Math.max(level, raise.level());
    }
    if (!owns(command)) {
      return;
    }
    switch (command) {
      case Command.AddItem add -> onUsed(submission.author());
      case Command.Requeue requeue
          when queue == Access.ABSENT && level >= FormatLevel.EXISTING_DESTINATION ->
          Requests.checkError(requeue, outcome, ErrorCode.NONODE);
      case Command.Requeue requeue -> onRequeue(requeue, outcome);
      case Command.SetQueue set when wouldUnmask() ->
          Requests.checkError(set, outcome, ErrorCode.CONFLICT);
      case Command.SetQueue set -> {
        Requests.checkError(set, outcome, null);
        onUsed(submission.author());
        onDeadLetterQueueUsed();
      }
      case Command.SetAcl set when !outcome.isRejection() -> {
        if (set.path().equals(DEAD)) {
          dead = Access.OPEN;
        } else {
          queue = set.acl().equals(Acl.OPEN) ? Access.OPEN : Access.PRIVATE;
        }
      }
      case Command.EndLease end
          when outcome instanceof Outcome.Created moved && dead != Access.ABSENT && wouldUnmask() ->
          assertThat(moved.path().parent())
              .as("folder of a failed secret item")
              .isEqualTo(QUEUE.child(ItemQueue.DELAYED));
      case Command.EndLease end when outcome instanceof Outcome.Created moved -> {
        assertThat(moved.path().parent())
            .as("folder of a failed item")
            .isEqualTo(ItemQueue.readyFolder(dead == Access.ABSENT ? QUEUE : DEAD));
        if (dead != Access.ABSENT) {
          deadLetters.put(moved.path().name(), moved.stat().czxid());
          onDeadLetterQueueUsed();
        }
      }
      default -> {}
    }
  }

  private void onRequeue(Command.Requeue requeue, Outcome outcome) {
    int before = deadLetters.size();
    deadLetters
        .entrySet()
        .removeIf(
            item ->
                requeue.items().contains(item.getKey()) && item.getValue() <= requeue.untilZxid());
    assertThat(outcome).isEqualTo(new Outcome.Counted(QUEUE, before - deadLetters.size(), 0));
  }

  private boolean wouldUnmask() {
    return secrets.contains(QUEUE_RULES) && !secrets.contains(DEAD_RULES);
  }

  private void onUsed(Author author) {
    if (queue == Access.ABSENT) {
      boolean isCreator = author.defaultAcl() == DefaultAcl.CREATOR;
      queue = isCreator ? Access.PRIVATE : Access.OPEN;
    }
  }

  private void onDeadLetterQueueUsed() {
    if (queue == Access.PRIVATE) {
      dead = Access.PRIVATE;
    } else if (dead == Access.ABSENT) {
      dead = Access.OPEN;
    }
  }

  @Override
  public void onEntry(State after) {
    zxid = after.zxid();
    level = after.level();
    assertThat(ItemQueue.count(after.tree(), ItemQueue.readyFolder(DEAD)))
        .as("dead letters")
        .isEqualTo(deadLetters.size());
    assertThat(accessTo(QUEUE, after)).as("access to the queue").isEqualTo(queue);
    assertThat(accessTo(DEAD, after)).as("access to the dead-letter queue").isEqualTo(dead);
  }

  private static Access accessTo(ZPath path, State state) {
    Znode node = state.find(path);
    if (node == null) {
      return Access.ABSENT;
    }
    return node.acl().allows(Acl.READ, List.of()) ? Access.OPEN : Access.PRIVATE;
  }
}
