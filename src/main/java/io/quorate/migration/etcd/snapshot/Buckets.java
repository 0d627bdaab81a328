package io.quorate.migration.etcd.snapshot;

import io.quorate.state.mvcc.auth.PasswordHash;
import io.quorate.state.tree.Bytes;
import java.nio.ByteBuffer;

/** The names of etcd's buckets and of their fixed keys. Numbers in buckets are big-endian. */
final class Buckets {
  static final String ALARM = "alarm";
  static final String AUTH = "auth";
  static final String ROLES = "authRoles";
  static final String USERS = "authUsers";
  static final String CLUSTER = "cluster";
  static final String KEY = "key";
  static final String LEASE = "lease";
  static final String MEMBERS = "members";
  static final String MEMBERS_REMOVED = "members_removed";
  static final String META = "meta";

  static final Bytes AUTH_ENABLED = Bytes.utf8("authEnabled");
  static final Bytes AUTH_REVISION = Bytes.utf8("authRevision");
  static final Bytes FINISHED_COMPACTION = Bytes.utf8("finishedCompactRev");
  static final Bytes SCHEDULED_COMPACTION = Bytes.utf8("scheduledCompactRev");

  /**
   * Replaces a password that the other system cannot verify: a well-formed bcrypt hash of all zero
   * bits, which no known password produces. Unlike "no password", an administrator can change it.
   */
  static final PasswordHash UNMATCHABLE_PASSWORD =
      new PasswordHash(Bytes.utf8("$2a$10$" + ".".repeat(53)), Bytes.EMPTY);

  private Buckets() {}

  static Bytes encode(long number) {
    return Bytes.wrap(ByteBuffer.allocate(Long.BYTES).putLong(number).array());
  }
}
