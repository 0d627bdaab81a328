package io.quorate.server.watch.stream;

import io.quorate.state.Policies;
import io.quorate.state.RecipeZnodes;
import io.quorate.state.State;
import io.quorate.state.history.TreeEvent;
import io.quorate.state.rules.Rule;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.rules.RuleSet;
import io.quorate.state.rules.Rules;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Hash64;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.state.tree.ZnodeTree;
import java.lang.ref.WeakReference;
import java.util.List;

/**
 * Detects when the set of znodes that a stream's client may read changes. No event reports that, so
 * a cache must load a new snapshot.
 *
 * <p>Access has two sources: {@link #update} checks the policies, and {@link #invalidatesCache} the
 * ACLs. A recipe znode, such as a queue item or lock node, is created with a copy of an ACL, but is
 * governed by the current ACL of its owner, the queue or lock. One ACL event can therefore change
 * access to znodes that have no event.
 *
 * <p>A secret rule hides no event, but it hides instances from the list of a service, which clients
 * refresh on the events of its znodes. For such a watch, secret rules therefore count as access.
 *
 * <p>Not thread-safe.
 */
final class AccessMonitor {
  /** The watched path. */
  private final ZPath root;

  private final List<Identity> identities;
  private final boolean tracksSecrets;

  /** Weak, so that a stalled stream does not retain old policies. */
  private WeakReference<Policies> checkedPolicies;

  private long checkedRulesVersion;
  private long fingerprint;

  AccessMonitor(ZPath root, ZnodeWatchStream.Reader reader, State state) {
    this.root = root;
    this.identities = reader.identities();
    this.tracksSecrets = reader.tracksSecrets();
    checkedPolicies = new WeakReference<>(state.policies());
    checkedRulesVersion = state.rules().version();
    fingerprint = fingerprintOf(state);
  }

  /**
   * A hash of the client's identities and of the parts of the subtree that policies let it read,
   * and of the tracked secret rules.
   */
  long fingerprint() {
    return fingerprint;
  }

  /** Returns whether {@code state} gives the client other access than the one checked last. */
  boolean update(State state) {
    boolean hasNewRules = tracksSecrets && state.rules().version() != checkedRulesVersion;
    if (checkedPolicies.refersTo(state.policies()) && !hasNewRules) {
      return false;
    }
    long before = fingerprint;
    checkedPolicies = new WeakReference<>(state.policies());
    checkedRulesVersion = state.rules().version();
    fingerprint = fingerprintOf(state);
    return fingerprint != before;
  }

  /** Whether {@code event} makes a cache wrong, given whether the client receives it. */
  boolean invalidatesCache(TreeEvent event, boolean isDelivered, State latest) {
    if (event.kind() == TreeEvent.Kind.ACL) {
      return aclChangeInvalidatesCache(event, isDelivered, latest);
    }
    return !isDelivered && missesVisibleChange(event, latest.policies());
  }

  /** Whether {@code event} changes the effective ACL of readable znodes other than its own. */
  boolean changesEffectiveAcls(TreeEvent event, State latest) {
    if (event.kind() != TreeEvent.Kind.ACL || event.acl().equals(event.previousAcl())) {
      return false;
    }
    boolean isAboveRoot = !event.path().isWithin(root);
    return mayRead(latest.policies(), isAboveRoot ? root : event.path(), event.acl())
        && (isAboveRoot ? belongsToRecipe(root, latest) : governsChildren(event.path(), latest));
  }

  /** Whether a read would show the client the effect of an event that it does not receive. */
  private boolean missesVisibleChange(TreeEvent event, Policies policies) {
    if (mayRead(policies, event.path(), event.acl())) {
      return true;
    }
    // The client may have cached that the root is absent, unless policies hide even that.
    boolean createsRoot = event.kind() == TreeEvent.Kind.CREATED && event.path().equals(root);
    return createsRoot && !policies.hides(identities, root);
  }

