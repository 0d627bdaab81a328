package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Problems;
import io.quorate.protocol.http.znode.RestoreApi.RestoreChange;
import io.quorate.server.history.ReadView;
import io.quorate.state.Command;
import io.quorate.state.Outcome;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The operations that restore a subtree to an earlier state. Ephemeral znodes are skipped, and
 * their ancestors are not deleted.
 *
 * @param operations deletes first, then creates and updates with parents before children, then
 *     sequence counter updates, then {@link DeferredAcls}
 * @param changes the deletes, creates and updates by path, as listed in the response
 */
record RestorePlan(List<Command.Op> operations, List<RestoreChange> changes) {
  private static final ZPath SYSTEM_PATH = ZPath.of("/zookeeper");
  static final int MAX_CHANGES = 10_000;

  /**
   * Limit on the total size of the restored ACLs, in characters. Znodes may have shared an ACL, but
   * the log entry repeats it.
   */
  private static final int MAX_ACL_CHARS = 4 << 20;

  /**
   * Computes the plan from the diff between two states.
   *
   * @param root root of the subtree; its missing ancestors are recreated too, without their other
   *     descendants
   * @param target the state to restore
   * @param current the current state
   */
  static RestorePlan of(ReadView target, State current, ZPath root, HttpCaller caller) {
    if (root.isWithin(SYSTEM_PATH)) {
      throw Problem.badArguments(
          SYSTEM_PATH + " cannot be restored: its content is derived from the rest of the state");
    }
    var differences = new ArrayList<Difference>();
    var ephemeralAncestors = new HashSet<ZPath>();
    // Restoring the root also requires recreating any ancestors that were deleted with it.
    boolean rootExisted = target.tree().find(root) != null;
    current
        .tree()
        .diff(
            target.tree(),
            (path, before, after) -> {
              boolean isInScope =
                  path.isWithin(root) || rootExisted && after == null && root.isWithin(path);
              if (!isInScope || path.isWithin(SYSTEM_PATH)) {
                return;
              }
              if (after != null && after.isEphemeral()) {
                for (ZPath ancestor = path; !ancestor.equals(root); ancestor = ancestor.parent()) {
                  ephemeralAncestors.add(ancestor.parent());
                }
              } else if (before == null || !before.isEphemeral()) {
                boolean isReadable =
                    (before == null || target.canRead(caller.identities(), path, before))
                        && (after == null
                            || current.isAllowed(Acl.READ, caller.identities(), path, after));
                if (!isReadable) {
                  // Omit the znode's path: its name may be as confidential as its data.
                  throw Problems.noAuth(
                      "not allowed to read all changed znodes below " + root, caller);
                }
                differences.add(new Difference(path, before, after));
                checkChangeCount(differences.size());
              }
            });
    var plan = new RestorePlan(new ArrayList<>(), new ArrayList<>());
    for (Difference difference : differences.reversed()) {
      if (difference.before == null && !ephemeralAncestors.contains(difference.path)) {
        plan.add("delete", new Command.Delete(difference.path, Precondition.NONE));
      }
    }
    long aclChars = 0;
    var sequences = new SequenceCounters();
    for (Difference difference : differences) {
      if (difference.before != null) {
        plan.restoreZnode(difference.path, difference.before, difference.after);
        difference.recordSequence(sequences, current, caller);
        aclChars += difference.aclChars();
      }
    }
    if (aclChars > MAX_ACL_CHARS) {
      throw Problem.tooLarge(
          "the restore exceeds 4 MB of ACLs; restore smaller subtrees separately", MAX_ACL_CHARS);
    }
    checkChangeCount(plan.operations.size());
    plan.operations.addAll(sequences.operations(current));
    return new RestorePlan(
        DeferredAcls.rewrite(plan.operations, caller.identities()), plan.changes);
  }

  private static void checkChangeCount(int changes) {
    if (changes > MAX_CHANGES) {
      throw Problem.tooLarge(
          "the restore exceeds " + MAX_CHANGES + " changes; restore smaller subtrees separately",
          MAX_CHANGES);
    }
  }

  private record Difference(ZPath path, @Nullable Znode before, @Nullable Znode after) {
    /**
     * Records the sequence counter to restore. This includes a znode that was deleted and
     * recreated, which reset its counter.
     */
    void recordSequence(SequenceCounters sequences, State current, HttpCaller caller) {
      if (before == null) {
        return;
      }
      if (after == null) {
        sequences.recordCreated(path, before);
      } else if (before.childCreations() > after.childCreations()
          && current.isAllowed(Acl.CREATE, caller.identities(), path, after)) {
        sequences.recordExisting(path, before);
      }
    }

    /** Returns the size in characters of the ACL that must be restored. */
    long aclChars() {
      if (before == null || before.acl() == Acl.OPEN) {
        return 0;
      }
      return after != null && before.acl().equals(after.acl()) ? 0 : before.acl().chars();
    }
  }

  private void restoreZnode(ZPath path, Znode before, @Nullable Znode after) {
    if (after == null) {
      add(
          "create",
          new Command.Create(
              path.parent(),
              path.name(),
              Command.Naming.EXACT,
              before.data().orElse(null),
              before.contentType().orElse(null),
              before.acl(),
              before.lifetime(),
              Command.Parents.REQUIRED));
      return;
    }
    if (!before.data().equals(after.data()) || !before.contentType().equals(after.contentType())) {
      add(
          "set",
          new Command.SetData(
              path,
              before.data().orElse(null),
              before.contentType().orElse(null),
              Precondition.NONE));
    }
    if (!before.acl().equals(after.acl())) {
      add("acl", new Command.SetAcl(path, before.acl(), Precondition.NONE));
    }
  }

  private void add(String change, Command.Op operation) {
    operations.add(operation);
    changes.add(document(change, operation.path()));
  }

  private static RestoreChange document(String change, ZPath path) {
    return new RestoreChange(change, path.toString());
  }

  /** Returns the estimated size in bytes of the list of changes. */
  long estimatedBytes() {
    return operations.stream()
        .mapToLong(operation -> 30 + operation.path().toString().length())
        .sum();
  }

  /**
   * Rebuilds the list of changes from the result of an already applied restore.
   *
   * @param zxid the zxid of the restore
   */
  static List<RestoreChange> changes(Outcome.MultiResult multi, long zxid) {
    var changes = new LinkedHashSet<RestoreChange>(); // a deferred ACL is set twice
    var updatedData = new HashSet<ZPath>();
    for (Outcome outcome : multi.results()) {
      switch (outcome) {
        case Outcome.Created created -> changes.add(document("create", created.path()));
        case Outcome.Deleted deleted -> changes.add(document("delete", deleted.path()));
        case Outcome.Updated updated when updated.stat().czxid() == zxid -> {} // a deferred ACL
        case Outcome.Updated updated -> {
          // A znode's data is restored before its ACL; see restoreZnode.
          boolean isData = updated.stat().mzxid() == zxid && updatedData.add(updated.path());
          changes.add(document(isData ? "set" : "acl", updated.path()));
        }
        case Outcome.Counted counted -> {} // see SequenceCounters
        default -> throw new IllegalStateException("unexpected outcome of a restore: " + outcome);
      }
    }
    return List.copyOf(changes);
  }
}
