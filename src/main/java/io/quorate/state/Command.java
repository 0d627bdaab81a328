package io.quorate.state;

import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.KeyStep;
import io.quorate.state.mvcc.Txn;
import io.quorate.state.rules.Rule;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.rules.RuleSet;
import io.quorate.state.rules.Rules;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Digest;
import io.quorate.state.tree.DigestFunction;
import io.quorate.state.tree.IllegalPathException;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A state machine command, as stored in the Raft log. Commands are immutable. */
public sealed interface Command {

  /** The target znode, or the first of several; null for commands on sessions and settings. */
  @Nullable ZPath path();

  /** The minimum {@link FormatLevel} at which this command may be appended to the log. */
  default int requiredLevel() {
    return Requirements.of(this).level;
  }

  /** Whether the command can enlarge the state, and is thus rejected when capacity runs out. */
  default boolean mayGrow() {
    return Requirements.of(this).mayGrow;
  }

  /** A command that may also be an operation of a {@link Multi} or {@link Transaction}. */
  sealed interface Op extends Command {
    @Override
    ZPath path();
  }

  /** An operation on a single znode or on a subtree. */
  sealed interface OfZnode extends Op {}

  /** How the name of a new znode is chosen. */
  enum Naming {
    EXACT,
    /** The parent's child creation counter is appended as 10 digits. */
    SEQUENTIAL
  }

  /** Whether missing ancestors are created. */
  enum Parents {
    REQUIRED,
    /** Missing ancestors are created in the same zxid, persistent and {@link Acl#UNSPECIFIED}. */
    CREATED,
    /** Like {@link #CREATED}, but only the author's identities get permissions, all of them. */
    OWNED,
    /**
     * Like {@link #CREATED}, but a direct parent that would be open gets a {@link ProtectiveAcl},
     * so that others cannot replace the new znode.
     */
    PROTECTIVE,
    /** Like {@link #CREATED}, but with the open ACL. Only in logs of level 12. */
    OPEN
  }

  /**
   * Creates a znode.
   *
   * @param name the last path segment; with {@link Naming#SEQUENTIAL}, the prefix of the sequence
   *     number, which may be empty
   * @param acl as sent by the client, or {@link Acl#UNSPECIFIED}; {@code auth} entries are resolved
   *     during apply
   */
  record Create(
      ZPath parent,
      String name,
      Naming naming,
      @Nullable Bytes data,
      @Nullable String contentType,
      Acl acl,
      Lifetime lifetime,
      Parents parents)
      implements OfZnode {
    /**
     * Returns the requested path without the sequence number, or the parent if the prefix alone is
     * not a valid segment (empty, or {@code .}).
     */
    @Override
    public ZPath path() {
      try {
        return parent.child(name);
      } catch (IllegalPathException e) {
        return parent;
      }
    }
  }

  /** Which znodes get the lifetime of a {@link Put}. */
  enum LifetimeScope {
    NEW_ZNODE,
    /** An existing leaf of another kind or owner is deleted and created again, in one zxid. */
    ANY_ZNODE
  }

  /** Creates or replaces a znode, like HTTP PUT. ACL and parents apply only if it is absent. */
  record Put(
      ZPath path,
      Bytes data,
      @Nullable String contentType,
      Precondition precondition,
      Acl acl,
      Lifetime lifetime,
      Parents parents,
      LifetimeScope lifetimeScope)
      implements OfZnode {
    /** Creates a put that leaves the lifetime of an existing znode unchanged. */
    public Put(
        ZPath path,
        Bytes data,
        @Nullable String contentType,
        Precondition precondition,
        Acl acl,
        Lifetime lifetime,
        Parents parents) {
      this(path, data, contentType, precondition, acl, lifetime, parents, LifetimeScope.NEW_ZNODE);
    }

    /** Whether this put gives the existing znode {@code node} another lifetime. */
    public boolean changesLifetimeOf(Znode node) {
      return lifetimeScope == LifetimeScope.ANY_ZNODE && !lifetime.equals(node.lifetime());
    }

    /** The equivalent command for an absent znode. {@code path} must not be the root. */
    public Create creation() {
      return new Create(
          path.parent(), path.name(), Naming.EXACT, data, contentType, acl, lifetime, parents);
    }
  }

