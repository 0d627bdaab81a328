package io.quorate.state;

import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.mvcc.Txn;
import java.util.ArrayList;
import java.util.List;

/**
 * Takes compound commands apart, so that an analysis handles only simple ones. A new kind of
 * command does not compile until it is classified here.
 *
 * <p>Apply depends on the order of the results.
 */
public final class CommandTraversal {
  private CommandTraversal() {}

  /**
   * Returns the simple commands that {@code command} may execute, from all of its branches and
   * without its conditions. The key part of a {@link Command.Joint} is a {@link Command.OfKeys},
   * and that of a {@link Command.KeySteps} is one without znodes.
   */
  public static List<Command> leaves(Command command) {
    return switch (command) {
      case Command.Multi multi -> List.copyOf(multi.ops());
      case Command.Transaction transaction -> concat(transaction.then(), transaction.otherwise());
      case Command.Guarded guarded -> leaves(guarded.command());
      case Command.Promote promote -> leaves(promote.removal());
      case Command.Joint joint ->
          concat(
              leaves(joint.znodes()),
              List.of(new Command.OfKeys(new KeyCommand.Transact(joint.keys()))));
      case Command.KeySteps steps ->
          concat(steps.znodes(), List.of(new Command.KeySteps(List.of(), steps.steps())));
      case Command.Op op -> List.of(op);
      case Command.OfKeys keys -> List.of(keys);
      case Command.OfWaitQueue lock -> List.of(lock);
      case Command.OfQueue queue -> List.of(queue);
      case Command.OfSession session -> List.of(session);
      case Command.OfPolicy policy -> List.of(policy);
      case Command.OfRules rules -> List.of(rules);
      case Command.OfCluster cluster -> List.of(cluster);
      case Command.Purge purge -> List.of(purge);
      case Command.Reap reap -> List.of(reap);
      case Command.Migrate migrate -> List.of(migrate);
    };
  }

  /** Returns the puts of both branches of {@code txn} and of its nested transactions. */
  public static List<Txn.Put> puts(Txn txn) {
    var puts = new ArrayList<Txn.Put>(1);
    for (List<Txn.Op> branch : List.of(txn.success(), txn.failure())) {
      for (Txn.Op op : branch) {
        switch (op) {
          case Txn.Put put -> puts.add(put);
          case Txn.Nested nested -> puts.addAll(puts(nested.txn()));
          case Txn.Range range -> {}
          case Txn.DeleteRange delete -> {}
        }
      }
    }
    return puts;
  }

  private static List<Command> concat(
      List<? extends Command> first, List<? extends Command> second) {
    var all = new ArrayList<Command>(first);
    all.addAll(second);
    return all;
  }
}
