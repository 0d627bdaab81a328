package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Problems;
import io.quorate.protocol.http.exchange.RequestWork;
import io.quorate.protocol.http.znode.RestoreApi.RestoreChange;
import io.quorate.security.auth.CallerView;
import io.quorate.server.access.AccessChange;
import io.quorate.server.access.AccessChange.Origin;
import io.quorate.state.Command;
import io.quorate.state.ItemQueue;
import io.quorate.state.Outcome;
import io.quorate.state.Readers;
import io.quorate.state.RecipeZnodes.Content;
import io.quorate.state.State;
import io.quorate.state.history.EventPosition;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.state.tree.ZnodeAttribute;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The operations that restore a subtree to an earlier state. Ephemeral znodes of that state count
 * as absent. A current one stays, with its ancestors, unless a znode is restored at its path. So do
 * {@link LiveRecipes}.
 *
 * @param operations in the order of {@link SubtreePlanner.Plan}
 * @param changes the deletes, creates and updates by path, as listed in the response
 * @param skipped the live recipes that differ from their earlier state and that the caller may
 *     read; at most {@link #MAX_CHANGES}
 */
record RestorePlan(List<Command.Op> operations, List<RestoreChange> changes, List<String> skipped) {
  private static final ZPath SYSTEM_PATH = ZPath.of("/zookeeper");
  static final int MAX_CHANGES = 10_000;

  /** Limits the memory of a plan and of its predicted states. */
  static final int MAX_CHANGES_IN_BATCHES = 200_000;

  /** The heap of a change in the plan, its batches and the response, without its path. */
  static final int CHANGE_BYTES = 500;

  private static final String SMALLER_SUBTREES = "restore smaller subtrees separately";
  private static final String USE_BATCHES = "send \"inBatches\":true, or " + SMALLER_SUBTREES;

  /** How the operations will be applied. */
  enum Mode {
    ATOMIC,
    /** See {@link RestoreBatches}. */
    IN_BATCHES
  }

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
   */
  static RestorePlan of(
      CallerView target, ZPath root, RestoreScope scope, Mode mode, HttpCaller caller, long nowMs) {
    if (root.isWithin(SYSTEM_PATH)) {
      throw Problem.badArguments(
          SYSTEM_PATH + " cannot be restored: its content is derived from the rest of the state");
    }
    State current = target.state();
    CallerView latest = caller.view(current);
    var planner = new SubtreePlanner(latest);
    Set<ZPath> missingAncestors = missingAncestors(target, current, root, scope);
    var recipes = new LiveRecipes(target, root);
    var skipped = new TreeSet<ZPath>();
    current
        .tree()
        .diff(
            target.unfilteredTree(),
            (path, past, after) -> {
              if (past != null
                  && after != null
                  && (path.isWithin(root) || root.isWithin(path))
                  && past.czxid() != after.czxid()
                  && DeferredAcls.isProvisional(past.acl(), after.acl(), caller.identities())
                  && latest.mayRead(path, after)) {
                planner.finishAcl(path, past.acl());
              }
              boolean isMissingAncestor = missingAncestors.contains(path);
              if (!(path.isWithin(root) || isMissingAncestor) || path.isWithin(SYSTEM_PATH)) {
                return;
              }
              Set<ZnodeAttribute> selected = scope.attributesOf(path);
              Znode before = past != null && past.isEphemeral() ? null : past;
              boolean isOutOfScope =
                  (selected.isEmpty() && !isMissingAncestor)
                      || (after != null && scope.excludesValue(path, after));
              Optional<ZPath> recipe = isOutOfScope ? Optional.empty() : recipes.ownerOf(path);
              recipe.ifPresent(skipped::add);
              if (isOutOfScope || recipe.isPresent() || (isEphemeral(after) && before == null)) {
                if (after != null) {
                  planner.keep(path);
                }
              } else if (before != null || after != null) {
                if (!latest.mayReadBoth(target, path, before, after)) {
                  // Omit the znode's path: its name may be as confidential as its data.
                  throw Problems.noAuth(
                      "not allowed to read all changed znodes below " + root, caller);
                }
                ZnodeDifference difference =
                    differenceOf(path, before, after, scope, latest, nowMs);
                if (!difference.isEmpty()) {
                  planner.add(difference);
                  checkChangeCount(planner.differenceCount(), mode);
                  RequestWork.reserve(CHANGE_BYTES + 2L * path.toString().length());
                }
              }
            });
    if (mode == Mode.IN_BATCHES) {
      planner.sortDepthFirst();
    }
    SubtreePlanner.Plan plan = planner.plan();
    if (mode == Mode.ATOMIC && plan.aclChars() > MAX_ACL_CHARS) {
      throw Problem.tooLarge("the restore exceeds 4 MB of ACLs; " + USE_BATCHES, MAX_ACL_CHARS);
    }
    checkChangeCount(plan.writeCount(), mode);
    return new RestorePlan(plan.operations(), plan.changes(), readablePaths(skipped, latest));
  }

  private static ZnodeDifference differenceOf(
      ZPath path,
      @Nullable Znode before,
      @Nullable Znode after,
      RestoreScope scope,
      CallerView latest,
      long nowMs) {
    if (before == null) {
      Znode added = Objects.requireNonNull(after);
      boolean hasNewValue =
          scope.isSelective() ? added.dataLength() > 0 : Content.of(added) == Content.VALUE;
      return ZnodeDifference.toDelete(path, added, hasNewValue);
    }
    if (after == null) {
      Znode copy = before.withLifetime(ItemQueue.lifetimeOfCopy(path, before, nowMs));
      return ZnodeDifference.toCreate(path, copy, Command.Parents.REQUIRED);
    }
    return ZnodeDifference.toRestore(path, before, after, scope.attributesOf(path), latest);
  }

  /** Returns a plan that fails if one of its znodes changes after {@code current}. */
  RestorePlan ifUnchanged(State current) {
    return new RestorePlan(PreviewGuard.ifUnchanged(operations, current), changes, skipped);
  }

  private static List<String> readablePaths(Set<ZPath> paths, CallerView latest) {
    return paths.stream()
        .filter(path -> latest.mayAt(Acl.READ, path))
        .limit(MAX_CHANGES)
        .map(ZPath::toString)
        .toList();
  }

  private static boolean isEphemeral(@Nullable Znode node) {
    return node != null && node.isEphemeral();
  }

  /** Returns the deleted ancestors of the znodes that the restore creates. */
  private static Set<ZPath> missingAncestors(
      CallerView target, State current, ZPath root, RestoreScope scope) {
    var ancestors = new HashSet<ZPath>();
    if (scope.isSelective()) {
      current
          .tree()
          .diff(
              target.unfilteredTree(),
              (path, past, after) -> {
                if (after == null && path.isWithin(root) && !scope.attributesOf(path).isEmpty()) {
                  SubtreePlanner.addAncestors(path, ancestors);
                }
              });
    } else if (target.unfilteredTree().find(root) != null) {
      SubtreePlanner.addAncestors(root, ancestors);
    }
    ancestors.removeIf(path -> current.tree().find(path) != null);
    return ancestors;
  }

  private static void checkChangeCount(int changes, Mode mode) {
    int limit = mode == Mode.ATOMIC ? MAX_CHANGES : MAX_CHANGES_IN_BATCHES;
    if (changes > limit) {
      String remedy = mode == Mode.ATOMIC ? USE_BATCHES : SMALLER_SUBTREES;
      throw Problem.tooLarge("the restore exceeds " + limit + " changes; " + remedy, limit);
    }
  }

  private static RestoreChange document(String change, ZPath path) {
    return new RestoreChange(change, path.toString());
  }

  /** Describes this plan, which restores the subtree at {@code root} to {@code target}. */
  AccessChange.OfZnodes accessChange(CallerView target, ZPath root) {
    State current = target.state();
    var position = EventPosition.after(target.zxid());
    var origins = new HashMap<ZPath, Origin>();
    for (RestoreChange change : changes) {
      ZPath path = ZPath.of(change.path());
      if (target.unfilteredTree().find(path) instanceof Znode old
          && (change.change().equals("create")
              || (change.change().equals("set") && old.dataLength() > 0))) {
        Readers readers = Readers.ofRetained(current, current.history(), path, old, position);
        origins.put(path, new Origin(readers, current.rules().isSecret(path), false));
      }
    }
    return new AccessChange.OfZnodes(root, operations, origins);
  }

  /** Returns the estimated size in bytes of the lists in the response. */
  long estimatedBytes() {
    return Stream.concat(operations.stream().map(op -> op.path().toString()), skipped.stream())
        .mapToLong(path -> 30 + path.length())
        .sum();
  }

  /**
   * Rebuilds the list of changes from the result of an already applied restore.
   *
   * @param zxid the zxid of the restore
   */
  static List<RestoreChange> changes(Outcome.MultiResult multi, long zxid) {
    var changes = new LinkedHashSet<RestoreChange>(); // a deferred ACL is set twice
    var versions = new HashMap<ZPath, Integer>();
    for (Outcome outcome : multi.results()) {
      switch (outcome) {
        case Outcome.Created created -> changes.add(document("create", created.path()));
        case Outcome.Deleted deleted -> changes.add(document("delete", deleted.path()));
        case Outcome.Updated updated
            when changes.contains(document("create", updated.path())) -> {} // a deferred ACL
        case Outcome.Updated updated -> {
          // Setting an ACL leaves the version and the mzxid as they are.
          ZPath path = updated.path();
          int version = updated.stat().version();
          boolean isData =
              updated.stat().mzxid() == zxid
                  && !Objects.equals(versions.put(path, version), version);
          if (isData) {
            changes.remove(document("acl", path)); // an interim ACL
          }
          changes.add(document(isData ? "set" : "acl", path));
        }
        case Outcome.Counted counted -> {} // see SequenceCounters
        default -> throw new IllegalStateException("unexpected outcome of a restore: " + outcome);
      }
    }
    return List.copyOf(changes);
  }
}
