package io.quorate.protocol.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.google.protobuf.ByteString;
import io.quorate.config.AuditLevel;
import io.quorate.protocol.etcd.api.AlarmRequest;
import io.quorate.protocol.etcd.api.AlarmRequest.AlarmAction;
import io.quorate.protocol.etcd.api.AuthDisableRequest;
import io.quorate.protocol.etcd.api.AuthEnableRequest;
import io.quorate.protocol.etcd.api.AuthRoleAddRequest;
import io.quorate.protocol.etcd.api.AuthRoleGrantPermissionRequest;
import io.quorate.protocol.etcd.api.AuthUserAddRequest;
import io.quorate.protocol.etcd.api.AuthUserGrantRoleRequest;
import io.quorate.protocol.etcd.api.AuthenticateRequest;
import io.quorate.protocol.etcd.api.CompactionRequest;
import io.quorate.protocol.etcd.api.LeaderKey;
import io.quorate.protocol.etcd.api.LeaseLeasesRequest;
import io.quorate.protocol.etcd.api.LeaseRevokeRequest;
import io.quorate.protocol.etcd.api.LeaseTimeToLiveRequest;
import io.quorate.protocol.etcd.api.LockRequest;
import io.quorate.protocol.etcd.api.Permission;
import io.quorate.protocol.etcd.api.ProclaimRequest;
import io.quorate.protocol.etcd.api.PutRequest;
import io.quorate.protocol.etcd.api.UserAddOptions;
import io.quorate.protocol.etcd.auth.AuthService;
import io.quorate.protocol.etcd.auth.EtcdAuthenticator;
import io.quorate.protocol.etcd.cluster.InMemoryClusterView;
import io.quorate.protocol.etcd.cluster.MaintenanceService;
import io.quorate.protocol.etcd.kv.CandidateQueue;
import io.quorate.protocol.etcd.kv.ElectionService;
import io.quorate.protocol.etcd.kv.KvService;
import io.quorate.protocol.etcd.kv.LeaseService;
import io.quorate.protocol.etcd.kv.LockService;
import io.quorate.protocol.etcd.rpc.EtcdCaller;
import io.quorate.protocol.etcd.rpc.EtcdException;
import io.quorate.protocol.etcd.rpc.MemberRaftStatus;
import io.quorate.protocol.etcd.rpc.ResponseHeaders;
import io.quorate.protocol.etcd.rpc.TestCallers;
import io.quorate.security.auth.Authenticator;
import io.quorate.security.logging.RejectionLog;
import io.quorate.server.kv.KvStore;
import io.quorate.server.overload.RateLimiter;
import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.mvcc.KeyError;
import io.quorate.state.tree.Identity;
import io.quorate.testing.ClientMemories;
import io.quorate.testing.TestServer;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Tests the permissions of a user whose role covers the key prefix {@code app/}. */
class UserPermissionsTest {
  private static final EtcdCaller ROOT = TestCallers.of(Optional.empty(), Optional.of("root"));
  private static final EtcdCaller ALICE = TestCallers.of(Optional.empty(), Optional.of("alice"));

  /** Lease IDs. The key {@code app/} is attached to the first, {@code other} to the second. */
  private static final long PERMITTED_LEASE = 1;

  private static final long FORBIDDEN_LEASE = 2;

  @AutoClose private final TestServer member = TestServer.start();
  private final KvStore store = member.server.keys().withIdentities(List.of(Identity.SUPER));
  private final ResponseHeaders headers =
      new ResponseHeaders(() -> new MemberRaftStatus(7, 1, 3, 1), store);
  private final EtcdAuthenticator authenticator =
      new EtcdAuthenticator(store, new Authenticator(Optional.empty()), false);
  private final KvService kv = new KvService(store, authenticator, headers, 128);
  private final LeaseService leases = new LeaseService(authenticator, headers);
  private final CandidateQueue candidates =
      new CandidateQueue(store, (periodMs, task) -> () -> {}, Runnable::run);

  @BeforeEach
  void setUp() {
    var auth = new AuthService(store, authenticator, headers);
    auth.addRole(AuthRoleAddRequest.newBuilder().setName("app").build(), ROOT).join();
    auth.grantPermission(
            AuthRoleGrantPermissionRequest.newBuilder()
                .setName("app")
                .setPerm(
                    Permission.newBuilder()
                        .setPermType(Permission.Type.READWRITE)
                        .setKey(text("app/"))
                        .setRangeEnd(text("app0")))
                .build(),
            ROOT)
        .join();
    addUser(auth, "root", "root");
    addUser(auth, "alice", "app");
    auth.enable(AuthEnableRequest.getDefaultInstance(), ROOT).join();
    putWithLease("app/", PERMITTED_LEASE);
    putWithLease("other", FORBIDDEN_LEASE);
  }

  private static void addUser(AuthService auth, String name, String role) {
    var options = UserAddOptions.newBuilder().setNoPassword(true);
    auth.addUser(AuthUserAddRequest.newBuilder().setName(name).setOptions(options).build(), ROOT)
        .join();
    auth.grantRole(AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(role).build(), ROOT)
        .join();
  }

  private void putWithLease(String key, long lease) {
    store.grant(lease, 60).join();
    kv.put(PutRequest.newBuilder().setKey(text(key)).setLease(lease).build(), ROOT).join();
  }

  @Test
  void logNamesAuthEnableOnlyForUserThatAwaitsIt() {
    var stranger = TestCallers.of(Optional.empty(), Optional.of("stranger"));
    assertThat(remediesLoggedFor(ALICE)).isZero();

    new AuthService(store, authenticator, headers)
        .disable(AuthDisableRequest.getDefaultInstance(), ROOT)
        .join();
    member.submit(
        new Command.Configure(ClusterSettings.DEFAULT.withAccess(ClusterSettings.Access.CLOSED)));

    assertThat(remediesLoggedFor(ALICE)).isOne();
    assertThat(remediesLoggedFor(stranger)).isZero();
  }

