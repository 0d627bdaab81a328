/**
 * The HTTP API for migration from and to ZooKeeper: {@code /migration} replicates an ensemble and
 * cuts over from it, and {@code /export} exports the state in ZooKeeper's or etcd's format.
 */
@NullMarked
package io.quorate.migration.http;

import org.jspecify.annotations.NullMarked;
