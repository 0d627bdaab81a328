package io.quorate.security.auth;

import io.quorate.state.DiscoveryRoot;
import io.quorate.state.KeyPermissions;
import io.quorate.state.Policies;
import io.quorate.state.RecipeZnodes;
import io.quorate.state.RulePermissions;
import io.quorate.state.State;
import io.quorate.state.SystemZnodes;
import io.quorate.state.history.EventPosition;
import io.quorate.state.history.TreeEvent;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.state.tree.ZnodeTree;
import java.util.Collection;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The state as one caller may read it. This class has all the rules of reading znodes: policies,
 * ACLs, past versions, hidden paths, secrets and password hashes. Immutable.
 *
 * <p>The tree is the latest one, a pinned one or a historical one. The latest state always
 * authorizes, so that an old version cannot bypass an ACL that has since been restricted.
 */
public final class CallerView {
  /** A longer path is named only to superusers, because the check takes quadratic time. */
  private static final int MAX_NAMED_PATH_CHARS = 4_096;

  private final State state;
  private final ZnodeTree tree;
  private final long zxid;
  private final List<Identity> identities;
  private final SecretMask mask;

  private CallerView(
      State state, ZnodeTree tree, long zxid, List<Identity> identities, SecretMask mask) {
    this.state = state;
    this.tree = tree;
    this.zxid = zxid;
    this.identities = identities;
    this.mask = mask;
  }

  /** Returns a view of the latest tree, which masks no secret. */
  public static CallerView of(State state, List<Identity> identities) {
    return new CallerView(state, state.tree(), state.zxid(), identities, SecretMask.NONE);
  }

  public CallerView at(ZnodeTree earlierTree, long earlierZxid) {
    return new CallerView(state, earlierTree, earlierZxid, identities, mask);
  }

  public CallerView masking(SecretMask secrets) {
    return new CallerView(state, tree, zxid, identities, secrets);
  }

  /** Returns the same tree for another caller. */
  public CallerView as(List<Identity> other) {
    return new CallerView(state, tree, zxid, other, mask);
  }

  /** Returns the latest state, whatever the {@link #zxid} of this view. */
  public State state() {
    return state;
  }

  public long zxid() {
    return zxid;
  }

  public List<Identity> identities() {
    return identities;
  }

  public SecretMask mask() {
    return mask;
  }

  /** Includes what the caller may not read. {@code ArchitectureTest} names who may search it. */
  public ZnodeTree unfilteredTree() {
    return tree;
  }

  // Znodes

  /**
   * Returns null if the znode is {@linkplain #isAbsent absent} or {@linkplain #isDenied denied}.
   */
  public @Nullable Znode find(ZPath path) {
    return find(Acl.READ, path);
  }

  /** Returns the znode if the caller has all of {@code perms} on it. */
  public @Nullable Znode find(int perms, ZPath path) {
    Znode node = tree.find(path);
    return node != null && may(perms, path, node) ? node : null;
  }

  /** Returns the znode if the caller may read its ACL. As in ZooKeeper, ADMIN suffices. */
  public @Nullable Znode findForAcl(ZPath path) {
    return find(path) instanceof Znode node ? node : find(Acl.ADMIN, path);
  }

  /** Whether there is no znode at {@code path}, and the caller may learn that. */
  public boolean isAbsent(ZPath path) {
    return !tree.contains(path) && !hides(path);
  }

  /** Whether a read of {@code path} gets {@code NOAUTH}. */
  public boolean isDenied(ZPath path) {
    return tree.find(path) instanceof Znode node ? !mayRead(path, node) : hides(path);
  }

  /** See {@link Policies#hides}. */
  public boolean hides(ZPath path) {
    return state.policies().hides(identities, path);
  }

  /** Whether the value is a secret that must be left out. Revealing one is audited. */
  public boolean isMasked(ZPath path, Znode node) {
    return mask.hides(state, path, node);
  }

  public boolean isMasked(KeyValue key) {
    return mask.hides(state, key);
  }

  /** Returns the value of a readable znode; null if it is masked, or ZooKeeper's null. */
  public @Nullable Bytes data(ZPath path, Znode node) {
    return isMasked(path, node) ? null : node.data().orElse(null);
  }

