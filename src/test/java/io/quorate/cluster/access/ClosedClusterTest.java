package io.quorate.cluster.access;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import io.quorate.config.AuditLevel;
import io.quorate.protocol.etcd.EtcdTestServer;
import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.WebServer;
import io.quorate.protocol.http.watch.FrameClient;
import io.quorate.protocol.zookeeper.RawClient;
import io.quorate.protocol.zookeeper.ZooKeeperPort;
import io.quorate.protocol.zookeeper.ZooKeeperPortRig;
import io.quorate.protocol.zookeeper.jute.OpCode;
import io.quorate.server.monitoring.AuditLog;
import io.quorate.server.overload.RateLimiter;
import io.quorate.state.ClusterSettings;
import io.quorate.state.ClusterSettings.Access;
import io.quorate.state.Command;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.apply.States;
import io.quorate.state.history.History;
import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryOneTime;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.NoAuthException;
import org.apache.zookeeper.KeeperException.NoNodeException;
import org.apache.zookeeper.KeeperException.NodeExistsException;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/**
 * Sends every HTTP operation, ZooKeeper request and etcd call to a closed cluster. The lists come
 * from the server, so a new operation is covered without a change here.
 */
class ClosedClusterTest {
  private static final String OPERATOR = "admin:secret";
  private static final String STRANGER = "stranger:secret";
  private static final Identity ADDRESS = new Identity("ip", "127.0.0.1");
  private static final List<AuditLog.Event> EVENTS = new CopyOnWriteArrayList<>();

  private static WebServer web;
  private static ZooKeeperPort zooKeeper;
  private static EtcdTestServer etcd;
  private static EtcdCalls etcdCalls;

  @BeforeAll
  static void start() throws IOException {
    var audit = new AuditLog(AuditLevel.WRITES, EVENTS::add);
    web = WebServer.start(audit, RateLimiter.NONE, "--quorate.super-digest=" + WebServer.SUPER);
    zooKeeper =
        ZooKeeperPortRig.serve(
            web.member,
            0,
            Duration.ofHours(1),
            WebServer.SUPER,
            Optional.empty(),
            Optional.empty(),
            audit,
            RateLimiter.NONE);
    etcd = new EtcdTestServer(web.member.server.keys(), AuditLevel.WRITES, true);
    etcdCalls = new EtcdCalls(etcd);
    web.member.pauseClock(); // nothing expires
  }

  @AfterAll
  static void stop() {
    etcdCalls.close();
    etcd.close();
    zooKeeper.close();
    web.close();
  }

  @BeforeEach
  void reset() {
    operator().delete("/migration");
    submit(new Command.Configure(ClusterSettings.DEFAULT.withAccess(Access.CLOSED)));
    state().policies().all().forEach(policy -> submit(new Command.RemovePolicy(policy.path())));
    for (var sessions = state().sessions().cursor(); sessions.next(); ) {
      submit(new Command.CloseSession(sessions.key()));
    }
    createSubjects();
  }

  @Test
  void apiDescriptionIsPublic() {
    assertThat(web.http().get("/v3/api-docs").status()).isEqualTo(200);
  }

  @Test
  void callerWithoutGrantChangesAndLearnsNothing() throws Exception {
    List<String> before = describeState();
    long appliedIndex = web.member.coordinator().appliedIndex();

    List<String> served = compareResponses(httpCalls());
    served.addAll(compareResponses(etcdCalls.all()));
    assertThat(web.member.coordinator().appliedIndex()).isEqualTo(appliedIndex);
    compareResponses(ZooKeeperCalls.all(zooKeeper.port(), STRANGER));

    await().untilAsserted(() -> assertThat(describeState()).isEqualTo(before));
    assertThat(served)
        .contains("awaitSafeToStop", "identity", "loginProvider")
        .isSubsetOf(
            "access",
            "awaitSafeToStop",
            "digest",
            "identity",
            "loginEtcdUser",
            "loginProvider",
            "etcdserverpb.Auth.AuthStatus",
            "etcdserverpb.Auth.Authenticate",
            "etcdserverpb.Maintenance.Alarm",
            "etcdserverpb.Maintenance.Status",
            "grpc.health.v1.Health.Check",
            "grpc.health.v1.Health.Watch");
  }