  record SetData(
      ZPath path, @Nullable Bytes data, @Nullable String contentType, Precondition precondition)
      implements OfZnode {}

  record Delete(ZPath path, Precondition precondition) implements OfZnode {}

  /** Deletes a subtree in one zxid. */
  record DeleteTree(ZPath path, Precondition precondition) implements OfZnode {}

  /**
   * Replaces an ACL.
   *
   * @param recursive whether each znode below also loses what {@code acl} does not grant
   */
  record SetAcl(ZPath path, Acl acl, Precondition precondition, boolean recursive)
      implements OfZnode {
    public SetAcl(ZPath path, Acl acl, Precondition precondition) {
      this(path, acl, precondition, false);
    }
  }

  /** Changes nothing, and is rejected if the znode's version differs. */
  record Check(ZPath path, int version) implements OfZnode {}

  /** Reads the znode as of this point in a transaction. */
  record Read(ZPath path) implements OfZnode {}

  /** Applies several operations atomically, in one zxid. */
  record Multi(List<Op> ops) implements Command {
    @Override
    public @Nullable ZPath path() {
      return ops.isEmpty() ? null : ops.getFirst().path();
    }

    public Multi {
      ops = List.copyOf(ops);
    }
  }

  /** Applies {@code then} if all conditions hold, else {@code otherwise}, as a {@link Multi}. */
  record Transaction(List<Condition> conditions, List<Op> then, List<Op> otherwise)
      implements Command {
    @Override
    public @Nullable ZPath path() {
      return then.isEmpty() ? null : then.getFirst().path();
    }

    public Transaction {
      conditions = List.copyOf(conditions);
      then = List.copyOf(then);
      otherwise = List.copyOf(otherwise);
    }
  }

  /** One {@code if} of a {@link Transaction}. */
  record Condition(ZPath path, Precondition precondition) {}

  /**
   * Applies {@code command} if all conditions hold. Otherwise the rejection names the first failed
   * condition.
   */
  record Guarded(List<Condition> conditions, Command command) implements Command {
    @Override
    public @Nullable ZPath path() {
      return command.path();
    }

    public Guarded {
      conditions = List.copyOf(conditions);
    }
  }

  /** A command on the {@link WaitQueue} of a lock, semaphore, group or barrier. */
  sealed interface OfWaitQueue extends Command {
    ZPath lockPath();

    @Override
    default ZPath path() {
      return lockPath();
    }
  }

  /** Whether a request queues for a lock that cannot be granted immediately. */
  enum WaitMode {
    /** The request is rejected and no lock node is created. */
    NONE,
    /** A lock node is created and waits in the queue. */
    WAITS
  }

  /**
   * Creates a lock node for the author's session, or returns the session's existing one.
   *
   * @param data the lock node's data; null leaves existing data unchanged
   */
  record Enter(
      ZPath lockPath,
      LockNode.Mode mode,
      @Nullable Bytes data,
      @Nullable String contentType,
      WaitMode waitMode)
      implements OfWaitQueue {}

  /**
   * Acquires an exclusive lock if it is free and no such command has acquired it in the current
   * period. See {@link LastGrant}.
   *
   * @param owner the lock node's data, which describes the holder; may be null
   * @param periodMs in log time, at least 1
   */
  record EnterOnce(ZPath lockPath, @Nullable Bytes owner, long periodMs) implements OfWaitQueue {}

  /** Deletes the lock node of the author's session. */
  record Leave(ZPath lockPath) implements OfWaitQueue {}

  /** Enters a barrier for {@code parties}, or checks whether the author's session may pass. */
  record Meet(ZPath lockPath, int parties) implements OfWaitQueue {}

  /** A command on the items of an {@link ItemQueue}. */
  sealed interface OfQueue extends Command {
    ZPath queue();