  /** Whether a rule makes the values at {@code path} secret, and the caller may learn that. */
  public boolean isSecret(ZPath path) {
    return state.rules().isSecret(path) && !hides(path);
  }

  /** Returns the ACL in effect, with its password hashes only for an administrator. */
  public Acl acl(ZPath path, Znode node) {
    Acl acl = RecipeZnodes.effectiveAcl(tree, path, node, state.level());
    return may(Acl.ADMIN, path, node) ? acl : acl.withoutHashes();
  }

  // Subtrees

  /**
   * Lists the children of a readable znode.
   *
   * @param after the cursor starts after this name; null for the first child
   */
  public Children children(ZPath parent, @Nullable String after) {
    return new Children(parent, after, !identities.contains(Identity.SUPER));
  }

  /** Like {@link #children}, but without the members' records even for a superuser. */
  public Children childrenToTransfer(ZPath parent, @Nullable String after) {
    return new Children(parent, after, true);
  }

  /** Whether a readable znode below {@code root} passes {@code test}. Takes O(n). */
  public boolean anyBelow(ZPath root, BiPredicate<ZPath, Znode> test) {
    boolean[] found = {false};
    tree.forEachBelow(
        root,
        null,
        (path, node) -> {
          found[0] = test.test(path, node) && mayRead(path, node);
          return !found[0];
        });
    return found[0];
  }

  /** Whether the caller may read a znode or a policy's path below {@code root}. Takes O(n). */
  public boolean mayReadBelow(ZPath root, Predicate<ZPath> isIncluded) {
    return state
            .policies()
            .within(root)
            .map(Policies.Policy::path)
            .anyMatch(isIncluded.and(this::mayReadHistory))
        || anyBelow(root, (path, node) -> isIncluded.test(path));
  }

  /** Visits the znodes within {@code root} that differ from {@code older}, if both are readable. */
  public void diff(CallerView older, ZPath root, ZnodeTree.DiffVisitor visitor) {
    tree.diff(
        older.tree,
        (path, before, after) -> {
          if (path.isWithin(root) && mayReadBoth(older, path, before, after)) {
            visitor.changed(path, before, after);
          }
        });
  }

  /** Whether the caller may read each version that exists: in {@code older}, and in this view. */
  public boolean mayReadBoth(
      CallerView older, ZPath path, @Nullable Znode before, @Nullable Znode after) {
    return (before == null || older.mayRead(path, before))
        && (after == null || mayRead(path, after));
  }

  // Permissions

  public boolean mayRead(ZPath path, Znode node) {
    return may(Acl.READ, path, node);
  }

  /** Whether the caller may read a version that existed at {@code position}. */
  public boolean mayRead(ZPath path, Znode version, EventPosition position) {
    return state.isAllowedInHistory(Acl.READ, identities, path, version, position);
  }

  public boolean mayRead(TreeEvent event) {
    return state.isEventVisibleTo(identities, event);
  }

  /** Whether the caller has all of {@code perms} on this view's version of a znode. */
  public boolean may(int perms, ZPath path, Znode node) {
    return tree == state.tree()
        ? state.isAllowed(perms, identities, path, node)
        : state.isAllowedInHistory(perms, identities, path, node, EventPosition.after(zxid));
  }

  /** Whether the caller would have all of {@code perms} on a znode with {@code acl}. */
  public boolean may(int perms, ZPath path, Acl acl) {
    return state.policies().isAllowed(perms, identities, path, acl);
  }

  /** See {@link State#isAllowedAt}. */
  public boolean mayAt(int perms, ZPath path) {
    return state.isAllowedAt(perms, identities, path);
  }

  /** Whether the caller may read the znode at {@code path}, or else its deleted predecessors. */
  public boolean mayReadHistory(ZPath path) {
    return state.find(path) instanceof Znode node
        ? state.isAllowed(Acl.READ, identities, path, node)
        : state.isAllowedOnAllVersions(Acl.READ, identities, path);
  }

