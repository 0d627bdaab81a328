package io.quorate.protocol.etcd.auth;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.protocol.etcd.api.AuthDisableRequest;
import io.quorate.protocol.etcd.api.AuthDisableResponse;
import io.quorate.protocol.etcd.api.AuthEnableRequest;
import io.quorate.protocol.etcd.api.AuthEnableResponse;
import io.quorate.protocol.etcd.api.AuthRoleAddRequest;
import io.quorate.protocol.etcd.api.AuthRoleAddResponse;
import io.quorate.protocol.etcd.api.AuthRoleDeleteRequest;
import io.quorate.protocol.etcd.api.AuthRoleDeleteResponse;
import io.quorate.protocol.etcd.api.AuthRoleGetRequest;
import io.quorate.protocol.etcd.api.AuthRoleGetResponse;
import io.quorate.protocol.etcd.api.AuthRoleGrantPermissionRequest;
import io.quorate.protocol.etcd.api.AuthRoleGrantPermissionResponse;
import io.quorate.protocol.etcd.api.AuthRoleListRequest;
import io.quorate.protocol.etcd.api.AuthRoleListResponse;
import io.quorate.protocol.etcd.api.AuthRoleRevokePermissionRequest;
import io.quorate.protocol.etcd.api.AuthRoleRevokePermissionResponse;
import io.quorate.protocol.etcd.api.AuthStatusRequest;
import io.quorate.protocol.etcd.api.AuthStatusResponse;
import io.quorate.protocol.etcd.api.AuthUserAddRequest;
import io.quorate.protocol.etcd.api.AuthUserAddResponse;
import io.quorate.protocol.etcd.api.AuthUserChangePasswordRequest;
import io.quorate.protocol.etcd.api.AuthUserChangePasswordResponse;
import io.quorate.protocol.etcd.api.AuthUserDeleteRequest;
import io.quorate.protocol.etcd.api.AuthUserDeleteResponse;
import io.quorate.protocol.etcd.api.AuthUserGetRequest;
import io.quorate.protocol.etcd.api.AuthUserGetResponse;
import io.quorate.protocol.etcd.api.AuthUserGrantRoleRequest;
import io.quorate.protocol.etcd.api.AuthUserGrantRoleResponse;
import io.quorate.protocol.etcd.api.AuthUserListRequest;
import io.quorate.protocol.etcd.api.AuthUserListResponse;
import io.quorate.protocol.etcd.api.AuthUserRevokeRoleRequest;
import io.quorate.protocol.etcd.api.AuthUserRevokeRoleResponse;
import io.quorate.protocol.etcd.api.AuthenticateRequest;
import io.quorate.protocol.etcd.api.AuthenticateResponse;
import io.quorate.protocol.etcd.api.ResponseHeader;
import io.quorate.protocol.etcd.rpc.EtcdCaller;
import io.quorate.protocol.etcd.rpc.EtcdException;
import io.quorate.protocol.etcd.rpc.KeyMessages;
import io.quorate.protocol.etcd.rpc.ResponseHeaders;
import io.quorate.security.auth.EtcdPasswords;
import io.quorate.security.auth.EtcdTokens;
import io.quorate.server.kv.KvStore;
import io.quorate.state.ErrorCode;
import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.mvcc.KeyError;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.auth.AccountChange;
import io.quorate.state.mvcc.auth.Accounts;
import io.quorate.state.mvcc.auth.PasswordHash;
import io.quorate.state.mvcc.auth.Permission;
import io.quorate.state.mvcc.auth.Role;
import io.quorate.state.mvcc.auth.User;
import io.vertx.grpc.common.GrpcStatus;
import java.util.concurrent.CompletableFuture;

/**
 * Implements etcd's Auth service. Changes are authorized when they are applied. The read methods
 * use the local state, so the server calls them only after a read index.
 */
public final class AuthService {
  private final KvStore store;
  private final EtcdAuthenticator authenticator;
  private final ResponseHeaders responseHeaders;

  public AuthService(
      KvStore store, EtcdAuthenticator authenticator, ResponseHeaders responseHeaders) {
    this.store = store;
    this.authenticator = authenticator;
    this.responseHeaders = responseHeaders;
  }

  /** Requires no permission. */
  public CompletableFuture<AuthStatusResponse> status(
      AuthStatusRequest request, EtcdCaller client) {
    Accounts accounts = store.accounts();
    return completedFuture(
        AuthStatusResponse.newBuilder()
            .setHeader(responseHeaders.header())
            .setEnabled(accounts.enabled())
            .setAuthRevision(accounts.revision() + 1)
            .build());
  }

