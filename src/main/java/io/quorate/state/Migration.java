package io.quorate.state;

import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state of a migration from ZooKeeper or etcd to this cluster. Immutable.
 *
 * <p>The leader reads the source's snapshot and transactions and proposes them as {@link Step}s.
 * Every member thus has the ensemble's tree, with its zxids and timestamps, or etcd's keys with
 * their revisions, and a new leader resumes where the previous one stopped.
 *
 * @param attempt number of the latest snapshot transfer; it never decreases, so stale steps have no
 *     effect
 * @param parts number of parts of that snapshot applied so far
 * @param pendingSnapshot the ensemble's snapshot while it is being loaded, otherwise null
 * @param replacements number of times the tree served to clients was replaced
 * @param digest ZooKeeper's digest of the tree, see {@link EnsembleDigest}
 * @param digestCheck whether the ensemble had the same digest after the latest transaction
 * @param downtimeMs how long writes were unavailable during the cutover; 0 before it
 * @param etcd null unless the source is etcd
 */
public record Migration(
    Stage stage,
    Source source,
    int attempt,
    int parts,
    @Nullable State pendingSnapshot,
    int replacements,
    long digest,
    DigestCheck digestCheck,
    long downtimeMs,
    @Nullable EtcdMigration etcd) {

  /** The stages of a migration. */
  public enum Stage {
    /** No migration. */
    NONE,
    /** The first snapshot is being loaded; the cluster is still empty. */
    COPYING,
    /** The cluster replicates the ensemble's tree and serves it to clients. */
    FOLLOWING,
    /** The cutover: like {@link #FOLLOWING}, while an operator stops the ensemble. */
    TAKING_OVER,
    /** The cluster applies its own writes again. */
    DONE,
    /** Migrating back: ZooKeeper or etcd takes over from this state, which is frozen. */
    LEAVING,
    /**
     * A migration from etcd was abandoned. etcd clients stay locked out, because those that know
     * the addresses of both clusters would otherwise write to both.
     */
    ABANDONED
  }

  /** The result of comparing the ensemble's digest with that of the local tree. */
  public enum DigestCheck {
    UNKNOWN,
    EQUAL,
    DIFFERENT
  }

  /** The state of a cluster that has never migrated. */
  public static final Migration NONE = none(0, 0);

  private static Migration none(int attempt, int replacements) {
    return new Migration(
        Stage.NONE, Source.NONE, attempt, 0, null, replacements, 0, DigestCheck.UNKNOWN, 0, null);
  }

  /**
   * How to connect to the source.
   *
   * @param clients comma-separated client addresses: {@code host:2181}, or etcd's client URLs
   * @param quorum comma-separated quorum addresses, {@code host:2888}; empty to discover them from
   *     the ensemble
   * @param tls whether the quorum port uses TLS
   * @param user the user for quorum authentication, or etcd's user; empty if there is none
   */
  public record Source(String clients, String quorum, boolean tls, String user, String password) {
    static final Source NONE = new Source("", "", false, "", "");

    /** Omits the password, since this may be logged. */
    @Override
    public String toString() {
      return clients;
    }
  }

  /** Whether the tree replicates the ensemble's, so that only its transactions may change it. */
  public boolean isFollowing() {
    return etcd == null && isInProgress();
  }

  /** Whether the keys replicate those of an etcd cluster. */
  public boolean isFollowingEtcd() {
    return etcd != null && isInProgress();
  }

  /** Whether this cluster is copying, following or taking over from a source of either kind. */
  public boolean isInProgress() {
    return stage == Stage.COPYING || stage == Stage.FOLLOWING || stage == Stage.TAKING_OVER;
  }

  /** The rejection detail for writes while {@link #isReadOnly} is true. */
  public static final String READ_ONLY_DETAIL =
      "this cluster is read only while it follows a ZooKeeper ensemble or has migrated back to one:"
          + " write to the ensemble; nothing was applied";

  public static final Outcome READ_ONLY =
      Outcome.Rejected.of(ErrorCode.NOTREADONLY, null, READ_ONLY_DETAIL);

  /**
   * The error message for etcd clients while {@link #locksOutEtcdClients} is true. Never reword it:
   * members of every release distinguish this cluster from etcd by it.
   */
  public static final String KEYS_READ_ONLY_DETAIL =
      "this cluster has not taken over from etcd: use etcd, or see GET /migration; nothing was"
          + " applied";

  public static final Outcome KEYS_READ_ONLY =
      Outcome.Rejected.of(ErrorCode.NOTREADONLY, null, KEYS_READ_ONLY_DETAIL);

  /** Whether the keys belong to an etcd cluster, so that this one must not serve its clients. */
  public boolean locksOutEtcdClients() {
    return etcd != null && (isInProgress() || stage == Stage.ABANDONED);
  }

  /** Whether {@code command} would change keys, leases or users that belong to an etcd cluster. */
  public boolean rejectsKeyWrite(Command command) {
    return locksOutEtcdClients() && writesKeys(command);
  }

  private static boolean writesKeys(Command command) {
    return switch (CommandTraversal.unguarded(command)) {
      case Command.OfKeys keys -> true;
      case Command.Joint joint -> !joint.keys().isReadOnly();
      case Command.KeySteps steps -> !steps.steps().isEmpty();
      default -> false;
    };
  }

  /** Whether this cluster serves the ensemble's tree to clients, and can forward their writes. */
  public boolean isServingEnsembleTree() {
    return etcd == null && (stage == Stage.FOLLOWING || stage == Stage.TAKING_OVER);
  }

  public boolean isReadOnly() {
    return isFollowing() || stage == Stage.LEAVING;
  }

  /** Whether {@code command} is allowed while read-only: it changes nothing the ensemble owns. */
  public static boolean allowsWhileReadOnly(Command command) {
    return command instanceof Command.Migrate
        || command instanceof Command.Configure
        || command instanceof Command.NewTerm
        || command instanceof Command.Fence
        || command instanceof Command.Audit;
  }

  public Migration with(Stage newStage) {
    return new Migration(
        newStage,
        source,
        attempt,
        parts,
        pendingSnapshot,
        replacements,
        digest,
        digestCheck,
        downtimeMs,
        etcd);
  }

  public Migration with(long newDigest, DigestCheck newDigestCheck) {
    return new Migration(
        stage,
        source,
        attempt,
        parts,
        pendingSnapshot,
        replacements,
        newDigest,
        newDigestCheck,
        downtimeMs,
        etcd);
  }

  /**
   * Returns this migration with a pending snapshot of which {@code partCount} parts are applied.
   */
  public Migration withPendingSnapshot(int newAttempt, int partCount, State snapshot) {
    return new Migration(
        stage,
        source,
        newAttempt,
        partCount,
        snapshot,
        replacements,
        digest,
        digestCheck,
        downtimeMs,
        etcd);
  }

  /** Returns this migration after the fully loaded snapshot has replaced the served tree. */
  public Migration withSnapshotInstalled(State snapshot) {
    return new Migration(
        stage == Stage.COPYING ? Stage.FOLLOWING : stage,
        source,
        attempt,
        0,
        null,
        replacements + 1,
        snapshot.migration().digest,
        snapshot.migration().digestCheck == DigestCheck.EQUAL
            ? DigestCheck.EQUAL
            : DigestCheck.UNKNOWN,
        0,
        etcd);
  }

  /** Returns this migration from etcd after step {@code partCount} of {@code newAttempt}. */
  public Migration with(int newAttempt, int partCount, EtcdMigration newEtcd) {
    return new Migration(
        stage,
        source,
        newAttempt,
        partCount,
        null,
        replacements,
        digest,
        digestCheck,
        downtimeMs,
        newEtcd);
  }

  /** Returns a new migration that succeeds this one. */
  public Migration started(Source newSource, @Nullable EtcdMigration newEtcd) {
    return new Migration(
        Stage.COPYING,
        newSource,
        attempt,
        0,
        null,
        replacements,
        0,
        DigestCheck.UNKNOWN,
        0,
        newEtcd);
  }

  public Migration completed(long newDowntimeMs) {
    // Drop the source's credentials, which are not needed after the cutover.
    var withoutCredentials = new Source(source.clients, source.quorum, source.tls, "", "");
    return new Migration(
        Stage.DONE,
        withoutCredentials,
        attempt,
        0,
        null,
        replacements,
        digest,
        digestCheck,
        newDowntimeMs,
        etcd);
  }

  /** Returns the state after the migration is abandoned, which empties the cluster. */
  public Migration abandoned() {
    return none(attempt, replacements + 1);
  }

  /** Returns the state without this migration from etcd, which has left the znodes unchanged. */
  public Migration released() {
    return none(attempt, replacements);
  }

  /**
   * Returns the migration of a cluster that is restored from this state. etcd may still be running,
   * so an unfinished migration from it counts as abandoned and keeps its clients locked out. The
   * credentials and the freeze belong to the original cluster.
   */
  public Migration forRestoredCluster() {
    if (etcd == null || !locksOutEtcdClients()) {
      return NONE;
    }
    return NONE.started(
            new Source(source.clients(), "", source.tls(), "", ""),
            etcd.with(EtcdMigration.Freeze.NONE))
        .with(Stage.ABANDONED);
  }

  /** A migration step, which the leader proposes through the log. */
  public sealed interface Step {

    /** See {@link Command#mayGrow}. */
    default boolean mayGrow() {
      return this instanceof SnapshotPart
          || this instanceof OfEtcd(EtcdMigration.Step step) && step.mayGrow();
    }

    /** A step of a migration from etcd. The other steps replicate ZooKeeper, or migrate back. */
    record OfEtcd(EtcdMigration.Step step) implements Step {}

    /** Makes an empty cluster start following the ensemble. */
    record Start(Source source) implements Step {}

    /**
     * Starts a snapshot transfer, and discards any partially loaded snapshot.
     *
     * @param zxid the latest transaction that the snapshot contains in full
     */
    record BeginSnapshot(int attempt, long zxid) implements Step {}

    /**
     * The next part of a snapshot, with parents before their children.
     *
     * @param number starts at 1
     */
    record SnapshotPart(int attempt, int number, List<Session> sessions, List<Node> nodes)
        implements Step {
      public SnapshotPart {
        sessions = List.copyOf(sessions);
        nodes = List.copyOf(nodes);
      }
    }

    /**
     * A transaction committed by the ensemble. It is applied to the pending snapshot if there is
     * one.
     *
     * @param previousZxid the zxid that precedes the transaction
     */
    record Replay(int attempt, long previousZxid, Txn txn) implements Step {}

    /** Replaces the served tree with the pending snapshot, which is complete and consistent. */
    record InstallSnapshot(int attempt, int parts) implements Step {}

    /**
     * Starts the cutover, in which an operator stops the ensemble. Rejected if the digests differ,
     * or if they were not compared and {@code allowUnverified} is false.
     */
    record BeginCutover(boolean allowUnverified) implements Step {}

    /**
     * Completes the cutover after the ensemble has stopped.
     *
     * @param lastZxid the ensemble's last zxid
     * @param sessions sessions that own ephemerals but were never announced by the ensemble
     */
    record Finish(long lastZxid, long downtimeMs, List<Session> sessions) implements Step {
      public Finish {
        sessions = List.copyOf(sessions);
      }
    }

    /** Cancels a migration and empties the cluster, or cancels a {@link Leave}. */
    record Abandon() implements Step {}

    /** Freezes the state so that ZooKeeper or etcd can take over from it. */
    record Leave() implements Step {}
  }

  /**
   * A znode of a snapshot.
   *
   * @param node has a child count of 0, since the count is not known yet
   */
  public record Node(ZPath path, Znode node) {}

  /**
   * A transaction of the ensemble.
   *
   * @param sessionId the session of the requesting client
   * @param cxid the client's sequence number for the request
   * @param digest the ensemble's tree digest after the transaction; null if it reports none
   */
  public record Txn(
      long zxid, long timeMs, long sessionId, int cxid, List<Op> ops, @Nullable Long digest) {
    public Txn {
      ops = List.copyOf(ops);
    }

    /** Whether the ensemble rejected the request, so that only the zxid advances. */
    public boolean isRejected() {
      for (Op op : ops) {
        if (op instanceof Op.Failed) {
          return true;
        }
      }
      return false;
    }
  }

  /** One operation of a transaction, as resolved by the ensemble. */
  public sealed interface Op {
    /**
     * Creates a znode.
     *
     * @param parentCreations the parent's child creation count, including this child; -1 to
     *     increment the current count
     */
    record Create(ZPath path, @Nullable Bytes data, Acl acl, Lifetime lifetime, int parentCreations)
        implements Op {}

    record Delete(ZPath path) implements Op {}

    /** Sets a znode's data, and its data version to {@code version}. */
    record SetData(ZPath path, @Nullable Bytes data, int version) implements Op {}

    /** Sets a znode's ACL, and its ACL version to {@code aversion}. */
    record SetAcl(ZPath path, Acl acl, int aversion) implements Op {}

    record OpenSession(Bytes passwordHash, int timeoutMs) implements Op {}

    /** Closes the session and deletes its ephemerals. */
    record CloseSession() implements Op {}

    /** A version check that passed. */
    record Checked() implements Op {}

    /** A rejected operation, which fails the whole transaction. */
    record Failed(int error) implements Op {}
  }
}