  /**
   * Whether the caller has ADMIN at {@code root}, at the {@code formerPaths}, and on every policy
   * and znode below it. The members' own znodes grant it to no client, and are ignored. Takes O(n).
   */
  public boolean mayAdministerSubtree(ZPath root, Collection<ZPath> formerPaths) {
    if (identities.contains(Identity.SUPER)) {
      return true;
    }
    Predicate<ZPath> isMembers = path -> SystemZnodes.isOwnedByMembers(state, path);
    Predicate<ZPath> administers =
        path -> state.isAllowedOnAllVersions(Acl.ADMIN, identities, path);
    return administers.test(root)
        && state.policies().within(root).allMatch(policy -> may(Acl.ADMIN, policy.path(), Acl.OPEN))
        && formerPaths.stream().allMatch(isMembers.or(administers))
        && tree.allMatch(
            (path, node) ->
                !path.isWithin(root) || isMembers.test(path) || may(Acl.ADMIN, path, node));
  }

  // Policies and rules

  /** Whether the caller may see the policy and the ACL that apply at {@code path}. */
  public boolean maySeeGrants(ZPath path) {
    return state.mayListPolicy(identities, path);
  }

  public boolean mayAdminister(RuleScope scope) {
    return RulePermissions.mayAdminister(state, identities, scope);
  }

  /** Rules are visible to the callers that may use the data to which they apply. */
  public boolean maySeeRules(RuleScope scope) {
    return mayAdminister(scope)
        || switch (scope) {
          case RuleScope.Subtree subtree -> mayUse(subtree.path());
          case RuleScope.KeyPrefix keys -> mayUse(KeyRange.ofPrefix(keys.prefix()));
        };
  }

  public boolean mayUse(ZPath path) {
    return mayAt(Acl.READ, path) || mayAt(Acl.WRITE, path) || mayAt(Acl.CREATE, path);
  }

  public boolean mayUse(KeyRange range) {
    KeyPermissions permissions = KeyPermissions.forHttpRead(state, identities);
    return permissions.mayRead(range) || permissions.mayWrite(range);
  }

  // Names in reports

  /**
   * Whether the caller may read {@code path} and its ancestors, whose ACLs protect the names of
   * their children.
   */
  public boolean maySeeName(ZPath path) {
    return maySeeName(path, ZPath.ROOT);
  }

  /** Like {@link #maySeeName}, but ignores the ancestors of the policy, whose path is listed. */
  public boolean maySeeNameWithinPolicy(ZPath path) {
    Policies.Policy policy = state.policies().nearest(path);
    return maySeeName(path, policy == null ? ZPath.ROOT : policy.path());
  }

  private boolean maySeeName(ZPath path, ZPath top) {
    if (path.toString().length() > MAX_NAMED_PATH_CHARS) {
      return identities.contains(Identity.SUPER);
    }
    for (ZPath ancestor = path; !ancestor.equals(top); ancestor = ancestor.parent()) {
      if (!mayReadHistory(ancestor)) {
        return false;
      }
    }
    return mayReadHistory(top);
  }

  /**
   * A cursor over the children of a znode. It can leave out the {@link DiscoveryRoot}, at which a
   * client's walk of the tree would fail. Not thread-safe.
   */
  public final class Children {
    private final ZPath parent;
    private final ZnodeTree.ChildCursor cursor;
    private final boolean hidesRecords;

    private Children(ZPath parent, @Nullable String after, boolean hidesRecords) {
      this.parent = parent;
      this.cursor = after == null ? tree.children(parent) : tree.childrenAfter(parent, after);
      this.hidesRecords = hidesRecords && DiscoveryRoot.isChildOf(parent, tree);
    }

    /** Returns the number of listed children, including those before the cursor. */
    public int total(Znode parentNode) {
      return parentNode.numChildren() - (hidesRecords ? 1 : 0);
    }

    public boolean next() {
      boolean hasNext = cursor.next();
      return hasNext && hidesRecords && omits(name()) ? cursor.next() : hasNext;
    }

    public boolean omits(String name) {
      return hidesRecords && name.equals(DiscoveryRoot.PATH.name());
    }

    public String name() {
      return cursor.name();
    }

    /** Returns null if the caller may see only the child's name. */
    public @Nullable Znode node() {
      return mayRead(parent.child(name()), cursor.node()) ? cursor.node() : null;
    }
  }
}
