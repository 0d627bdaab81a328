package io.quorate.client;

/** The error code of a {@link QuorateException}. Uses ZooKeeper's name where one exists. */
public enum ErrorCode {
  /** The znode does not exist. */
  NONODE,
  /** The znode already exists. */
  NODEEXISTS,
  /** The znode has children. */
  NOTEMPTY,
  /** An ephemeral znode cannot have children. */
  NOCHILDRENFOREPHEMERALS,
  /** The znode's version does not match the expected version. */
  BADVERSION,
  /** The request is malformed. */
  BADARGUMENTS,
  /** The ACL is malformed. */
  INVALIDACL,
  /** The value violates the format or schema of a rule. The message names the field and line. */
  INVALIDVALUE,
  /** The credentials are missing, or lack a permission. */
  NOAUTH,
  /** The credentials are wrong or expired, or the token function failed. */
  AUTHFAILED,
  /** The new ACL would leave this client without the ADMIN permission on the znode. */
  LOCKOUT,
  /** The request would give other clients read access to a restricted value. */
  WIDERACCESS,
  /** Another client holds the lock. */
  LOCKED,
  /** The lock was already acquired in the current period. */
  DONE,
  /** The client does not hold the lock. */
  NOTHELD,
  /** The fencing token is stale: the lock was lost or released, or the item's lease expired. */
  FENCED,
  /** The znode is of a different kind, such as a lock with a different number of permits. */
  CONFLICT,
  /** The session has expired. */
  SESSIONEXPIRED,
  /** The watch position is older than the retained history. */
  GONE,
  /** The request exceeds a size limit. */
  TOOLARGE,
  /** A rate limit or a concurrency limit was reached. */
  THROTTLEDOP,
  /** The queue has reached its maximum number of items. */
  QUEUEFULL,
  /** Too many idempotency keys are in use. */
  KEYSFULL,
  /** A quota is exhausted. */
  QUOTAEXCEEDED,
  /** The member's disk is full. */
  DISKFULL,
  /** The member's heap is full. */
  HEAPFULL,
  /** The cluster is a read-only mirror. */
  NOTREADONLY,
  /** The member does not support the request. */
  UNIMPLEMENTED,
  /** The member has no such endpoint. Check the path prefix of the address. */
  NOROUTE,
  /** The host in the address is not one of the member's host names. */
  WRONGHOST,
  /** An internal error occurred on the member. See its log for the cause. */
  SYSTEMERROR,
  /** No member accepted the request before the timeout. */
  CONNECTIONLOSS,
  /** A write was sent, but no response arrived before the timeout. */
  OPERATIONTIMEOUT,
  /** The response did not come from a member, e.g. it is a proxy's login page. */
  BADRESPONSE,
  /** The calling thread was interrupted. Its interrupt status remains set. */
  INTERRUPTED,
  /** The client or the watch is closed. */
  CLOSED,
  /**
   * Any other {@link QuorateException#code}: a code from a newer server version, or a proxy's HTTP
   * status.
   */
  OTHER,
  /**
   * The members no longer know the result of this write, because a clone of this process used the
   * same client ID. The outcome is unknown.
   */
  KEYSTALE,
  /** An update reached its timeout before its write, or a query took too long. */
  TIMEOUT;

  static ErrorCode of(String code) {
    try {
      return valueOf(code);
    } catch (IllegalArgumentException e) {
      return OTHER;
    }
  }
}
