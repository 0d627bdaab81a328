package io.quorate.state;

import io.quorate.state.AclRules.PastRead;
import io.quorate.state.history.EventPosition;
import io.quorate.state.history.History;
import io.quorate.state.history.TreeEvent;
import io.quorate.state.kept.KeptVersions;
import io.quorate.state.mvcc.ApplyContext;
import io.quorate.state.mvcc.KeySpace;
import io.quorate.state.rules.QuotaUsage;
import io.quorate.state.rules.Rules;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Digest;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.Stat;
import io.quorate.state.tree.TreeDraft;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.state.tree.ZnodeTree;
import io.quorate.state.tree.ZooVector;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state at one position in the log. Immutable. Members that have applied the same
 * log have equal states.
 *
 * @param zxid incremented by each command that changes the tree or the sessions
 * @param timeMs log time in epoch milliseconds; it moves back only when a clock that was far ahead
 *     is corrected
 * @param term the latest leader's term
 * @param ephemerals index of ephemeral znodes by session, derived from the tree
 * @param reapable index of container and TTL znodes by expiry time, derived from the tree
 * @param lockNodes index of lock nodes by wait queue, derived from the tree
 * @param nextBatches the next expected batch of each member
 * @param idempotencyCache the results of requests with an idempotency key
 * @param level the cluster's {@link FormatLevel}
 * @param policies subtree permissions, which apply in addition to the ACLs in the tree
 * @param migration the state of the migration from a ZooKeeper ensemble, if any
 * @param keys the etcd key space, which is separate from the tree
 * @param rules the rules on subtrees and key prefixes
 * @param kept the versions that rules keep beyond the history
 * @param quotaUsage the usage of the rules' quotas, derived from the tree and the keys
 */
