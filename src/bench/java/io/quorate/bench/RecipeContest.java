package io.quorate.bench;

import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.recipes.queue.SimpleDistributedQueue;
import org.apache.curator.retry.RetryOneTime;

/**
 * Measures the throughput of one lock contended by 64 clients and of one queue with 64 consumers.
 *
 * <p>Runs Quorate's HTTP recipes, Curator on Quorate (lock only) and Curator on ZooKeeper one after
 * another on this machine, with 3 members each.
 */
final class RecipeContest {
  private static final int CLIENTS = 64;
  private static final int ITEM_BYTES = 100;
  private static final int MAX_ITEMS = 64_000;

  private RecipeContest() {}

  /** The operation that one client repeats. {@link #run} returns whether it succeeded. */
  private interface Operation extends AutoCloseable {
    boolean run() throws Exception;

    @Override
    void close() throws Exception;
  }

  private interface OperationFactory {
    Operation open(int client) throws Exception;
  }

  public static void main(String[] arguments) throws Exception {
    BenchOptions options =
        BenchOptions.parse(
            Stream.concat(Stream.of("--plaintext"), Stream.of(arguments)).toArray(String[]::new));
    Files.createDirectories(options.workDir());
    System.out.println("| workload (64 clients, 3 members) | throughput, op/s |\n| --- | --- |");
    for (int round = 0; round < options.rounds(); round++) {
      try (BenchCluster quorate = BenchCluster.start(SystemUnderTest.QUORATE, 3, options)) {
        List<Integer> ports = quorate.httpPorts();
        measureAndPrint(
            "lock and release, HTTP",
            options,
            options.firstWarmUp(),
            i -> new HttpLock(ports.get(i % 3)));
        HttpQueue.fill(ports.getFirst(), options);
        measureAndPrint(
            "queue take and acknowledge, HTTP",
            options,
            options.warmUp(),
            i -> new HttpQueue(ports.get(i % 3)));
        measureAndPrint(
            "lock and release, Curator on Quorate",
            options,
            options.firstWarmUp(),
            i -> new CuratorLock(quorate, i));
      }
      try (BenchCluster zooKeeper = BenchCluster.start(SystemUnderTest.ZOOKEEPER, 3, options)) {
        measureAndPrint(
            "lock and release, Curator on ZooKeeper",
            options,
            options.firstWarmUp(),
            i -> new CuratorLock(zooKeeper, i));
        CuratorQueue.fill(zooKeeper, options);
        measureAndPrint(
            "queue take, Curator's SimpleDistributedQueue on ZooKeeper",
            options,
            options.warmUp(),
            i -> new CuratorQueue(zooKeeper, i));
      }
    }
  }

  /**
   * Measures one workload and prints its row. The first workload on each port gets the longer
   * warm-up, because the JIT compiles that code path then.
   */
  private static void measureAndPrint(
      String label, BenchOptions options, Duration warmUp, OperationFactory factory)
      throws Exception {
    double throughput = measure(options, warmUp, factory);
    System.out.printf("| %s | %.0f |%n", label, throughput);
  }

