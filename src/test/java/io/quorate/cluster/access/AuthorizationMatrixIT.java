package io.quorate.cluster.access;

import static io.quorate.cluster.access.AuthorizationMatrixIT.Caller.OPERATOR;
import static io.quorate.cluster.access.AuthorizationMatrixIT.Caller.PERMITTED;
import static io.quorate.cluster.access.AuthorizationMatrixIT.Caller.REVOKED;
import static io.quorate.cluster.access.AuthorizationMatrixIT.Caller.ROOT;
import static io.quorate.testing.EtcdGateway.base64;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.cluster.access.AccessProbe.Result;
import io.quorate.testing.EtcdGateway;
import io.quorate.testing.MemberProcess;
import io.vertx.core.Vertx;
import java.net.Socket;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests every interface with every kind of caller on a leader, an observer, a follower that has not
 * applied a revocation yet, and a member that restarted without a leader. etcd authentication is
 * enabled, and a policy restricts {@code /}.
 */
@Tag("campaign")
@Timeout(600)
class AuthorizationMatrixIT {
  private static final int OBSERVER = 4;
  private static final long LEASE = 7;
  private static final Set<Caller> KEY_USERS = Set.of(PERMITTED, OPERATOR, ROOT);
  private static final Set<Caller> ZNODE_USERS = Set.of(PERMITTED, OPERATOR);

  private final Vertx vertx = Vertx.vertx();
  private final HttpClient http = HttpClient.newHttpClient();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final Map<Integer, MemberProcess> members = new TreeMap<>();
  private final Map<Caller, String> tokens = new EnumMap<>(Caller.class);
  private final int[] ports = MemberProcess.freePorts(16);

  /** A member writes one backup at a time. */
  private final Semaphore backups = new Semaphore(1);

  /** The keys that authorized writes are expected to have created. */
  private final Set<String> written = new TreeSet<>();

  private Duration zooKeeperTimeout = Duration.ofSeconds(40);

  enum Caller {
    ANONYMOUS,
    PERMITTED,
    REVOKED,
    OPERATOR,
    ROOT;

    String user() {
      return name().toLowerCase(Locale.ROOT);
    }

    /**
     * Returns the digest credentials for znodes. They are empty for the anonymous caller and etcd's
     * root.
     */
    String digest() {
      return this == ANONYMOUS || this == ROOT ? "" : user() + ":password";
    }
  }

  private interface Attempt {
    /**
     * Runs the operation of one matrix cell.
     *
     * @param key a key unique to this cell, for writes
     */
    Result run(AccessProbe probe, String key) throws Exception;
  }

  private record Row(String name, Set<Caller> allowed, Attempt attempt) {}

  private final List<Row> matrix =
      List.of(
          new Row("HTTP znode", ZNODE_USERS, (probe, key) -> probe.getZnode()),
          new Row("WebSocket", ZNODE_USERS, (probe, key) -> probe.webSocket()),
          new Row("ZooKeeper", ZNODE_USERS, (probe, key) -> probe.zooKeeper(zooKeeperTimeout)),
          new Row("HTTP key", KEY_USERS, (probe, key) -> probe.getKey()),
          new Row("HTTP key, no read index", KEY_USERS, (probe, key) -> probe.getKeyLocally()),
          new Row("SQL", KEY_USERS, (probe, key) -> probe.sql()),
          new Row("write by /txn", KEY_USERS, AccessProbe::txn),
          new Row("gRPC range", KEY_USERS, (probe, key) -> probe.grpcRange(vertx)),
          new Row("write by gRPC", KEY_USERS, (probe, key) -> probe.grpcPut(vertx, key)),
          new Row("gateway range", KEY_USERS, (probe, key) -> probe.gatewayRange()),
          new Row("gateway watch", KEY_USERS, (probe, key) -> probe.gatewayWatch()),
          new Row("gateway lock", KEY_USERS, (probe, key) -> probe.gatewayLock("app/lock" + key)),
          new Row("gateway lease", KEY_USERS, (probe, key) -> probe.gatewayKeepAlive(LEASE)),
          new Row("gateway users", Set.of(OPERATOR, ROOT), (probe, key) -> probe.gatewayUsers()),
          new Row(
              "snapshot",
              Set.of(OPERATOR),
              (probe, key) -> oneAtATime(probe, probe::gatewaySnapshot)),
          new Row("backup", Set.of(OPERATOR), (probe, key) -> oneAtATime(probe, probe::backup)),
          new Row("mirror", Set.of(OPERATOR), (probe, key) -> probe.mirrorFeed()));

