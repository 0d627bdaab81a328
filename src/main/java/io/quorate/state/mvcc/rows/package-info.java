/**
 * The key space as etcd stores it: one row per put or delete, ordered by revision. etcd's snapshots
 * consist of these rows, and its {@code HashKV} is computed over them.
 */
@NullMarked
package io.quorate.state.mvcc.rows;

import org.jspecify.annotations.NullMarked;
