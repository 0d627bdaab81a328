package io.quorate.state;

import io.quorate.state.bytes.ByteWriter;
import io.quorate.state.bytes.ValueCodec;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.rules.RuleSet;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Hash64;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Predicate;

/**
 * The subtrees that a setup governs. Immutable.
 *
 * @param roots the topmost of the given paths, in depth-first order
 */
public record SetupScope(List<ZPath> roots) {
  public SetupScope {
    var topmost = new ArrayList<ZPath>();
    for (ZPath path : roots.stream().sorted(ZPath.DEPTH_FIRST).toList()) {
      if (topmost.isEmpty() || !path.isWithin(topmost.getLast())) {
        topmost.add(path);
      }
    }
    roots = List.copyOf(topmost);
  }

  public boolean covers(ZPath path) {
    int found = Collections.binarySearch(roots, path, ZPath.DEPTH_FIRST);
    int preceding = found >= 0 ? found : -found - 2;
    return preceding >= 0 && path.isWithin(roots.get(preceding));
  }

  /** Whether {@code path} is at, above or below a root. */
  public boolean overlaps(ZPath path) {
    int next = -Collections.binarySearch(roots, path, ZPath.DEPTH_FIRST) - 1;
    return covers(path) || (next < roots.size() && roots.get(next).isWithin(path));
  }

  /** Returns the covered policies, in depth-first order. */
  public List<Policies.Policy> policiesIn(State state) {
    return roots.stream().flatMap(state.policies()::within).toList();
  }

  /** Returns the covered rules by path, in depth-first order. */
  public Map<ZPath, RuleSet> rulesIn(State state) {
    var covered = new TreeMap<ZPath, RuleSet>(ZPath.DEPTH_FIRST);
    for (RuleSet set : state.rules().all()) {
      if (set.scope() instanceof RuleScope.Subtree(ZPath path) && covers(path)) {
        covered.put(path, set);
      }
    }
    return covered;
  }

  /** Visits the covered znodes. */
  public void forEachZnode(State state, BiConsumer<ZPath, Znode> visitor) {
    for (ZPath root : roots) {
      if (state.find(root) instanceof Znode node) {
        visitor.accept(root, node);
        state.tree().forEachBelow(root, visitor);
      }
    }
  }

  /** Returns a hash of the covered policies and rules, and those above. Apply depends on it. */
  public long hashOf(State state) {
    return hashOf(state, path -> true);
  }

  /** A hash lets its reader guess grants, so this one has only the visible policies above. */
  public long hashOf(State state, Predicate<ZPath> isVisible) {
    var policies = new LinkedHashMap<ZPath, Acl>();
    for (ZPath root : roots) {
      if (!root.isRoot()
          && state.policies().nearest(root.parent()) instanceof Policies.Policy above
          && isVisible.test(above.path())) {
        policies.put(above.path(), above.grants());
      }
    }
    policiesIn(state).forEach(policy -> policies.put(policy.path(), policy.grants()));
    var out = new ByteWriter(1_024);
    policies.forEach(
        (path, grants) -> {
          ValueCodec.write(out, path);
          ValueCodec.write(out, grants);
        });
    for (RuleSet set : state.rules().all()) {
      if (set.scope() instanceof RuleScope.Subtree(ZPath path) && overlaps(path)) {
        out.writeSigned(set.version());
      }
    }
    return Hash64.of(Bytes.wrap(out.toArray()));
  }

  /**
   * Whether {@code identities} may see the setup at {@code path}, and take permissions from its
   * policy. A tenant that can create a znode chooses its ACL. So in a revocation, no ACL overrides
   * a policy that names an administrator.
   */
  public static boolean mayAdminister(
      State state, List<Identity> identities, ZPath path, Command.SetupMode mode) {
    Acl grants = state.policies().grantsAt(path);
    boolean isNamed = grants.allows(Acl.ADMIN, identities) && !grants.allows(Acl.ADMIN, List.of());
    return (isNamed && mode == Command.SetupMode.REVOKING)
        || state.isAllowedAt(Acl.ADMIN, identities, path);
  }
}