  @Test
  void publicReadGrantAllowsNothingElse() throws Exception {
    grant("/public", Acl.READ, new Identity("world", "anyone"));
    List<String> before = describeState();

    assertThat(compareResponses(httpCalls()))
        .contains("query")
        .doesNotContain("cluster", "settings", "openSession");

    assertThat(describeState()).isEqualTo(before);
  }

  @Test
  void granteeLearnsNoPathOutsideItsGrant() throws Exception {
    grant("/own", Acl.ALL, ADDRESS);
    operator().put("/znodes/own", "");
    var digest = state().digest();

    compareResponses(
        httpCalls().stream()
            .filter(call -> !Set.of("openSession", "cluster").contains(call.name()))
            .toList());
    compareResponses(ZooKeeperCalls.all(zooKeeper.port(), STRANGER));

    assertThat(state().digest()).isEqualTo(digest);
    assertThat(
            web.http()
                .post("/txn", "{\"if\":[{\"path\":\"/omega\",\"exists\":false}],\"then\":[]}")
                .status())
        .isEqualTo(401);
    assertThat(web.http().get("/znodes/own/missing").status()).isEqualTo(404);
    assertThat(web.http().post("/locks/own/lock", "{\"ttl\":\"10s\"}").status()).isEqualTo(201);
    assertThat(web.http().get("/cluster").status()).isEqualTo(200);
  }

  @Test
  void curatorWorksWithGrantOnNestedSubtree() throws Exception {
    operator().put("/znodes/apps/billing?parents=true", "");
    grant("/apps/billing", Acl.ALL & ~Acl.ADMIN, ADDRESS);
    grant("/alpha/1", Acl.ALL, new Identity("x509", "CN=other"));
    grant("/alpha/missing", Acl.ALL, ADDRESS);
    try (var curator = startCurator()) {
      var lock = new InterProcessMutex(curator.usingNamespace("apps/billing"), "/locks/job");
      lock.acquire();
      lock.release();

      // Older Curator versions check each parent from the top down.
      assertThat(curator.checkExists().forPath("/apps")).isEqualTo(new Stat());
      assertThatExceptionOfType(NoAuthException.class)
          .isThrownBy(() -> curator.checkExists().watched().forPath("/apps"));
      assertThatExceptionOfType(NoAuthException.class)
          .isThrownBy(() -> curator.getChildren().forPath("/apps"));
      assertThatExceptionOfType(NoAuthException.class)
          .isThrownBy(() -> curator.checkExists().forPath("/alpha"));
    } finally {
      operator().delete("/znodes/apps?recursive=true");
    }
  }