  public CompletableFuture<AuthenticateResponse> authenticate(
      AuthenticateRequest request, EtcdCaller client) {
    return store
        .logins()
        .login(
            request.getName(),
            request.getPassword(),
            client.peer().name(),
            client.memory()::isClosed)
        .exceptionally(
            failure -> {
              EtcdException rejection =
                  client.transport() == EtcdCaller.Transport.GRPC
                      ? EtcdException.ofGrpcLogin(failure)
                      : EtcdException.of(failure);
              throw rejection.denial().isPresent()
                  ? rejection.withDenial(ErrorCode.AUTHFAILED, request.getName())
                  : rejection;
            })
        .thenApply(
            token ->
                AuthenticateResponse.newBuilder()
                    .setHeader(responseHeaders.header())
                    .setToken(token)
                    .build());
  }

  public CompletableFuture<AuthEnableResponse> enable(
      AuthEnableRequest request, EtcdCaller client) {
    return submitChange(client, new AccountChange.Enable(EtcdTokens.newSecret()))
        .thenApply(header -> AuthEnableResponse.newBuilder().setHeader(header).build());
  }

  public CompletableFuture<AuthDisableResponse> disable(
      AuthDisableRequest request, EtcdCaller client) {
    return submitChange(client, new AccountChange.Disable())
        .thenApply(header -> AuthDisableResponse.newBuilder().setHeader(header).build());
  }

  private CompletableFuture<ResponseHeader> submitChange(EtcdCaller client, AccountChange change) {
    boolean isLocalOperator =
        client.peer().privilege() == EtcdCaller.Privilege.LOCAL
            && authenticator.storeFor(client).permissions().mayRead(KeyRange.ALL);
    return authenticator
        .storeFor(client)
        .changeAccounts(new KeyCommand.ChangeAccounts(change, isLocalOperator))
        .thenApply(changed -> responseHeaders.header());
  }

  // Users

  public CompletableFuture<AuthUserAddResponse> addUser(
      AuthUserAddRequest request, EtcdCaller client) {
    CompletableFuture<PasswordHash> password =
        request.getOptions().getNoPassword()
            ? completedFuture(PasswordHash.NONE)
            : passwordHash(
                request.getName(), request.getPassword(), request.getHashedPassword(), client);
    return password
        .thenCompose(
            hash -> submitChange(client, new AccountChange.AddUser(request.getName(), hash)))
        .thenApply(header -> AuthUserAddResponse.newBuilder().setHeader(header).build());
  }

  public CompletableFuture<AuthUserChangePasswordResponse> changePassword(
      AuthUserChangePasswordRequest request, EtcdCaller client) {
    return passwordHash(
            request.getName(), request.getPassword(), request.getHashedPassword(), client)
        .thenCompose(
            hash -> submitChange(client, new AccountChange.ChangePassword(request.getName(), hash)))
        .thenApply(header -> AuthUserChangePasswordResponse.newBuilder().setHeader(header).build());
  }

  private CompletableFuture<PasswordHash> passwordHash(
      String user, String password, String hashed, EtcdCaller client) {
    authenticator
        .permissionsOf(client)
        .requireAccountManager(); // before spending CPU time on hashing
    if (hashed.isEmpty()) {
      // Root could not log in to correct it. Other users may have one, as in etcd.
      if (user.equals(Accounts.ROOT) && EtcdPasswords.isEmpty(password)) {
        throw EtcdException.serverError(
            GrpcStatus.INVALID_ARGUMENT,
            "the password of root is empty; set one, or use --no-password with certificates");
      }
      return store.logins().hash(password, client.peer().name(), client.memory()::isClosed);
    }
    return completedFuture(
        EtcdPasswords.parse(hashed)
            .orElseThrow(
                () ->
                    EtcdException.serverError(
                        GrpcStatus.INVALID_ARGUMENT,
                        "hashedPassword must be a bcrypt hash in Base64, with a cost of at most "
                            + EtcdPasswords.MAX_COST)));
  }

  /** A user may read its own account. */
  public CompletableFuture<AuthUserGetResponse> getUser(
      AuthUserGetRequest request, EtcdCaller client) {
    CallerPermissions permissions = authenticator.permissionsOf(client);
    if (permissions.user().isEmpty() || !permissions.user().equals(request.getName())) {
      permissions.requireAccountManager();
    }
    User user = store.accounts().user(request.getName());
    if (user == null) {
      throw EtcdException.of(KeyError.USER_NOT_FOUND);
    }
    return completedFuture(
        AuthUserGetResponse.newBuilder()
            .setHeader(responseHeaders.header())
            .addAllRoles(user.roles())
            .build());
  }

  public CompletableFuture<AuthUserListResponse> listUsers(
      AuthUserListRequest request, EtcdCaller client) {
    authenticator.permissionsOf(client).requireAccountManager();
    return completedFuture(
        AuthUserListResponse.newBuilder()
            .setHeader(responseHeaders.header())
            .addAllUsers(store.accounts().userNames())
            .build());
  }

