package io.quorate.state.rules;

import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import java.nio.charset.StandardCharsets;

/** The znodes or etcd keys that a {@link RuleSet} covers. */
public sealed interface RuleScope {
  /** The znode at {@code path} and its descendants. They need not exist. */
  record Subtree(ZPath path) implements RuleScope {
    @Override
    public String toString() {
      return path.toString();
    }
  }

  /** The etcd keys that start with {@code prefix}; all keys if it is empty. */
  record KeyPrefix(Bytes prefix) implements RuleScope {
    @Override
    public String toString() {
      return "key prefix \"" + new String(prefix.backingArray(), StandardCharsets.UTF_8) + '"';
    }
  }
}