  @AfterEach
  void stop() {
    members.values().forEach(MemberProcess::close);
    threads.shutdownNow();
    vertx.close().await();
  }

  @Test
  void allInterfacesAuthorizeCallersConsistently(@TempDir Path dir) throws Exception {
    for (int id = 1; id <= OBSERVER; id++) {
      start(id, dir, "60s");
    }
    for (MemberProcess member : members.values()) {
      member.awaitReady();
    }
    int leader = setUpCallers();
    int follower = leader % 3 + 1;
    AccessProbe.Secret oldSecret = writeSecret(leader, "old-secret");
    await().until(() -> probe(follower, REVOKED, oldSecret).gatewayRange() == Result.GRANTED);

    member(follower).pause();
    for (int i = 0; i < 20; i++) { // log entries for the follower to catch up on
      root(leader).put("filler", "x".repeat(200_000));
    }
    root(leader).call("auth/user/revoke", Map.of("name", "revoked", "role", "revoked"));
    setPolicy(leader, PERMITTED);
    AccessProbe.Secret secret = writeSecret(leader, "new-secret");
    Map<String, Future<Result>> lagging = probeAll("lagging follower", follower, secret);
    Thread.sleep(500); // lets requests queue in its sockets; a late one only weakens the test
    member(follower).resume();

    assertThat(results(lagging)).isEqualTo(expected("lagging follower"));
    assertThat(results(probeAll("leader", leader, secret))).isEqualTo(expected("leader"));
    assertThat(results(probeAll("observer", OBSERVER, secret))).isEqualTo(expected("observer"));
    assertThat(keysWritten(leader)).isEqualTo(written);

    for (MemberProcess member : members.values()) {
      member.kill();
    }
    start(leader, dir, "2s");
    await().ignoreExceptions().until(() -> connects(ports(leader).etcd()));
    zooKeeperTimeout = Duration.ofSeconds(6);

    // Its log contains the secret and the revocation, but it does not know that they are committed.
    assertThat(results(probeAll("restarted", leader, secret)))
        .allSatisfy((cell, result) -> assertThat(result).as(cell).isIn("UNAVAILABLE", "DENIED"));
    start(follower, dir, "60s").awaitReady();
    assertThat(keysWritten(follower))
        .noneMatch(key -> key.contains("ANONYMOUS") || key.contains("REVOKED"));
  }

  /** Creates the users and the policy, and returns the leader's ID. */
  private int setUpCallers() throws Exception {
    EtcdGateway unauthenticated = EtcdGateway.at(ports(1).etcd());
    for (int id : members.keySet()) {
      await()
          .ignoreExceptions()
          .until(() -> EtcdGateway.at(ports(id).etcd()).put("ready", "yes") > 0);
    }
    unauthenticated.addUser(PERMITTED.user(), "password", "app/", "app0");
    unauthenticated.addUser(REVOKED.user(), "password", "app/", "app0");
    unauthenticated.call("auth/user/add", Map.of("name", OPERATOR.user(), "password", "password"));
    unauthenticated.call("lease/grant", Map.of("ID", LEASE, "TTL", 3_600));
    unauthenticated.call("kv/put", Map.of("key", base64("app/leased"), "lease", LEASE));
    unauthenticated.enableAuth("password");
    for (Caller caller : Caller.values()) {
      boolean isUser = caller != Caller.ANONYMOUS;
      tokens.put(caller, isUser ? unauthenticated.login(caller.user(), "password").token() : "");
    }
    setPolicy(1, PERMITTED, REVOKED);
    return Integer.parseInt(root(1).call("maintenance/status", Map.of()).get("leader").asString());
  }

  private void setPolicy(int id, Caller... granted) throws Exception {
    var grants = new ArrayList<String>();
    for (Caller caller : granted) {
      grants.add("{\"who\":\"" + digestIdentity(caller) + "\",\"perms\":[\"all\"]}");
    }
    put(id, "/policies?path=/&allow-lockout=true", "{\"grants\":" + grants + "}");
  }

  private AccessProbe.Secret writeSecret(int id, String value) throws Exception {
    long revision = root(id).put(AccessProbe.KEY, value);
    return new AccessProbe.Secret(value, revision, put(id, "/znodes" + AccessProbe.ZNODE, value));
  }

