package io.quorate.bench;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.zookeeper.AsyncCallback;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;
import org.jspecify.annotations.Nullable;

/**
 * Generates load with stock asynchronous ZooKeeper clients, keeping a fixed number of operations in
 * flight across all sessions. Sessions are distributed over the members, and each is pinned to one
 * member.
 */
final class ZooKeeperLoadDriver implements AutoCloseable {
  static final String ROOT = "/bench";
  private static final int KEYS = 1_000;
  private static final int PARENTS = 32;
  private static final int SESSION_TIMEOUT_MS = 30_000;
  private static final AtomicInteger RUNS = new AtomicInteger();

  private final List<ZooKeeper> sessions = new ArrayList<>();

  /** The operation that the sessions repeat. */
  enum Operation {
    SET,
    CREATE,
    GET,
    /** A linearizable read: a sync, and a read that is pipelined behind it. */
    SYNC_GET,
    EXISTS,
    /** A mix of 90 % reads and 10 % writes. */
    MIX
  }

  ZooKeeperLoadDriver(Transport transport, List<Integer> ports, int sessionCount) throws Exception {
    for (int i = 0; i < sessionCount; i++) {
      sessions.add(connect(transport, "127.0.0.1:" + ports.get(i % ports.size())));
    }
    createIfAbsent(sessions.getFirst(), ROOT);
    // Pipelined, so that the load on a cold cluster starts early. A missing key fails the load.
    for (int i = 1; i < KEYS; i++) {
      sessions
          .getFirst()
          .create(
              key(i),
              new byte[100],
              ZooDefs.Ids.OPEN_ACL_UNSAFE,
              CreateMode.PERSISTENT,
              (code, path, context, name) -> {},
              null);
    }
    createIfAbsent(sessions.getFirst(), key(0));
    for (ZooKeeper session : sessions) {
      sync(session);
    }
  }

  static ZooKeeper connect(Transport transport, String hosts) throws Exception {
    var connected = new CountDownLatch(1);
    var client =
        new ZooKeeper(
            hosts,
            SESSION_TIMEOUT_MS,
            event -> {
              if (event.getState() == Watcher.Event.KeeperState.SyncConnected) {
                connected.countDown();
              }
            },
            transport.zooKeeperConfig());
    if (!connected.await(30, TimeUnit.SECONDS)) {
      client.close();
      throw new IllegalStateException(
          "could not establish a session with " + hosts + " within 30 s");
    }
    return client;
  }

  LoadGenerator generator(Operation operation, int inFlight, int dataBytes) throws Exception {
    return generator(operation, inFlight, new byte[dataBytes]);
  }

  LoadGenerator generator(Operation operation, int inFlight, byte[] data) throws Exception {
    String runPath = ROOT + "/run" + RUNS.incrementAndGet() + "-" + System.nanoTime();
    if (operation == Operation.CREATE) {
      createIfAbsent(sessions.getFirst(), runPath);
      for (int i = 0; i < PARENTS; i++) {
        createIfAbsent(sessions.getFirst(), runPath + "/" + i);
      }
      for (ZooKeeper session : sessions) {
        sync(session);
      }
    }
    return new Run(operation, inFlight, data, runPath);
  }

  void create(String path) throws Exception {
    createIfAbsent(sessions.getFirst(), path);
  }

