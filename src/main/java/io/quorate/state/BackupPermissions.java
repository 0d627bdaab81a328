package io.quorate.state;

import io.quorate.state.history.EventPosition;
import io.quorate.state.kept.KeptVersion;
import io.quorate.state.kept.KeptVersions;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.List;
import java.util.Optional;

/**
 * Decides whether a client may download a copy of a state: a backup, an export or an etcd snapshot.
 * A configured operator always may. Any other client must be able to read what the copy contains,
 * because a default operator may be any client of a proxy on the member's machine.
 *
 * <p>A copy contains neither the history nor the values in cached results.
 */
public final class BackupPermissions {
  private static final ZPath SYSTEM_SUBTREE = ZPath.of("/zookeeper");

  private final State state;
  private final List<Identity> identities;

  public BackupPermissions(State state, List<Identity> identities) {
    this.state = state;
    this.identities = identities;
  }

  /** Returns the error message for a denied {@code action}, such as "takes backups". */
  public static String denialDetail(String action) {
    return "this cluster holds data that this client may not read, so only an operator in"
        + " quorate.operators "
        + action
        + "; set that key on every member, and use such an identity";
  }

  /** Whether the client may copy the etcd keys, leases, users and roles. */
  public boolean mayCopyKeys() {
    return isOperator()
        || (KeyPermissions.of(state, identities).mayRead(KeyRange.ALL)
            && !holdsProtectedEtcdCopy());
  }

  /** Returns the state to write into a full copy; empty if the client is denied. Takes O(n). */
  public Optional<State> fullCopy() {
    if (isOperator()) {
      return Optional.of(state);
    }
    boolean holdsSourcePassword = !state.migration().source().password().isEmpty();
    return !holdsSourcePassword && mayCopyKeys() && mayReadZnodes()
        ? Optional.of(MirroredTree.withoutLogin(state))
        : Optional.empty();
  }

  private boolean isOperator() {
    return identities.contains(Identity.SUPER);
  }

  /** Whether a migration has copied keys that the source does not give to every client. */
  private boolean holdsProtectedEtcdCopy() {
    Migration migration = state.migration();
    EtcdMigration etcd = migration.etcd();
    if (etcd == null || !migration.locksOutEtcdClients()) {
      return false;
    }
    boolean hasSourceCredentials =
        !migration.source().user().isEmpty() || !etcd.tls().cert().isEmpty();
    return state.keys().accounts().enabled() || hasSourceCredentials;
  }

  private boolean mayReadZnodes() {
    State pending = state.pendingSnapshot();
    return mayReadTree(state)
        && mayReadKeptVersions()
        && (pending == null || mayReadTree(pending.withPolicies(state.policies())));
  }

  private boolean mayReadTree(State source) {
    return source
        .tree()
        .allMatch(
            (path, node) ->
                path.isWithin(SYSTEM_SUBTREE)
                    || source.isAllowed(Acl.READ, identities, path, node));
  }

  private boolean mayReadKeptVersions() {
    var timelines = state.kept().znodes().timelines().cursor();
    while (timelines.next()) {
      ZPath path = KeptVersions.pathOf(timelines.key());
      for (KeptVersion<Znode> version : timelines.value().versions()) {
        if (version.value() instanceof Znode old
            && !state.isAllowedInHistory(
                Acl.READ, identities, path, old.acl(), EventPosition.after(version.zxid()))) {
          return false;
        }
      }
    }
    return true;
  }
}