    @Override
    default ZPath path() {
      return queue();
    }
  }

  /**
   * Enqueues an item.
   *
   * @param priority 0 (highest) to 9
   * @param delayMs 0 for no delay
   */
  record AddItem(ZPath queue, Bytes data, @Nullable String contentType, int priority, long delayMs)
      implements OfQueue {}

  /** Leases up to {@code count} items from the head of the queue. */
  record TakeItems(ZPath queue, int count, long leaseMs) implements OfQueue {}

  /** Completes an item, which deletes it. */
  record Done(ZPath queue, String item, long fencingToken) implements Op {
    @Override
    public ZPath path() {
      return queue;
    }
  }

  /**
   * Renews the lease of an item, or releases the item.
   *
   * @param leaseMs the new lease duration, counted from now; 0 returns the item to the queue
   */
  record Lend(ZPath queue, String item, long fencingToken, long leaseMs) implements OfQueue {}

  /** Returns a leased item that no consumer received, without counting the attempt. */
  record ReturnItem(ZPath queue, String item, long fencingToken) implements OfQueue {}

  /**
   * Expires an item's lease or delay. Proposed by the leader's clock and rechecked during apply.
   */
  record EndLease(ZPath item) implements OfQueue {
    @Override
    public ZPath queue() {
      return item.parent().parent();
    }

    @Override
    public ZPath path() {
      return item;
    }
  }

  /**
   * Moves ready items to another queue, and resets their attempts. The outcome is {@link
   * Outcome.Counted}, with the number of moved items.
   *
   * @param items names from {@link ReadyItems#nextBatch}
   * @param untilZxid an item is skipped unless it has been ready since this zxid
   */
  record Requeue(ZPath queue, ZPath destination, List<String> items, long untilZxid)
      implements OfQueue {
    public Requeue {
      items = List.copyOf(items);
    }
  }

  /** Configures a queue. See {@link ItemQueue.Config}. */
  record SetQueue(ZPath queue, int maxAttempts, @Nullable ZPath deadLetterQueue, int maxItems)
      implements OfQueue {
    /** Returns the paths of the queue and of its dead-letter queue, if it has one. */
    public List<ZPath> paths() {
      return deadLetterQueue == null ? List.of(queue) : List.of(queue, deadLetterQueue);
    }
  }

  /**
   * Updates a counter, a znode whose data is a decimal number. Creates the znode if it is absent.
   */
  record Count(ZPath path, long amount, CountMode mode) implements Op {}

  /**
   * Adds {@code creations}, which may be negative, to the counter that numbers sequential children,
   * so that it equals the counter on a source cluster.
   */
  record Advance(ZPath path, int creations) implements OfZnode {}

  /**
   * Changes a znode's lifetime in place, as on a source cluster. Neither lifetime may be ephemeral.
   * Fires no watch. Proposed only by the cluster itself.
   */
  record SetLifetime(ZPath path, Lifetime lifetime) implements Op {}

  /**
   * Makes the next sequential child's number at least {@code next}. Used when copying znodes whose
   * children were numbered elsewhere.
   *
   * @param next non-negative; at most {@link #MAX_EXPLICIT_NEXT} unless the same command creates
   *     the znode
   */
  record Sequence(ZPath path, int next) implements OfZnode {
    /** Leaves half of the number range for future children. */
    public static final int MAX_EXPLICIT_NEXT = 1_000_000_000;
  }

  /** The meaning of a {@link Count}'s amount. */
  enum CountMode {
    /** Added to the value. */
    ADD,
    /** The new value. */
    SET
  }

  /** A command on a session. */
  sealed interface OfSession extends Command {
    @Override
    default @Nullable ZPath path() {
      return null;
    }
  }

