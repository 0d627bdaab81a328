package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.znode.RestoreApi.RestoreChange;
import io.quorate.security.auth.CallerView;
import io.quorate.state.Command;
import io.quorate.state.Precondition;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.state.tree.ZnodeAttribute;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Turns the differences between a subtree and its desired state into operations. It decides their
 * order, the sequence counters and the temporary ACLs for every transfer. {@link RestorePlan},
 * {@link CopyPlanner} and {@link RecordPlanner} only select the differences, and reserve the
 * memory. Makes one plan; not thread-safe.
 */
final class SubtreePlanner {
  /**
   * @param operations changes of lifetime first, then deletes, then creates and updates with
   *     parents before children, then sequence counter updates, then {@link DeferredAcls}. A value
   *     may be preceded by one of the {@link InterimAcls}
   * @param changes the deletes, creates and updates by path, as listed in a response
   * @param writeCount the number of operations without counter updates and temporary ACLs
   * @param aclChars the total size of the written ACLs
   */
  record Plan(
      List<Command.Op> operations, List<RestoreChange> changes, int writeCount, long aclChars) {}

  private final CallerView view;
  private final List<ZnodeDifference> differences = new ArrayList<>();
  private final Set<ZPath> ancestorsOfKept = new HashSet<>();
  private final Set<ZPath> laterFolders = new HashSet<>();
  private final Map<ZPath, Acl> pendingAcls = new TreeMap<>();
  private final SequenceCounters sequences = new SequenceCounters();
  private final InterimAcls interimAcls = new InterimAcls();
  private final List<Command.Op> operations = new ArrayList<>();
  private final List<RestoreChange> changes = new ArrayList<>();

  SubtreePlanner(CallerView view) {
    this.view = view;
  }

  /** Adds a difference, after those of its ancestors. */
  void add(ZnodeDifference difference) {
    differences.add(difference);
  }

  int differenceCount() {
    return differences.size();
  }

  /** Lets each znode directly precede its descendants, as {@link RestoreBatches} requires. */
  void sortDepthFirst() {
    differences.sort(Comparator.comparing(ZnodeDifference::path, ZPath.DEPTH_FIRST));
  }

  /** Records that the znode at {@code path} stays, so that no ancestor is deleted. */
  void keep(ZPath path) {
    addAncestors(path, ancestorsOfKept);
  }

  /** Records that a later plan may create the znode at {@code path}. */
  void expect(ZPath path) {
    addAncestors(path, laterFolders);
  }

  /** Gives its final ACL to a folder that an interrupted run has left with a provisional one. */
  void finishAcl(ZPath path, Acl acl) {
    pendingAcls.put(path, acl);
  }

  /** Raises the sequence counter of a znode that has no difference in this plan. */
  void raiseCounter(ZPath path, int next) {
    sequences.recordExisting(path, next);
  }

  Plan plan() {
    differences.stream()
        .filter(each -> each.desired() != null && each.clearsData())
        .forEach(each -> operations.add(clear(each.path())));
    differences.forEach(this::changeLifetime);
    Set<ZPath> deletions = deletions();
    for (ZnodeDifference difference : differences.reversed()) {
      if (deletions.contains(difference.path())) {
        addChange("delete", new Command.Delete(difference.path(), Precondition.NONE));
      } else if (difference.desired() == null && difference.clearsData()) {
        addChange("set", clear(difference.path()));
      }
    }
    long aclChars = 0;
    for (ZnodeDifference difference : differences) {
      if (difference.desired() instanceof Znode desired) {
        if (difference.current() instanceof Znode current) {
          update(difference, desired, current);
        } else {
          create(difference, desired);
        }
        aclChars += difference.aclChars();
      }
    }
    int writeCount = operations.size() + pendingAcls.size();
    operations.addAll(sequences.operations());
    var deferred =
        new ArrayList<>(DeferredAcls.rewrite(operations, laterFolders, view.identities()));
    // A folder whose provisional ACL is written again no longer counts as unfinished.
    pendingAcls.forEach(
        (path, acl) -> {
          deferred.add(new Command.SetAcl(path, acl, Precondition.NONE));
          changes.add(new RestoreChange("acl", path.toString()));
        });
    return new Plan(
        interimAcls.rewrite(deferred), changes, writeCount, aclChars + interimAcls.chars());
  }

  static void addAncestors(ZPath path, Set<ZPath> ancestors) {
    ZPath child = path;
    while (!child.isRoot() && ancestors.add(child.parent())) {
      child = child.parent();
    }
  }

