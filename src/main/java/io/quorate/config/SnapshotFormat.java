package io.quorate.config;

/** The file that {@code etcdctl snapshot save} receives. */
public enum SnapshotFormat {
  /** A backup of the whole state, which only {@code quorate restore} reads. */
  QUORATE,
  /** etcd's own format, which {@code etcdutl} reads too. It has no znodes. */
  ETCD
}
