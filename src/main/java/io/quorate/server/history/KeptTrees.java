package io.quorate.server.history;

import io.quorate.state.State;
import io.quorate.state.kept.KeptVersion;
import io.quorate.state.kept.KeptVersions;
import io.quorate.state.kept.Past;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.Stat;
import io.quorate.state.tree.TreeDraft;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.state.tree.ZnodeTree;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Reconstructs one znode or subtree from its kept versions, at a zxid that the history no longer
 * covers. The rest of the resulting tree is the current one.
 *
 * <p>The result has exactly the persistent values of that zxid. Empty znodes without kept versions
 * count as folders: they are the current ones, plus the ancestors of restored values.
 */
public final class KeptTrees {
  private static final ZPath SYSTEM_PATH = ZPath.of("/zookeeper");

  private final State state;
  private final long zxid;

  /** The znodes that differ from the current ones, parents first. */
  private final TreeMap<String, Optional<Znode>> differences = new TreeMap<>();

  private @Nullable ZPath unknown;

  /** The outcome of a reconstruction. */
  public sealed interface Result {}

  public record Found(ZnodeTree tree) implements Result {}

  /** The znode at {@code path} has changed since, and its version of that time is not kept. */
  public record Unknown(ZPath path) implements Result {}

  /** A znode of the subtree may have been deleted since, without a kept version. */
  public record Incomplete() implements Result {}

  private KeptTrees(State state, long zxid) {
    this.state = state;
    this.zxid = zxid;
  }

  /** Returns a zxid at which the subtree was as at {@code timeMs}; empty if none is known. */
  public static OptionalLong zxidAt(State state, ZPath root, long timeMs) {
    var search = new PositionSearch();
    BiConsumer<ZPath, Znode> addTimes =
        (path, node) -> {
          search.add(node.czxid(), node.stat().ctime() > timeMs);
          search.add(node.mzxid(), node.mtime() > timeMs);
        };
    Znode top = state.find(root);
    if (top != null) {
      addTimes.accept(root, top);
      state.tree().forEachBelow(root, addTimes);
    }
    state
        .kept()
        .forEachWithin(
            root,
            (path, timeline) -> {
              search.addCreation(timeline.firstCreated());
              for (KeptVersion<Znode> version : timeline.versions()) {
                search.add(version.position(), version.timeMs() > timeMs);
                Znode node = version.value();
                if (node != null) {
                  addTimes.accept(path, node);
                }
              }
            });
    state
        .kept()
        .znodes()
        .coverage()
        .lastGap(KeptVersions.prefixOf(root))
        .filter(gap -> gap.timeMs() <= timeMs)
        .ifPresent(gap -> search.add(gap.position(), false));
    return search.result();
  }

  /** Reconstructs only the znode at {@code path}; its relatives in the result are meaningless. */
  public static Result znodeAt(State state, ZPath path, long zxid) {
    var draft = new TreeDraft(state.tree());
    switch (state.kept().znodes().at(KeptVersions.nameOf(path), zxid, state.find(path))) {
      case Past.Present<Znode>(Znode node) -> draft.put(path, node);
      case Past.Absent<Znode> absent -> draft.remove(path);
      case Past.Unknown<Znode> notKept -> {
        return new Unknown(path);
      }
    }
    return new Found(draft.tree());
  }

  /** Reconstructs the subtree at {@code root}, in time proportional to its size. */
  public static Result subtreeAt(State state, ZPath root, long zxid) {
    return new KeptTrees(state, zxid).subtree(root);
  }

  private Result subtree(ZPath root) {
    boolean[] reachesBack = {false};
    state
        .kept()
        .forEachWithin(
            root,
            (path, timeline) -> {
              reachesBack[0] |= timeline.at(zxid) != null;
              visit(path, state.find(path));
            });
    if (!reachesBack[0]) {
      return new Unknown(root); // a mistyped zxid must not resolve to an empty subtree
    }
    Znode top = state.find(root);
    if (top != null) {
      visitUnkept(root, top);
      state.tree().forEachBelow(root, this::visitUnkept);
    }
    if (unknown != null) {
      return new Unknown(unknown);
    }
    ZnodeTree tree = build();
    return state.kept().znodes().coverage().isCompleteAfter(KeptVersions.prefixOf(root), zxid)
            || hasAllChildren(tree, root)
        ? new Found(tree)
        : new Incomplete();
  }