  public CompletableFuture<AuthUserDeleteResponse> deleteUser(
      AuthUserDeleteRequest request, EtcdCaller client) {
    return submitChange(client, new AccountChange.DeleteUser(request.getName()))
        .thenApply(header -> AuthUserDeleteResponse.newBuilder().setHeader(header).build());
  }

  public CompletableFuture<AuthUserGrantRoleResponse> grantRole(
      AuthUserGrantRoleRequest request, EtcdCaller client) {
    return submitChange(client, new AccountChange.GrantRole(request.getUser(), request.getRole()))
        .thenApply(header -> AuthUserGrantRoleResponse.newBuilder().setHeader(header).build());
  }

  public CompletableFuture<AuthUserRevokeRoleResponse> revokeRole(
      AuthUserRevokeRoleRequest request, EtcdCaller client) {
    return submitChange(client, new AccountChange.RevokeRole(request.getName(), request.getRole()))
        .thenApply(header -> AuthUserRevokeRoleResponse.newBuilder().setHeader(header).build());
  }

  // Roles

  public CompletableFuture<AuthRoleAddResponse> addRole(
      AuthRoleAddRequest request, EtcdCaller client) {
    return submitChange(client, new AccountChange.AddRole(request.getName()))
        .thenApply(header -> AuthRoleAddResponse.newBuilder().setHeader(header).build());
  }

  /** A user may read its own roles. */
  public CompletableFuture<AuthRoleGetResponse> getRole(
      AuthRoleGetRequest request, EtcdCaller client) {
    CallerPermissions permissions = authenticator.permissionsOf(client);
    Accounts accounts = store.accounts();
    User self = accounts.user(permissions.user());
    if (self == null || !self.roles().contains(request.getRole())) {
      permissions.requireAccountManager();
    }
    Role role = accounts.role(request.getRole());
    if (role == null) {
      throw EtcdException.of(KeyError.ROLE_NOT_FOUND);
    }
    var response = AuthRoleGetResponse.newBuilder().setHeader(responseHeaders.header());
    for (Permission permission : role.permissions()) {
      response
          .addPermBuilder()
          .setPermTypeValue(permission.type().ordinal())
          .setKey(KeyMessages.bytes(permission.key()))
          .setRangeEnd(KeyMessages.bytes(permission.rangeEnd()));
    }
    return completedFuture(response.build());
  }

  public CompletableFuture<AuthRoleListResponse> listRoles(
      AuthRoleListRequest request, EtcdCaller client) {
    authenticator.permissionsOf(client).requireAccountManager();
    return completedFuture(
        AuthRoleListResponse.newBuilder()
            .setHeader(responseHeaders.header())
            .addAllRoles(store.accounts().roleNames())
            .build());
  }

  public CompletableFuture<AuthRoleDeleteResponse> deleteRole(
      AuthRoleDeleteRequest request, EtcdCaller client) {
    return submitChange(client, new AccountChange.DeleteRole(request.getRole()))
        .thenApply(header -> AuthRoleDeleteResponse.newBuilder().setHeader(header).build());
  }

  public CompletableFuture<AuthRoleGrantPermissionResponse> grantPermission(
      AuthRoleGrantPermissionRequest request, EtcdCaller client) {
    return submitChange(
            client, new AccountChange.GrantPermission(request.getName(), toPermission(request)))
        .thenApply(
            header -> AuthRoleGrantPermissionResponse.newBuilder().setHeader(header).build());
  }

  private static Permission toPermission(AuthRoleGrantPermissionRequest request) {
    if (!request.hasPerm()) {
      throw EtcdException.serverError(GrpcStatus.INVALID_ARGUMENT, "permission not given");
    }
    Permission.Type type =
        switch (request.getPerm().getPermType()) {
          case READ -> Permission.Type.READ;
          case WRITE -> Permission.Type.WRITE;
          case READWRITE -> Permission.Type.READWRITE;
          case UNRECOGNIZED ->
              throw EtcdException.serverError(
                  GrpcStatus.INVALID_ARGUMENT, "permType must be READ, WRITE or READWRITE");
        };
    return new Permission(
        type,
        KeyMessages.bytes(request.getPerm().getKey()),
        KeyMessages.bytes(request.getPerm().getRangeEnd()));
  }

  public CompletableFuture<AuthRoleRevokePermissionResponse> revokePermission(
      AuthRoleRevokePermissionRequest request, EtcdCaller client) {
    return submitChange(
            client,
            new AccountChange.RevokePermission(
                request.getRole(),
                KeyMessages.bytes(request.getKey()),
                KeyMessages.bytes(request.getRangeEnd())))
        .thenApply(
            header -> AuthRoleRevokePermissionResponse.newBuilder().setHeader(header).build());
  }
}
