/**
 * Reads and writes etcd's snapshot files, which are bbolt databases.
 *
 * <p>Start with {@code EtcdSnapshot} and {@code EtcdSnapshotWriter}. {@code BoltReader} and {@code
 * BoltWriter} handle the pages and know nothing of etcd's buckets.
 */
@NullMarked
package io.quorate.migration.etcd.snapshot;

import org.jspecify.annotations.NullMarked;