  /**
   * Opens a session.
   *
   * @param id non-zero, chosen by the member that opens the session
   * @param passwordHash hash of the session's secret
   * @param timeoutMs the requested timeout, which apply clamps to the cluster's range
   * @param maxTimeoutMs raises the upper bound of that range for this session; 0 leaves it
   *     unchanged
   */
  record OpenSession(long id, Bytes passwordHash, int timeoutMs, int member, int maxTimeoutMs)
      implements OfSession {
    /** Opens a session whose timeout is clamped to the cluster's range. */
    public OpenSession(long id, Bytes passwordHash, int timeoutMs, int member) {
      this(id, passwordHash, timeoutMs, member, 0);
    }
  }

  /**
   * Moves a session to {@code member}. Connections to other members can then no longer use it.
   *
   * @param timeoutMs the newly requested timeout; 0 keeps the current one
   */
  record AttachSession(long id, Bytes passwordHash, int timeoutMs, int member)
      implements OfSession {}

  /** Closes the session and deletes its ephemerals. */
  record CloseSession(long id) implements OfSession {}

  /**
   * Expires a session from which the leader received no heartbeat within the timeout. Has no effect
   * if the session has been reattached since, or if a new leader has taken over, because a new
   * leader resets all session timeouts.
   *
   * @param term the term in which the leader decided on the expiry
   */
  record ExpireSession(long id, long generation, long term) implements OfSession {}

  /**
   * Deletes a container or TTL znode. Proposed by the leader's clock and rechecked during apply.
   */
  record Reap(ZPath path) implements Command {}

  /** A cluster-wide command proposed by the members. Only an outdated Configure is rejected. */
  sealed interface OfCluster extends Command {
    @Override
    default @Nullable ZPath path() {
      return null;
    }
  }

  record Configure(ClusterSettings settings) implements OfCluster {}

  /** A new leader's first entry. */
  record NewTerm(long term, int leaderId) implements OfCluster {}

  /**
   * A batch fence: batches of {@code member} below ({@code boot}, {@code next}) are never applied
   * after it.
   */
  record Fence(int member, long boot, long next) implements OfCluster {}

  /** A command on subtree permissions. See {@link Policies}. */
  sealed interface OfPolicy extends Command {
    @Override
    ZPath path();
  }

  /**
   * Sets the {@link Policies.Policy} at {@code path}, replacing any existing one.
   *
   * @param grants as sent by the client; {@code auth} entries are resolved during apply
   */
  record SetPolicy(ZPath path, Acl grants) implements OfPolicy {}

  /**
   * Revokes and then adds grants. See {@link GrantChanges}.
   *
   * @param revoked the grantees that lose all permissions; the permissions here are ignored
   */
  record ChangeGrants(ZPath path, Acl added, Acl revoked) implements OfPolicy {}

  record RemovePolicy(ZPath path) implements OfPolicy {}

  /** A command on the rules of a subtree or key prefix. */
  sealed interface OfRules extends Command {
    RuleScope scope();

    /** A condition on the scope's current rules and their {@link RuleSet#etag}. */
    Precondition precondition();

    /** Returns the rejection if the precondition does not hold for {@code rules}, else null. */
    default Outcome.@Nullable Rejected checkPrecondition(Rules rules) {
      RuleSet current = rules.at(scope());
      boolean holds =
          switch (precondition()) {
            case Precondition.None none -> true;
            case Precondition.Absent absent -> current == null;
            case Precondition.Present present -> current != null;
            case Precondition.OneOf(List<String> etags) ->
                current != null && etags.contains(current.etag());
            case Precondition.Version version -> false;
            case Precondition.Holding holding -> false;
            case Precondition.CheckedAcl checked -> false;
            case Precondition.CheckedPolicy checked -> false;
          };
      return holds
          ? null
          : new Outcome.Rejected(
              ErrorCode.BADVERSION,
              path(),
              "the rules on " + scope() + " have changed; read them again",
              true);
    }

    @Override
    default @Nullable ZPath path() {
      return scope() instanceof RuleScope.Subtree subtree ? subtree.path() : null;
    }

    /** The rules that the scope has afterwards. */
    default List<Rule> rules() {
      return List.of();
    }

