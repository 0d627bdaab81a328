package io.quorate.server.history;

import io.quorate.state.State;
import io.quorate.state.kept.KeptVersion;
import io.quorate.state.kept.KeptVersions;
import io.quorate.state.kept.VersionStore.Past;
import io.quorate.state.rules.RuleScope;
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
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Reconstructs one znode or subtree from its kept versions, at a zxid that the history no longer
 * covers. The rest of the resulting tree is the current one.
 *
 * <p>The result never shows a value that was not there at that zxid. It lacks the znodes that were
 * deleted without kept versions, and its empty znodes without kept versions are the current ones.
 */
public final class KeptTrees {
  private static final ZPath SYSTEM_PATH = ZPath.of("/zookeeper");

  private final State state;
  private final long zxid;

  /** The znodes that differ from the current ones, parents first. */
  private final TreeMap<String, Past<Znode>> differences = new TreeMap<>();

  private @Nullable ZPath unknown;

  /** The outcome of a reconstruction. */
  public sealed interface Result {}

  public record Found(ZnodeTree tree) implements Result {}

  /** The znode at {@code path} has changed since, and its version of that time is not kept. */
  public record Unknown(ZPath path) implements Result {}

  private KeptTrees(State state, long zxid) {
    this.state = state;
    this.zxid = zxid;
  }

  /** Whether a rule on {@code path} or above it keeps versions. */
  public static boolean covers(State state, ZPath path) {
    return state.rules().keepsVersions()
        && state.rules().all().stream()
            .anyMatch(
                set ->
                    set.scope() instanceof RuleScope.Subtree(ZPath root)
                        && path.isWithin(root)
                        && set.rules().stream().anyMatch(rule -> rule.keepVersions() > 0));
  }

  /**
   * Returns the zxid of the latest kept version in the subtree that was written at or before {@code
   * timeMs}; empty if there is none.
   */
  public static OptionalLong zxidAt(State state, ZPath root, long timeMs) {
    long[] latest = {-1};
    state
        .kept()
        .forEachWithin(
            root,
            (path, timeline) -> {
              for (KeptVersion<Znode> version : timeline.versions()) {
                if (version.timeMs() <= timeMs) {
                  latest[0] = Math.max(latest[0], version.zxid());
                }
              }
            });
    return latest[0] < 0 ? OptionalLong.empty() : OptionalLong.of(latest[0]);
  }

  /** Reconstructs only the znode at {@code path}; its relatives in the result are meaningless. */
  public static Result znodeAt(State state, ZPath path, long zxid) {
    Past<Znode> past = state.kept().znodes().at(KeptVersions.nameOf(path), zxid, state.find(path));
    if (past == null) {
      return new Unknown(path);
    }
    var draft = new TreeDraft(state.tree());
    apply(draft, path, past.value());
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
    return unknown == null ? new Found(build()) : new Unknown(unknown);
  }

  private void visit(ZPath path, @Nullable Znode current) {
    Past<Znode> past = state.kept().znodes().at(KeptVersions.nameOf(path), zxid, current);
    if (past == null) {
      unknown = path;
    } else if (past.value() != current) {
      differences.put(path.toString(), past);
    }
  }

  private void visitUnkept(ZPath path, Znode current) {
    if (current.mzxid() <= zxid
        || path.isWithin(SYSTEM_PATH)
        || state.kept().znodes().get(KeptVersions.nameOf(path)) != null) {
      return;
    }
    if (current.isEphemeral()) {
      differences.put(path.toString(), new Past<>(null));
    } else if (current.dataLength() > 0) {
      unknown = path;
    }
  }

  private ZnodeTree build() {
    var draft = new TreeDraft(state.tree());
    var changed = new HashSet<ZPath>();
    differences.forEach(
        (name, past) -> {
          ZPath path = ZPath.of(name);
          if (past.value() == null) {
            state.tree().forEachBelow(path, (descendant, node) -> draft.remove(descendant));
          } else {
            addMissingAncestors(draft, path, changed);
          }
          apply(draft, path, past.value());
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

  private static void apply(TreeDraft draft, ZPath path, @Nullable Znode node) {
    if (node == null) {
      draft.remove(path);
    } else {
      draft.put(path, node);
    }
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