  @Test
  void createReportsExistingZnodeWhereExistsSucceeds() throws Exception {
    operator().put("/znodes/apps/hbase/old?parents=true", "");
    grant("/apps/hbase", Acl.READ | Acl.WRITE | Acl.DELETE, ADDRESS);
    try (var curator = startCurator()) {
      curator.create().orSetData().forPath("/apps/hbase", new byte[1]);
      ZooKeeper client = curator.getZookeeperClient().getZooKeeper();
      for (String path : List.of("/apps", "/apps/hbase", "/alpha", "/omega", "/apps/other")) {
        boolean isVisible = "/apps/hbase".startsWith(path);
        for (CreateMode mode : CreateMode.values()) {
          long ttl = mode.isTTL() ? 1_000 : -1;
          Class<? extends Exception> expected =
              isVisible && !mode.isSequential() ? NodeExistsException.class : NoAuthException.class;
          assertThatExceptionOfType(expected)
              .isThrownBy(
                  () -> client.create(path, null, Ids.OPEN_ACL_UNSAFE, mode, new Stat(), ttl));
          assertThatExceptionOfType(expected)
              .isThrownBy(
                  () ->
                      client.multi(List.of(Op.create(path, null, Ids.OPEN_ACL_UNSAFE, mode, ttl))));
        }
        RawResponse put = web.http().with("If-None-Match", "*").put("/znodes" + path, "");
        assertThat(put.status()).isEqualTo(isVisible ? 412 : 401);
        assertThat(transact("{'then':[{'create':'" + path + "'}]}")).isEqualTo(put.code());
      }

      assertThat(web.http().put("/znodes/apps", "").code()).isEqualTo("NOAUTH");
      assertThat(transact("{'then':[],'else':[{'create':'/apps'}]}")).isEqualTo("NOAUTH");
      assertThat(transact("{'then':[{'delete':'/apps/hbase/old'},{'create':'/apps/hbase/old'}]}"))
          .isEqualTo("NOAUTH");
    } finally {
      operator().delete("/znodes/apps?recursive=true");
    }
  }

  @Test
  void anyGrantAllowsProbesOfServer() throws Exception {
    List<String> probes = List.of("/keeper/feature_flags", "/keeper/api_version");
    try (var curator = startCurator()) {
      assertReadsFail(curator, probes, NoAuthException.class);
      assertReadsFail(curator, List.of("/zookeeper/config"), NoAuthException.class);

      grant("/clickhouse", Acl.ALL, ADDRESS);

      assertReadsFail(curator, probes, NoNodeException.class);
      assertThat(curator.getData().watched().forPath("/zookeeper/config")).isEmpty();
      assertReadsFail(curator, List.of("/keeper", "/zookeeper/quota"), NoAuthException.class);
      probes.forEach(path -> operator().put("/znodes" + path + "?parents=true", "secret"));
      assertReadsFail(curator, probes, NoAuthException.class);
    } finally {
      operator().delete("/znodes/keeper?recursive=true");
    }
  }

  private static void assertReadsFail(
      CuratorFramework curator, List<String> paths, Class<? extends Exception> expected) {
    for (String path : paths) {
      assertThatExceptionOfType(expected).isThrownBy(() -> curator.getData().forPath(path));
    }
  }

  private static CuratorFramework startCurator() {
    var curator =
        CuratorFrameworkFactory.newClient("127.0.0.1:" + zooKeeper.port(), new RetryOneTime(1));
    curator.start();
    return curator;
  }

  /** Returns the error code. */
  private static String transact(String json) {
    return web.http().post("/txn", json.replace('\'', '"')).code();
  }

  @Test
  void permittedWritesAreAuditedUnderTheirCaller() throws Exception {
    var softly = new SoftAssertions();
    var admin = new Identity("digest", WebServer.SUPER);
    grant("/", Acl.ALL, ADDRESS);
    JsonNode session = operator().post("/sessions", "{}").json();
    var http = new ArrayList<>(new HttpCalls(web, ClosedClusterTest::operator, session).all());
    http.removeIf(call -> call.name().equals("mirrorKeys")); // a read that never ends
    // These end the session, and make the cluster read-only.
    http.sort(Comparator.comparing(call -> List.of("closeSession", "leave").indexOf(call.name())));

    for (ApiCall call : etcdCalls.all()) {
      checkAudit(call, AuditLog.Protocol.ETCD, ADDRESS, softly);
    }
    for (ApiCall call : ZooKeeperCalls.all(zooKeeper.port(), OPERATOR)) {
      checkAudit(call, AuditLog.Protocol.ZOOKEEPER, admin, softly);
    }
    operator().put("/znodes/alpha-jobs", ""); // the destination of a requeue
    for (ApiCall call : http) {
      checkAudit(call, AuditLog.Protocol.HTTP, admin, softly);
    }

    softly.assertAll();
  }