    /** Returns {@code rules} after {@code changes}, whose scopes must be subtrees. */
    static Rules applyAll(List<OfRules> changes, Rules rules) {
      var byScope = new LinkedHashMap<RuleScope, List<Rule>>();
      changes.forEach(change -> byScope.put(change.scope(), change.rules()));
      return rules.withAll(byScope);
    }
  }

  /** Replaces the rules of {@code scope}. The constructor throws like {@link RuleSet#check}. */
  record SetRules(RuleScope scope, List<Rule> rules, Precondition precondition) implements OfRules {
    public SetRules(RuleScope scope, List<Rule> rules) {
      this(scope, rules, Precondition.NONE);
    }

    public SetRules {
      rules = List.copyOf(rules);
      RuleSet.check(scope, rules);
    }
  }

  record RemoveRules(RuleScope scope, Precondition precondition) implements OfRules {
    public RemoveRules(RuleScope scope) {
      this(scope, Precondition.NONE);
    }
  }

  /** What an {@link ApplySetup} does if data prevents a change of rules, a folder or a queue. */
  enum SetupMode {
    /** The command is rejected. Only a folder that exceeds a quota is omitted. */
    STRICT,
    /** The setup revokes a permission, which must not wait, so the change is omitted. */
    REVOKING
  }

  /**
   * Changes policies and rules, and then creates folders and configures queues, in one zxid. The
   * outcome is an {@link Outcome.MultiResult} with one result for each of {@link #changes}, in
   * which an omitted change has its rejection. An omitted policy still loses permissions, and
   * omitted rules still gain their secret rules. The removal of a policy is omitted if an omission
   * above withholds a permission from it. Changes of rules at, above or below an omitted one are
   * omitted too, transitively.
   *
   * @param expectedHash the {@link SetupScope#hashOf hash} from which the changes were computed
   * @param policies without {@link ChangeGrants}, at most one per path
   * @param rules of subtrees, at most one per path, in depth-first order
   * @param folders only their path and ACL count. An existing znode is left alone
   * @param withheld the indexes of the changes that must be omitted, in ascending order
   */
  record ApplySetup(
      SetupScope scope,
      long expectedHash,
      SetupMode mode,
      List<OfPolicy> policies,
      List<OfRules> rules,
      List<Create> folders,
      List<SetQueue> queues,
      List<Integer> withheld)
      implements Command {
    /** The result of a change that is omitted only because another is. */
    public static final Outcome.Rejected OMITTED_WITH_OTHERS =
        Outcome.Rejected.of(ErrorCode.CONFLICT, null, "this change depends on an omitted one");

    /** The result of a change that is {@link #withheld}. */
    public static final Outcome.Rejected WITHHELD =
        Outcome.Rejected.of(ErrorCode.CONFLICT, null, "a change was omitted; a plan shows why");

    /** The result of a change for which the work budget of the whole command does not suffice. */
    public static final Outcome.Rejected OVER_BUDGET =
        Outcome.Rejected.of(
            ErrorCode.TOOLARGE,
            null,
            "the changes together exceed the work budget (about 1 s): apply the file in steps, and"
                + " split a quota or keepVersions of a large subtree among narrower paths");

    public ApplySetup {
      policies = List.copyOf(policies);
      rules = List.copyOf(rules);
      folders = List.copyOf(folders);
      queues = List.copyOf(queues);
      withheld = List.copyOf(withheld);
    }

    /** A folder that exceeds a quota is skipped in every mode, and does not count as omitted. */
    public static boolean isSkippedFolder(Command change, Outcome result) {
      return change instanceof Create
          && result instanceof Outcome.Rejected rejection
          && rejection.code() == ErrorCode.QUOTAEXCEEDED;
    }

    /** Returns this command with exactly the selected changes withheld. */
    public ApplySetup withholding(Predicate<Command> isWithheld) {
      List<Command> all = changes();
      List<Integer> indexes =
          IntStream.range(0, all.size()).filter(i -> isWithheld.test(all.get(i))).boxed().toList();
      return new ApplySetup(scope, expectedHash, mode, policies, rules, folders, queues, indexes);
    }

    @Override
    public @Nullable ZPath path() {
      return scope.roots().isEmpty() ? null : scope.roots().getFirst();
    }

    public List<Command> changes() {
      return Stream.of(policies, rules, queues, folders).<Command>flatMap(List::stream).toList();
    }

    /** Policies and secret rules are limited in size, so a full heap admits a revocation. */
    private boolean needsCapacity() {
      long withheldOthers = withheld.stream().filter(index -> index >= policies.size()).count();
      return mode == SetupMode.STRICT || changes().size() > policies.size() + withheldOthers;
    }
  }

