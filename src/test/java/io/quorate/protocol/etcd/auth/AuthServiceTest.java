package io.quorate.protocol.etcd.auth;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.protobuf.ByteString;
import io.quorate.protocol.etcd.api.AuthDisableRequest;
import io.quorate.protocol.etcd.api.AuthEnableRequest;
import io.quorate.protocol.etcd.api.AuthRoleAddRequest;
import io.quorate.protocol.etcd.api.AuthRoleGrantPermissionRequest;
import io.quorate.protocol.etcd.api.AuthUserAddRequest;
import io.quorate.protocol.etcd.api.AuthUserChangePasswordRequest;
import io.quorate.protocol.etcd.api.AuthUserDeleteRequest;
import io.quorate.protocol.etcd.api.AuthUserGrantRoleRequest;
import io.quorate.protocol.etcd.api.AuthenticateRequest;
import io.quorate.protocol.etcd.api.AuthenticateResponse;
import io.quorate.protocol.etcd.api.Permission;
import io.quorate.protocol.etcd.api.UserAddOptions;
import io.quorate.protocol.etcd.rpc.EtcdCaller;
import io.quorate.protocol.etcd.rpc.EtcdException;
import io.quorate.protocol.etcd.rpc.MemberRaftStatus;
import io.quorate.protocol.etcd.rpc.ResponseHeaders;
import io.quorate.protocol.etcd.rpc.TestCallers;
import io.quorate.security.auth.Authenticator;
import io.quorate.server.kv.KvStore;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.Txn;
import io.quorate.state.tree.Bytes;
import io.quorate.testing.TestServer;
import io.vertx.grpc.common.GrpcStatus;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.springframework.security.crypto.bcrypt.BCrypt;

class AuthServiceTest {
  private static final String AUTH_FAILED =
      "etcdserver: authentication failed, invalid user ID or password";

  @AutoClose private final TestServer member = TestServer.start();
  private final KvStore keys = member.server.keys();
  private final EtcdAuthenticator authenticator =
      new EtcdAuthenticator(keys, new Authenticator(Optional.empty()), false);
  private final AuthService auth =
      new AuthService(
          keys, authenticator, new ResponseHeaders(() -> new MemberRaftStatus(7, 1, 3, 1), keys));

  @Test
  void enableRequiresRootUserWithRootRole() {
    assertRejected("etcdserver: root user does not exist", this::enable);
    addUser("root", "pw");
    assertRejected("etcdserver: root user does not have root role", this::enable);

    grant("root", "root");

    assertThatCode(this::enable).doesNotThrowAnyException();
  }

  @Test
  void missingOrInvalidTokenIsRejected() {
    setUp();

    assertRejected(
        "etcdserver: user name is empty",
        () -> authenticator.permissionsOf(TestCallers.anonymous()));
    assertRejected(
        "etcdserver: invalid auth token",
        () -> authenticator.permissionsOf(callerWith("alice.9.x")));
    assertRejected(
        "etcdserver: invalid auth token", () -> authenticator.permissionsOf(callerWith("...")));
  }

  @Test
  void userMayAccessOnlyKeysOfItsRoles() {
    setUp();
    CallerPermissions permissions = authenticator.permissionsOf(callerWith(token("alice", "pw")));

    assertThat(permissions.permissions().mayWrite(key("app/a"))).isTrue();
    assertThatCode(() -> permissions.requireRead(KeyRange.ofPrefix(Bytes.utf8("app/"))))
        .doesNotThrowAnyException();
    assertRejected("etcdserver: permission denied", () -> permissions.requireRead(key("other")));
    assertRejected("etcdserver: permission denied", permissions::requireOperator);
  }

  @Test
  void adjacentPermissionRangesAreMerged() {
    setUp();
    allow("app", "app0", "app9");
    CallerPermissions permissions = authenticator.permissionsOf(callerWith(token("alice", "pw")));

    assertThatCode(
            () ->
                permissions.requireRead(
                    new KeyRange(Bytes.utf8("app/x"), Optional.of(Bytes.utf8("app5")))))
        .doesNotThrowAnyException();
  }

  @Test
  void txnIsAuthorizedForBothBranches() {
    setUp();
    KvStore aliceStore = authenticator.storeFor(callerWith(token("alice", "pw")));
    var txn = new Txn(List.of(), List.of(), List.of(Txn.Put.of(Bytes.utf8("other"), Bytes.EMPTY)));

    assertRejected("etcdserver: permission denied", () -> aliceStore.transact(txn, 1).join());
  }

