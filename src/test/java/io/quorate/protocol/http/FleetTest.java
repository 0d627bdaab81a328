package io.quorate.protocol.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.connection.LimitedHttpProtocol;
import io.quorate.protocol.http.connection.LongPoll;
import io.quorate.security.logging.RejectionLogCapture;
import io.quorate.server.overload.ClientMemory;
import io.quorate.server.overload.ClientMemoryBudget;
import io.quorate.server.overload.RequestClass;
import io.quorate.server.recipes.RecipeService;
import io.quorate.state.Command;
import io.quorate.state.Precondition;
import io.quorate.state.Submission;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.testing.Prerequisite;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import javax.net.SocketFactory;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Many clients, each with a session and an event stream, on a port that they fill. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class FleetTest {
  private static final int CLIENTS = 200;
  private static final int SERVICES = 20;
  private static final String WAIT_HEADERS =
      "Content-Type: application/json\r\nPrefer: wait=60\r\n";

  WebServer server;
  private final List<Connection> connections = new ArrayList<>();

  @BeforeAll
  void start() {
    server = startServer("--server.tomcat.max-connections=" + 2 * CLIENTS);
    server.member.pauseClock();
  }

  WebServer startServer(String option) {
    return WebServer.start(WebServer.SETTINGS, option);
  }

  SocketFactory clientSockets() {
    return SocketFactory.getDefault();
  }

  String clientName() {
    return "127.0.0.1";
  }

  RawHttpClient operator() {
    return server.http();
  }

  /** Creates a znode on which the clients have at least these permissions. */
  void grant(String path, String... permissions) {
    operator().put("/znodes" + path, "");
  }

  void assertRejected(Connection excess) throws IOException {
    RawResponse rejected = excess.call("POST /sessions", "", "");
    assertThat(rejected.status()).isEqualTo(503);
    assertThat(rejected.code()).isEqualTo("THROTTLEDOP");
    assertThat(rejected.header("Retry-After")).isEqualTo("1");
  }

  @AfterAll
  void stop() {
    server.close();
  }

  @AfterEach
  void disconnect() throws IOException {
    for (Connection connection : connections) {
      connection.socket.close();
    }
    connections.clear();
    await().until(() -> server.member.watches().count() == 0);
    await().until(() -> port().getConnectionCount() == 1); // the acceptor counts ahead
    await().until(() -> port().requestCount() == 0);
  }

  @Test
  @Tag("campaign")
  void admittedClientsKeepTheirSessionsAndExcessClientsAreRejected() throws IOException {
    Prerequisite.LINUX.assume(); // elsewhere, only 127.0.0.1 is configured
    grant("/services", "create", "read");
    probeLiveness();
    await().until(() -> port().getConnectionCount() == 1);
    var fleet = new ArrayList<Client>();
    for (int i = 0; i < CLIENTS; i++) {
      fleet.add(new Client(i));
    }
    await().until(() -> port().requestCount() == 0); // streams hold no request
    assertThat(server.member.coordinator().overload().existsLocally()).isFalse();

    for (int i = 0; i < CLIENTS; i++) {
      assertRejected(new Connection("127.0.2." + (1 + i)));
    }
    assertThat(server.member.coordinator().overload().existsLocally()).isTrue();

    probeLiveness();

    server.bean(WebServer.RecordingRequestTimer.class).recorded.clear();
    List<Client> survivors = fleet.subList(0, CLIENTS / 2);
    for (int round = 0; round < 3; round++) {
      server.member.elapse(Duration.ofSeconds(5));
      for (Client client : survivors) {
        assertThat(client.heartbeat()).isEqualTo(204);
      }
    }
    await()
        .untilAsserted(
            () ->
                assertThat(server.bean(WebServer.RecordingRequestTimer.class).recorded)
                    .as("heartbeats that bypassed the dispatcher")
                    .filteredOn("PUT 204"::equals)
                    .hasSize(3 * survivors.size()));
    for (Client client : survivors) {
      for (int i = 0; i < CLIENTS / SERVICES / 2; i++) {
        client.stream.readUntil("event: deleted");
      }
    }
    await().until(() -> server.member.coordinator().state().sessions().size() == CLIENTS / 2);
  }

  @Test
  void longPollsWaitWithoutRequestBuffers() throws IOException {
    List<Connection> polls = openPolls("/znodes/polled", 150);
    await().until(() -> port().requestCount() <= 64);

    operator().put("/znodes/polled/child", ""); // wakes the polls in vain
    operator().put("/znodes/polled", "new");

    for (Connection poll : polls) {
      RawResponse changed = poll.receive();
      assertThat(changed.text()).isEqualTo("new");
      assertThat(changed.header("Preference-Applied")).isEqualTo("wait=60");
      assertThat(poll.call("GET /znodes/polled", "", "").text()).isEqualTo("new");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"/znodes/busy?view=children", "/locks/busy", "/rules"})
  void parkedPollEndsAtItsDeadlineOrWhenItsClientDisconnects(String target) throws IOException {
    openPolls("/znodes/busy", 64);
    String etag = new RawHttpClient(server.port, clientSockets()).get(target).header("ETag");
    String headers = "If-None-Match: " + etag + "\r\nPrefer: wait=";
    var poll = new Connection("127.0.0.1");

    long startNanos = System.nanoTime();
    assertThat(poll.call("GET " + target, headers + "1\r\n", "").status()).isEqualTo(304);
    assertThat(System.nanoTime() - startNanos).isGreaterThanOrEqualTo(1_000_000_000L);

    awaitPolls(64);
    poll.send("GET " + target, headers + "60\r\n", "");
    awaitPolls(65);
    await().until(() -> port().requestCount() == 64);
    poll.socket.close();
    awaitPolls(64);
    operator().put("/znodes/busy", "new");
  }

  @Test
  void pollThatFollowsAResumedOneWaitsForItsChange() throws IOException {
    openPolls("/znodes/idle", 64);
    grant("/followed", "read");
    String etag = operator().put("/znodes/followed", "").header("ETag");
    var poll = new Connection("127.0.0.1");

    for (int i = 0; i < 30; i++) {
      // The next request arrives while this one is parked or resumed, which is a socket event.
      poll.send("GET /znodes/followed", "If-None-Match: " + etag + "\r\nPrefer: wait=60\r\n", "");
      await()
          .pollInterval(Duration.ofMillis(1))
          .until(() -> server.bean(LongPoll.class).waitingCount() == 65);
      poll.send("GET /znodes/idle", "X: " + "x".repeat(100 * i) + "\r\n", "");
      etag = operator().put("/znodes/followed", "v" + i).header("ETag");

      assertThat(poll.receive().text()).isEqualTo("v" + i);
      assertThat(poll.receive().text()).isEqualTo("old");
    }
    operator().put("/znodes/idle", "new");
  }

  @Test
  void readOfFutureZxidLeavesMemoryForOtherRequests() throws IOException {
    Connection watch = openWatch("/future-config");
    grant("/future", "read");
    ClientMemory memory = server.bean(ClientMemoryBudget.class).memory();
    long othersBytes = memory.freeBufferBytes(RequestClass.WAITING, false) + (1 << 20);
    var reader = new Connection("127.0.0.1");
    String read = "GET /znodes/future?consistency=session";

    memory.addRequestOverhead(othersBytes);
    try {
      assertThat(reader.call(read, "Quorate-Min-Zxid: 0x1\r\n", "").status()).isEqualTo(200);
      assertThat(reader.call(read, "Quorate-Min-Zxid: 0x7fffffffffffffff\r\n", "").status())
          .isEqualTo(503);
      assertGetsEvent(watch, "/future-config");
    } finally {
      memory.addRequestOverhead(-othersBytes);
    }
  }

  @Test
  void workersWaitWithoutRequestBuffers() throws IOException {
    grant("/jobs", "read", "write", "create", "delete");
    List<Connection> workers = openWaits("POST /queues/jobs?take=1", "", 100);

    for (int i = 0; i < workers.size(); i++) {
      operator().post("/queues/jobs", "job" + i);
    }

    var items = new HashSet<String>();
    for (Connection worker : workers) {
      RawResponse item = worker.receive();
      assertThat(item.header("Preference-Applied")).isEqualTo("wait=60");
      assertThat(items.add(item.text())).isTrue();
      assertThat(worker.call("GET /queues/jobs", "", "").status()).isEqualTo(200);
    }
  }

  @Test
  void waitsAreShortenedAndLeaveAConnectionForTheProducerAtTheirAddress() throws IOException {
    grant("/crowded", "read", "write", "create", "delete");
    String take = "POST /queues/crowded?take=1";
    String poll = "GET /znodes/crowded/absent";
    String pollHeaders = WAIT_HEADERS + "If-None-Match: \"0x0\"\r\n";
    int addressShare = 2 * CLIENTS * 2 / 3;
    Connection watch = openWatch("/crowded-config");
    int workers = openWaits(take, "", addressShare - 40).size();
    openIdleConnectionsUpTo(addressShare - 12);

    var worker = new Connection("127.0.0.1");
    worker.send(take, WAIT_HEADERS, "");
    var poller = new Connection("127.0.0.1");
    poller.send(poll, pollHeaders, "");
    var producer = new Connection("127.0.0.1");
    grant("/uncrowded", "read", "write", "create", "delete");
    operator().post("/queues/uncrowded/jobs", "ready");
    assertThat(producer.call("POST /queues/uncrowded/jobs?take=1", WAIT_HEADERS, "").text())
        .isEqualTo("ready");
    RawResponse held =
        producer.call("POST /locks/uncrowded/lock", WAIT_HEADERS, "{\"ttl\":\"30s\"}");
    var waiter = new Connection("127.0.0.1");
    RawResponse queued =
        waiter.call("POST /locks/uncrowded/lock", WAIT_HEADERS, "{\"ttl\":\"30s\"}");
    assertShortened(queued, 202);
    assertShortened(worker.receive(), 204);
    assertShortened(poller.receive(), 304);
    closeSession(producer, held, 201);
    closeSession(producer, queued, 202);
    await().until(() -> port().getConnectionCount() - 1 == addressShare - 11);

    openIdleConnectionsUpTo(addressShare - 2);
    assertThat(new Connection("127.0.0.1").call(take, WAIT_HEADERS, "").status()).isEqualTo(503);
    assertShortened(new Connection("127.0.0.1").call(poll, pollHeaders, ""), 304);
    await().until(() -> port().getConnectionCount() - 1 == addressShare - 2);
    assertGetsEvent(watch, "/crowded-config");
    var lateProducer = new Connection("127.0.0.1");
    for (int i = 0; i < workers; i++) {
      assertThat(lateProducer.call("POST /queues/crowded", "", "job").status()).isEqualTo(201);
    }
    await().until(() -> server.bean(RecipeService.class).waitingCount() == 0);
  }

  @Test
  @Tag("campaign")
  void addressAtItsShareKeepsProbesHeartbeatsAndEvents() throws IOException {
    Connection watch = openWatch("/balanced");
    var first = new Connection("127.0.0.1");
    JsonNode session = first.call("POST /sessions", WAIT_HEADERS, "{}").json();
    String target = " /sessions/" + session.path("id").asString();
    String token = "Quorate-Session: " + session.path("token").asString() + "\r\n";
    await().until(() -> port().getConnectionCount() == 3);
    openIdleConnectionsUpTo(2 * CLIENTS * 2 / 3);

    try (var log = new RejectionLogCapture()) {
      assertThat(new Connection("127.0.0.1").call("GET /watch?path=/actuator/a", "", "").status())
          .isEqualTo(503);
      assertThat(log.lines()).anyMatch(line -> line.contains("its share of the connection limit"));
    }
    RawResponse heartbeat = new Connection("127.0.0.1").call("PUT" + target, token, "");
    assertThat(heartbeat.status()).isEqualTo(204);
    assertThat(heartbeat.header("Connection")).isEqualTo("close");
    assertThat(new Connection("127.0.0.1").call("GET /actuator/health/liveness", "", "").status())
        .isEqualTo(200);
    assertGetsEvent(watch, "/balanced");
    assertThat(new Connection("127.0.0.1").tcp.getInputStream().read()).as("idle").isNegative();
    first.call("DELETE" + target, token, "");
  }

  @ParameterizedTest
  @ValueSource(strings = {"WATCHES", "REQUESTS"})
  void watchGetsEventsWhileItsClientIsAtItsShare(ClientMemory.Kind kind) throws IOException {
    Connection watch = openWatch("/share-" + kind);

    try (var fleet = server.bean(ClientMemoryBudget.class).open(clientName(), kind)) {
      while (fleet.tryReserve(1_000)) {}

      assertThat(
              new Connection("127.0.0.1")
                  .call(
                      kind == ClientMemory.Kind.WATCHES
                          ? "GET /watch?path=/share-" + kind
                          : "GET /znodes/share-" + kind,
                      "",
                      "")
                  .status())
          .isEqualTo(429);
      assertGetsEvent(watch, "/share-" + kind);
    }
  }

  @Test
  void probeOnANewConnectionUsesTheReserveOfRequests() throws IOException {
    Connection watch = openWatch("/probed");
    ClientMemory memory = server.bean(ClientMemoryBudget.class).memory();
    long othersBytes = memory.freeBufferBytes(RequestClass.ORDINARY, true);

    memory.addRequestOverhead(othersBytes);
    try {
      var probe = new Connection("127.0.0.1");
      if (probe.socket instanceof SSLSocket tls) {
        tls.startHandshake();
      }
      assertThat(new Connection("127.0.0.1").call("GET /identity", "", "").status()).isEqualTo(503);
      assertThat(probe.call("GET /actuator/health/liveness", "", "").status()).isEqualTo(200);
      assertGetsEvent(watch, "/probed");
    } finally {
      memory.addRequestOverhead(-othersBytes);
    }
  }

  @Test
  @Tag("campaign")
  void stalledStreamsAreClosedBeforeAWaitingOneEnds() throws IOException {
    Connection watch = openWatch("/waiting");
    openWatch("/unread");
    var webSocket = new Connection("127.0.0.1");
    String upgrade =
        "Upgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\n"
            + "Sec-WebSocket-Key: MDEyMzQ1Njc4OWFiY2RlZg==\r\n";
    webSocket.send("GET /watch?include=data&path=/unread", upgrade, "");
    webSocket.readUntil("subscribed");
    for (int i = 0; i < 20; i++) { // more than the socket buffers hold
      write("/unread", 500_000);
    }
    ClientMemory memory = server.bean(ClientMemoryBudget.class).memory();
    await()
        .pollDelay(Duration.ofSeconds(3))
        .until(() -> memory.usedBytes(ClientMemory.Kind.EVENTS) > 0);

    long endedBefore = memory.endedStreamCount();
    memory.add(ClientMemory.Kind.RESPONSES, memory.heapBytes());
    try {
      write("/waiting", 100_000);

      watch.readUntil("event: lagging");
      assertThat(memory.usedBytes(ClientMemory.Kind.EVENTS)).isZero();
      assertThat(memory.endedStreamCount() - endedBefore).isGreaterThanOrEqualTo(3);
    } finally {
      memory.add(ClientMemory.Kind.RESPONSES, -memory.heapBytes());
    }
  }

  private Connection openWatch(String path) throws IOException {
    grant(path, "read");
    operator().put("/znodes" + path, "x".repeat(100_000));
    var watch = new Connection("127.0.0.1");
    watch.send("GET /watch?include=data&initial=snapshot&path=" + path, "", "");
    watch.readUntil("event: bookmark");
    await().until(() -> port().requestCount() == 0);
    return watch;
  }

  /** The event is large enough to be charged. */
  private void assertGetsEvent(Connection watch, String path) throws IOException {
    write(path, 100_000);
    assertThat(watch.readUntil("event: changed")).doesNotContain("lagging");
  }

  /** Bypasses the port and its limits. */
  private void write(String path, int bytes) {
    var put =
        new Command.Put(
            ZPath.of(path),
            Bytes.utf8("x".repeat(bytes)),
            null,
            Precondition.NONE,
            Acl.OPEN,
            Lifetime.PERSISTENT,
            Command.Parents.REQUIRED);
    server.member.coordinator().submit(Submission.of(Submission.Author.CLUSTER, put)).join();
  }

  private void openIdleConnectionsUpTo(int total) throws IOException {
    for (long open = port().getConnectionCount() - 1; open < total; open++) {
      new Connection("127.0.0.1").call("GET /identity", "", "");
    }
  }

  private static void assertShortened(RawResponse response, int status) {
    assertThat(response.status()).isEqualTo(status);
    assertThat(response.header("Preference-Applied")).isEqualTo("wait=2");
    assertThat(response.header("Connection")).isEqualTo("close");
  }

  @Test
  void parkedWorkerThatHasDisconnectedTakesNoItem() throws IOException {
    grant("/spared", "read", "write", "create", "delete");
    for (Connection worker : openWaits("POST /queues/spared?take=1", "", 70)) {
      worker.socket.close();
    }

    operator().post("/queues/spared", "job");

    await().until(() -> server.bean(RecipeService.class).waitingCount() == 0);
    assertThat(operator().post("/queues/spared?take=1", "").text()).isEqualTo("job");
  }

  /** Some of the requests wait on their threads, and the others are parked. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {"locks | {\"ttl\":\"10m\"}", "barriers | {\"ttl\":\"10m\",\"parties\":99}"})
  void disconnectedWaitersLoseTheSessionsThatTheyOpened(String recipe, String body)
      throws IOException {
    grant("/left-" + recipe, "read", "write", "create", "delete");
    String enter = "POST /" + recipe + "/left-" + recipe;
    var first = new Connection("127.0.0.1");
    RawResponse entered = first.call(enter, "", body);
    int sessions = server.member.coordinator().state().sessions().size();

    for (Connection waiter : openWaits(enter, body, 70)) {
      waiter.socket.close();
    }

    await().until(() -> server.bean(RecipeService.class).waitingCount() == 0);
    await().until(() -> server.member.coordinator().state().sessions().size() == sessions);
    closeSession(first, entered, entered.status());
  }

  @Test
  void halfClosedWaitersGetTheirResponsesAndKeepTheirSessions() throws IOException {
    grant("/halved", "read", "write", "create", "delete");
    String body = "{\"ttl\":\"60ms\"}";
    var holder = new Connection("127.0.0.1");
    RawResponse held = holder.call("POST /locks/halved", "", body);
    List<Connection> waiters = openWaits("POST /locks/halved", body, 70);

    for (int i = 0; i < waiters.size(); i++) {
      (i % 2 == 0 ? waiters.get(i).tcp : waiters.get(i).socket).shutdownOutput();
    }

    await().until(() -> server.bean(RecipeService.class).waitingCount() == 0);
    for (Connection waiter : waiters) {
      RawResponse queued = waiter.receive();
      closeSession(holder, queued, 202);
    }
    closeSession(holder, held, 201);
  }

  @Test
  void partiesWaitWithoutRequestBuffers() throws IOException {
    grant("/start", "read", "write", "create", "delete");
    String party = "{\"parties\":81,\"ttl\":\"30s\"}";
    List<Connection> parties = openWaits("POST /barriers/start", party, 80);

    parties.add(new Connection("127.0.0.1"));
    parties.getLast().send("POST /barriers/start", WAIT_HEADERS, party);

    for (Connection passed : parties) {
      closeSession(passed, passed.receive(), 201);
    }
  }

  @Test
  void lockPassesThroughParkedWaiters() throws Exception {
    grant("/mutex", "read", "write", "create", "delete");
    String body = "{\"ttl\":\"30s\"}";
    var holder = new Connection("127.0.0.1");
    RawResponse held = holder.call("POST /locks/mutex", WAIT_HEADERS, body);
    List<Connection> waiters = openWaits("POST /locks/mutex", body, 80);

    closeSession(holder, held, 201);

    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var results = new ArrayList<Future<String>>();
      for (Connection waiter : waiters) {
        results.add(
            threads.submit(
                () -> closeSession(waiter, waiter.receive(), 201).path("fence").asString()));
      }
      var fencingTokens = new HashSet<String>();
      for (Future<String> result : results) {
        assertThat(fencingTokens.add(result.get())).isTrue();
      }
    }
  }

  private static JsonNode closeSession(Connection connection, RawResponse granted, int status)
      throws IOException {
    assertThat(granted.status()).as(granted.text()).isEqualTo(status);
    JsonNode session = granted.json().path("session");
    String token = "Quorate-Session: " + session.path("token").asString() + "\r\n";
    assertThat(
            connection
                .call("DELETE /sessions/" + session.path("id").asString(), token, "")
                .status())
        .isEqualTo(204);
    return granted.json();
  }

  private List<Connection> openWaits(String line, String body, int count) throws IOException {
    var waits = new ArrayList<Connection>();
    for (int i = 0; i < count; i++) {
      waits.add(new Connection("127.0.0.1"));
      waits.getLast().send(line, WAIT_HEADERS, body);
    }
    await().until(() -> server.bean(RecipeService.class).waitingCount() == count);
    await().until(() -> port().requestCount() <= 64);
    return waits;
  }

  @ParameterizedTest
  @CsvSource({"6000, 64", "6200, 65"})
  void pollIsParkedOnlyIfItsHeadersFit(int paddingBytes, int requestsInFlight) throws IOException {
    openPolls("/znodes/padded", 64);
    String etag =
        new RawHttpClient(server.port, clientSockets()).get("/znodes/padded").header("ETag");
    var poll = new Connection("127.0.0.1");

    poll.send(
        "GET /znodes/padded",
        "If-None-Match: %s\r\nPrefer: wait=60\r\nX: %s\r\n"
            .formatted(etag, "x".repeat(paddingBytes)),
        "");

    awaitPolls(65);
    await().until(() -> port().requestCount() == requestsInFlight);
    operator().put("/znodes/padded", "new");
    assertThat(poll.receive().text()).isEqualTo("new");
  }

  @Test
  void parkedRequestsGetAResponseAtShutdown() throws IOException {
    grant("/drained", "read", "write", "create", "delete");
    List<Connection> workers = openWaits("POST /queues/drained?take=1", "", 70);
    List<Connection> polls = openPolls("/znodes/last", 100);
    try {
      stop();

      for (Connection worker : workers) {
        assertThat(RawResponse.read(worker.in, true).status()).isEqualTo(204);
      }

      for (Connection poll : polls) {
        assertThat(RawResponse.read(poll.in, true).status()).isEqualTo(304);
      }
    } finally {
      start();
    }
  }

  private void probeLiveness() throws IOException {
    var probe = new Connection("127.0.3.1");
    assertThat(probe.call("GET /actuator/health/liveness", "", "").status()).isEqualTo(200);
    probe.socket.close();
  }

  List<Connection> openPolls(String target, int count) throws IOException {
    grant(target.substring("/znodes".length()), "read");
    String etag = operator().put(target, "old").header("ETag");
    var polls = new ArrayList<Connection>();
    for (int i = 0; i < count; i++) {
      polls.add(new Connection("127.0.0.1"));
      polls
          .getLast()
          .send("GET " + target, "If-None-Match: " + etag + "\r\nPrefer: wait=60\r\n", "");
    }
    awaitPolls(count);
    return polls;
  }

  private void awaitPolls(int count) {
    await().until(() -> server.bean(LongPoll.class).waitingCount() == count);
  }

  @Test
  void connectionServesRequestsAfterItsStreamHasEnded() throws IOException {
    grant("/ended", "read");
    var connection = new Connection("127.0.0.1");

    for (int i = 0; i < 2; i++) {
      connection.send("GET /watch?path=/ended&duration=0s", "", "");
      assertThat(RawResponse.read(connection.in, false).text()).contains("bookmark");
      assertThat(RawResponse.readLine(connection.in)).as("end of the last chunk").isEmpty();
    }

    assertThat(connection.call("GET /znodes/ended", "", "").status()).isEqualTo(200);
  }

  @Test
  @Tag("campaign")
  void streamContinuesAfterItsClientStopsSending() throws IOException {
    grant("/lamp", "read");
    var connection = new Connection("127.0.0.1");
    // Tomcat drops a request that arrives together with the TLS handshake and the end of input.
    connection.call("GET /znodes/lamp", "", "");
    connection.send("GET /watch?path=/lamp", "", "");
    connection.tcp.shutdownOutput();
    connection.readUntil("event: bookmark");

    operator().put("/znodes/lamp", "on");

    connection.readUntil("event: changed");
  }

  @Test
  void streamThatWaitsForMemoryEndsWhenItsClientDisconnects() throws IOException {
    grant("/stalled", "read");
    operator().put("/znodes/stalled", "x".repeat(100_000));
    ClientMemory memory = server.bean(ClientMemoryBudget.class).memory();
    long othersBytes = memory.payloadLimitBytes() * 12 / 10;
    var connection = new Connection("127.0.0.1");

    memory.add(ClientMemory.Kind.RESPONSES, othersBytes);
    try {
      connection.send("GET /watch?path=/stalled&initial=snapshot", "", "");
      connection.readUntil("\n\n");
      connection.socket.close();

      await().until(() -> memory.usedBytes(ClientMemory.Kind.WATCHES) == 0);
    } finally {
      memory.add(ClientMemory.Kind.RESPONSES, -othersBytes);
    }
  }

  @Test
  @Tag("campaign")
  void stalledUploadIsClosedWhenOtherRequestsNeedItsBuffers() throws IOException {
    Connection watch = openWatch("/upload-config");
    grant("/uploaded", "read", "write");
    ClientMemory memory = server.bean(ClientMemoryBudget.class).memory();
    var idle = new Connection("127.0.0.1");
    idle.call("GET /znodes/uploaded", "", "");
    var upload = new Connection("127.0.0.1");
    String head = "PUT /znodes/uploaded HTTP/1.1\r\nHost: localhost\r\nContent-Length: 2\r\n";
    upload
        .socket
        .getOutputStream()
        .write((head + "Expect: 100-continue\r\n\r\n").getBytes(US_ASCII));
    upload.readUntil("\r\n\r\n");

    memory.addRequestOverhead(memory.heapBytes());
    try {
      await()
          .until(
              () -> {
                var rejected = new Connection("127.0.0.1");
                assertThat(rejected.call("GET /znodes/uploaded", "", "").status()).isEqualTo(503);
                return port().requestCount() == 0;
              });
      write("/upload-config", 1); // small events need no memory
      watch.readUntil("event: changed");
    } finally {
      memory.addRequestOverhead(-memory.heapBytes());
    }

    assertThat(upload.tcp.getInputStream().read())
        .as("a timeout would send a response")
        .isEqualTo(-1);
    assertThat(idle.call("GET /znodes/uploaded", "", "").status()).isEqualTo(200);
  }

  @Test
  void incompleteHeadersAreChargedUntilTheConnectionCloses() throws IOException {
    var connection = new Connection("127.0.0.1");

    connection.socket.getOutputStream().write("GET / HTTP/1.1\r\nX: ".getBytes(US_ASCII));

    await().until(() -> port().requestCount() == 1);
  }

  @Test
  void slowHeadersGiveWayToRequestsAndEvents() throws IOException {
    Connection watch = openWatch("/slow-headers");
    var slow = new Connection("127.0.0.1");
    slow.socket.getOutputStream().write("GET / HTTP/1.1\r\nX: ".getBytes(US_ASCII));
    await().until(() -> port().requestCount() == 1);
    ClientMemory memory = server.bean(ClientMemoryBudget.class).memory();
    long othersBytes = memory.freeBufferBytes(RequestClass.ORDINARY, false);

    memory.addRequestOverhead(othersBytes);
    try {
      assertGetsEvent(watch, "/slow-headers");
      await()
          .until(() -> new Connection("127.0.0.1").call("GET /identity", "", "").status() == 200);
      await().until(() -> port().requestCount() == 0);
    } finally {
      memory.addRequestOverhead(-othersBytes);
    }
  }

  private LimitedHttpProtocol port() {
    return (LimitedHttpProtocol) server.tomcat().getConnector().getProtocolHandler();
  }

  private final class Client {
    final Connection requests;
    final Connection stream;
    final String id;
    final String tokenHeader;

    Client(int n) throws IOException {
      String service = "/services/s" + n % SERVICES;
      requests = new Connection("127.0.1." + (1 + n));
      var session =
          requests
              .call("POST /sessions", "Content-Type: application/json\r\n", "{\"timeout\":\"10s\"}")
              .json();
      id = session.path("id").asString();
      tokenHeader = "Quorate-Session: " + session.path("token").asString() + "\r\n";
      String put = "PUT /znodes" + service + "/i" + n + "?parents=true&mode=ephemeral";
      assertThat(requests.call(put, tokenHeader, "10.0.0.1:80").status()).isEqualTo(201);
      stream = new Connection("127.0.3." + (1 + n));
      stream.send("GET /watch?depth=1&initial=snapshot&path=" + service, "", "");
      stream.readUntil("event: bookmark");
    }

    int heartbeat() throws IOException {
      return requests.call("PUT /sessions/" + id, tokenHeader, "").status();
    }
  }

  final class Connection {
    final Socket tcp;

    /** The TLS layer over {@link #tcp}, if there is one. */
    final Socket socket;

    final InputStream in;

    Connection(String from) throws IOException {
      tcp =
          new Socket(
              InetAddress.getByName("127.0.0.1"), server.port, InetAddress.getByName(from), 0);
      tcp.setTcpNoDelay(true);
      socket =
          clientSockets() instanceof SSLSocketFactory tls
              ? tls.createSocket(tcp, "127.0.0.1", server.port, true)
              : tcp;
      socket.setSoTimeout(90_000);
      in = new BufferedInputStream(socket.getInputStream());
      connections.add(this);
    }

    void send(String line, String headers, String body) throws IOException {
      String request =
          "%s HTTP/1.1\r\nHost: localhost\r\n%sContent-Length: %d\r\n\r\n%s"
              .formatted(line, headers, body.length(), body);
      socket.getOutputStream().write(request.getBytes(US_ASCII));
    }

    RawResponse call(String line, String headers, String body) throws IOException {
      send(line, headers, body);
      return receive();
    }

    RawResponse receive() throws IOException {
      RawResponse head = RawResponse.read(in, true);
      int length = head.has("Content-Length") ? Integer.parseInt(head.header("Content-Length")) : 0;
      return new RawResponse(head.status(), head.headers(), in.readNBytes(length));
    }

    String readUntil(String text) throws IOException {
      var received = new StringBuilder();
      while (received.indexOf(text, received.length() - text.length()) < 0) {
        int next = in.read();
        assertThat(next).as("after %s", received).isNotNegative();
        received.append((char) next);
      }
      return received.toString();
    }
  }
}
