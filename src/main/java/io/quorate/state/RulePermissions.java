package io.quorate.state;

import io.quorate.state.rules.RuleScope;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Identity;
import java.util.List;

/** Authorizes changes to rules. */
public final class RulePermissions {
  private RulePermissions() {}

  /**
   * Whether {@code identities} may set and remove the rules of {@code scope}. A subtree requires
   * {@link Acl#ADMIN}, as for a policy. A key prefix requires the permission to manage etcd users,
   * because etcd's roles have no administrative permission on a range.
   */
  public static boolean mayAdminister(State state, List<Identity> identities, RuleScope scope) {
    return switch (scope) {
      case RuleScope.Subtree subtree -> state.isAllowedAt(Acl.ADMIN, identities, subtree.path());
      case RuleScope.KeyPrefix keys -> KeyPermissions.of(state, identities).mayManageAccounts();
    };
  }
}
