package io.quorate.protocol.etcd.auth;

import io.quorate.protocol.etcd.rpc.EtcdException;
import io.quorate.state.EtcdIdentities;
import io.quorate.state.KeyPermissions;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.tree.Identity;
import java.util.List;

/**
 * The permissions of an authenticated client. The {@code require} methods throw {@link
 * EtcdException} on denial.
 *
 * @param isOperator whether the client is a configured operator, or a default operator if none are
 *     configured
 */
public record CallerPermissions(
    KeyPermissions permissions, List<Identity> identities, boolean isOperator) {

  /** Returns the etcd user name, or an empty string if there is none. */
  public String user() {
    return identities.stream()
        .filter(identity -> identity.scheme().equals(EtcdIdentities.USER))
        .map(Identity::id)
        .findFirst()
        .orElse("");
  }

  /** Required for snapshots, membership changes and leadership transfers. */
  public void requireOperator() {
    require(isOperator);
  }

  public void requireMemberList() {
    require(isOperator || permissions.mayListMembers());
  }

  public void requireMaintenance() {
    require(permissions.mayMaintain());
  }

  public void requireRead(KeyRange range) {
    require(permissions.mayRead(range));
  }

  /**
   * Whether the client may change users and roles as an operator. It can then become root, so it
   * must be able to read all keys already.
   */
  boolean managesAccountsAsOperator() {
    return isOperator && permissions.mayRead(KeyRange.ALL);
  }

  /** Required to read or change users and roles. */
  void requireAccountManager() {
    require(permissions.mayManageAccounts() || managesAccountsAsOperator());
  }

  private void require(boolean allowed) {
    if (!allowed) {
      throw EtcdException.of(permissions.denial());
    }
  }
}