  /**
   * Returns the znodes to delete. The containers of an idle lock are left to the reaper where
   * possible, because the next lock node would fail their deletion, and with it the plan.
   */
  private Set<ZPath> deletions() {
    List<ZnodeDifference> candidates =
        differences.stream()
            .filter(each -> each.desired() == null && !ancestorsOfKept.contains(each.path()))
            .toList();
    var parentsOfData = new HashSet<ZPath>();
    candidates.stream()
        .filter(each -> !each.isEmptyContainer())
        .forEach(each -> addAncestors(each.path(), parentsOfData));
    var deletions = new HashSet<ZPath>();
    for (ZnodeDifference each : candidates) {
      if (!each.isEmptyContainer()
          || parentsOfData.contains(each.path())
          || deletions.contains(each.path().parent())) {
        deletions.add(each.path());
      }
    }
    return deletions;
  }

  private static Command.Op clear(ZPath path) {
    return new Command.SetData(path, Bytes.EMPTY, null, Precondition.NONE);
  }

  /** Changes the lifetime together with the value. */
  private void changeLifetime(ZnodeDifference difference) {
    ZPath path = difference.path();
    Znode desired = difference.desired();
    if (desired == null || !difference.has(ZnodeAttribute.LIFETIME)) {
      return;
    }
    String type = desired.contentType().orElse(null);
    addChange(
        "set",
        new Command.Put(
            path,
            desired.data().orElse(Bytes.EMPTY),
            type,
            Precondition.PRESENT,
            Acl.OPEN, // unused, because the precondition requires an existing znode
            desired.lifetime(),
            Command.Parents.REQUIRED,
            Command.LifetimeScope.ANY_ZNODE));
    if (desired.data().isEmpty()) { // a put cannot write ZooKeeper's null data
      operations.add(new Command.SetData(path, null, type, Precondition.NONE));
    }
  }

  private void create(ZnodeDifference difference, Znode desired) {
    ZPath path = difference.path();
    addChange(
        "create",
        new Command.Create(
            path.parent(),
            path.name(),
            Command.Naming.EXACT,
            desired.data().orElse(null),
            desired.contentType().orElse(null),
            desired.acl(),
            desired.lifetime(),
            difference.parents()));
    sequences.recordCreated(path, desired);
  }

  private void update(ZnodeDifference difference, Znode desired, Znode current) {
    ZPath path = difference.path();
    boolean changesValue = difference.has(ZnodeAttribute.VALUE);
    boolean changesLifetime = difference.has(ZnodeAttribute.LIFETIME);
    if (changesValue && !changesLifetime) {
      addChange(
          "set",
          new Command.SetData(
              path,
              desired.data().orElse(null),
              desired.contentType().orElse(null),
              Precondition.NONE));
    }
    if (difference.has(ZnodeAttribute.ACL)) {
      addChange("acl", new Command.SetAcl(path, desired.acl(), Precondition.NONE));
      pendingAcls.remove(path);
      // Without admin, the caller can at most confirm an ACL that a queue or lock imposes anyway.
      if ((changesValue || changesLifetime) && view.may(Acl.ADMIN, path, current)) {
        interimAcls.record(path, current.acl(), desired.acl());
      }
    }
    updateCounter(difference, desired, current);
  }

  /** Includes a znode that was deleted and recreated, which reset its counter. */
  private void updateCounter(ZnodeDifference difference, Znode desired, Znode current) {
    ZPath path = difference.path();
    boolean haveTtls =
        desired.lifetime() instanceof Lifetime.Ttl && current.lifetime() instanceof Lifetime.Ttl;
    if (difference.has(ZnodeAttribute.LIFETIME) && current.numChildren() == 0 && !haveTtls) {
      // The plan itself recreates the znode. With a higher counter, a container is reaped.
      boolean keepsCounter =
          current.childCreations() > desired.childCreations()
              && !desired.lifetime().equals(Lifetime.CONTAINER);
      sequences.recordCreated(path, keepsCounter ? current : desired);
    } else if (desired.childCreations() > current.childCreations()
        && view.may(Acl.CREATE, path, current)) {
      sequences.recordExisting(path, desired.childCreations());
    }
  }

  private void addChange(String change, Command.Op operation) {
    operations.add(operation);
    changes.add(new RestoreChange(change, operation.path().toString()));
  }
}
