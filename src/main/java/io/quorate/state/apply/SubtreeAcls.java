package io.quorate.state.apply;

import io.quorate.state.ErrorCode;
import io.quorate.state.Outcome.Rejected;
import io.quorate.state.RecipeZnodes;
import io.quorate.state.apply.CommandContext.PathAndZnode;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.ArrayList;
import org.jspecify.annotations.Nullable;

/** Applies a recursive change of an ACL to the znodes below its path. */
public final class SubtreeAcls {
  private static final ZPath ZOOKEEPER = ZPath.of("/zookeeper");

  private SubtreeAcls() {}

  /**
   * Whether a change at {@code root} concerns the znode at {@code path}. An item, a lock node or a
   * group member follows its recipe's ACL by itself, and the members' znodes follow no client's.
   */
  public static boolean concerns(ZPath root, ZPath path, Znode node, int level) {
    boolean isMembers = root.isRoot() && path.isWithin(ZOOKEEPER);
    return !isMembers && RecipeZnodes.ownerOfVersion(path, node, level) == null;
  }

  /** Takes from each znode what {@code limit} does not grant. The caller rolls a rejection back. */
  static @Nullable Rejected restrict(CommandContext context, ZPath root, Acl limit) {
    int maxCount = context.settings().maxDeleteTree();
    int count = context.countBelow(root, maxCount);
    context.spend(count / WorkBudget.VISITS_PER_UNIT);
    if (count >= maxCount) {
      return Rejected.of(
          ErrorCode.TOOLARGE,
          root,
          "more than " + maxCount + " znodes: change smaller subtrees first, or set a policy");
    }
    var descendants = new ArrayList<PathAndZnode>();
    context.forEachBelow(root, (path, node) -> descendants.add(new PathAndZnode(path, node)));
    // Children go first, so that each is authorized before the ACL of its queue changes.
    for (PathAndZnode each : descendants.reversed()) {
      if (concerns(root, each.path(), each.node(), context.level())
          && restrict(context, root, each, limit) instanceof Rejected rejection) {
        return rejection;
      }
    }
    return null;
  }

  private static @Nullable Rejected restrict(
      CommandContext context, ZPath root, PathAndZnode descendant, Acl limit) {
    Znode node = descendant.node();
    context.spend(node.acl().entries().size() + limit.entries().size());
    if (!node.acl().isWithin(limit)) {
      if (!context.isAllowed(Acl.ADMIN, descendant.path(), node)) {
        return Rejections.noAuth(root, "administer every znode below"); // its name may be hidden
      }
      Acl narrowed = node.acl().intersect(limit);
      if (narrowed.isTooLarge()) {
        return Rejections.invalidAcl(root, narrowed, context.level());
      }
      context.spend(
          WorkBudget.UNITS_PER_ZNODE + narrowed.chars() / WorkBudget.INHERITED_ACL_CHARS_PER_UNIT);
      context.replace(descendant.path(), node, node.withAcl(context.internAcl(narrowed)));
    }
    return context.checkBudget();
  }
}
