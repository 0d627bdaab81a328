/**
 * The versions of znodes and etcd keys that rules keep beyond the global history and beyond
 * compaction. Start with {@code KeptVersions}.
 */
@NullMarked
package io.quorate.state.kept;

import org.jspecify.annotations.NullMarked;
