package io.quorate.protocol.etcd.client;

import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.mvcc.Lease;
import java.io.IOException;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;

/**
 * The API of the etcd member at one client URL. Calls block for a limited time, and fail with a
 * message for the operator that names the URL. Thread-safe.
 */
public interface EtcdEndpoint {
  /** The response header, which identifies the responding member. */
  record Header(long clusterId, long memberId, long revision) {}

  record Member(long id, String name, List<String> clientUrls) {}

  /**
   * The result of {@code HashKV}.
   *
   * @param compactRevision 0 or less if etcd has never compacted
   */
  record Hash(int value, long revision, long compactRevision) {}

  /**
   * A watch event.
   *
   * @param keyValue only the key and the mod revision are set for a delete
   */
  record Event(KeyValue keyValue, boolean isDelete) {}

  /** The member responded with an error, which shows that it is running. */
  final class ErrorResponseException extends IOException {
    private static final long serialVersionUID = 1;

    public ErrorResponseException(String message) {
      super(message);
    }
  }

  /** The host rejected the TCP connection: nothing listens on that port. */
  final class ConnectionRefusedException extends IOException {
    private static final long serialVersionUID = 1;

    public ConnectionRefusedException(String message) {
      super(message);
    }
  }

  /** etcd has compacted the revisions that a watch needs. */
  final class CompactedException extends IOException {
    private static final long serialVersionUID = 1;

    public CompactedException(String message) {
      super(message);
    }
  }

  /** A watch of all keys. Not thread-safe. */
  interface Watch extends AutoCloseable {
    /** Returns the events of the next revision, or none if it does not arrive in time. */
    List<Event> nextRevision(long timeoutMs) throws IOException;

    @Override
    void close();
  }

  /** Receives the chunks of a snapshot. */
  @FunctionalInterface
  interface SnapshotSink {
    void accept(byte[] chunk, long remainingBytes) throws IOException;
  }

  String url();

  /** Reads the member's local state, which needs no quorum. */
  Header identify() throws IOException;

  /** Returns the current revision by a linearizable read. */
  long revision() throws IOException;

  long keyCount() throws IOException;

  boolean isCompacted(long revision) throws IOException;

  List<Member> members() throws IOException;

  /** Returns the hash at the member's latest revision. */
  Hash hash() throws IOException;

  /** Returns a number that changes with users, roles and {@code auth enable}; empty on etcd 3.4. */
  OptionalLong authVersion() throws IOException;

  /** Returns whether {@code auth enable} is in effect. */
  boolean isAuthEnabled() throws IOException;

  /** Returns whether there is a user or a role. Needs the role {@code root}. */
  boolean hasAccounts() throws IOException;

  /** Returns whether the member serves the v2 API, whose keys are in no snapshot and no watch. */
  boolean servesV2() throws IOException;

  /** Returns the member IDs that have an active {@code CORRUPT} alarm. */
  Set<Long> corruptAlarms() throws IOException;

  void activateCorruptAlarm(long memberId) throws IOException;

  void deactivateCorruptAlarm(long memberId) throws IOException;

  /** Lists the leases that the member has applied. */
  List<Long> leaseIds() throws IOException;

  /** Returns those of the leases that still exist, each with its full TTL remaining. */
  List<Lease> leases(List<Long> ids) throws IOException;

  /** Streams a {@code snapshot.db}, including its checksum. */
  void snapshot(SnapshotSink sink) throws IOException;

  Watch watch(long fromRevision) throws IOException;
}
