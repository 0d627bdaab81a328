package io.quorate.state;

import io.quorate.state.tree.DigestFunction;

/**
 * Versions the commands, the apply rules and the checkpoint format. The cluster's level is
 * replicated in {@link State#level}, so every member switches at the same log entry.
 *
 * <p>During a rolling upgrade, members on an older build support neither newer commands nor newer
 * rules. The leader therefore raises the level ({@link Command.RaiseLevel}) only after every member
 * has reported a build that supports it, or later at an operator's request. Until then, new
 * commands are rejected before they reach the log and {@code apply} follows the old rules.
 * Afterwards, an older build can neither join the cluster nor start on its data.
 *
 * <p>To add a command, assign it a number in {@code CommandCodec} and a level in {@link
 * Command.Requirements}. To change how {@code apply} handles an existing command, gate the change
 * on the level. A level accepts additions until it is released; further changes need the next
 * number. Every level that gates a command or a rule is a constant of this class.
 */
public final class FormatLevel {
  /** The initial format level. */
  public static final int FIRST = 0;

  /**
   * The level of the last release, from which a rolling upgrade and a rollback work. No member
   * serves below it. Lower levels remain for replaying old logs and archives, so only {@code state}
   * knows them.
   */
  public static final int MIN_SERVING = 12;

  /** The highest level that this build supports. */
  public static final int NEWEST = 13;

  /** Adds policies, and ACLs that name {@code jwt}, {@code group} and {@code sasl} identities. */
  public static final int POLICIES = 1;

  /** Limits the work per log entry (see {@code WorkBudget}) and the size of cached results. */
  public static final int WORK_LIMITS = 1;

  /** Quota and queue settings are parsed only up to a size limit. */
  public static final int SETTINGS_SIZE_LIMITS = 2;

  /** Half of the policy capacity is reserved for operators. */
  public static final int OPERATOR_POLICY_RESERVE = 2;

  /** Abandoning a migration resets the cluster's zxid to below that of any ensemble. */
  public static final int ABANDON_RESETS_ZXID = 2;

  /** A retriable rejection is not cached, so it does not consume its idempotency key. */
  public static final int RETRIABLE_REJECTIONS = 3;

  /**
   * Setting a dead-letter queue requires READ on the source queue, and a barrier checks WRITE
   * before it reveals any of its state.
   */
  public static final int RECIPE_PERMISSIONS = 3;

  /** Adds the etcd key space. */
  public static final int KEYS = 4;

  /** The cutover from an ensemble raises the data size limit to fit the largest migrated znode. */
  public static final int LARGE_DATA = 4;

  /** A {@link Command.Guarded} applies a wrapped settings change instead of ignoring it. */
  public static final int GUARDED_SETTINGS = 4;

  /**
   * etcd users and roles are changed by incremental commands and may have bcrypt hashes, and {@code
   * apply} authorizes every key change.
   */
  public static final int KEY_AUTHORIZATION = 5;

  /** Adds {@link Command.KeySteps}, key mirroring, and {@code ApplyContext.at}. */
  public static final int KEY_STEPS = 5;

  /** The consistency check covers leases, users and roles. */
  public static final int KEY_METADATA_DIGEST = 5;

  /** Adds rules, kept versions and the purge of old values. */
  public static final int RULES = 5;

  /** Rejection details are reworded. Lower levels use {@code LegacyRejectionTexts}. */
  public static final int REJECTION_TEXTS = 5;

  /** The history records the identity that made each change. */
  public static final int CHANGED_BY = 1;

  /** Adds mirroring of other clusters. See {@link MirroredTree}. */
  public static final int MIRROR = 1;

  /** Log time follows a large backward step of the leader's clock. */
  public static final int CLOCK_ROLLBACK = 1;

  /** Kept versions record what they do not know. See {@code Coverage}. */
  public static final int KEPT_COVERAGE = 6;

  /** The latest purges are recorded, so that standby clusters can repeat them. */
  public static final int MIRRORED_PURGES = 6;

  /** The weight of a cached rejection does not depend on its wording. */
  public static final int FIXED_LENGTH_DETAILS = 6;

  /** Applying one log entry takes a limited amount of memory, for etcd keys too. */
  public static final int APPLY_MEMORY_LIMIT = 7;

  /** Abandoning a migration from etcd takes no zxid if the key space is unused. */
  public static final int UNUSED_KEYS_TAKE_NO_ZXID = 7;

  /** Queues and barriers keep working after their znodes were copied to another path or cluster. */
  public static final int COPIED_RECIPES = 7;

  /** Rules may have quotas. */
  public static final int QUOTAS = 7;

  /** The idempotency cache keeps no denials, and has headroom for operators and named grantees. */
  public static final int PROTECTED_IDEMPOTENCY_CACHE = 8;

  /**
   * A put changes the lifetime of a znode with children in place, and a takeover with a version
   * condition increments the version.
   */
  public static final int LIFETIME_CHANGES = 8;

