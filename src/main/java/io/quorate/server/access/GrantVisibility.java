package io.quorate.server.access;

import io.quorate.state.Policies;
import io.quorate.state.Readers;
import io.quorate.state.RecipeZnodes;
import io.quorate.state.State;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Decides which ACLs and policies the author of a change could look up itself, before or after the
 * change. A report names no identity from any other. Not thread-safe.
 */
final class GrantVisibility {
  private final State before;
  private final State after;
  private final List<Identity> author;
  private final Map<ZPath, Boolean> isPolicyVisible = new HashMap<>();

  GrantVisibility(State before, State after, List<Identity> author) {
    this.before = before;
    this.after = after;
    this.author = author;
  }

  boolean wasAdminOf(ZPath path) {
    return before.find(path) instanceof Znode old && before.isAllowed(Acl.ADMIN, author, path, old);
  }

  /**
   * Whether the author may see both the policy and the ACLs that result in {@code readers}.
   * Otherwise even an identity from the author's own ACL would confirm a guess about a hidden
   * grant.
   */
  boolean seesGrantsAt(ZPath path, Readers readers) {
    if (!readers.policy().allows(Acl.READ, List.of()) && !seesPolicyOf(path)) {
      return false;
    }
    if (readers.includes(author)) {
      return true;
    }
    // The ACL of a new znode comes from the author.
    boolean seesOwnAcl = before.find(path) == null || seesAclOf(path);
    return seesOwnAcl && RecipeZnodes.governingAncestors(path).stream().allMatch(this::seesAclOf);
  }

  boolean seesPolicyOf(ZPath path) {
    return !(after.policies().nearest(path) instanceof Policies.Policy policy)
        || isPolicyVisible.computeIfAbsent(
            policy.path(),
            root -> before.mayListPolicy(author, root) || after.mayListPolicy(author, root));
  }

  private boolean seesAclOf(ZPath path) {
    return after.mayListPolicy(author, path)
        || (before.find(path) != null && before.mayListPolicy(author, path));
  }
}
