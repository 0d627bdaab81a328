package io.quorate.migration.etcd.snapshot;

import static java.util.Objects.requireNonNull;

import io.quorate.migration.etcd.snapshot.BoltWriter.BucketContent;
import io.quorate.migration.etcd.snapshot.BoltWriter.EntrySink;
import io.quorate.state.bytes.ProtobufWriter;
import io.quorate.state.mvcc.KeySpace;
import io.quorate.state.mvcc.Lease;
import io.quorate.state.mvcc.auth.Accounts;
import io.quorate.state.mvcc.auth.PasswordHash;
import io.quorate.state.mvcc.auth.Permission;
import io.quorate.state.mvcc.auth.User;
import io.quorate.state.mvcc.rows.Row;
import io.quorate.state.mvcc.rows.RowCursor;
import io.quorate.state.mvcc.rows.RowLayout;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZooVector;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;

/**
 * Writes a key space as an etcd snapshot, which {@code etcdutl snapshot restore} accepts: the keys,
 * their retained history, the leases, users and roles. It has no members and no alarms.
 */
public final class EtcdSnapshotWriter {
  private final KeySpace keys;
  private final Accounts accounts;

  private EtcdSnapshotWriter(KeySpace keys) {
    this.keys = keys;
    accounts = keys.accounts();
  }

  /**
   * Writes the snapshot, with its SHA-256 trailer.
   *
   * @param out is not closed
   */
  public static void write(KeySpace keys, OutputStream out) throws IOException {
    var writer = new EtcdSnapshotWriter(keys);
    var buckets = new TreeMap<String, BucketContent>();
    for (String empty :
        List.of(Buckets.ALARM, Buckets.CLUSTER, Buckets.MEMBERS, Buckets.MEMBERS_REMOVED)) {
      buckets.put(empty, sink -> {});
    }
    buckets.put(Buckets.AUTH, writer::writeAuth);
    buckets.put(Buckets.ROLES, writer::writeRoles);
    buckets.put(Buckets.USERS, writer::writeUsers);
    buckets.put(Buckets.KEY, writer::writeRows);
    buckets.put(Buckets.LEASE, writer::writeLeases);
    buckets.put(Buckets.META, writer::writeCompactionMarks);
    BoltWriter.write(buckets, out);
  }

  /**
   * Returns the users whose passwords etcd cannot verify, because they are hashed with PBKDF2. In
   * the snapshot they keep their roles, but no password matches.
   */
  public static List<String> usersWithoutBcrypt(Accounts accounts) {
    return accounts.userNames().stream()
        .filter(name -> isPbkdf2(requireNonNull(accounts.user(name)).password()))
        .toList();
  }

  private static boolean isPbkdf2(PasswordHash password) {
    return password.salt().size() > 0;
  }

  private void writeRows(EntrySink sink) throws IOException {
    var rows = new RowCursor(keys, RowLayout.NONE);
    for (Row row = rows.next(); row != null; row = rows.next()) {
      sink.put(row.encodedKey(), row.encodedValue());
    }
  }

  private void writeCompactionMarks(EntrySink sink) throws IOException {
    long compactRevision = RowCursor.compactRevisionOf(keys);
    if (compactRevision > 0) {
      sink.put(Buckets.FINISHED_COMPACTION, Row.encodeRevision(compactRevision));
      sink.put(Buckets.SCHEDULED_COMPACTION, Row.encodeRevision(compactRevision));
    }
  }

  private void writeLeases(EntrySink sink) throws IOException {
    // The bucket is in unsigned order, in which negative IDs come last.
    for (ZooVector.Cursor<Long, Lease> cursor = keys.leases().from(0L); cursor.next(); ) {
      writeLease(cursor.value(), sink);
    }
    ZooVector.Cursor<Long, Lease> negative = keys.leases().cursor();
    while (negative.next() && negative.key() < 0) {
      writeLease(negative.value(), sink);
    }
  }

  private static void writeLease(Lease lease, EntrySink sink) throws IOException {
    long remaining = lease.remainingSeconds() < lease.ttlSeconds() ? lease.remainingSeconds() : 0;
    sink.put(
        Buckets.encode(lease.id()),
        new ProtobufWriter()
            .number(1, lease.id())
            .number(2, lease.ttlSeconds())
            .number(3, remaining)
            .toBytes());
  }

  private void writeAuth(EntrySink sink) throws IOException {
    sink.put(Buckets.AUTH_ENABLED, Bytes.wrap(new byte[] {(byte) (accounts.enabled() ? 1 : 0)}));
    sink.put(Buckets.AUTH_REVISION, Buckets.encode(accounts.revision() + 1));
  }

  private void writeUsers(EntrySink sink) throws IOException {
    for (String name : inByteOrder(accounts.userNames())) {
      User user = requireNonNull(accounts.user(name));
      PasswordHash password =
          isPbkdf2(user.password()) ? Buckets.UNMATCHABLE_PASSWORD : user.password();
      ProtobufWriter out =
          new ProtobufWriter().bytes(1, Bytes.utf8(name)).bytes(2, password.hash());
      inByteOrder(user.roles()).forEach(role -> out.element(3, Bytes.utf8(role)));
      out.element(4, new ProtobufWriter().number(1, password.isNone() ? 1 : 0).toBytes());
      sink.put(Bytes.utf8(name), out.toBytes());
    }
  }

  private void writeRoles(EntrySink sink) throws IOException {
    for (String name : inByteOrder(accounts.roleNames())) {
      ProtobufWriter out = new ProtobufWriter().bytes(1, Bytes.utf8(name));
      for (Permission permission : requireNonNull(accounts.role(name)).permissions()) {
        out.element(
            2,
            new ProtobufWriter()
                .number(1, permission.type().ordinal())
                .bytes(2, permission.key())
                .bytes(3, permission.rangeEnd())
                .toBytes());
      }
      sink.put(Bytes.utf8(name), out.toBytes());
    }
  }

  /** etcd uses binary search on UTF-8, which sorts differently from Java's UTF-16. */
  private static List<String> inByteOrder(List<String> names) {
    return names.stream().sorted(Comparator.comparing(Bytes::utf8)).toList();
  }
}
