package io.quorate.server.limit;

import io.quorate.state.Command;
import io.quorate.state.CommandTraversal;
import io.quorate.state.EtcdMigration;
import io.quorate.state.GrantChanges;
import io.quorate.state.Migration;
import io.quorate.state.State;
import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.mvcc.KeyStep;
import io.quorate.state.mvcc.Txn;
import io.quorate.state.rules.Glob;
import io.quorate.state.rules.Rule;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.HeapBytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import java.util.HashSet;
import java.util.List;

/**
 * Estimates the objects that a command creates around its data. They dominate when one command has
 * many small values, missing parents or a long ACL. Every value is taken to be new, which saves
 * lookups.
 */
final class ObjectOverhead {
  private static final long ZNODE_BYTES = 350;

  /** A policy with its path and its first grant. */
  private static final long POLICY_BYTES = 3L * HeapBytes.ACL_ENTRY_BYTES;

  /** A key with its event in the history, or a lease. */
  private static final long KEY_BYTES = 250;

  /** The indexes by lifetime and by lock hold further copies of a path. */
  private static final int INDEXED_PATH_COPIES = 4;

  /** The work budget lets no command create parents beyond this size. */
  private static final long MAX_PARENTS_BYTES = 16 << 20;

  /** The automaton of a pattern, with all its alternatives. */
  private static final long PATTERN_BYTES_PER_CHAR = Integer.BYTES * Glob.MAX_ALTERNATIVES;

  private ObjectOverhead() {}

  /**
   * @param leaf one of the {@link CommandTraversal#leaves}
   */
  static long bytesOf(Command leaf, State state) {
    return switch (leaf) {
      case Command.Create create ->
          znodeBytes(lengthOf(create.parent()) + create.name().length(), create.lifetime(), state)
              + HeapBytes.of(create.acl())
              + (create.parents() == Command.Parents.REQUIRED
                  ? 0
                  : missingBytes(create.parent(), Lifetime.PERSISTENT, state));
      case Command.Put put ->
          znodeBytes(lengthOf(put.path()), put.lifetime(), state)
              + HeapBytes.of(put.acl())
              + (put.parents() == Command.Parents.REQUIRED
                  ? 0
                  : missingBytes(put.path().parent(), Lifetime.PERSISTENT, state));
      case Command.SetData set -> versionBytes(state);
      case Command.SetAcl set -> HeapBytes.of(set.acl());
      case Command.Count count -> missingBytes(count.path(), Lifetime.PERSISTENT, state);
      case Command.OfWaitQueue lock -> recipeBytes(lock.lockPath(), state);
      case Command.SetQueue set when set.deadLetterQueue() instanceof ZPath dead ->
          recipeBytes(set.queue(), state) + recipeBytes(dead, state);
      case Command.Requeue requeue ->
          recipeBytes(requeue.destination(), state)
              + requeue.items().size()
                  * znodeBytes(lengthOf(requeue.destination()), Lifetime.PERSISTENT, state);
      case Command.OfQueue queue -> recipeBytes(queue.queue(), state);
      case Command.SetPolicy set ->
          POLICY_BYTES + 2L * lengthOf(set.path()) + HeapBytes.of(set.grants());
      case Command.ChangeGrants change ->
          2L * lengthOf(change.path()) + HeapBytes.of(GrantChanges.apply(change, state.policies()));
      case Command.SetRules set -> set.rules().stream().mapToLong(ObjectOverhead::ruleBytes).sum();
      case Command.OfKeys(KeyCommand.Transact(Txn txn)) ->
          CommandTraversal.puts(txn).size() * (KEY_BYTES + versionBytes(state));
      case Command.KeySteps steps -> keyBytes(steps.steps(), state);
      case Command.Migrate(Migration.Step.OfEtcd(EtcdMigration.Step.Advance advance))
          when advance.change() instanceof EtcdMigration.Change.Replicate replicate ->
          keyBytes(replicate.steps(), state);
      case Command.Migrate(Migration.Step.SnapshotPart part) -> snapshotBytes(part, state);
      default -> 0;
    };
  }

  private static long recipeBytes(ZPath path, State state) {
    return znodeBytes(lengthOf(path), Lifetime.CONTAINER, state)
        + missingBytes(path, Lifetime.CONTAINER, state);
  }

  /** If {@code path} is missing, all its ancestors are taken to be missing too. */
  private static long missingBytes(ZPath path, Lifetime lifetime, State state) {
    return path.isRoot() || state.tree().contains(path)
        ? 0
        : Math.min(MAX_PARENTS_BYTES, path.depth() * znodeBytes(lengthOf(path), lifetime, state));
  }

  private static long znodeBytes(long pathLength, Lifetime lifetime, State state) {
    int copies = lifetime instanceof Lifetime.Persistent ? 1 : INDEXED_PATH_COPIES;
    return ZNODE_BYTES + copies * pathLength + versionBytes(state);
  }

  private static long versionBytes(State state) {
    return state.rules().keepsVersions() ? CommandGrowth.TIMELINE_BYTES : 0;
  }

  private static long snapshotBytes(Migration.Step.SnapshotPart part, State state) {
    long bytes = part.sessions().size() * HeapUsage.SESSION_BYTES;
    var acls = new HashSet<Acl>();
    for (Migration.Node copy : part.nodes()) {
      bytes += znodeBytes(lengthOf(copy.path()), copy.node().lifetime(), state);
      bytes += acls.add(copy.node().acl()) ? HeapBytes.of(copy.node().acl()) : 0;
    }
    return bytes;
  }

  private static long ruleBytes(Rule rule) {
    return (rule.match() == null ? 0 : PATTERN_BYTES_PER_CHAR * rule.match().toString().length())
        + (rule.schema() == null ? 0 : 2L * rule.schema().length());
  }

  private static long keyBytes(List<KeyStep> steps, State state) {
    long count = 0;
    for (KeyStep step : steps) {
      count +=
          switch (step) {
            case KeyStep.Revision revision -> revision.writes().size();
            case KeyStep.Load load -> load.keys().size();
            case KeyStep.PutLeases put -> put.leases().size();
            default -> 0;
          };
    }
    return count * (KEY_BYTES + versionBytes(state));
  }

  private static long lengthOf(ZPath path) {
    return path.toString().length();
  }
}
