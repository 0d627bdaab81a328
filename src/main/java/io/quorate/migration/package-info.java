/** What the live migrations from ZooKeeper and from etcd share outside the replicated state. */
@NullMarked
package io.quorate.migration;

import org.jspecify.annotations.NullMarked;