  /** A queue never reuses an item name, even if it has items from another cluster. */
  public static final int UNIQUE_ITEM_NAMES = 8;

  /** Drains are recorded. An earlier member would enable an instance and leave its record. */
  public static final int DRAIN_RECORDS = 8;

  /** Recipes and values can share paths. See {@link RecipeZnodes}. */
  public static final int RECIPE_ZNODES = 9;

  /** {@code maxAttempts} also applies while the dead-letter queue is missing or full. */
  public static final int EXHAUSTED_ITEMS = 9;

  /** The fencing token of a group member that is no candidate passes no condition. */
  public static final int HOLDERS_ONLY = 9;

  /** A retry neither takes a released lock again, nor revives a session, nor loses a key count. */
  public static final int LATE_RETRIES = 9;

  /** Adds {@link Precondition.Etags#listing} and {@link Precondition.Etags#copied}. */
  public static final int COMPOUND_ETAGS = 9;

  /** A session's ephemeral znodes deeper below a lock or group do not hide its lock node. */
  public static final int NESTED_LOCK_NODES = 9;

  /** Drain records may hold maintenance or an enable, which an earlier member would overwrite. */
  public static final int MAINTENANCE = 9;

  /** The result of a {@link SequencedKey} is kept in its client's record until acknowledged. */
  public static final int SEQUENCED_KEYS = 10;

  /** A scope above its fair share of the idempotency cache evicts old keys to add new ones. */
  public static final int EVICTION_TO_FAIR_SHARE = 10;

  /** The capacity of the idempotency cache can be lowered without losing grants. */
  public static final int CONFIGURABLE_KEY_CAPACITY = 10;

  /** Writers wait for kazoo's readers and Curator's downgrades. */
  public static final int FOREIGN_READERS = 10;

  /** Writes claim the containers of locks and counters. */
  public static final int CLAIMED_CONTAINERS = 10;

  /** A ZooKeeper client may create parents under a rule's {@code **}. */
  public static final int ZOOKEEPER_PARENTS = 10;

  /** A duplicate of a lock or group request changes no existing lock node. */
  public static final int READ_ONLY_REPLAYS = 10;

  /** A client cannot create a znode whose path is too long for a URL. */
  public static final int PATH_LENGTH_LIMIT = 11;

  /** The idempotency cache limits each writer to a share of its free space. */
  public static final int FREE_SPACE_SHARES = 11;

  /** A new queue gets the default ACL, and a dead-letter queue is no more open than its source. */
  public static final int PRIVATE_QUEUES = 11;

  /** Settings that were derived from an outdated revision are rejected. */
  public static final int SETTINGS_REVISIONS = 12;

  /**
   * A znode without an ACL, and its missing parents, get the ACL of a private folder. Adds {@link
   * Command.Parents#OPEN}.
   */
  public static final int INHERITED_ACLS = 12;

  /** Adds {@link Precondition.CheckedPolicy}. */
  public static final int CHECKED_POLICIES = 12;

  /** Adds {@link Command.Requeue}. */
  public static final int REQUEUE = 12;

  /** Adds {@link RecipeZnodes#COUNTER_MARKER}. */
  public static final int MARKED_COUNTERS = 12;

  /** A purge also erases the data of a group member without an ID. */
  public static final int PURGED_MEMBER_DATA = 12;

  /**
   * A keyed request can follow the opening of its session in one log entry. If an earlier attempt
   * has opened that session under another ID, the request is rejected with {@link
   * ErrorCode#SESSIONEXPIRED}, which no longer consumes a barrier's key.
   */
  public static final int PIPELINED_OPENS = 12;

  /** Queueing or a final rejection consumes the sequenced key of a lock or group request. */
  public static final int CONSUMED_WHEN_QUEUED = 12;

  /** Temporary data may exceed a rule's quota by a reserve. */
  public static final int QUOTA_RESERVE = 12;

  /** Rules may name a team. */
  public static final int TEAMS = 12;

  /**
   * Adds {@link Command.ApplySetup}. A queue cannot get a dead-letter path that is hidden from the
   * author.
   */
  public static final int SETUP = 13;

  /**
   * A folder that restricts only the creation of children passes its ACL on too, and so does any
   * private folder to the containers of locks, groups and barriers. Adds the recursive {@link
   * Command.SetAcl}.
   */
  public static final int FOLDER_ACLS = 13;

  /** A requeue needs an existing destination. */
  public static final int EXISTING_DESTINATION = 13;

  /** A quota's {@code maxBytes} is the default of {@code maxKeptBytes}. */
  public static final int DEFAULT_KEPT_LIMIT = 13;

  private FormatLevel() {}

  /** Returns the digest function that consistency checks use at {@code level}. */
  public static DigestFunction digestFunction(int level) {
    return level == FIRST ? DigestFunction.FIRST : DigestFunction.XXH3;
  }
}