  /**
   * Promotes a standby. No watch resumes from before this command, since its position may be one of
   * the source's. Proposed only by the cluster itself.
   *
   * @param minZxid the lowest zxid of the promotion; above all zxids of the source
   * @param removal removes the mirror
   */
  record Promote(long minZxid, Command removal) implements Command {
    @Override
    public @Nullable ZPath path() {
      return null;
    }
  }

  /**
   * Erases old values from the history and from the kept versions; current values stay. The
   * proposer must have checked that the author is an operator.
   */
  sealed interface Purge extends Command {
    /** Null, because no znode changes. A purge is therefore allowed in a mirrored subtree. */
    @Override
    default @Nullable ZPath path() {
      return null;
    }
  }

  /** Purges the znode at {@code root} and its descendants, including deleted ones. */
  record PurgeZnodes(ZPath root) implements Purge {}

  record PurgeKeys(KeyRange range) implements Purge {}

  /** Raises the cluster's {@link FormatLevel} to {@code level}. Never lowers it. */
  record RaiseLevel(int level) implements OfCluster {}

  /** A step of the migration from a ZooKeeper ensemble to this cluster. */
  record Migrate(Migration.Step step) implements Command {
    @Override
    public @Nullable ZPath path() {
      return null;
    }
  }

  /** Changes the etcd key space, which is separate from the znode tree. */
  record OfKeys(KeyCommand change) implements Command {
    @Override
    public @Nullable ZPath path() {
      return null;
    }
  }

  /**
   * Changes znodes and etcd keys atomically.
   *
   * @param keys the key transaction; the conditions of both transactions together select the branch
   */
  record Joint(Transaction znodes, Txn keys) implements Command {
    @Override
    public @Nullable ZPath path() {
      return znodes.path();
    }
  }

  /**
   * Applies znode operations and key steps atomically, in one zxid. Proposed only by the cluster
   * itself, mostly to mirror another cluster.
   */
  record KeySteps(List<Op> znodes, List<KeyStep> steps) implements Command {
    public KeySteps {
      znodes = List.copyOf(znodes);
      steps = List.copyOf(steps);
    }

    @Override
    public @Nullable ZPath path() {
      return znodes.isEmpty() ? null : znodes.getFirst().path();
    }
  }

  /**
   * A consistency check: carries the digest of the leader's tree at {@code zxid}, which each member
   * compares with its own, computed by the same function.
   *
   * @param keyMetadata see {@link State#metadataDigest}; empty before format level 5
   */
  record Audit(long zxid, DigestFunction function, Digest digest, OptionalLong keyMetadata)
      implements OfCluster {
    public Audit(long zxid, DigestFunction function, Digest digest) {
      this(zxid, function, digest, OptionalLong.empty());
    }

    /** The consistency check of the leader's state. */
    public static Audit of(State state) {
      return new Audit(
          state.zxid(),
          FormatLevel.digestFunction(state.level()),
          state.digest(),
          state.level() >= FormatLevel.KEY_METADATA_DIGEST
              ? OptionalLong.of(state.metadataDigest())
              : OptionalLong.empty());
    }
  }

  /**
   * The cluster-side requirements for accepting a command.
   *
   * @param level see {@link #requiredLevel}
   * @param mayGrow see {@link Command#mayGrow}
   */
  record Requirements(int level, boolean mayGrow) {
    private static final Requirements GROWING = new Requirements(FormatLevel.MIN_SERVING, true);
    private static final Requirements NON_GROWING =
        new Requirements(FormatLevel.MIN_SERVING, false);

