package io.quorate.protocol.zookeeper;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.apache.zookeeper.ZooDefs.Ids.OPEN_ACL_UNSAFE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.protocol.zookeeper.RawClient.Body;
import io.quorate.protocol.zookeeper.RawClient.ConnectResponse;
import io.quorate.protocol.zookeeper.RawClient.Frame;
import io.quorate.protocol.zookeeper.jute.OpCode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryNTimes;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.Watcher.Event.EventType;
import org.apache.zookeeper.ZooKeeper;
import org.jspecify.annotations.NullUnmarked;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the sessions, reads and watches of ZooKeeper clients that move between members. All tests
 * share one cluster of three processes, which takes seconds to start.
 */
@NullUnmarked // an unexpected rejection returns null, which fails the test
class ThreeMembersIT {
  private static final byte[] NO_SECRET = new byte[16];
  private static final byte[] OPEN_ACL =
      new Body().int32(1).int32(31).string("world").string("anyone").bytes();
  private static final int EPHEMERAL = 1;
  private static final int SEQUENTIAL = 2;

  private static MemberProcessCluster cluster;

  @BeforeAll
  static void start(@TempDir Path dir) throws Exception {
    cluster = MemberProcessCluster.start(dir);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  // Frame-level tests

  /** A session that moves between members and tracks the highest zxid that it has seen. */
  private static final class MovingSession {
    long zxid;
    long id;
    byte[] secret = NO_SECRET;

    /** Attaches the session to a member. Returns null if the member rejects the connection. */
    RawClient connectTo(int member) throws IOException {
      RawClient client = new RawClient(cluster.port(member));
      ConnectResponse response = client.handshake(zxid, 10_000, id, secret);
      if (response == null) {
        client.close();
        return null;
      }
      assertThat(response.sessionId()).isNotZero();
      assertThat(id == 0 || id == response.sessionId()).isTrue();
      id = response.sessionId();
      secret = response.secret();
      return client;
    }

    Frame roundTrip(RawClient client, int op, byte[] body) throws IOException {
      client.request(1, op, body);
      Frame frame = client.readFrame();
      assertThat(frame.zxid()).as("zxids never go backwards").isGreaterThanOrEqualTo(zxid);
      zxid = frame.zxid();
      return frame;
    }
  }

  private static byte[] createRequest(String path, int flags) {
    return new Body().string(path).buffer(new byte[0]).raw(OPEN_ACL).int32(flags).bytes();
  }

  private static byte[] readRequest(String path) {
    return new Body().string(path).bool(false).bytes();
  }

  /** The readiness probes of ZooKeeper Helm charts compare the exact text. */
  @Test
  void mntrReportsServerStateLikeZooKeeper() throws Exception {
    var states = new ArrayList<String>();
    for (int member = 0; member < MemberProcessCluster.COUNT; member++) {
      try (var client = new RawClient(cluster.port(member))) {
        client.sendBytes("mntr".getBytes(UTF_8));
        states.addAll(
            client
                .readText()
                .lines()
                .filter(line -> line.matches("zk_(server_state|peer_state|quorum_size)\\t.*"))
                .map(line -> line.replaceFirst(".*\\t", ""))
                .toList());
      }
    }

    assertThat(String.join(",", states).split("(?<=3),"))
        .containsExactlyInAnyOrder(
            "leader,leading - broadcast,3",
            "follower,following - broadcast,3",
            "follower,following - broadcast,3");
  }

  @Test
  void movedSessionKeepsEphemeralsAndClosesOldConnection() throws Exception {
    var session = new MovingSession();
    RawClient last = session.connectTo(0);
    assertThat(session.roundTrip(last, OpCode.CREATE, createRequest("/moving", EPHEMERAL)).error())
        .isZero();

    for (int round = 1; round <= 9; round++) {
      RawClient next = session.connectTo(round % MemberProcessCluster.COUNT);
      // As with SESSIONMOVED in ZooKeeper: the write is not applied, and the connection closes
      // without a reply.
      trySendCreate(last, createRequest("/late" + round, 0));
      assertThat(last.readFrame()).isNull();
      last.close();
      session.roundTrip(next, OpCode.SYNC, new Body().string("/").bytes());
      assertThat(session.roundTrip(next, OpCode.EXISTS, readRequest("/late" + round)).error())
          .isEqualTo(-101);
      Frame ephemeral = session.roundTrip(next, OpCode.EXISTS, readRequest("/moving"));
      assertThat(ephemeral.error()).isZero();
      assertThat(ephemeral.body().getLong(44)).as("ephemeralOwner").isEqualTo(session.id);
      last = next;
    }
    assertThat(session.roundTrip(last, OpCode.CLOSE_SESSION, new byte[0]).error()).isZero();
    assertThat(last.readFrame()).isNull();
    last.close();
    for (int member = 0; member < MemberProcessCluster.COUNT; member++) {
      var other = new MovingSession();
      try (RawClient client = other.connectTo(member)) {
        other.roundTrip(client, OpCode.SYNC, new Body().string("/").bytes());
        assertThat(other.roundTrip(client, OpCode.EXISTS, readRequest("/moving")).error())
            .isEqualTo(-101);
      }
    }
  }

  private static void trySendCreate(RawClient client, byte[] body) {
    try {
      client.request(2, OpCode.CREATE, body);
    } catch (IOException e) {
      // The member has already closed the connection.
    }
  }

  @Test
  void readAfterSyncSeesWriteAcknowledgedByAnotherMember() throws Exception {
    var writer = new MovingSession();
    var readers = new ArrayList<RawClient>();
    var sessions = new ArrayList<MovingSession>();
    try (RawClient writing = writer.connectTo(cluster.leader())) {
      writer.roundTrip(writing, OpCode.CREATE, createRequest("/synced", 0));
      writer.roundTrip(writing, OpCode.CREATE, createRequest("/mine", 0));
      for (int member = 0; member < MemberProcessCluster.COUNT; member++) {
        var session = new MovingSession();
        readers.add(session.connectTo(member));
        sessions.add(session);
      }
      for (int version = 1; version <= 100; version++) {
        byte[] data = Integer.toString(version).getBytes(UTF_8);
        writer.roundTrip(
            writing, OpCode.SET_DATA, new Body().string("/synced").buffer(data).int32(-1).bytes());
        // A write pipelined after the read must not make the read older than the sync.
        byte[] ownWrite = new Body().string("/mine").buffer(data).int32(-1).bytes();
        for (RawClient reader : readers) {
          reader.requests(
              List.of(
                  new RawClient.Request(1, OpCode.SYNC, new Body().string("/synced").bytes()),
                  new RawClient.Request(2, OpCode.GET_DATA, readRequest("/synced")),
                  new RawClient.Request(3, OpCode.SET_DATA, ownWrite)));
        }
        for (RawClient reader : readers) {
          assertThat(reader.readFrame().xid()).isEqualTo(1);
          Frame read = reader.readFrame();
          byte[] seen = new byte[read.body().getInt()];
          read.body().get(seen);
          assertThat(new String(seen, UTF_8)).isEqualTo(Integer.toString(version));
          assertThat(reader.readFrame().error()).isZero();
        }
      }
    } finally {
      for (RawClient reader : readers) {
        reader.close();
      }
    }
  }

  @Test
  void setWatchesOnAnotherMemberDeliversMissedEvents() throws Exception {
    var watcher = new MovingSession();
    var writer = new MovingSession();
    RawClient before = watcher.connectTo(0);
    watcher.roundTrip(before, OpCode.CREATE, createRequest("/moved", 0));
    for (String name : List.of("same", "set", "gone", "parent", "lonely")) {
      watcher.roundTrip(before, OpCode.CREATE, createRequest("/moved/" + name, 0));
    }
    long since = watcher.zxid;
    before.close();
    try (RawClient writing = writer.connectTo(1)) {
      byte[] data = new byte[1];
      writer.roundTrip(
          writing, OpCode.SET_DATA, new Body().string("/moved/set").buffer(data).int32(-1).bytes());
      writer.roundTrip(writing, OpCode.DELETE, new Body().string("/moved/gone").int32(-1).bytes());
      writer.roundTrip(writing, OpCode.CREATE, createRequest("/moved/new", 0));
      writer.roundTrip(writing, OpCode.CREATE, createRequest("/moved/parent/child", 0));
      watcher.zxid = writer.zxid; // makes the next member catch up first

      try (RawClient after = watcher.connectTo(2)) {
        after.requests(
            List.of(
                new RawClient.Request(
                    1,
                    OpCode.SET_WATCHES,
                    new Body()
                        .int64(since)
                        .strings(List.of("/moved/same", "/moved/set", "/moved/gone"))
                        .strings(List.of())
                        .strings(List.of())
                        .bytes()),
                new RawClient.Request(
                    2,
                    OpCode.SET_WATCHES,
                    new Body()
                        .int64(since)
                        .strings(List.of())
                        .strings(List.of("/moved/new", "/moved/later"))
                        .strings(List.of("/moved/parent", "/moved/lonely", "/moved/gone"))
                        .bytes())));

        assertThat(missedEvents(after, 1))
            .containsExactly("3 /moved/set", "2 /moved/gone"); // by mzxid, or because it is missing
        assertThat(missedEvents(after, 2))
            .containsExactly("1 /moved/new", "4 /moved/parent", "2 /moved/gone"); // by pzxid

        writer.roundTrip(
            writing,
            OpCode.SET_DATA,
            new Body().string("/moved/same").buffer(data).int32(-1).bytes());
        writer.roundTrip(writing, OpCode.CREATE, createRequest("/moved/later", 0));
        writer.roundTrip(writing, OpCode.CREATE, createRequest("/moved/lonely/child", 0));
        writer.roundTrip( // this watch has already fired
            writing,
            OpCode.SET_DATA,
            new Body().string("/moved/set").buffer(data).int32(-1).bytes());
        after.request(3, OpCode.SYNC, new Body().string("/").bytes());
        var events = new ArrayList<String>();
        Frame frame;
        for (frame = after.readFrame(); frame.xid() == -1; frame = after.readFrame()) {
          assertThat(frame.zxid()).isPositive();
          events.add(event(frame));
        }
        assertThat(frame.xid()).isEqualTo(3);
        assertThat(events).containsExactly("3 /moved/same", "1 /moved/later", "4 /moved/lonely");
      }
    }
  }

  /** Returns the events that precede the reply {@code xid}. Missed events all have zxid -1. */
  private static List<String> missedEvents(RawClient client, int xid) throws IOException {
    var events = new ArrayList<String>();
    Frame frame;
    for (frame = client.readFrame(); frame.xid() == -1; frame = client.readFrame()) {
      assertThat(frame.zxid()).isEqualTo(-1);
      events.add(event(frame));
    }
    assertThat(frame.xid()).isEqualTo(xid);
    assertThat(frame.error()).isZero();
    return events;
  }

  /** Returns the event's type and path. */
  private static String event(Frame frame) {
    int type = frame.body().getInt();
    frame.body().getInt();
    return type + " " + readString(frame);
  }

  private static String readString(Frame frame) {
    byte[] bytes = new byte[frame.body().getInt()];
    frame.body().get(bytes);
    return new String(bytes, UTF_8);
  }

  @Test
  @Tag("campaign") // must kill the leader within the last 3 s of a real session timeout
  void newLeaderResetsSessionTimeoutsAndContinuesSequenceNumbers() throws Exception {
    var session = new MovingSession(); // with a 10 s timeout
    RawClient client = session.connectTo((cluster.leader() + 1) % MemberProcessCluster.COUNT);
    session.roundTrip(client, OpCode.CREATE, createRequest("/patient", EPHEMERAL));
    session.roundTrip(client, OpCode.CREATE, createRequest("/turns", 0));
    assertThat(
            readString(
                session.roundTrip(client, OpCode.CREATE, createRequest("/turns/t-", SEQUENTIAL))))
        .isEqualTo("/turns/t-0000000000");
    session.roundTrip(
        client, OpCode.DELETE, new Body().string("/turns/t-0000000000").int32(-1).bytes());
    client.close();
    long idleSinceNanos = System.nanoTime();
    Thread.sleep(7_000);
    int leader = cluster.leader();
    cluster.kill(leader);
    TimeUnit.NANOSECONDS.sleep(TimeUnit.SECONDS.toNanos(12) - (System.nanoTime() - idleSinceNanos));

    RawClient reconnected =
        session.connectTo(
            (leader + 1) % MemberProcessCluster.COUNT); // asserts that the session ID is unchanged
    session.roundTrip(reconnected, OpCode.SYNC, new Body().string("/").bytes());
    assertThat(session.roundTrip(reconnected, OpCode.EXISTS, readRequest("/patient")).error())
        .isZero();
    assertThat(
            readString(
                session.roundTrip(
                    reconnected, OpCode.CREATE, createRequest("/turns/t-", SEQUENTIAL))))
        .isEqualTo("/turns/t-0000000001");
    reconnected.close();
    cluster.restart(leader);
  }

  @Test
  void laggingMemberRejectsClientWithHigherZxid() throws Exception {
    int leader = cluster.leader();
    int follower = (leader + 1) % MemberProcessCluster.COUNT;
    var session = new MovingSession();
    RawClient client = session.connectTo(leader);
    for (int round = 0; round < 5; round++) {
      String path = "/seen" + round;
      cluster.process(follower).pause();
      try {
        assertThat(session.roundTrip(client, OpCode.CREATE, createRequest(path, 0)).error())
            .isZero();
      } finally {
        cluster.process(follower).resume();
      }
      client.close();
      RawClient moved = null;
      for (int tries = 0; moved == null && tries < 100; tries++) {
        moved = session.connectTo(follower); // rejected until the member has caught up
      }
      assertThat(session.roundTrip(moved, OpCode.EXISTS, readRequest(path)).error())
          .as("a read after moving shows what was seen before")
          .isZero();
      moved.close();
      client = session.connectTo(leader);
    }
    for (int member = 0; member < MemberProcessCluster.COUNT; member++) {
      var ahead = new MovingSession();
      ahead.zxid = session.zxid + 1_000_000;
      assertThat(ahead.connectTo(member)).isNull();
    }
    client.close();
  }

  // Stock clients

  private static CuratorFramework curator() throws Exception {
    CuratorFramework client =
        CuratorFrameworkFactory.newClient(
            cluster.addresses(), 15_000, 10_000, new RetryNTimes(60, 250));
    client.start();
    assertThat(client.blockUntilConnected(20, TimeUnit.SECONDS)).isTrue();
    return client;
  }

  @Test
  @Tag("campaign")
  void curatorLockAndLatchSurviveLeaderFailure() throws Exception {
    ExecutorService threads = Executors.newCachedThreadPool();
    var holders = new AtomicInteger();
    var maxHolders = new AtomicInteger();
    var acquisitions = new AtomicInteger();
    var killed = new CountDownLatch(1);
    try (CuratorFramework one = curator();
        CuratorFramework two = curator();
        CuratorFramework three = curator()) {
      List<CuratorFramework> clients = List.of(one, two, three);
      var sessions = new ArrayList<Long>();
      for (CuratorFramework client : clients) {
        sessions.add(client.getZookeeperClient().getZooKeeper().getSessionId());
      }
      var latch = new LeaderLatch(one, "/latch");
      var next = new LeaderLatch(two, "/latch");
      latch.start();
      latch.await();
      next.start();
      var running = new ArrayList<Future<?>>();
      for (CuratorFramework client : clients) {
        running.add(
            threads.submit(
                () -> {
                  var mutex = new InterProcessMutex(client, "/lock");
                  for (int afterKill = 0; afterKill < 10; ) {
                    mutex.acquire();
                    maxHolders.accumulateAndGet(holders.incrementAndGet(), Math::max);
                    acquisitions.incrementAndGet();
                    if (killed.getCount() == 0) {
                      afterKill++;
                    }
                    holders.decrementAndGet();
                    mutex.release();
                  }
                  return null;
                }));
      }
      await().until(() -> acquisitions.get() >= 30);
      int leader = cluster.leader();
      cluster.kill(leader);
      killed.countDown();
      for (Future<?> task : running) {
        task.get(60, TimeUnit.SECONDS);
      }

      assertThat(maxHolders.get()).isEqualTo(1);
      for (int i = 0; i < clients.size(); i++) {
        assertThat(clients.get(i).getZookeeperClient().getZooKeeper().getSessionId())
            .isEqualTo(sessions.get(i));
      }
      latch.close();
      assertThat(next.await(20, TimeUnit.SECONDS)).isTrue();
      next.close();
      cluster.restart(leader);
    } finally {
      threads.shutdownNow();
    }
  }

  @Test
  @Tag("campaign")
  void thousandsOfWatchesSurviveMemberFailure() throws Exception {
    int count = 2_500;
    String padding = "p".repeat(100); // 2,500 such paths exceed one 128 KiB SetWatches
    var fired = new ConcurrentHashMap<String, Integer>();
    var remainingEvents = new CountDownLatch(count);
    ZooKeeper watching = ZooKeeperPortRig.connect(cluster.addresses(), 15_000);
    ZooKeeper writing = ZooKeeperPortRig.connect(cluster.addresses(), 15_000);
    try {
      writing.create("/many", null, OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
      var paths = new ArrayList<String>();
      for (int i = 0; i < count; i++) {
        paths.add("/many/" + padding + i);
      }
      sendForAllPaths(
          paths,
          (path, done) ->
              writing.create(
                  path,
                  null,
                  OPEN_ACL_UNSAFE,
                  CreateMode.PERSISTENT,
                  (code, p, context, name) -> done.countDown(),
                  null));
      ZooKeeperPortRig.sync(watching);
      sendForAllPaths(
          paths,
          (path, done) ->
              watching.getData(
                  path,
                  event -> {
                    if (event.getType() != EventType.None) {
                      fired.merge(event.getType() + " " + event.getPath(), 1, Integer::sum);
                      remainingEvents.countDown();
                    }
                  },
                  (code, p, context, data, stat) -> {
                    assertThat(code).isZero();
                    done.countDown();
                  },
                  null));
      long session = watching.getSessionId();
      int watcherMember = cluster.connectedMember(watching);
      if (cluster.connectedMember(writing)
          == watcherMember) { // the writer must keep writing while the watcher is disconnected
        writing.close();
      }
      cluster.kill(watcherMember);
      ZooKeeper writer =
          writing.getState().isAlive()
              ? writing
              : ZooKeeperPortRig.connect(cluster.addresses(), 15_000);
      for (String path : paths) {
        writer.setData(path, new byte[] {1}, 0);
      }

      assertThat(remainingEvents.await(30, TimeUnit.SECONDS)).isTrue();
      assertThat(watching.getSessionId()).isEqualTo(session);
      ZooKeeperPortRig.sync(watching); // a duplicate event would arrive before this reply
      assertThat(fired).hasSize(count);
      assertThat(fired.values()).containsOnly(1);
      assertThat(fired.keySet()).allMatch(each -> each.startsWith("NodeDataChanged /many/p"));
      cluster.restart(watcherMember);
      writer.close();
    } finally {
      watching.close(2_000);
      writing.close(2_000);
    }
  }

  private interface AsyncRequest {
    void send(String path, CountDownLatch done) throws Exception;
  }

  private static void sendForAllPaths(List<String> paths, AsyncRequest request) throws Exception {
    var done = new CountDownLatch(paths.size());
    for (String path : paths) {
      request.send(path, done);
    }
    assertThat(done.await(30, TimeUnit.SECONDS)).isTrue();
  }
}