public record State(
    long zxid,
    long timeMs,
    long term,
    ZnodeTree tree,
    ZooVector<Long, Session> sessions,
    ZooVector<OwnedPath, ZPath> ephemerals,
    ZooVector<Reapable, ZPath> reapable,
    ZooVector<LockNode, ZPath> lockNodes,
    ZooVector<Integer, NextBatch> nextBatches,
    IdempotencyCache idempotencyCache,
    History history,
    ClusterSettings settings,
    int level,
    Policies policies,
    Migration migration,
    KeySpace keys,
    Rules rules,
    KeptVersions kept,
    QuotaUsage quotaUsage) {

  /** Key of the ephemerals index, ordered by session and then by path. */
  public record OwnedPath(long sessionId, ZPath path) implements Comparable<OwnedPath> {
    @Override
    public int compareTo(OwnedPath other) {
      int bySession = Long.compare(sessionId, other.sessionId);
      return bySession != 0 ? bySession : path.compareTo(other.path);
    }
  }

  /**
   * Key of the index of container and TTL znodes, ordered by expiry time.
   *
   * @param expiryMs log time at which the TTL expires; {@link #NO_EXPIRY} for a container
   */
  public record Reapable(long expiryMs, ZPath path) implements Comparable<Reapable> {
    /** The expiry time of containers, which sorts them last. */
    public static final long NO_EXPIRY = Long.MAX_VALUE;

    /** Sorts before all entries. */
    public static final Reapable FIRST = new Reapable(Long.MIN_VALUE, ZPath.ROOT);

    /** Sorts before all containers. */
    public static final Reapable FIRST_CONTAINER = new Reapable(NO_EXPIRY, ZPath.ROOT);

    public static Reapable of(ZPath path, Znode node) {
      return new Reapable(
          node.lifetime() instanceof Lifetime.Ttl ttl ? node.mtime() + ttl.ttlMs() : NO_EXPIRY,
          path);
    }

    @Override
    public int compareTo(Reapable other) {
      int byExpiry = Long.compare(expiryMs, other.expiryMs);
      return byExpiry != 0 ? byExpiry : path.compareTo(other.path);
    }
  }

  /**
   * The next batch expected from a member.
   *
   * @param boot identifies the process start of the member that sends the batch
   * @param next the batch's sequence number
   */
  public record NextBatch(long boot, long next) {}

  /** The state before the first command. */
  public static State initial(ClusterSettings settings) {
    var parts = new StateBuilder();
    parts.sessions = ZooVector.empty(Comparator.<Long>naturalOrder());
    parts.nextBatches = ZooVector.empty(Comparator.<Integer>naturalOrder());
    parts.idempotencyCache = IdempotencyCache.NONE;
    parts.history = History.startingAfter(0);
    parts.settings = settings;
    parts.level = FormatLevel.FIRST;
    parts.policies = Policies.NONE;
    parts.migration = Migration.NONE;
    parts.keys = KeySpace.EMPTY;
    parts.rules = Rules.NONE;
    parts.kept = KeptVersions.NONE;
    return parts.assemble(initialTree());
  }

  /**
   * Creates the state into which a ZooKeeper ensemble's snapshot is loaded. It retains no history.
   *
   * @param ensembleDigest see {@link EnsembleDigest}
   */
  public static State ofEnsembleSnapshot(
      long zxid,
      int level,
      ZnodeTree tree,
      ZooVector<Long, Session> sessions,
      long ensembleDigest,
      Migration.DigestCheck digestCheck) {
    var parts = new StateBuilder(initial(ClusterSettings.NO_HISTORY));
    parts.zxid = zxid;
    parts.level = level;
    parts.sessions = sessions;
    parts.history = History.startingAfter(zxid);
    parts.migration = Migration.NONE.with(ensembleDigest, digestCheck);
    return parts.assemble(tree);
  }

  /**
   * Returns the tree of a fresh ZooKeeper: the root and 3 system znodes, including the aversion of
   * -1 that {@code DataTree.addConfigNode} sets.
   */
  private static ZnodeTree initialTree() {
    var readOnly = new Acl(List.of(new Acl.Entry(Acl.READ, "world", "anyone")));
    var tree = new TreeDraft(ZnodeTree.EMPTY);
    tree.put(ZPath.ROOT, initialZnode(Acl.OPEN, 0, 1));
    tree.put(ZPath.of("/zookeeper"), initialZnode(Acl.OPEN, 0, 2));
    tree.put(ZPath.of("/zookeeper/config"), initialZnode(readOnly, -1, 0));
    tree.put(ZPath.of("/zookeeper/quota"), initialZnode(Acl.OPEN, 0, 0));
    return tree.tree();
  }

  private static Znode initialZnode(Acl acl, int aversion, int children) {
    return Znode.restore(
        Bytes.EMPTY,
        null,
        acl,
        Lifetime.PERSISTENT,
        new Stat(0, 0, 0, 0, 0, 0, aversion, 0, 0, children, 0),
        0);
  }

  /** Returns how often the whole tree was replaced, without a history of the changes. */
  public int treeReplacements() {
    return migration.replacements();
  }

  /** Returns the snapshot that is being loaded to replace the tree, if any. */
  public @Nullable State pendingSnapshot() {
    return migration.pendingSnapshot();
  }

  public Optional<Session> session(long id) {
    return Optional.ofNullable(sessions.get(id));
  }

  /** Returns the paths of a session's ephemerals, sorted. */
  public List<ZPath> ephemeralsOf(long sessionId) {
    return ephemeralsOf(ephemerals, sessionId);
  }

  public static List<ZPath> ephemeralsOf(ZooVector<OwnedPath, ZPath> ephemerals, long sessionId) {
    var paths = new java.util.ArrayList<ZPath>();
    ZooVector.Cursor<OwnedPath, ZPath> cursor =
        ephemerals.from(new OwnedPath(sessionId, ZPath.ROOT));
    while (cursor.next() && cursor.key().sessionId() == sessionId) {
      paths.add(cursor.value());
    }
    return paths;
  }

  /**
   * Whether one of {@code identities} has all of {@code perms} on a znode of this state.
   *
   * @param node the znode at {@code path}
   */
  public boolean isAllowed(int perms, List<Identity> identities, ZPath path, Znode node) {
    return isAllowedByAcl(perms, identities, path, node)
        && policies.isAllowed(perms, identities, path, Acl.OPEN);
  }

  private boolean isAllowedByAcl(int perms, List<Identity> identities, ZPath path, Znode node) {
    return AclRules.checkCurrent(
        new AclRules.Request(perms, identities), path, node, level, this::tree);
  }

  /** Returns the ACL of {@code node}, as far as that of its queue or lock leaves it in effect. */
  public Acl effectiveAcl(ZPath path, Znode node) {
    Acl acl = RecipeZnodes.effectiveAcl(tree, path, node, level);
    // An earlier version gains nothing from a wider ACL; see isAllowedInHistory.
    return acl.equals(node.acl())
            || (tree.find(path) instanceof Znode current && current.hasSameValueAs(node))
        ? acl
        : acl.intersect(node.acl());
  }

  /**
   * Like {@link #isAllowed}, for a past version of a znode. History is at least as restricted as
   * the current state. All of these must allow access: the ACL at that time, the current policies,
   * the ACL of the znode now at the path, and the last ACL of a deleted znode. For a queue item,
   * lock node or group member, the last two also apply to its queue, lock or group, and its current
   * value needs only the current permissions.
   *
   * @param position a position at which {@code version} existed
   */
  public boolean isAllowedInHistory(
      int perms, List<Identity> identities, ZPath path, Znode version, EventPosition position) {
    return isAllowedInHistory(perms, identities, path, PastRead.of(version, position));
  }

  /** Whether the policy, the znode and the last ACL of each deleted znode grant {@code perms}. */
  public boolean isAllowedOnAllVersions(int perms, List<Identity> identities, ZPath path) {
    var now = new PastRead(Acl.OPEN, null, EventPosition.after(zxid()));
    Predicate<Acl> grants = acl -> acl.allows(perms, identities);
    return isAllowedInHistory(perms, identities, path, now)
        && history.allLastAclsMatch(path, grants)
        && kept.allLastAclsMatch(path, grants);
  }

  private boolean isAllowedInHistory(
      int perms, List<Identity> identities, ZPath path, PastRead read) {
    var request = new AclRules.Request(perms, identities);
    return policies.isAllowed(perms, identities, path, Acl.OPEN)
        && AclRules.checkPast(request, this, history, path, read);
  }

  /**
   * Whether {@code event}, from this state or an older one, may be delivered to {@code identities}.
   * A delete event reveals no data, so the znode now at the path is irrelevant: any client that
   * could read the deleted znode is notified.
   */
  public boolean isEventVisibleTo(List<Identity> identities, TreeEvent event) {
    ZPath path = event.path();
    if (event.kind() != TreeEvent.Kind.DELETED) {
      var read = new PastRead(event.acl(), event.node(), event.position());
      return isAllowedInHistory(Acl.READ, identities, path, read);
    }
    ZPath owner = RecipeZnodes.ownerOfVersion(path, event.node(), level);
    return policies.isAllowed(Acl.READ, identities, path, event.acl())
        || (owner != null && wasReadableThroughOwner(identities, owner, event));
  }

  /** If the deleted znode's ACL was only a copy, the ACL of its queue or lock grants READ too. */
  private boolean wasReadableThroughOwner(
      List<Identity> identities, ZPath owner, TreeEvent deletion) {
    Znode node = deletion.node();
    boolean hadCopiedAcl = node != null && node.aversion() == 0;
    return hadCopiedAcl
        && policies.isAllowed(Acl.READ, identities, deletion.path(), Acl.OPEN)
        && mayReadOwner(identities, owner, deletion.position());
  }

  /** Checks the queue or lock that existed at {@code position}, and not a later one at its path. */
  private boolean mayReadOwner(List<Identity> identities, ZPath owner, EventPosition position) {
    if (tree.find(owner) instanceof Znode node
        && node.czxid() > position.zxid()
        && position.zxid() > history.retainedAfter()) {
      Acl lastAcl = history.lastAcl(owner, position);
      return lastAcl == null || lastAcl.allows(Acl.READ, identities);
    }
    return AclRules.checkSince(
        new AclRules.Request(Acl.READ, identities), this, history, owner, position);
  }

  /**
   * Like {@link #isAllowed}, for a path that may not exist, in which case the nearest ancestor's
   * ACL applies. With {@link Acl#ADMIN}, whether {@code identities} may change the policy at {@code
   * path}.
   */
  public boolean isAllowedAt(int perms, List<Identity> identities, ZPath path) {
    ZPath nearest = nearestExisting(path);
    return isAllowedByAcl(perms, identities, nearest, require(nearest))
        && policies.isAllowed(perms, identities, path, Acl.OPEN);
  }

  /** Whether {@code identities} may see the policy at {@code path}, with its grants. */
  public boolean mayListPolicy(List<Identity> identities, ZPath path) {
    return isAllowedAt(Acl.READ, identities, path) || isAllowedAt(Acl.ADMIN, identities, path);
  }

  /** Returns {@code path} if it exists, or else its nearest existing ancestor. */
  public ZPath nearestExisting(ZPath path) {
    ZPath ancestor = path;
    while (!tree.contains(ancestor)) {
      ancestor = ancestor.parent();
    }
    return ancestor;
  }

  private Znode require(ZPath path) {
    return Objects.requireNonNull(tree.find(path), path::toString);
  }

  /** See {@link ZnodeTree#find}. */
  public @Nullable Znode find(ZPath path) {
    return tree.find(path);
  }

  /** Whether a container or TTL znode is eligible for deletion at {@code nowMs}. */
  public static boolean isDueForReaping(Znode node, long nowMs) {
    if (node.numChildren() > 0) {
      return false;
    }
    return switch (node.lifetime()) {
      case Lifetime.Container c -> node.childCreations() > 0;
      case Lifetime.Ttl ttl -> nowMs - node.mtime() > ttl.ttlMs();
      case Lifetime.Persistent p -> false;
      case Lifetime.Ephemeral e -> false;
    };
  }

  /** Returns this state with another history, which must end at or before {@link #zxid}. */
  public State withHistory(History other) {
    return with(next -> next.history = other);
  }

  /** Returns this state with an earlier tree. Only for reads, since its indexes do not match. */
  public State withTree(ZnodeTree other) {
    return new StateBuilder(this).build(other);
  }

  /** Returns this state with closed policies. That is neither stored nor seen by apply. */
  public State closedLocally() {
    return with(next -> next.policies = policies.withClosed(true));
  }

  /** Returns this state with other policies, which are closed if the present ones are. */
  public State withPolicies(Policies other) {
    return with(next -> next.policies = other.withClosed(policies.isClosed()));
  }

  /** Returns a state in which no quota rejects a write. Only for a dry run. */
  public State withoutQuotas() {
    return with(
        next -> {
          next.settings = settings.withoutQuotas();
          next.quotaUsage = QuotaUsage.NONE;
        });
  }

  /** Only for a dry run, since the usage no longer matches the data. */
  public State withQuotaUsage(QuotaUsage other) {
    return with(next -> next.quotaUsage = other);
  }

  public State withMigration(Migration other) {
    return with(next -> next.migration = other);
  }

  /** Whether the format level has etcd's keys. The data of the first releases has no revision. */
  public boolean hasKeySpace() {
    return level >= FormatLevel.KEYS;
  }

  /**
   * Returns the keys for a cluster that is restored from this state. Even an empty key space gets
   * the revision, because the lost cluster may have written keys after the backup.
   */
  public KeySpace keysForRestoredCluster(long revision, long restoredZxid) {
    if (!hasKeySpace()) {
      return keys;
    }
    return keys.forRestoredCluster(
        revision,
        level >= FormatLevel.KEY_STEPS
            ? ApplyContext.at(restoredZxid, timeMs)
            : ApplyContext.WITHOUT_ZXID);
  }

  public State withKeys(KeySpace other) {
    return with(
        next -> {
          next.keys = other;
          if (other.keys() != keys.keys()) {
            next.measureQuotaUsage(tree);
          }
        });
  }

  public State withNextBatch(int member, NextBatch nextBatch) {
    return with(next -> next.nextBatches = nextBatches.put(member, nextBatch));
  }

  private State with(Consumer<StateBuilder> change) {
    var next = new StateBuilder(this);
    change.accept(next);
    return next.build(tree);
  }

  /**
   * Returns the digest of the leases, users, roles, rules, kept versions and quota usage, for the
   * consistency check.
   */
  public long metadataDigest() {
    return keys.metadataDigest() + rules.digest() + kept.digest() + quotaUsage.digest();
  }

  /**
   * Returns the digest of the tree and the keys. Members with equal digests at a zxid have the same
   * tree and keys.
   */
  public Digest digest() {
    Digest digest = tree.digest();
    return keys.isUnused()
        ? digest
        : new Digest(digest.high() + keys.digest(), digest.low() + keys.revision());
  }
}