  /** Creates a znode unless it exists. */
  static void createIfAbsent(ZooKeeper client, String path) throws Exception {
    try {
      client.create(path, new byte[100], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
    } catch (KeeperException.NodeExistsException e) {
      // Left by an earlier workload on the same cluster.
    }
  }

  private static void sync(ZooKeeper session) throws InterruptedException {
    var done = new CountDownLatch(1);
    session.sync(ROOT, (code, path, context) -> done.countDown(), null);
    if (!done.await(30, TimeUnit.SECONDS)) {
      throw new IllegalStateException("sync did not complete within 30 s");
    }
  }

  static String key(int index) {
    return ROOT + "/k" + index;
  }

  @Override
  public void close() throws InterruptedException {
    for (ZooKeeper session : sessions) {
      session.close();
    }
  }

  private final class Run implements LoadGenerator {
    private final Operation operation;
    private final int inFlight;
    private final byte[] data;
    private final String runPath;
    private final AtomicLong created = new AtomicLong();
    private CountDownLatch activeSlots = new CountDownLatch(0);
    private final List<LatencyRecorder> recorders = new ArrayList<>();
    private @Nullable MeasurementWindow window;

    Run(Operation operation, int inFlight, byte[] data, String runPath) {
      this.operation = operation;
      this.inFlight = inFlight;
      this.data = data;
      this.runPath = runPath;
    }

    @Override
    public void start(MeasurementWindow window) {
      this.window = window;
      activeSlots = new CountDownLatch(inFlight);
      recorders.clear();
      sessions.forEach(session -> recorders.add(new LatencyRecorder(window)));
      for (int i = 0; i < inFlight; i++) {
        new Slot(i, window).sendNext();
      }
    }

    @Override
    public LatencyRecorder.Summary finish() throws InterruptedException {
      MeasurementWindow window = Objects.requireNonNull(this.window);
      MeasurementWindow.sleepUntil(window.endNanos());
      if (!activeSlots.await(60, TimeUnit.SECONDS)) {
        throw new IllegalStateException(
            activeSlots.getCount() + " operations had no reply 60 s after the measurement ended");
      }
      return LatencyRecorder.summarize(recorders, window);
    }

    /**
     * Keeps one operation in flight. The completion callback sends the next one, on the session's
     * event thread.
     */
    private final class Slot
        implements AsyncCallback.StatCallback,
            AsyncCallback.DataCallback,
            AsyncCallback.StringCallback {
      private final MeasurementWindow window;
      private final SplittableRandom random;
      private int sessionIndex;
      private long sentNanos;

      Slot(int number, MeasurementWindow window) {
        this.window = window;
        this.random = new SplittableRandom(number);
        this.sessionIndex = number % sessions.size();
      }

      void sendNext() {
        sentNanos = System.nanoTime();
        ZooKeeper client = sessions.get(sessionIndex);
        String key = key(random.nextInt(KEYS));
        switch (operation) {
          case SET -> client.setData(key, data, -1, this, null);
          case GET -> client.getData(key, false, this, null);
          case SYNC_GET -> {
            client.sync(key, (code, path, context) -> {}, null); // a failure also fails the read
            client.getData(key, false, this, null);
          }
          case EXISTS -> client.exists(key, false, this, null);
          case CREATE -> create(client, nextPath());
          case MIX -> {
            if (random.nextInt(10) == 0) {
              client.setData(key, data, -1, this, null);
            } else {
              client.getData(key, false, this, null);
            }
          }
        }
      }

      private String nextPath() {
        long number = created.incrementAndGet();
        return runPath + "/" + number % PARENTS + "/n" + number;
      }

      private void create(ZooKeeper client, String path) {
        client.create(path, data, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT, this, null);
      }

      private void onCompletion(int code) {
        long now = System.nanoTime();
        if (code == KeeperException.Code.OK.intValue()) {
          recorders.get(sessionIndex).recordSuccess(sentNanos, now);
        } else {
          recorders.get(sessionIndex).recordFailure(now);
        }
        if (window.isOver(now) || code == KeeperException.Code.SESSIONEXPIRED.intValue()) {
          activeSlots.countDown();
          return;
        }
        // Rotate sessions, so that low concurrency still exercises all members.
        if (inFlight < sessions.size()) {
          sessionIndex = (sessionIndex + 1) % sessions.size();
        }
        sendNext();
      }

      @Override
      public void processResult(int code, String path, Object context, Stat stat) {
        onCompletion(code);
      }

      @Override
      public void processResult(int code, String path, Object context, byte[] data, Stat stat) {
        onCompletion(code);
      }

      @Override
      public void processResult(int code, String path, Object context, String name) {
        onCompletion(code);
      }
    }
  }
}
