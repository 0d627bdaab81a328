package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.exchange.ConditionalHeaders;
import io.quorate.protocol.http.exchange.EtagHash;
import io.quorate.security.auth.CallerView;
import io.quorate.security.auth.SecretMask;
import io.quorate.state.Precondition.Etags;
import io.quorate.state.RecipeZnodes;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Computes the ETag of one view of a znode without building its body. The hash covers what the
 * caller is shown and nothing else, so a long poll reveals no change to a hidden znode. It omits
 * the body's zxid and page token, which differ between reads of the same content. Not thread-safe.
 */
final class ViewEtags {
  /** The usage of a quota changes without a new zxid or version. */
  private static final ZPath QUOTAS = ZPath.of("/zookeeper/quota");

  private final EtagHash hash = new EtagHash();
  private final CallerView view;

  private final boolean hasData;
  private final boolean hasStat;
  private final boolean hasAcl;
  private int znodeCount;

  /**
   * @param include the parts of each znode that the view shows: data, stat and acl
   */
  ViewEtags(CallerView view, Set<String> include) {
    // A revealing mask audits each secret, but computing an ETag shows none.
    this.view = view.mask() == SecretMask.ALL ? view : view.masking(SecretMask.NONE);
    this.hasData = include.contains("data");
    this.hasStat = include.contains("stat");
    this.hasAcl = include.contains("acl");
  }

  /** Returns the ETag of the raw data. */
  static String data(ZPath path, Znode node) {
    return path.isWithin(QUOTAS)
        ? extend(node, new EtagHash().add(node.data().orElse(Bytes.EMPTY)))
        : Etags.data(node);
  }

  /** Returns the ETag of one znode. Like that of its data, it can be a write's precondition. */
  String znode(ZPath path, Znode node) {
    add(path, node);
    return extend(node, hash);
  }

  /** Returns the ETag of the ACL. As a write's precondition, it covers the znode's own ACL. */
  String acl(ZPath path, Znode node) {
    return addInheritedAcl(path, node)
        ? Etags.acl(node) + ConditionalHeaders.VIEW_SEPARATOR + hash
        : Etags.acl(node);
  }

  /** Returns whether the ACL is that of a queue or lock, which changes without a new aversion. */
  private boolean addInheritedAcl(ZPath path, Znode node) {
    if (RecipeZnodes.effectiveAcl(view.unfilteredTree(), path, node, view.state().level())
        .equals(node.acl())) {
      return false;
    }
    for (Acl.Entry entry : view.acl(path, node).entries()) {
      hash.add(entry.perms()).add(entry.scheme()).add(entry.id());
    }
    return true;
  }

  private static String extend(Znode node, EtagHash hash) {
    return Etags.data(node) + ConditionalHeaders.VIEW_SEPARATOR + hash;
  }

  String page(ZPath path, Znode node, ZnodeViews.Page page) {
    hash.add(node.numChildren()).add(page.lastName() != null);
    page.entries().forEach(entry -> add(path.child(entry.name()), entry.node()));
    return "c" + hash;
  }

  /** Stops just beyond the limits of a tree response, which is then rejected anyway. */
  String tree(ZPath root, Znode node, int depth) {
    addTree(root, node, Math.min(depth, ZnodeViews.MAX_TREE_LEVELS + 1));
    return "t" + hash;
  }

  private void addTree(ZPath path, @Nullable Znode node, int depth) {
    add(path, node);
    if (node != null && depth > 0 && node.numChildren() > 0) {
      CallerView.Children children = view.childrenToTransfer(path, null);
      while (znodeCount <= ZnodeViews.MAX_TREE_ZNODES && children.next()) {
        addTree(path.child(children.name()), children.node(), depth - 1);
      }
    }
  }

  /** Adds a znode, which is null if the caller may not read it. */
  private void add(ZPath path, @Nullable Znode node) {
    znodeCount++;
    hash.add(path.name()).add(node != null);
    if (node == null) {
      return;
    }
    if (hasStat) {
      hash.add(node.czxid()).add(node.mzxid()).add(node.pzxid());
      hash.add(node.cversion()).add(node.aversion()).add(node.dataLength());
    }
    if (hasData) {
      boolean isMasked = view.isMasked(path, node);
      hash.add(isMasked).add(node.contentType().orElse(""));
      hash.add(node.mzxid()).add(node.version()); // which stand for the data
      if (!isMasked && path.isWithin(QUOTAS)) {
        hash.add(node.data().isPresent()).add(node.data().orElse(Bytes.EMPTY));
      }
    }
    if (hasAcl) {
      addInheritedAcl(path, node);
      hash.add(node.czxid()).add(node.aversion()).add(node.childCreations());
      hash.add(view.may(Acl.ADMIN, path, node));
      hash.add(node.isReapable() ? node.lifetime().toString() : "");
    }
  }
}
