package io.quorate.security.auth;

import io.quorate.state.EtcdMigration;
import io.quorate.state.KeyPermissions;
import io.quorate.state.Migration;
import io.quorate.state.MirroredTree;
import io.quorate.state.Policies;
import io.quorate.state.State;
import io.quorate.state.SystemZnodes;
import io.quorate.state.history.ChangedBy;
import io.quorate.state.history.EventPosition;
import io.quorate.state.kept.KeptVersion;
import io.quorate.state.kept.KeptVersions;
import io.quorate.state.kept.PurgeRecord;
import io.quorate.state.kept.VersionStore;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.auth.Accounts;
import io.quorate.state.mvcc.auth.User;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.rules.RuleSet;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.IntPredicate;

/**
 * Decides whether a client may download a copy of a state: a backup, an export or an etcd snapshot.
 * A configured operator always may. Any other client must be able to read what the copy contains,
 * including its names and password hashes, because a default operator may be any client of a proxy
 * on the member's machine.
 *
 * <p>A copy contains neither the history nor the values in cached results.
 */
public final class BackupPermissions {
  private final State state;
  private final List<Identity> identities;

  public BackupPermissions(State state, List<Identity> identities) {
    this.state = state;
    this.identities = identities;
  }

  /** The members' records of service instances, which this package cannot decode. */
  public interface InstanceRecords {
    /**
     * @param mayRead whether the client may read an instance with this path and ACL
     */
    boolean areVisible(State state, List<Identity> identities, BiPredicate<ZPath, Acl> mayRead);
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
            && !holdsProtectedEtcdCopy()
            && mayReadEtcdPasswordHashes());
  }

  /** Returns the state to write into a full copy; empty if the client is denied. Takes O(n). */
  public Optional<State> fullCopy(InstanceRecords records) {
    if (isOperator()) {
      return Optional.of(state);
    }
    boolean holdsSourcePassword = !state.migration().source().password().isEmpty();
    return !holdsSourcePassword
            && mayCopyKeys()
            && mayReadZnodes()
            && mayReadMetadata()
            && records.areVisible(state, identities, this::mayReadInstance)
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

  /** As in etcd, root may. Until authentication is enabled, no client has proved to be root. */
  private boolean mayReadEtcdPasswordHashes() {
    Accounts accounts = state.keys().accounts();
    return KeyPermissions.of(state, identities).isRoot()
        || accounts.userNames().stream()
            .noneMatch(
                name -> accounts.user(name) instanceof User user && !user.password().isNone());
  }

  private boolean mayReadZnodes() {
    State pending = state.pendingSnapshot();
    return mayReadTree(state)
        && mayReadKeptVersions()
        && (pending == null || mayReadTree(pending.withPolicies(state.policies())));
  }

  /** No client may read the members' records. The copy has the mirror's without its login. */
  private boolean mayReadTree(State source) {
    return source
        .tree()
        .allMatch(
            (path, node) ->
                SystemZnodes.isMembersRecord(source, path)
                    || mayRead(
                        node.acl(), perms -> source.isAllowed(perms, identities, path, node)));
  }

  private boolean mayReadInstance(ZPath path, Acl acl) {
    return mayRead(acl, perms -> state.policies().isAllowed(perms, identities, path, acl));
  }

  private boolean mayReadKeptVersions() {
    var timelines = state.kept().znodes().timelines().cursor();
    while (timelines.next()) {
      ZPath path = KeptVersions.pathOf(timelines.key());
      for (KeptVersion<Znode> version : timelines.value().versions()) {
        if (version.value() instanceof Znode old
            && !mayRead(
                old.acl(),
                perms ->
                    state.isAllowedInHistory(
                        perms, identities, path, old, EventPosition.after(version.zxid())))) {
          return false;
        }
      }
    }
    return true;
  }

  /** Whether the client may read a znode, and the password hashes in its {@code acl}. */
  private boolean mayRead(Acl acl, IntPredicate hasPermission) {
    return hasPermission.test(Acl.READ) && (!hasForeignHash(acl) || hasPermission.test(Acl.ADMIN));
  }

  private boolean mayReadMetadata() {
    return state.policies().all().stream().allMatch(this::mayReadPolicy)
        && state.rules().all().stream().allMatch(this::maySeeScope)
        && state.kept().purges().stream().allMatch(this::maySeeTarget)
        && !hasForeignAuthorHash(state.kept().znodes())
        && !hasForeignAuthorHash(state.kept().keys());
  }

  private boolean mayReadPolicy(Policies.Policy policy) {
    return hasForeignHash(policy.grants())
        ? state.isAllowedAt(Acl.ADMIN, identities, policy.path())
        : state.mayListPolicy(identities, policy.path());
  }

  private boolean maySeeScope(RuleSet rules) {
    return !(rules.scope() instanceof RuleScope.Subtree(ZPath path))
        || state.mayListPolicy(identities, path);
  }

  private boolean maySeeTarget(PurgeRecord purge) {
    return !(purge instanceof PurgeRecord.OfZnodes znodes)
        || CallerView.of(state, identities).maySeeName(znodes.root());
  }

  /** Only a configured operator sees the password hash of a change's author. */
  private <V> boolean hasForeignAuthorHash(VersionStore<V> store) {
    var timelines = store.timelines().cursor();
    while (timelines.next()) {
      for (KeptVersion<V> version : timelines.value().versions()) {
        if (version.changedBy() instanceof ChangedBy author && isForeignHash(author.identity())) {
          return true;
        }
      }
    }
    return false;
  }

  private boolean hasForeignHash(Acl acl) {
    return acl.entries().stream()
        .anyMatch(entry -> isForeignHash(new Identity(entry.scheme(), entry.id())));
  }

  /** Whether {@code identity} has the hash of a password that the client has not presented. */
  private boolean isForeignHash(Identity identity) {
    return identity.scheme().equals("digest") && !identities.contains(identity);
  }
}
