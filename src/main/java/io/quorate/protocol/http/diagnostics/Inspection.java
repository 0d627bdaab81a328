package io.quorate.protocol.http.diagnostics;

import io.quorate.security.auth.CallerView;
import io.quorate.state.KeyPermissions;
import io.quorate.state.State;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import java.util.List;

/**
 * The data that the {@link Doctor} checks for one caller.
 *
 * @param reader decides which paths and keys a result may name
 * @param isOperator whether a result may count the problems that it may not name
 */
record Inspection(State state, List<Identity> reader, boolean isOperator) {
  /** A tenant may not read the ancestors of its policy, whose path {@code /policies} lists. */
  boolean maySee(ZPath path) {
    return CallerView.of(state, reader).maySeeNameWithinPolicy(path);
  }

  boolean maySee(RuleScope scope) {
    return switch (scope) {
      case RuleScope.Subtree subtree -> maySee(subtree.path());
      case RuleScope.KeyPrefix keys -> mayRead(KeyRange.ofPrefix(keys.prefix()));
    };
  }

  boolean mayRead(KeyRange keys) {
    return KeyPermissions.forHttpRead(state, reader).mayRead(keys);
  }
}
