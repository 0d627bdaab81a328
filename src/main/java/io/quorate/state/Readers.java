package io.quorate.state;

import io.quorate.state.history.EventPosition;
import io.quorate.state.history.History;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The clients that may read one value: operators, and those that the policy and all of the ACLs
 * admit. {@link State} authorizes one client; this form of the same rules can be enumerated.
 * Immutable.
 *
 * @param policy the grants of the nearest policy, or their default
 */
public record Readers(Acl policy, List<Acl> acls) {
  private static final Acl NO_GRANTS = new Acl(List.of());

  public Readers {
    acls = List.copyOf(acls);
  }

  /** Returns the readers of a path whose znode would have the open ACL. */
  public static Readers ofPolicy(State state, ZPath path) {
    return new Readers(grantsAt(state.policies(), path), List.of());
  }

  /** Corresponds to {@link State#isAllowed}. */
  public static Readers ofCurrent(State state, ZPath path, Znode node) {
    return new Readers(grantsAt(state.policies(), path), currentAcls(state, path, node));
  }

  /**
   * Corresponds to {@link State#isAllowedInHistory}.
   *
   * @param earlier the history that precedes that of {@code state}, if that is a prediction
   */
  public static Readers ofRetained(
      State state, History earlier, ZPath path, Acl acl, EventPosition position) {
    ZPath owner = RecipeZnodes.ownerOf(path, state.level());
    if (owner != null
        && state.find(path) instanceof Znode node
        && node.mzxid() <= position.zxid()) {
      return ofCurrent(state, path, node);
    }
    var acls = new ArrayList<>(List.of(acl));
    for (ZPath governing : owner == null ? List.of(path) : List.of(path, owner)) {
      if (state.find(governing) instanceof Znode current) {
        acls.addAll(currentAcls(state, governing, current));
      }
      Acl lastAcl = lastAcl(state, earlier, governing, position);
      if (lastAcl != null) {
        acls.add(lastAcl);
      }
    }
    return new Readers(grantsAt(state.policies(), path), acls);
  }

  /** Returns the readers that a deleted znode's own ACLs admit, regardless of any other grant. */
  public static Readers ofDeleted(State state, ZPath path, Acl acl, EventPosition position) {
    Acl lastAcl = state.lastAcl(path, position);
    return new Readers(Acl.OPEN, lastAcl == null ? List.of(acl) : List.of(acl, lastAcl));
  }

  public boolean isEveryone() {
    return includes(List.of());
  }

  public boolean includes(List<Identity> identities) {
    return policy.allows(Acl.READ, identities)
        && acls.stream().allMatch(acl -> acl.allows(Acl.READ, identities));
  }

  /** Returns the ACLs, followed by the policy's grants. */
  public List<Acl> conditions() {
    return Stream.concat(acls.stream(), Stream.of(policy)).toList();
  }

  private static Acl grantsAt(Policies policies, ZPath path) {
    if (policies.nearest(path) instanceof Policies.Policy nearest) {
      return nearest.grants();
    }
    return policies.isClosed() ? NO_GRANTS : Acl.OPEN;
  }

  /** Corresponds to {@link RecipeZnodes#aclsAllow}. */
  private static List<Acl> currentAcls(State state, ZPath path, Znode node) {
    ZPath owner = RecipeZnodes.ownerOf(path, node, state.level(), state::tree);
    if (owner == null) {
      return List.of(node.acl());
    }
    var entries = new ArrayList<>(node.acl().entries());
    if (RecipeZnodes.hasCopiedAcl(state.tree(), path, node)) {
      entries.addAll(aclAt(state, path.parent()).entries());
    }
    return List.of(aclAt(state, owner), new Acl(entries));
  }

  private static Acl aclAt(State state, ZPath path) {
    return state.find(path) instanceof Znode node ? node.acl() : NO_GRANTS;
  }

  private static @Nullable Acl lastAcl(
      State state, History earlier, ZPath path, EventPosition position) {
    Acl lastAcl = earlier.lastAcl(path, position);
    return lastAcl != null ? lastAcl : state.lastAcl(path, position);
  }
}
