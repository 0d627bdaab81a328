package io.quorate.state.kept;

import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.tree.ZPath;

/** The target of an applied purge. */
public sealed interface PurgeRecord {
  long zxid();

  record OfZnodes(long zxid, ZPath root) implements PurgeRecord {}

  record OfKeys(long zxid, KeyRange range) implements PurgeRecord {}
}