  private static double measure(BenchOptions options, Duration warmUp, OperationFactory factory)
      throws Exception {
    var completed = new AtomicInteger();
    var ready = new CountDownLatch(CLIENTS);
    var startSignal = new CountDownLatch(1);
    long durationNanos = options.measurementTime().toNanos();
    long[] windowStartNanos = new long[1];
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      var futures = new ArrayList<Future<Object>>();
      for (int i = 0; i < CLIENTS; i++) {
        int client = i;
        Callable<Object> task =
            () -> {
              try (Operation operation = factory.open(client)) {
                ready.countDown();
                startSignal.await();
                while (System.nanoTime() - windowStartNanos[0] < durationNanos) {
                  if (operation.run() && System.nanoTime() - windowStartNanos[0] >= 0) {
                    completed.incrementAndGet();
                  }
                }
              }
              return client;
            };
        futures.add(threads.submit(task));
      }
      while (!ready.await(1, TimeUnit.SECONDS)) {
        for (Future<Object> future : futures) {
          if (future.isDone()) {
            future.get(); // rethrows the client's setup failure
          }
        }
      }
      windowStartNanos[0] = System.nanoTime() + warmUp.toNanos();
      startSignal.countDown();
      for (Future<Object> future : futures) {
        future.get(5, TimeUnit.MINUTES);
      }
    }
    return completed.get() * 1e9 / durationNanos;
  }

  // HTTP

  /** A single keep-alive HTTP connection. */
  private static class HttpConnection implements AutoCloseable {
    private final Socket socket;
    private final byte[] response = new byte[16 * 1024];
    private int received;

    HttpConnection(int port) throws IOException {
      socket = new Socket("127.0.0.1", port);
      socket.setTcpNoDelay(true);
    }

    int send(String method, String target, String headers, String body) throws IOException {
      String request =
          method
              + " "
              + target
              + " HTTP/1.1\r\nHost: 127.0.0.1\r\n"
              + headers
              + "Content-Length: "
              + body.length()
              + "\r\n\r\n"
              + body;
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      received = 0;
      while (true) {
        int bytesRead =
            socket.getInputStream().read(response, received, response.length - received);
        if (bytesRead < 0) {
          throw new EOFException("the server closed the connection");
        }
        received += bytesRead;
        int status = HttpResponseParser.status(response, received);
        if (status != 0) {
          return status;
        }
      }
    }

    String extract(String pattern) throws IOException {
      var text = new String(response, 0, received, StandardCharsets.US_ASCII);
      Matcher matcher = Pattern.compile(pattern).matcher(text);
      if (!matcher.find()) {
        throw new IOException("response does not match " + pattern + ": " + text);
      }
      return matcher.group(1);
    }

    @Override
    public void close() throws IOException {
      socket.close();
    }
  }

  private static final class HttpLock extends HttpConnection implements Operation {
    private final String session;

    HttpLock(int port) throws IOException {
      super(port);
      send("POST", "/sessions", "", "{\"timeout\":\"40s\"}");
      session = "Quorate-Session: " + extract("\"token\":\"([^\"]*)\"") + "\r\n";
    }

    @Override
    public boolean run() throws IOException {
      boolean acquired = send("POST", "/locks/contest", session + "Prefer: wait=30\r\n", "") == 201;
      send("DELETE", "/locks/contest", session, "");
      return acquired;
    }
  }

  private static final class HttpQueue extends HttpConnection implements Operation {
    HttpQueue(int port) throws IOException {
      super(port);
    }

    static void fill(int port, BenchOptions options) throws Exception {
      String item = "x".repeat(ITEM_BYTES);
      fillInParallel(
          options,
          () -> new HttpConnection(port),
          http -> http.send("POST", "/queues/contest", "", item) == 201);
    }

    @Override
    public boolean run() throws IOException {
      if (send("POST", "/queues/contest?take=1", "", "") != 200) {
        return false;
      }
      String item = extract("(?i)Quorate-Item: ([^\r]*)");
      String fencingToken = extract("(?i)Quorate-Fence: ([^\r]*)");
      String target = "/queues/contest?item=" + item + "&fence=" + fencingToken;
      return send("DELETE", target, "", "") == 204;
    }
  }

  // Curator

  private static CuratorFramework connect(BenchCluster cluster, int client) throws Exception {
    int port = cluster.zooKeeperPorts().get(client % cluster.size());
    CuratorFramework curator =
        CuratorFrameworkFactory.newClient("127.0.0.1:" + port, new RetryOneTime(100));
    curator.start();
    curator.blockUntilConnected();
    return curator;
  }

  private static final class CuratorLock implements Operation {
    private final CuratorFramework curator;
    private final InterProcessMutex mutex;

    CuratorLock(BenchCluster cluster, int client) throws Exception {
      curator = connect(cluster, client);
      mutex = new InterProcessMutex(curator, "/mutex");
    }

    @Override
    public boolean run() throws Exception {
      mutex.acquire();
      mutex.release();
      return true;
    }

    @Override
    public void close() {
      curator.close();
    }
  }

  private static final class CuratorQueue implements Operation {
    private final CuratorFramework curator;
    private final SimpleDistributedQueue queue;

    CuratorQueue(BenchCluster cluster, int client) throws Exception {
      curator = connect(cluster, client);
      queue = new SimpleDistributedQueue(curator, "/queue");
    }

    static void fill(BenchCluster cluster, BenchOptions options) throws Exception {
      byte[] item = new byte[ITEM_BYTES];
      fillInParallel(
          options, () -> new CuratorQueue(cluster, 0), client -> client.queue.offer(item));
    }

    @Override
    public boolean run() throws Exception {
      return queue.poll() != null;
    }

    @Override
    public void close() {
      curator.close();
    }
  }

  private interface Producer<T> {
    boolean add(T client) throws Exception;
  }

  /** Fills a queue with more items than the consumers can take during the measurement. */
  private static <T extends AutoCloseable> void fillInParallel(
      BenchOptions options, Callable<T> clientFactory, Producer<T> producer) throws Exception {
    int itemsPerThread = Math.min(options.znodes(), MAX_ITEMS) / 16;
    try (ExecutorService threads = Executors.newFixedThreadPool(16)) {
      var futures = new ArrayList<Future<Object>>();
      for (int i = 0; i < 16; i++) {
        futures.add(
            threads.submit(
                () -> {
                  try (T client = clientFactory.call()) {
                    for (int n = 0; n < itemsPerThread; n++) {
                      if (!producer.add(client)) {
                        throw new IOException("failed to enqueue an item");
                      }
                    }
                  }
                  return itemsPerThread;
                }));
      }
      for (Future<Object> future : futures) {
        future.get(10, TimeUnit.MINUTES);
      }
    }
  }
}
