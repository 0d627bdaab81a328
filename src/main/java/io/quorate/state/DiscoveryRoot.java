package io.quorate.state;

import io.quorate.state.tree.Acl;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.state.tree.ZnodeTree;
import java.util.List;

/** The znode below which members store the drains and failure reports of service instances. */
public final class DiscoveryRoot {
  public static final ZPath PATH = ZPath.of("/zookeeper/discovery");
  public static final Acl NO_ACCESS = new Acl(List.of(new Acl.Entry(0, "world", "anyone")));

  private static final ZPath PARENT = PATH.parent();

  private DiscoveryRoot() {}

  /** Whether it exists, and no client has ever been able to create znodes below it. */
  public static boolean isTrusted(ZnodeTree tree) {
    Znode node = tree.find(PATH);
    return node != null && node.aversion() == 0 && node.acl().equals(NO_ACCESS);
  }

  /** Whether it is trusted, and among the children of {@code parent}. */
  public static boolean isChildOf(ZPath parent, ZnodeTree tree) {
    return parent.equals(PARENT) && isTrusted(tree);
  }

  /** Whether the subtree holds the members' records, and so no data of a client. */
  public static boolean isInternal(ZnodeTree tree, int level) {
    return level >= FormatLevel.DRAIN_RECORDS && isTrusted(tree);
  }
}