  private long remediesLoggedFor(EtcdCaller client) {
    var logger = (Logger) LoggerFactory.getLogger(RejectionLog.class);
    var lines = new ListAppender<ILoggingEvent>();
    lines.list = new CopyOnWriteArrayList<>(); // other tests share the logger
    lines.start();
    logger.addAppender(lines);
    try {
      authenticator.logRemedy(EtcdException.of(KeyError.PERMISSION_DENIED), client);
    } finally {
      logger.detachAppender(lines);
    }
    return lines.list.stream().filter(line -> line.getMessage().contains("auth enable")).count();
  }

  @Test
  void compactRequiresRoot() {
    CompactionRequest request = CompactionRequest.newBuilder().setRevision(2).build();

    assertDenied(() -> kv.compact(request, ALICE));

    assertThat(kv.compact(request, ROOT).join().hasHeader()).isTrue();
  }

  @Test
  void listingLeasesRequiresReadOnAllAttachedKeys() {
    var request = LeaseLeasesRequest.getDefaultInstance();

    assertDenied(() -> leases.leases(request, ALICE));
    assertThat(leases.leases(request, ROOT).join().getLeasesCount()).isEqualTo(2);

    store.revoke(FORBIDDEN_LEASE).join();

    assertThat(leases.leases(request, ALICE).join().getLeasesCount()).isEqualTo(1);
  }

  @Test
  void timeToLiveRequiresPermissionOnlyForKeys() {
    var request = LeaseTimeToLiveRequest.newBuilder().setID(FORBIDDEN_LEASE);

    assertThat(leases.timeToLive(request.build(), ALICE).join().getGrantedTTL()).isEqualTo(60);
    assertDenied(() -> leases.timeToLive(request.setKeys(true).build(), ALICE));
  }

  @Test
  void keepAliveAndRevokeRequireWriteOnAttachedKeys() {
    KvStore aliceStore = authenticator.storeFor(ALICE);

    assertThat(aliceStore.keepAlive(PERMITTED_LEASE).join().result().grantedSeconds())
        .isEqualTo(60);
    assertDenied(() -> aliceStore.keepAlive(FORBIDDEN_LEASE));
    assertDenied(
        () -> leases.revoke(LeaseRevokeRequest.newBuilder().setID(FORBIDDEN_LEASE).build(), ALICE));
  }

  @Test
  void attachingToLeaseWithForbiddenKeysIsDenied() {
    var locks = new LockService(candidates, authenticator, headers);
    var elections = new ElectionService(candidates, authenticator, headers);
    var lock = LockRequest.newBuilder().setName(text("app/lock")).setLease(FORBIDDEN_LEASE).build();
    var proclaim =
        ProclaimRequest.newBuilder()
            .setLeader(LeaderKey.newBuilder().setKey(text("app/")).setLease(FORBIDDEN_LEASE))
            .build();

    assertDenied(
        () ->
            kv.put(
                PutRequest.newBuilder().setKey(text("app/")).setLease(FORBIDDEN_LEASE).build(),
                ALICE));
    assertDenied(() -> locks.lock(lock, ALICE));
    assertDenied(() -> elections.proclaim(proclaim, ALICE));
  }

  @Test
  void anyUserListsAlarmsButOnlyRootDeactivatesThem() {
    var maintenance =
        new MaintenanceService(
            new InMemoryClusterView(() -> 2379),
            store,
            authenticator,
            headers,
            reader -> {
              throw new IOException("no backup");
            },
            Runnable::run);
    var deactivate = AlarmRequest.newBuilder().setAction(AlarmAction.DEACTIVATE).build();

    assertThat(maintenance.alarm(AlarmRequest.getDefaultInstance(), ALICE)).isCompleted();
    assertDenied(() -> maintenance.alarm(deactivate, ALICE));
    assertThat(maintenance.alarm(deactivate, ROOT)).isCompleted();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void burstOfConnectionsIsOverloadOnlyWithAValidToken(boolean isValid) throws IOException {
    var auth = new AuthService(store, authenticator, headers);
    auth.addUser(AuthUserAddRequest.newBuilder().setName("bob").setPassword("pw").build(), ROOT)
        .join();
    var login = AuthenticateRequest.newBuilder().setName("bob").setPassword("pw").build();
    String token =
        isValid ? auth.authenticate(login, TestCallers.anonymous()).join().getToken() : "forged";
    String request =
        "POST /v3/lease/leases HTTP/1.0\r\nContent-Length: 2\r\nAuthorization: "
            + token
            + "\r\n\r\n{}";
    var clients = new ArrayList<Socket>();
    try (BoundPort port = EtcdTestServer.anyPort()) {
      while (clients.size() < BoundPort.BACKLOG) {
        clients.add(new Socket("127.0.0.1", port.port()));
      }
      try (var server =
          new EtcdTestServer(
              port,
              Optional.empty(),
              ClientMemories.largeBudget(),
              RateLimiter.NONE,
              AuditLevel.OFF,
              Optional.of(store),
              false)) {
        clients.getLast().getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));

        assertThat(clients.getLast().getInputStream().read()).isEqualTo('H');
        assertThat(server.overload.existsLocally()).isEqualTo(isValid);
      }
    } finally {
      for (Socket client : clients) {
        client.close();
      }
    }
  }

  private static ByteString text(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static void assertDenied(Supplier<CompletableFuture<?>> call) {
    assertThat(EtcdException.of(catchThrowable(() -> call.get().join())))
        .hasMessage("etcdserver: permission denied");
  }
}