  /** Whether the stats prove that the reconstructed subtree lacks no znode. */
  private boolean hasAllChildren(ZnodeTree tree, ZPath root) {
    boolean[] isProven = {hasAllChildren(root)};
    tree.forEachBelow(root, (path, node) -> isProven[0] &= hasAllChildren(path));
    return isProven[0];
  }

  /** Whether a znode still has the children that it had at the zxid, or had none. */
  private boolean hasAllChildren(ZPath path) {
    Znode current = state.find(path);
    return (current != null && current.pzxid() <= zxid)
        || differences
            .getOrDefault(path.toString(), Optional.empty())
            .filter(old -> old.childCreations() == 0)
            .isPresent();
  }

  private void visit(ZPath path, @Nullable Znode current) {
    switch (state.kept().znodes().at(KeptVersions.nameOf(path), zxid, current)) {
      case Past.Present<Znode>(Znode node) -> {
        if (node != current) {
          differences.put(path.toString(), Optional.of(node));
        }
      }
      case Past.Absent<Znode> absent -> {
        if (current != null) {
          differences.put(path.toString(), Optional.empty());
        }
      }
      case Past.Unknown<Znode> notKept -> unknown = path;
    }
  }

  private void visitUnkept(ZPath path, Znode current) {
    if (current.mzxid() <= zxid
        || path.isWithin(SYSTEM_PATH)
        || state.kept().znodes().get(KeptVersions.nameOf(path)) != null) {
      return;
    }
    if (current.isEphemeral()) {
      differences.put(path.toString(), Optional.empty());
    } else if (current.dataLength() > 0 || current.version() != 0) {
      unknown = path;
    }
  }

  private ZnodeTree build() {
    var draft = new TreeDraft(state.tree());
    var changed = new HashSet<ZPath>();
    differences.forEach(
        (name, past) -> {
          ZPath path = ZPath.of(name);
          if (past.isEmpty()) {
            draft.remove(path);
            state.tree().forEachBelow(path, (descendant, node) -> draft.remove(descendant));
          } else {
            addMissingAncestors(draft, path, changed);
            draft.put(path, past.get());
          }
          changed.add(path);
          changed.add(path.isRoot() ? path : path.parent());
        });
    ZnodeTree tree = draft.tree();
    Map<ZPath, Znode> recounted = new HashMap<>();
    for (ZPath path : changed) {
      Znode node = tree.find(path);
      if (node != null) {
        recounted.put(path, withChildCount(node, tree.children(path)));
      }
    }
    recounted.forEach(draft::put);
    return draft.tree();
  }

  /** A deleted ancestor without kept versions becomes an empty znode with its parent's ACL. */
  private static void addMissingAncestors(TreeDraft draft, ZPath path, Set<ZPath> changed) {
    if (path.isRoot() || draft.contains(path.parent())) {
      return;
    }
    ZPath missing = path.parent();
    addMissingAncestors(draft, missing, changed);
    Znode above = Objects.requireNonNull(draft.find(missing.parent()));
    draft.put(missing, Znode.create(Bytes.EMPTY, null, above.acl(), Lifetime.PERSISTENT, 0, 0));
    changed.add(missing.parent());
  }

  private static Znode withChildCount(Znode node, ZnodeTree.ChildCursor children) {
    int count = 0;
    while (children.next()) {
      count++;
    }
    Stat stat = node.stat();
    return Znode.restore(
        node.data().orElse(null),
        node.contentType().orElse(null),
        node.acl(),
        node.lifetime(),
        new Stat(
            stat.czxid(),
            stat.mzxid(),
            stat.ctime(),
            stat.mtime(),
            stat.version(),
            stat.cversion(),
            stat.aversion(),
            stat.ephemeralOwner(),
            stat.dataLength(),
            count,
            stat.pzxid()),
        node.childCreations());
  }
}