  @Test
  void passwordChangeDoesNotEnableLoginForNoPasswordUser() {
    setUp();

    auth.changePassword(
            AuthUserChangePasswordRequest.newBuilder().setName("shown").setPassword("new").build(),
            callerWith(token("root", "pw")))
        .join();

    assertRejected(AUTH_FAILED, () -> token("shown", "new"));
  }

  @Test
  void tokenIsInvalidAfterAuthIsReenabled() {
    setUp();
    EtcdCaller root = callerWith(token("root", "pw"));

    auth.disable(AuthDisableRequest.getDefaultInstance(), root).join();
    enable();

    assertRejected("etcdserver: invalid auth token", () -> authenticator.permissionsOf(root));
  }

  @Test
  void newPasswordsUseBcryptUnlessTooLong() {
    addUser("long", "x".repeat(73));
    setUp();

    assertThat(requireNonNull(keys.accounts().user("alice")).password().hash().backingArray())
        .asString(UTF_8)
        .startsWith("$2a$10$");
    assertThat(token("long", "x".repeat(73))).startsWith("long.");
    assertRejected(AUTH_FAILED, () -> token("long", "x".repeat(72) + "y"));
  }

  @Test
  void hashedPasswordIsAcceptedUpToTheCostLimit() {
    String hash = BCrypt.hashpw("given", BCrypt.gensalt(4));
    addUserWithHash("bob", Base64.getEncoder().encodeToString(hash.getBytes(UTF_8)));
    String invalid =
        "etcdserver: hashedPassword must be a bcrypt hash in Base64, with a cost of at most 14";
    assertRejected(invalid, () -> addUserWithHash("eve", hash.replace("$04$", "$15$")));
    assertRejected(invalid, () -> addUserWithHash("eve", "not a hash"));
    setUp();

    assertThat(token("bob", "given")).startsWith("bob.");
  }

  @Test
  void rootCannotBeLockedOutByAnEmptyPassword() {
    String empty =
        "etcdserver: the password of root is empty; set one, or use --no-password with certificates";
    assertRejected(empty, () -> addUserWithHash("root", ""));
    addUserWithHash("bob", "");
    setUp();
    var change = AuthUserChangePasswordRequest.newBuilder().setName("root").build();

    assertRejected(
        empty, () -> auth.changePassword(change, callerWith(token("root", "pw"))).join());
    assertRejected(AUTH_FAILED, () -> token("bob", ""));
    assertThat(token("root", "pw")).startsWith("root.");
  }

  private void addUserWithHash(String name, String hashed) {
    auth.addUser(
            AuthUserAddRequest.newBuilder().setName(name).setHashedPassword(hashed).build(),
            TestCallers.anonymous())
        .join();
  }

  /** etcd's Go client resumes its watches only after an UNAVAILABLE whose text it does not know. */
  @Test
  void fullLoginQueueIsUnavailableOverGrpc() {
    EtcdException error = loginWithFullQueue(EtcdCaller.Transport.GRPC);

    assertThat(error.status()).isEqualTo(GrpcStatus.UNAVAILABLE);
    assertThat(error.text()).contains("too many logins are waiting");
  }

  @Test
  void fullLoginQueueIsTooManyRequestsOnGateway() {
    EtcdException error = loginWithFullQueue(EtcdCaller.Transport.JSON_GATEWAY);

    assertThat(error.status()).isEqualTo(GrpcStatus.RESOURCE_EXHAUSTED);
    assertThat(error.text()).isEqualTo("etcdserver: too many requests");
  }

  private EtcdException loginWithFullQueue(EtcdCaller.Transport transport) {
    setUp();
    EtcdCaller caller = TestCallers.anonymous(transport);
    var request = AuthenticateRequest.newBuilder().setName("alice").setPassword("pw").build();
    var released = new CompletableFuture<Boolean>();
    try {
      // The hashing threads block on their first tasks, so the queue fills.
      CompletableFuture<AuthenticateResponse> login;
      do {
        CompletableFuture<?> filler;
        do {
          filler = keys.logins().hash("pw", caller.peer().name(), released::join);
        } while (!filler.isDone());
        login = auth.authenticate(request, caller);
        keys.readIndex().join();
      } while (!login.isDone());

      return EtcdException.of(catchThrowable(login::join));
    } finally {
      released.complete(true);
    }
  }

