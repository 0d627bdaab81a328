package io.quorate.protocol.http.znode;

import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.state.tree.ZnodeAttribute;
import io.quorate.state.tree.ZnodeTree;
import java.util.EnumSet;
import java.util.Set;

/** Selects what a restore may change within its subtree. */
sealed interface RestoreScope {
  RestoreScope SUBTREE = new Subtree();

  /** Returns the attributes to restore; empty if the znode is left alone. */
  Set<ZnodeAttribute> attributesOf(ZPath path);

  /** Whether the znode is left alone because its current value is outside this scope. */
  default boolean excludesValue(ZPath path, Znode current) {
    return false;
  }

  /** Whether the scope may include a znode without its ancestors or its descendants. */
  default boolean isSelective() {
    return false;
  }

  /** Every znode. */
  record Subtree() implements RestoreScope {
    @Override
    public Set<ZnodeAttribute> attributesOf(ZPath path) {
      return EnumSet.allOf(ZnodeAttribute.class);
    }
  }

  /** Like {@code scope}, except that existing znodes keep their ACLs. */
  record KeepingAcls(RestoreScope scope) implements RestoreScope {
    @Override
    public Set<ZnodeAttribute> attributesOf(ZPath path) {
      var attributes = EnumSet.complementOf(EnumSet.of(ZnodeAttribute.ACL));
      attributes.retainAll(scope.attributesOf(path));
      return attributes;
    }

    @Override
    public boolean excludesValue(ZPath path, Znode current) {
      return scope.excludesValue(path, current);
    }

    @Override
    public boolean isSelective() {
      return scope.isSelective();
    }
  }

  /** The changes of one transaction, given by the trees before and after it. */
  record ChangedIn(ZnodeTree before, ZnodeTree after) implements RestoreScope {
    @Override
    public Set<ZnodeAttribute> attributesOf(ZPath path) {
      Znode older = before.find(path);
      Znode newer = after.find(path);
      if (older != null && newer != null) {
        return ZnodeAttribute.differing(older, newer);
      }
      return older == null && newer == null ? Set.of() : SUBTREE.attributesOf(path);
    }

    @Override
    public boolean isSelective() {
      return true;
    }

    /** Creating or deleting an empty znode, such as a folder, changes no value. */
    @Override
    public boolean excludesValue(ZPath path, Znode current) {
      Znode older = before.find(path);
      Znode newer = after.find(path);
      boolean wasCreatedEmpty = older == null && newer != null && newer.dataLength() == 0;
      boolean wasDeletedEmpty = newer == null && older != null && older.dataLength() == 0;
      return current.dataLength() > 0 && (wasCreatedEmpty || wasDeletedEmpty);
    }
  }
}