  /** Sends a PUT as the operator and returns the zxid. */
  private long put(int id, String path, String body) throws Exception {
    HttpResponse<String> response =
        http.send(
            HttpRequest.newBuilder(member(id).uri(path))
                .header("Authorization", "Basic " + base64(OPERATOR.digest()))
                .header("Content-Type", body.startsWith("{") ? "application/json" : "text/plain")
                .PUT(HttpRequest.BodyPublishers.ofString(body))
                .build(),
            HttpResponse.BodyHandlers.ofString());
    assertThat(response.statusCode()).as(response.body()).isLessThan(300);
    return Long.decode(response.headers().firstValue("Quorate-Zxid").orElseThrow());
  }

  private Map<String, Future<Result>> probeAll(String state, int id, AccessProbe.Secret secret) {
    var results = new TreeMap<String, Future<Result>>();
    for (Row row : matrix) {
      for (Caller caller : Caller.values()) {
        String cell = cell(state, row, caller);
        AccessProbe probe = probe(id, caller, secret);
        results.put(cell, threads.submit(() -> row.attempt.run(probe, "app/written/" + cell)));
      }
    }
    return results;
  }

  private Map<String, String> expected(String state) {
    var expected = new TreeMap<String, String>();
    for (Row row : matrix) {
      for (Caller caller : Caller.values()) {
        String cell = cell(state, row, caller);
        boolean allowed = row.allowed.contains(caller);
        expected.put(cell, (allowed ? Result.GRANTED : Result.DENIED).name());
        if (allowed && row.name.startsWith("write")) {
          written.add("app/written/" + cell);
        }
      }
    }
    return expected;
  }

  private static String cell(String state, Row row, Caller caller) {
    return state + ", " + row.name + ", " + caller;
  }

  private static Map<String, String> results(Map<String, Future<Result>> running)
      throws InterruptedException {
    var results = new TreeMap<String, String>();
    for (Map.Entry<String, Future<Result>> cell : running.entrySet()) {
      try {
        results.put(cell.getKey(), cell.getValue().get().name());
      } catch (ExecutionException e) {
        results.put(cell.getKey(), String.valueOf(e.getCause()));
      }
    }
    return results;
  }

  private Result oneAtATime(AccessProbe probe, Callable<Result> backup) throws Exception {
    if (!probe.token().equals(tokens.get(OPERATOR))) {
      return backup.call();
    }
    backups.acquire();
    try {
      return backup.call();
    } finally {
      backups.release();
    }
  }

  private Set<String> keysWritten(int id) {
    var range = Map.of("key", base64("app/written/"), "range_end", base64("app/written0"));
    return root(id)
        .call("kv/range", range)
        .path("kvs")
        .valueStream()
        .map(kv -> EtcdGateway.text(kv.get("key").asString()))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private AccessProbe probe(int id, Caller caller, AccessProbe.Secret secret) {
    return new AccessProbe(ports(id), requireNonNull(tokens.get(caller)), caller.digest(), secret);
  }

  private EtcdGateway root(int id) {
    return new EtcdGateway(ports(id).etcd(), requireNonNull(tokens.get(ROOT)));
  }

  private MemberProcess start(int id, Path dir, String requestTimeout) throws Exception {
    var options =
        List.of(
            "--quorate.id=" + id,
            "--quorate.members=" + address(1) + "," + address(2) + "," + address(3),
            "--quorate.observers=" + address(OBSERVER),
            "--quorate.zookeeper.port=" + ports(id).zookeeper(),
            "--quorate.etcd.port=" + ports(id).etcd(),
            "--quorate.request-timeout=" + requestTimeout,
            "--quorate.operators=etcd:operator," + digestIdentity(OPERATOR));
    members.put(id, MemberProcess.start(dir.resolve("m" + id), ports(id).http(), options));
    return member(id);
  }

  private MemberProcess member(int id) {
    return requireNonNull(members.get(id));
  }

  private AccessProbe.Ports ports(int id) {
    return new AccessProbe.Ports(ports[4 * id - 4], ports[4 * id - 3], ports[4 * id - 2]);
  }

  private String address(int id) {
    return id + "@127.0.0.1:" + ports[4 * id - 1];
  }

  private static boolean connects(int port) throws Exception {
    try (var socket = new Socket("127.0.0.1", port)) {
      return socket.isConnected();
    }
  }

  private static String digestIdentity(Caller caller) throws Exception {
    byte[] hash = MessageDigest.getInstance("SHA-1").digest(caller.digest().getBytes(UTF_8));
    return "digest:" + caller.user() + ":" + Base64.getEncoder().encodeToString(hash);
  }
}