  /** Whether an ACL event changes read access in a way that the client cannot learn from it. */
  private boolean aclChangeInvalidatesCache(TreeEvent event, boolean isDelivered, State latest) {
    boolean isAboveRoot = !event.path().isWithin(root);
    ZPath path = isAboveRoot ? root : event.path();
    boolean isReadable = mayRead(latest.policies(), path, event.acl());
    boolean wasReadable = mayRead(latest.policies(), path, event.previousAcl());
    if (isReadable == wasReadable) {
      return !isReadable && !isAboveRoot && replacesCopiedAcl(event, latest);
    }
    if (isAboveRoot) {
      // An ancestor's ACL matters only to a root that is absent or a recipe znode.
      return latest.find(root) == null || belongsToRecipe(root, latest);
    }
    return !isDelivered || governsChildren(path, latest);
  }

  /**
   * Whether {@code event} is the first ACL change of a recipe znode that the client could read
   * through its owner. The ACL that the znode was created with did not restrict it, but this one
   * does.
   */
  private boolean replacesCopiedAcl(TreeEvent event, State latest) {
    if (!(event.node() instanceof Znode node) || node.aversion() != 1) {
      return false;
    }
    ZPath owner = RecipeZnodes.ownerOf(event.path(), node, latest.level(), latest::tree);
    if (owner == null) {
      return false;
    }
    Acl ownerAcl = latest.find(owner) instanceof Znode found ? found.acl() : Acl.OPEN;
    return mayRead(latest.policies(), event.path(), ownerAcl);
  }

  /** Whether a child of {@code path} is a recipe znode, so that this ACL also applies to it. */
  private static boolean governsChildren(ZPath path, State state) {
    if (state.find(path) == null) {
      return false;
    }
    for (ZnodeTree.ChildCursor children = state.tree().children(path); children.next(); ) {
      if (belongsToRecipe(path.child(children.name()), state)) {
        return true;
      }
    }
    return false;
  }

  private static boolean belongsToRecipe(ZPath path, State state) {
    return state.find(path) instanceof Znode node
        && RecipeZnodes.ownerOf(path, node, state.level(), state::tree) != null;
  }

  private long fingerprintOf(State state) {
    boolean hasSecrets = tracksSecrets && state.rules().hasSecrets();
    return fingerprintOf(state.policies()) + (hasSecrets ? fingerprintOf(state.rules()) : 0);
  }

  /** Hashes the path and pattern of each secret rule above, at or below the root. */
  private long fingerprintOf(Rules rules) {
    long hash = 0;
    for (RuleSet set : rules.all()) {
      if (set.scope() instanceof RuleScope.Subtree subtree
          && (root.isWithin(subtree.path()) || subtree.path().isWithin(root))) {
        for (Rule rule : set.rules()) {
          if (rule.secret()) {
            String pattern = rule.match() == null ? "" : rule.match().toString();
            hash += Hash64.of(Bytes.utf8("secret:" + subtree.path() + "//" + pattern));
          }
        }
      }
    }
    return hash;
  }

  /**
   * Hashes whether the root is readable, each path below it at which that changes, and the
   * identities. The hashes are added, so their order does not matter.
   */
  private long fingerprintOf(Policies policies) {
    long hash = mayRead(policies, root, Acl.OPEN) ? 1 : 0;
    for (Policies.Policy policy : policies.all()) {
      ZPath path = policy.path();
      boolean isBelowRoot = path.isWithin(root) && !path.equals(root);
      if (isBelowRoot
          && mayRead(policies, path, Acl.OPEN) != mayRead(policies, path.parent(), Acl.OPEN)) {
        hash += Hash64.of(Bytes.utf8(path.toString()));
      }
    }
    for (Identity identity : identities) {
      // A digest identity ends in the hash of a password, which must not reach a header.
      String name =
          identity.scheme().equals("digest")
              ? identity.id().replaceFirst(":.*", "")
              : identity.id();
      hash += Hash64.of(Bytes.utf8(identity.scheme() + ":" + name));
    }
    return hash;
  }

  private boolean mayRead(Policies policies, ZPath path, Acl acl) {
    return policies.isAllowed(Acl.READ, identities, path, acl);
  }
}