    /** For the commands that bring a cluster to the minimum level. Every release can apply them. */
    private static final Requirements BEFORE_SERVING = new Requirements(FormatLevel.FIRST, false);

    private static Requirements growingIf(boolean mayGrow) {
      return mayGrow ? GROWING : NON_GROWING;
    }

    private static Requirements of(Command command) {
      return switch (command) {
        case Create create -> GROWING;
        case Put put -> GROWING;
        case SetData set -> GROWING;
        case Delete delete -> NON_GROWING;
        case DeleteTree delete -> NON_GROWING;
        case SetAcl set ->
            set.recursive() ? new Requirements(FormatLevel.FOLDER_ACLS, true) : GROWING;
        case Check check -> NON_GROWING;
        case Read read -> NON_GROWING;
        case Count count -> GROWING;
        case Advance advance -> NON_GROWING;
        case SetLifetime set -> NON_GROWING;
        case Sequence sequence -> NON_GROWING;
        case Multi multi -> ofAll(multi.ops());
        case Transaction transaction ->
            ofAll(transaction.then()).and(ofAll(transaction.otherwise()));
        case Guarded guarded -> NON_GROWING.and(of(guarded.command()));
        case Enter enter -> GROWING;
        case EnterOnce enter -> GROWING;
        case Leave leave -> NON_GROWING;
        case Meet meet -> GROWING;
        case AddItem add -> GROWING;
        case SetQueue set -> GROWING;
        case Requeue requeue -> GROWING;
        // These only move existing items. Consumers must keep running, since completing items frees
        // capacity.
        case TakeItems take -> NON_GROWING;
        case Done done -> NON_GROWING;
        case Lend lend -> NON_GROWING;
        case ReturnItem item -> NON_GROWING;
        case EndLease end -> NON_GROWING;
        case OpenSession open -> GROWING;
        case AttachSession attach -> NON_GROWING;
        case CloseSession close -> NON_GROWING;
        case ExpireSession expire -> NON_GROWING;
        case Reap reap -> NON_GROWING;
        case SetPolicy set -> GROWING;
        case ChangeGrants change -> growingIf(!change.added().entries().isEmpty());
        case RemovePolicy remove -> NON_GROWING;
        case SetRules set -> GROWING;
        case RemoveRules remove -> NON_GROWING;
        case ApplySetup setup -> new Requirements(FormatLevel.SETUP, setup.needsCapacity());
        case Promote promote -> NON_GROWING;
        case Purge purge -> NON_GROWING;
        case Configure configure ->
            configure.settings().revision() == ClusterSettings.BOOTSTRAP_REVISION
                    && configure.settings().access() == ClusterSettings.Access.UNSET
                ? BEFORE_SERVING
                : NON_GROWING;
        case NewTerm term -> BEFORE_SERVING;
        case Fence fence -> BEFORE_SERVING;
        case RaiseLevel raise -> BEFORE_SERVING;
        case Audit audit -> NON_GROWING;
        case Joint joint -> of(joint.znodes()).and(growingIf(joint.keys().mayPut()));

        case OfKeys keys -> growingIf(keys.change().mayGrow());
        case KeySteps steps ->
            // A standby whose heap is full must still record its position with a delete.
            ofAll(
                    steps.znodes().stream()
                        .filter(op -> !op.path().equals(MirroredTree.MIRROR))
                        .toList())
                .and(growingIf(steps.steps().stream().anyMatch(KeyStep::mayGrow)));
        case Migrate migrate -> growingIf(migrate.step().mayGrow());
      };
    }

    private static Requirements ofAll(List<Op> ops) {
      Requirements combined = NON_GROWING;
      for (Op op : ops) {
        combined = combined.and(of(op));
      }
      return combined;
    }

    private Requirements and(Requirements other) {
      return new Requirements(Math.max(level, other.level), mayGrow || other.mayGrow);
    }
  }
}