  @Test
  void concurrentLoginsAllSucceed() {
    addUserWithHash("bob", BCrypt.hashpw("pw", BCrypt.gensalt(4)));
    setUp();
    var login = AuthenticateRequest.newBuilder().setName("bob").setPassword("pw").build();

    var logins =
        IntStream.range(0, 300)
            .mapToObj(i -> auth.authenticate(login, TestCallers.anonymous()))
            .toList();

    assertThat(logins).allSatisfy(response -> assertThat(response.join().getToken()).isNotEmpty());
  }

  @Test
  void wrongPasswordAndUnknownUserGetSameError() {
    setUp();

    assertRejected(AUTH_FAILED, () -> token("alice", "wrong"));
    assertRejected(AUTH_FAILED, () -> token("nobody", "pw"));
    assertRejected(AUTH_FAILED, () -> token("shown", ""));
  }

  @Test
  void passwordChangeInvalidatesTokens() {
    setUp();
    String root = token("root", "pw");
    String token = token("alice", "pw");
    auth.changePassword(
            AuthUserChangePasswordRequest.newBuilder().setName("alice").setPassword("new").build(),
            callerWith(root))
        .join();

    assertRejected(
        "etcdserver: invalid auth token", () -> authenticator.permissionsOf(callerWith(token)));
  }

  @Test
  void clientCertificateIdentifiesUser() {
    setUp();
    var certificateCaller = TestCallers.of(Optional.empty(), Optional.of("shown"));

    assertThat(authenticator.permissionsOf(certificateCaller).user()).isEqualTo("shown");
  }

  @Test
  void rootUserCannotBeDeleted() {
    setUp();

    assertRejected(
        "etcdserver: invalid auth management",
        () ->
            auth.deleteUser(
                    AuthUserDeleteRequest.newBuilder().setName("root").build(),
                    callerWith(token("root", "pw")))
                .join());
  }

  /**
   * Enables authentication with 3 users: {@code root}, {@code alice} with access to the prefix
   * {@code app/}, and {@code shown}, who has no password and authenticates by certificate.
   */
  private void setUp() {
    addUser("root", "pw");
    grant("root", "root");
    addUser("alice", "pw");
    auth.addUser(
            AuthUserAddRequest.newBuilder()
                .setName("shown")
                .setOptions(UserAddOptions.newBuilder().setNoPassword(true))
                .build(),
            TestCallers.anonymous())
        .join();
    auth.addRole(AuthRoleAddRequest.newBuilder().setName("app").build(), TestCallers.anonymous())
        .join();
    allow("app", "app/", "app0");
    grant("alice", "app");
    enable();
  }

  private void enable() {
    auth.enable(AuthEnableRequest.getDefaultInstance(), TestCallers.anonymous()).join();
  }

  private void addUser(String name, String password) {
    auth.addUser(
            AuthUserAddRequest.newBuilder().setName(name).setPassword(password).build(),
            TestCallers.anonymous())
        .join();
  }

  private void grant(String name, String role) {
    auth.grantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(role).build(),
            TestCallers.anonymous())
        .join();
  }

  private void allow(String role, String from, String end) {
    EtcdCaller root =
        keys.accounts().enabled() ? callerWith(token("root", "pw")) : TestCallers.anonymous();
    auth.grantPermission(
            AuthRoleGrantPermissionRequest.newBuilder()
                .setName(role)
                .setPerm(
                    Permission.newBuilder()
                        .setPermType(Permission.Type.READWRITE)
                        .setKey(ByteString.copyFromUtf8(from))
                        .setRangeEnd(ByteString.copyFromUtf8(end)))
                .build(),
            root)
        .join();
  }

  private String token(String name, String password) {
    CompletableFuture<String> token =
        auth.authenticate(
                AuthenticateRequest.newBuilder().setName(name).setPassword(password).build(),
                TestCallers.anonymous())
            .thenApply(response -> response.getToken());
    return token.join();
  }

  private static EtcdCaller callerWith(String token) {
    return TestCallers.of(Optional.of(token), Optional.empty());
  }

  private static KeyRange key(String text) {
    return KeyRange.of(Bytes.utf8(text));
  }

  private static void assertRejected(String message, Runnable call) {
    assertThat(EtcdException.of(catchThrowable(call::run))).hasMessage(message);
  }
}
