package io.quorate.state;

import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.mvcc.Txn;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Takes compound commands apart, so that an analysis handles only simple ones. A new kind of
 * command does not compile until it is classified here.
 *
 * <p>Apply depends on the order of the results.
 */
public final class CommandTraversal {
  private CommandTraversal() {}

  /**
   * A command without its conditions.
   *
   * @param branches the alternative lists of znode operations of a compound command
   * @param rest the simple command that it contains besides, if any
   */
  private record Parts(List<List<Command.Op>> branches, @Nullable Command rest) {
    static Parts simple(Command command) {
      return new Parts(List.of(), command);
    }
  }

  /**
   * Returns the simple commands that {@code command} may execute, from all of its branches and
   * without its conditions. The key part of a {@link Command.Joint} is a {@link Command.OfKeys},
   * and that of a {@link Command.KeySteps} is one without znodes.
   */
  public static List<Command> leaves(Command command) {
    Parts parts = partsOf(command);
    var leaves = new ArrayList<Command>(1);
    parts.branches.forEach(leaves::addAll);
    if (parts.rest instanceof Command.ApplySetup setup) {
      leaves.addAll(setup.changes());
    } else if (parts.rest != null) {
      leaves.add(parts.rest);
    }
    return leaves;
  }

  /**
   * Like {@link #leaves}, but leaves the compound commands whole that only the cluster proposes.
   * Neither rules nor the read-only state of a mirror apply to their parts.
   */
  public static List<Command> clientLeaves(Command command) {
    Command inner = unguarded(command);
    return inner instanceof Command.KeySteps || inner instanceof Command.Promote
        ? List.of(inner)
        : leaves(inner);
  }

  /** Returns the alternative lists of znode operations; none for a simple command. */
  public static List<List<Command.Op>> branches(Command command) {
    return partsOf(command).branches;
  }

  /** Returns the leaf that is in none of the {@link #branches}; for a simple command, itself. */
  static Optional<Command> outsideBranches(Command command) {
    return Optional.ofNullable(partsOf(command).rest);
  }

  /** Returns the conditions on znodes of a client's command. */
  static List<Command.Condition> conditions(Command command) {
    return switch (command) {
      case Command.Transaction transaction -> transaction.conditions();
      case Command.Joint joint -> joint.znodes().conditions();
      case Command.Guarded guarded ->
          Stream.concat(guarded.conditions().stream(), conditions(guarded.command()).stream())
              .toList();
      default -> List.of();
    };
  }

  /** Returns the command inside any number of {@link Command.Guarded}. */
  public static Command unguarded(Command command) {
    return command instanceof Command.Guarded guarded ? unguarded(guarded.command()) : command;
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

  private static Parts partsOf(Command command) {
    return switch (command) {
      case Command.Multi multi -> new Parts(List.of(multi.ops()), null);
      case Command.Transaction transaction ->
          new Parts(List.of(transaction.then(), transaction.otherwise()), null);
      case Command.Guarded guarded -> partsOf(guarded.command());
      case Command.Promote promote -> partsOf(promote.removal());
      case Command.Joint joint ->
          new Parts(
              branches(joint.znodes()), new Command.OfKeys(new KeyCommand.Transact(joint.keys())));
      case Command.KeySteps steps ->
          new Parts(List.of(steps.znodes()), new Command.KeySteps(List.of(), steps.steps()));
      case Command.Op op -> Parts.simple(op);
      case Command.OfKeys keys -> Parts.simple(keys);
      case Command.OfWaitQueue lock -> Parts.simple(lock);
      case Command.OfQueue queue -> Parts.simple(queue);
      case Command.OfSession session -> Parts.simple(session);
      case Command.OfPolicy policy -> Parts.simple(policy);
      case Command.OfRules rules -> Parts.simple(rules);
      case Command.ApplySetup setup -> Parts.simple(setup); // its changes can fail separately
      case Command.OfCluster cluster -> Parts.simple(cluster);
      case Command.Purge purge -> Parts.simple(purge);
      case Command.Reap reap -> Parts.simple(reap);
      case Command.Migrate migrate -> Parts.simple(migrate);
    };
  }
}
