/**
 * Live migration from an etcd cluster, through its public API.
 *
 * <p>Start with {@code EtcdFollower}, which runs on the leader. {@code KeyReplicator} copies and
 * verifies the keys, and {@code EtcdCutover} freezes etcd and takes over. {@code EtcdMigration}
 * explains why the two clusters are never writable together.
 */
@NullMarked
package io.quorate.migration.etcd;

import org.jspecify.annotations.NullMarked;