  @Test
  void forcedCloseIsAttributedToOperator() {
    grant("/", Acl.ALL, ADDRESS);
    JsonNode lock = web.http().post("/locks/job", "{\"ttl\":\"10s\"}").json();
    String id = lock.at("/session/id").asString();

    operator().delete("/sessions/" + id + "?force=true");

    assertThat(
            operator()
                .get("/history?path=/job/" + lock.path("place").asString())
                .json()
                .path(0)
                .toString())
        .contains("digest:admin");
    await()
        .untilAsserted(
            () ->
                assertThat(EVENTS)
                    .anyMatch(
                        event ->
                            event.operation().equals("CloseSession")
                                && event.identities().contains(Identity.SUPER)
                                && id.equals("0x" + Long.toHexString(event.session()))));
  }

  @Test
  void sessionTokenOutlivesClosing() {
    assertThat(patchSettings("{\"closed\":false}").text()).contains("\"closed\":false");
    JsonNode session = web.http().post("/sessions", "{}").json();
    RawHttpClient owner = web.http().with("Quorate-Session", session.path("token").asString());
    String url = "/sessions/" + session.path("id").asString();

    patchSettings("{\"closed\":true}");
    assertThat(patchSettings("{\"enforceQuota\":false}").text()).contains("\"closed\":true");

    assertThat(operator().get("/cluster/settings?view=all").text()).contains("\"closed\":true");
    assertThat(owner.get("/znodes").status()).isEqualTo(401);
    assertThat(owner.put(url, "").status()).isEqualTo(204);
    assertThat(owner.delete(url).status()).isEqualTo(204);
  }

  @Test
  void pingsDoNotKeepSessionWithoutGrant() throws IOException {
    try (var client = new RawClient(zooKeeper.port())) {
      long id = Objects.requireNonNull(client.handshake(0, 4_000, 0, new byte[16])).sessionId();

      web.member.skip(Duration.ofSeconds(4));
      client.request(-2, OpCode.PING, new byte[0]);

      await().until(() -> state().session(id).isEmpty());
    }
  }

  @Test
  void adminCommandsRevealNoConfiguration() throws IOException {
    for (String word : List.of("conf", "cons", "crst", "dirs", "dump", "srst", "wchc", "wchp")) {
      assertThat(fourLetterWord(word)).contains("the cluster is closed");
    }
    assertThat(fourLetterWord("envi")).contains("zookeeper.version").hasLineCount(2);
    assertThat(fourLetterWord("stat")).contains("Mode:").doesNotContain("127.0.0.1");
    assertThat(fourLetterWord("ruok")).isEqualTo("imok");
    assertThat(web.http().get("/commands/conf").status()).isEqualTo(401);
    assertThat(web.http().get("/commands/ruok").status()).isEqualTo(200);
  }

  @Test
  void webSocketIsDeniedUntilItAuthenticates() throws InterruptedException {
    String subscribe = "{'op':'subscribe','id':'a','path':'/alpha'}";
    try (var socket = new FrameClient(web.port, "/watch")) {
      assertThat(socket.send(subscribe).await("error").toString()).contains("NOAUTH");
      assertThat(socket.send("{'op':'take','id':'b','path':'/omega'}").await("error").toString())
          .contains("NOAUTH");

      socket.send("{'op':'authenticate','authorization':'Basic YWRtaW46c2VjcmV0'}");

      socket.send(subscribe).await("subscribed");
    }
  }

