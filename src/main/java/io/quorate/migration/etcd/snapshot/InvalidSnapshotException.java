package io.quorate.migration.etcd.snapshot;

import java.io.IOException;

/**
 * Thrown if an etcd snapshot is truncated or corrupt, or holds data that Quorate cannot store. The
 * message gives the cause and the remedy.
 */
public final class InvalidSnapshotException extends IOException {
  private static final long serialVersionUID = 1;

  InvalidSnapshotException(String message) {
    super(message);
  }

  static InvalidSnapshotException corrupt(String cause) {
    return new InvalidSnapshotException(
        "the etcd snapshot is truncated or corrupt: "
            + cause
            + "; take a new one with etcdctl snapshot save");
  }
}
