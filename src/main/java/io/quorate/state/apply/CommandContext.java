package io.quorate.state.apply;

import io.quorate.state.AclRules;
import io.quorate.state.ApplyResult;
import io.quorate.state.ClusterSettings;
import io.quorate.state.ErrorCode;
import io.quorate.state.FormatLevel;
import io.quorate.state.Outcome;
import io.quorate.state.Outcome.Rejected;
import io.quorate.state.Policies;
import io.quorate.state.RecipeZnodes;
import io.quorate.state.Session;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.WaitQueue;
import io.quorate.state.apply.StateMachine.CommandResult;
import io.quorate.state.history.Change;
import io.quorate.state.history.ChangedBy;
import io.quorate.state.history.History;
import io.quorate.state.history.HistoryEntry;
import io.quorate.state.kept.VersionStore;
import io.quorate.state.mvcc.ApplyContext;
import io.quorate.state.mvcc.KeyMap;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.rules.QuotaUsage;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.rules.Rules;
import io.quorate.state.rules.Usage;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.TreeDraft;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.state.tree.ZnodeTree;
import io.quorate.state.tree.ZooVector;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The context of one command during apply, shared by all appliers. Tree changes go into the {@link
 * StateDraft} immediately and are rolled back on rejection; all other changes are written by {@link
 * #commit}. Not thread-safe.
 */
final class CommandContext {
  private final StateDraft draft;
  private Author author;
  private long zxid;
  private long timeMs;
  private final List<Change> changes = new ArrayList<>(2);
  private final TreeDraft tree;
  private final WorkBudget budget;
  private final SecondaryIndexes indexes;
  private ZooVector<Long, Session> sessions;
  private final long revisionBefore;

  /** Null if no rule has a quota. */
  private final @Nullable QuotaTracker quotas;

  private boolean enforcesRuleQuotas;

  /** See {@link Submission#isReplicated}. */
  private boolean isReplicated;

  /** Whether the command consumes a zxid even if it leaves the tree unchanged. */
  private boolean consumesZxid;

  /**
   * The tree to restore on rejection; null if the command changes nothing until it is certain to
   * succeed.
   */
  private @Nullable ZnodeTree savepoint;

  CommandContext(StateDraft draft, Author author) {
    this(draft, author, new SecondaryIndexes(draft));
    budget.beginCommand();
  }

  private CommandContext(StateDraft draft, Author author, SecondaryIndexes indexes) {
    this.draft = draft;
    this.author = author;
    this.zxid = draft.zxid + 1;
    this.timeMs = draft.timeMs;
    this.tree = draft.tree;
    this.indexes = indexes;
    this.sessions = draft.sessions;
    this.revisionBefore = draft.keys.revision();
    this.budget = draft.budget;
    this.quotas = draft.quotaUsage.isEmpty() ? null : new QuotaTracker(draft);
  }

  /**
   * Applies a part of the command that changes only znodes, under the rules that the draft has now.
   * If it is rejected or exceeds a quota, only that part is rolled back. A command that has parts
   * must change no znode outside them.
   */
  Outcome applyPart(Function<CommandContext, Outcome> applier) {
    setSavepoint();
    QuotaUsage usageBefore = draft.quotaUsage;
    var part = new CommandContext(draft, author, new SecondaryIndexes(indexes));
    part.enforcesRuleQuotas = true;
    part.setSavepoint();
    Outcome outcome = applier.apply(part);
    if (!outcome.isRejection() && part.findQuotaExcess() instanceof QuotaTracker.Excess excess) {
      outcome = excess.rejection();
    }
    if (outcome.isRejection()) {
      part.rollBack();
      draft.quotaUsage = usageBefore;
      return outcome;
    }
    changes.addAll(part.changes);
    indexes.replaceWith(part.indexes);
    if (part.quotas != null) {
      part.quotas.commitTo(draft);
    }
    return outcome;
  }

  /** Writes the changes of a successful command to the draft, and returns its result. */
  CommandResult commit(Outcome outcome) {
    HistoryEntry entry = null;
    if (!changes.isEmpty()) {
      entry = new HistoryEntry(zxid, timeMs, changedBy(), changes);
      draft.history = draft.history.append(entry, draft.settings.historyLimits());
    }
    if (draft.rules.keepsVersions()) {
      keepVersions();
    }
    if (consumesZxid || entry != null) {
      draft.zxid = zxid;
    }
    draft.sessions = sessions;
    indexes.commitTo(draft);
    if (quotas != null) {
      quotas.commitTo(draft);
    }
    return new CommandResult(new ApplyResult(outcome, draft.zxid), entry, false);
  }

  private void keepVersions() {
    var keeper = new VersionKeeper(draft, draft.rules);
    if (!changes.isEmpty()) {
      keeper.recordZnodes(changes, new VersionStore.Stamp(zxid, zxid, timeMs, changedBy()));
    }
    if (draft.keys.revision() != revisionBefore) {
      keeper.recordKeys(revisionBefore, zxid, timeMs, changedBy());
    }
    keeper.enforceLimits();
    draft.kept = keeper.result();
  }

  private @Nullable ChangedBy changedBy() {
    return draft.level >= FormatLevel.CHANGED_BY
        ? ChangedBy.of(author.identities(), author.sessionId())
        : null;
  }

  /** Must be called before any change after which the command can still be rejected. */
  void setSavepoint() {
    if (savepoint == null) {
      savepoint = tree.tree();
    }
  }

  /** Rolls back the changes of a rejected command, and returns its result. */
  CommandResult reject(Outcome outcome) {
    rollBack();
    return StateMachine.rejectionResult(draft, outcome);
  }

  private void rollBack() {
    if (savepoint != null) {
      tree.resetTo(savepoint);
      changes.forEach(change -> draft.invalidateCaches(change.path()));
    } else if (!changes.isEmpty()) {
      throw new IllegalStateException("refused after it had changed something");
    }
  }

  /**
   * Returns the work units for looking up and changing the znode at {@code path}, excluding data.
   */
  static int costOf(ZPath path) {
    return WorkBudget.UNITS_PER_ZNODE + path.toString().length() / WorkBudget.PATH_CHARS_PER_UNIT;
  }

  /**
   * Returns a rejection if the work budget is exceeded, else null. Called before a change, never
   * partway through one.
   */
  @Nullable Rejected checkBudget() {
    if (!budget.isExceeded() || draft.level < FormatLevel.WORK_LIMITS) {
      return null;
    }
    return budget.exceedsEntryLimit()
        ? Rejected.of(
            ErrorCode.TOOLARGE,
            null,
            "command exceeds the work budget (about 1 s): split it into smaller commands")
        : WorkBudget.EXHAUSTED;
  }

  // Tree changes, which also update the indexes and quota usage

  void insert(ZPath path, Znode node, ZPath parentPath, Znode parent) {
    trackRuleQuotas(path, null, node);
    tree.create(path, node, parentPath, parent);
    draft.invalidateCaches(path);
    // A create increments the parent's cversion.
    changes.add(
        new Change(
            path,
            null,
            node,
            new Change.ParentChange(parent.pzxid(), parent.cversion() + 1, parent.acl())));
    onAdded(path, node);
  }

  void replace(ZPath path, Znode node, Znode after) {
    budget.spend(costOfData(node) + costOfData(after));
    trackRuleQuotas(path, node, after);
    put(path, node, after);
    addQuotaUsage(path, 0, after.dataLength() - node.dataLength());
    indexes.replace(path, node, after);
  }

  /** Sets data that must outlive the znode's children, so a container becomes persistent. */
  void storeRecipeState(ZPath path, Znode node, Bytes data, @Nullable String contentType) {
    Znode after = node.withData(data, contentType, zxid, timeMs());
    boolean isContainer = node.lifetime().equals(Lifetime.CONTAINER);
    replace(path, node, isContainer ? after.withLifetime(Lifetime.PERSISTENT) : after);
  }

  void remove(ZPath path, Znode node) {
    removeFromTree(path, node);
    indexes.remove(path, node);
  }

  /** Like {@link #remove}, but leaves the index update to the caller. */
  private void removeFromTree(ZPath path, Znode node) {
    ZPath parentPath = path.parent();
    Znode parent = existing(parentPath);
    tree.delete(path, node, parentPath, parent, zxid);
    draft.invalidateCaches(path);
    releaseQuotaUsage(path, node);
    // A delete increments the parent's cversion.
    changes.add(
        new Change(
            path,
            node,
            null,
            new Change.ParentChange(parent.pzxid(), parent.cversion() + 1, parent.acl())));
  }

  record PathAndZnode(ZPath path, Znode node) {}

  /**
   * Deletes the subtree at {@code root}.
   *
   * @param descendants ordered with parents before their children
   */
  void removeTree(ZPath root, Znode rootNode, List<PathAndZnode> descendants) {
    for (int i = descendants.size() - 1; i >= 0; i--) {
      PathAndZnode descendant = descendants.get(i);
      tree.remove(descendant.path);
      draft.invalidateCaches(descendant.path);
      onRemoved(descendant.path, descendant.node);
      changes.add(new Change(descendant.path, descendant.node, null, null));
    }
    Znode parent = existing(root.parent());
    tree.deleteSubtreeRoot(root, zxid);
    draft.invalidateCaches(root);
    onRemoved(root, rootNode);
    changes.add(new Change(root, rootNode, null, parentChange(parent, root.parent())));
  }

  void removeEphemeralsOf(long sessionId) {
    for (State.OwnedPath ephemeral : indexes.removeSession(sessionId)) {
      budget.spend(WorkBudget.UNITS_PER_ZNODE);
      Znode node = existing(ephemeral.path());
      removeFromTree(ephemeral.path(), node);
      indexes.removeLockNode(ephemeral.path(), node);
    }
  }

  private Change.ParentChange parentChange(Znode before, ZPath parentPath) {
    return new Change.ParentChange(before.pzxid(), existing(parentPath).cversion(), before.acl());
  }

  private void onAdded(ZPath path, Znode node) {
    budget.spend(costOfData(node));
    addQuotaUsage(path, 1, node.dataLength());
    indexes.add(path, node);
  }

  private static int costOfData(Znode node) {
    return node.dataLength() / WorkBudget.DATA_BYTES_PER_UNIT;
  }

  private void onRemoved(ZPath path, Znode node) {
    releaseQuotaUsage(path, node);
    indexes.remove(path, node);
  }

  private void releaseQuotaUsage(ZPath path, Znode node) {
    budget.spend(costOfData(node));
    trackRuleQuotas(path, node, null);
    addQuotaUsage(path, -1, -node.dataLength());
  }

  // Quotas of rules

  /**
   * Enables {@link #findQuotaExcess}, unless the submission adds no data or another cluster has
   * admitted it. Usage is tracked either way.
   */
  void enforceLimitsOn(Submission submission) {
    isReplicated = submission.isReplicated();
    enforcesRuleQuotas = quotas != null && submission.command().mayGrow() && !isReplicated;
  }

  /** A mirror must copy the longer paths that its source has stored. */
  boolean limitsPathLength() {
    return level() >= FormatLevel.PATH_LENGTH_LIMIT && !isReplicated;
  }

  /** Attributes the following changes to an operation of a transaction. */
  void beginOperation(int index) {
    if (quotas != null) {
      quotas.beginOperation(index);
    }
  }

  /**
   * Must precede a change that adds data. A command that adds data only in its first change then
   * needs a savepoint, which flushes the tree's write buffer, only above a limit. There, a later
   * change may still be rejected for making a container persistent.
   */
  private void trackRuleQuotas(ZPath path, @Nullable Znode before, @Nullable Znode after) {
    if (quotas == null) {
      return;
    }
    Usage added = after == null ? Usage.ZERO : Usage.of(after);
    Usage change = before == null ? added : added.minus(Usage.of(before));
    if (!change.equals(Usage.ZERO)) {
      quotas.trackZnode(path, change);
      if (after != null && changes.isEmpty() && enforcesRuleQuotas && quotas.isAboveLimit()) {
        setSavepoint();
      }
    }
  }

  /** See {@link QuotaTracker#exemptScopesOf}. */
  void exemptFromQuotasCovering(ZPath path) {
    if (quotas != null) {
      quotas.exemptScopesOf(path);
    }
  }

  /** See {@link QuotaTracker#hasCapacityToPersist}. */
  boolean hasCapacityToPersist(ZPath path) {
    return quotas == null || quotas.hasCapacityToPersist(path);
  }

  /** Returns a quota that the command has violated so far, or null. */
  QuotaTracker.@Nullable Excess findQuotaExcess() {
    return quotas != null && enforcesRuleQuotas ? quotas.findExcess() : null;
  }

  /** Returns a rejection if a change to {@code keys} violates a quota, else null. */
  @Nullable Rejected checkKeyQuotas(KeyMap keys) {
    if (quotas != null) {
      quotas.trackKeys(keys);
    }
    QuotaTracker.Excess excess = findQuotaExcess();
    return excess == null ? null : excess.rejection();
  }

  /** Charges for measuring the usage of a new quota. Returns false if that exceeds the budget. */
  boolean chargeScan(RuleScope scope) {
    int maxCount =
        (int) Math.min(budget.remaining() * WorkBudget.VISITS_PER_UNIT, Integer.MAX_VALUE - 1);
    int count =
        switch (scope) {
          case RuleScope.Subtree(ZPath root) -> tree.countBelow(root, maxCount + 1);
          case RuleScope.KeyPrefix(Bytes prefix) ->
              draft.keys.keys().count(KeyRange.ofPrefix(prefix));
        };
    budget.spend(1 + 2L * count / WorkBudget.VISITS_PER_UNIT);
    return count <= maxCount;
  }

  // ZooKeeper's quotas

  boolean isOverQuota(ZPath path, int count, int bytes) {
    if (!draft.settings.quotaEnforced()) {
      return false;
    }
    ZPath quotaPath = draft.quotaPath(path);
    return quotaPath != null
        && ZooKeeperQuotas.isExceeded(tree, draft.level, quotaPath, count, bytes);
  }

  /** Like {@link #isOverQuota}, but a quota that also covers {@code from} is never exceeded. */
  boolean isOverQuotaAfterMove(ZPath from, ZPath to, int bytes) {
    return draft.quotaPath(to) instanceof ZPath quotaPath
        && !from.isWithin(quotaPath)
        && isOverQuota(to, 1, bytes);
  }

  /**
   * Computes the initial usage of a new quota.
   *
   * @return null if the subtree is too large to scan within the work budget
   */
  @Nullable Bytes measureQuotaUsage(ZPath quotaPath) {
    return draft.level < FormatLevel.WORK_LIMITS || chargeScan(new RuleScope.Subtree(quotaPath))
        ? ZooKeeperQuotas.measureUsage(tree, quotaPath)
        : null;
  }

  /** Adds znodes and bytes to the usage of the quota that covers {@code path}, if any. */
  private void addQuotaUsage(ZPath path, int count, int bytes) {
    if (count == 0 && bytes == 0) {
      return;
    }
    ZPath quotaPath = draft.quotaPath(path);
    ZPath statsPath = quotaPath == null ? null : ZooKeeperQuotas.statsPath(quotaPath);
    Znode stats = statsPath == null ? null : tree.find(statsPath);
    if (statsPath != null && stats != null && ZooKeeperQuotas.isParsable(stats, draft.level)) {
      setDataSilently(statsPath, stats, ZooKeeperQuotas.addUsage(stats, count, bytes));
    }
  }

  /** Sets data internally, without incrementing the version or firing a watch. */
  void setDataSilently(ZPath path, Znode node, Bytes data) {
    Znode after =
        Znode.restore(
            data,
            node.contentType().orElse(null),
            node.acl(),
            node.lifetime(),
            node.stat(),
            node.childCreations());
    put(path, node, after);
  }

  /** Replaces a znode without updating quota usage or indexes. */
  void put(ZPath path, Znode node, Znode after) {
    tree.put(path, node, after);
    changes.add(new Change(path, node, after, null));
  }

  // Used by MigrationApplier

  /** Assigns an externally chosen zxid and time to the change. */
  void assignZxid(long chosenZxid, long chosenTimeMs) {
    zxid = chosenZxid;
    timeMs = chosenTimeMs;
    consumesZxid = true;
  }

  /** Attributes the change to a session of the ensemble. */
  void attributeTo(long sessionId) {
    author = new Author(sessionId, Author.ANY_GENERATION, List.of());
  }

  /**
   * Adds a snapshot's znode. The parent's child count is updated, but not the history or quotas.
   */
  void load(ZPath path, Znode node) {
    tree.load(path, node);
    draft.invalidateCaches(path);
    indexes.add(path, node);
  }

  /** Corrects a znode's child counters without firing a watch. */
  void correctCounters(ZPath path, Znode node) {
    tree.put(path, node);
  }

  /** Replaces the tree and the sessions with those of {@code other}. */
  void replaceWith(State other, long newZxid) {
    assignZxid(newZxid, draft.timeMs);
    tree.resetTo(other.tree().withDigestFunction(FormatLevel.digestFunction(draft.level)));
    draft.invalidateCaches(ZooKeeperQuotas.ROOT);
    draft.measureQuotaUsage(tree.tree());
    draft.history = History.startingAfter(newZxid);
    var keeper = new VersionKeeper(draft, draft.rules);
    keeper.recordTreeReplacement(newZxid);
    draft.kept = keeper.result();
    sessions = other.sessions();
    indexes.replaceWith(other);
  }

  ZooVector<Long, Session> sessions() {
    return sessions;
  }

  @Nullable Session session(long id) {
    return sessions.get(id);
  }

  void putSession(Session session) {
    sessions = sessions.put(session.id(), session);
  }

  void removeSession(long id) {
    sessions = sessions.remove(id);
  }

  List<ZPath> ephemeralsOf(long id) {
    return indexes.ephemeralsOf(id);
  }

  // Accessors for the appliers

  /** Consumes a zxid for a change outside the tree. */
  void consumeZxid() {
    consumesZxid = true;
  }

  /** Whether the command has changed the tree so far. */
  boolean hasChanged() {
    return !changes.isEmpty();
  }

  void spend(long units) {
    budget.spend(units);
  }

  /** Charges for finding the rules that apply to {@code path}. */
  void spendOnMatching(ZPath path) {
    budget.spend(draft.rules.matchSteps(path) / WorkBudget.MATCH_STEPS_PER_UNIT);
  }

  /** The tree changes so far. Callers must not modify the list. */
  List<Change> changes() {
    return changes;
  }

  Rules rules() {
    return draft.rules;
  }

  Author author() {
    return author;
  }

  /** The zxid that this command is assigned if it changes anything. */
  long zxid() {
    return zxid;
  }

  /** The context for applying key changes at the current format level. */
  ApplyContext keyContext() {
    return draft.level >= FormatLevel.KEY_STEPS
        ? ApplyContext.at(zxid, timeMs)
        : ApplyContext.WITHOUT_ZXID;
  }

  long timeMs() {
    return draft.timeMs;
  }

  /** The latest leader's term. */
  long term() {
    return draft.term;
  }

  int level() {
    return draft.level;
  }

  /** Returns a marker of {@link RecipeZnodes}, or null if the format level has none. */
  @Nullable String marker(String contentType) {
    return draft.level >= FormatLevel.RECIPE_ZNODES ? contentType : null;
  }

  Policies policies() {
    return draft.policies;
  }

  ClusterSettings settings() {
    return draft.settings;
  }

  ZnodeTree tree() {
    return tree.tree();
  }

  @Nullable Znode find(ZPath path) {
    return tree.find(path);
  }

  boolean contains(ZPath path) {
    return tree.contains(path);
  }

  /** Returns the znode at {@code path}, which must exist. */
  Znode existing(ZPath path) {
    Znode node = tree.find(path);
    if (node == null) {
      throw new IllegalStateException(path + " is not there");
    }
    return node;
  }

  /** See {@link TreeDraft#countBelow}. */
  int countBelow(ZPath root, int limit) {
    return tree.countBelow(root, limit);
  }

  /** See {@link TreeDraft#forEachBelow}. */
  void forEachBelow(ZPath root, BiConsumer<ZPath, Znode> visitor) {
    tree.forEachBelow(root, visitor);
  }

  /** See {@link TreeDraft#intern}. */
  Acl internAcl(Acl acl) {
    return tree.intern(acl);
  }

  WaitQueue waitQueue(ZPath path) {
    return indexes.waitQueue(path, tree.find(path), level());
  }

  /** Returns the path of the author's lock node under {@code lockPath}, or null. */
  @Nullable ZPath authorLockNode(ZPath lockPath) {
    return indexes.lockNodeOf(author.sessionId(), lockPath, level());
  }

  boolean isAllowed(int perms, ZPath path, Znode node) {
    ZPath owner = ownerOf(path, node);
    Acl acl = (owner == null ? node : existing(owner)).acl();
    if (acl != Acl.OPEN) {
      long comparisons = (long) acl.entries().size() * (author.identities().size() + 1);
      budget.spend(comparisons / WorkBudget.VISITS_PER_UNIT);
    }
    return isAllowedWithoutCost(perms, path, node);
  }

  /** Returns the queue or lock that {@code node} belongs to, or null. */
  @Nullable ZPath ownerOf(ZPath path, Znode node) {
    return RecipeZnodes.ownerOf(path, node, draft.level, tree::tree);
  }

  /**
   * Like {@link #isAllowed}, but free of charge, for a command that is rejected either way. Older
   * builds skip this check, and all members must compute the same work budget.
   */
  boolean isAllowedWithoutCost(int perms, ZPath path, Znode node) {
    return AclRules.checkCurrent(
            new AclRules.Request(perms, author.identities()), path, node, draft.level, tree::tree)
        && draft.policies.isAllowed(perms, author.identities(), path, Acl.OPEN);
  }

  /**
   * Format level 0 rejects ACLs that name {@code sasl}, {@code jwt} or {@code group} identities.
   */
  private Acl.ExternalSchemes supportedSchemes() {
    return draft.level > FormatLevel.FIRST
        ? Acl.ExternalSchemes.SUPPORTED
        : Acl.ExternalSchemes.UNSUPPORTED;
  }

  /** Resolves a client's ACL for the author; empty if the ACL is invalid. */
  List<Acl.Entry> resolveAcl(Acl acl) {
    return acl.resolveFor(author.identities(), supportedSchemes());
  }
}