  /** Checks that no response depends on whether its subject exists. Returns the undenied calls. */
  private static List<String> compareResponses(List<ApiCall> calls) throws Exception {
    var softly = new SoftAssertions();
    var served = new ArrayList<String>();
    for (ApiCall call : calls) {
      String existing = call.sender().send(ApiCall.EXISTING);
      String missing = call.sender().send(ApiCall.MISSING);
      softly
          .assertThat(missing)
          .as(call.name())
          .doesNotContain(ApiCall.EXISTING, "grpc-status=13", "SYSTEMERROR");
      softly.assertThat(normalize(existing)).as(call.name()).isEqualTo(normalize(missing));
      if (!existing.matches("(?s)40[13] .*|.*permission( |%20)denied.*")) {
        served.add(call.name());
      }
    }
    softly.assertAll();
    return served;
  }

  private static String normalize(String response) {
    return response
        .replace(ApiCall.EXISTING, ApiCall.MISSING)
        .replaceAll("0x[0-9a-f]+|Content-Length=\\d+|Ms\":[\\d.]+", "");
  }

  private static void checkAudit(
      ApiCall call, AuditLog.Protocol protocol, Identity caller, SoftAssertions softly)
      throws Exception {
    createSubjects();
    EVENTS.clear();
    etcd.auditEvents.clear();
    long before = state().zxid();

    String name = call.name() + " -> " + call.sender().send(ApiCall.EXISTING);
    submit(new Command.NewTerm(0, 1)); // no effect, but earlier writes have their records now

    List<AuditLog.Event> events =
        Stream.concat(EVENTS.stream(), etcd.auditEvents.stream())
            .filter(event -> event.protocol() == protocol && event.identities().contains(ADDRESS))
            .toList();
    for (long zxid = before + 1; zxid <= state().zxid(); zxid++) {
      softly.assertThat(events).as("%s", name).extracting(AuditLog.Event::zxid).contains(zxid);
    }
    if (call.isWrite()) {
      softly
          .assertThat(events)
          .as("%s", name)
          .anyMatch(event -> event.identities().contains(caller));
    }
    for (History.Entries entries = state().history().entries(); entries.nextOffset(); ) {
      if (entries.zxid() > before) {
        softly
            .assertThat(Objects.requireNonNull(entries.value().changedBy()).identity())
            .as("%s", name)
            .isEqualTo(caller);
      }
    }
  }

  private static void createSubjects() {
    operator().delete("/znodes/alpha?recursive=true");
    operator().put("/znodes/alpha/1?parents=true", "1");
    operator().put("/rules?path=/alpha", "{\"secret\":true}");
    operator().put("/services/alpha/9", "{\"port\":1}");
    operator().post("/txn", "{\"then\":[{\"put\":\"alpha\",\"value\":\"1\"}]}");
    submit(new Command.OfKeys(new KeyCommand.Grant(EtcdCalls.LEASE, 3_600)));
  }

  /** Omits the positions in the log, which a ZooKeeper handshake advances. */
  private static List<String> describeState() {
    return Stream.concat(
            States.describe(state()).stream().skip(1).filter(line -> !line.contains("NextBatch")),
            Stream.of(web.replicator().leadership().toString()))
        .toList();
  }

  private static String fourLetterWord(String word) throws IOException {
    try (var client = new RawClient(zooKeeper.port())) {
      client.sendBytes(word.getBytes(UTF_8));
      return client.readText();
    }
  }

  private static List<ApiCall> httpCalls() {
    return new HttpCalls(web, () -> web.http().as(STRANGER), null).all();
  }

  private static void grant(String path, int permissions, Identity grantee) {
    submit(
        new Command.SetPolicy(
            ZPath.of(path),
            new Acl(List.of(new Acl.Entry(permissions, grantee.scheme(), grantee.id())))));
  }

  private static RawResponse patchSettings(String json) {
    return operator()
        .send("PATCH", "/cluster/settings?allow-wider-access=true", json.getBytes(UTF_8));
  }

  private static RawHttpClient operator() {
    return web.http().as(OPERATOR);
  }

  private static void submit(Command command) {
    web.member.coordinator().submit(Submission.of(Author.CLUSTER, command)).join();
  }

  private static State state() {
    return web.member.coordinator().state();
  }
}
