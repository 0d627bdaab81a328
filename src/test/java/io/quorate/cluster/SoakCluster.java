package io.quorate.cluster;

import static org.awaitility.Awaitility.await;

import io.quorate.testing.MemberProcess;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;
import org.awaitility.core.ConditionTimeoutException;

/** The 3 members of {@link SoakIT}, and clients for their 3 protocols. Thread-safe. */
final class SoakCluster implements AutoCloseable {
  static final List<Integer> IDS = List.of(1, 2, 3);

  private static final Duration PATIENCE = Duration.ofMinutes(5);
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(60);
  private static final String HOST = "127.0.0.1";

  final DelayedLinks links = new DelayedLinks();

  private final Path directory;
  private final int heapMegabytes;
  private final int[] ports = MemberProcess.freePorts(Port.values().length * IDS.size());
  private final Map<Integer, MemberProcess> running = new ConcurrentHashMap<>();
  private final Map<Integer, ZooKeeper> zooKeepers = new HashMap<>();
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private enum Port {
    HTTP,
    ETCD,
    ZOOKEEPER,
    PEER,
    PROXY
  }

  /** A step that may fail while a member is down or busy. */
  @FunctionalInterface
  interface Attempt {
    boolean succeeds() throws Exception;
  }

  SoakCluster(Path directory, int heapMegabytes) throws IOException {
    this.directory = directory;
    this.heapMegabytes = heapMegabytes;
    for (int id : IDS) {
      links.open(
          0,
          id,
          new InetSocketAddress(HOST, port(id, Port.PROXY)),
          new InetSocketAddress(HOST, port(id, Port.PEER)),
          0);
    }
  }

  private int port(int id, Port port) {
    return ports[port.ordinal() * IDS.size() + id - 1];
  }

  Path dataDirectory(int id) {
    return directory.resolve("m" + id);
  }

  void start(int id) {
    String peers =
        IDS.stream()
            .map(peer -> peer + "@" + HOST + ":" + port(peer, Port.PROXY))
            .collect(Collectors.joining(","));
    running.put(
        id,
        MemberProcess.start(
            dataDirectory(id),
            port(id, Port.HTTP),
            List.of(
                "-Xmx" + heapMegabytes + "m",
                "-XX:+UseG1GC",
                "--quorate.id=" + id,
                "--quorate.members=" + peers,
                "--quorate.members-listen=" + HOST + ":" + port(id, Port.PEER),
                "--quorate.zookeeper.port=" + port(id, Port.ZOOKEEPER),
                "--quorate.etcd.port=" + port(id, Port.ETCD))));
  }

  MemberProcess member(int id) {
    return Objects.requireNonNull(running.get(id));
  }

  void kill(int id) throws InterruptedException {
    requireNoExit();
    Objects.requireNonNull(running.remove(id)).kill();
  }

  void requireNoExit() {
    running.forEach(
        (id, member) -> {
          if (!member.isAlive()) {
            String output = member.output();
            throw new AssertionError(
                "member "
                    + id
                    + " exited:\n"
                    + output.substring(Math.max(0, output.length() - 4_000)));
          }
        });
  }

  /** Repeats {@code attempt} until it succeeds. Fails early if a member has exited. */
  void eventually(String goal, Attempt attempt) {
    var lastFailure = new AtomicReference<Exception>();
    try {
      await(goal)
          .atMost(PATIENCE)
          .pollInSameThread()
          .dontCatchUncaughtExceptions()
          .pollDelay(Duration.ZERO)
          .pollInterval(Duration.ofMillis(100))
          .until(
              () -> {
                requireNoExit();
                try {
                  return attempt.succeeds();
                } catch (IOException | KeeperException e) {
                  lastFailure.set(e);
                  return false;
                }
              });
    } catch (ConditionTimeoutException e) {
      throw new AssertionError("timed out: " + goal, lastFailure.get());
    }
  }

  /** Waits until the member serves linearizable reads. */
  void awaitCaughtUp(int id) {
    eventually(
        "member " + id + " catches up",
        () ->
            send(id, "GET", "/actuator/health/readiness", "").statusCode() == 200
                && send(id, "POST", "/v3/kv/range", "{\"key\":\"AA==\"}").statusCode() == 200);
  }

  /**
   * Sends a request, with pairs of header names and values. Paths below {@code /v3} go to the etcd
   * port.
   */
  HttpResponse<String> send(int id, String method, String path, String body, String... headers)
      throws IOException, InterruptedException {
    return http.send(
        request(id, method, path, body, headers), HttpResponse.BodyHandlers.ofString());
  }

  /** Starts a request whose response is streamed. */
  HttpResponse<InputStream> open(int id, String method, String path, String body)
      throws IOException, InterruptedException {
    return http.send(request(id, method, path, body), HttpResponse.BodyHandlers.ofInputStream());
  }

  private HttpRequest request(int id, String method, String path, String body, String... headers) {
    int port = port(id, path.startsWith("/v3/") ? Port.ETCD : Port.HTTP);
    var request = HttpRequest.newBuilder(URI.create("http://" + HOST + ":" + port + path));
    return (headers.length == 0 ? request : request.headers(headers))
        .timeout(REQUEST_TIMEOUT)
        .header("Content-Type", body.startsWith("{") ? "application/json" : "text/plain")
        .method(method, HttpRequest.BodyPublishers.ofString(body))
        .build();
  }

  /** Returns a client of one member, with a new session if the last one has expired. */
  synchronized ZooKeeper zooKeeper(int id) throws IOException {
    ZooKeeper client = zooKeepers.get(id);
    if (client == null || !client.getState().isAlive()) {
      client = new ZooKeeper(HOST + ":" + port(id, Port.ZOOKEEPER), 30_000, event -> {});
      zooKeepers.put(id, client);
    }
    return client;
  }

  @Override
  public synchronized void close() throws IOException, InterruptedException {
    running.values().forEach(MemberProcess::close);
    http.shutdownNow();
    links.close();
    for (ZooKeeper client : zooKeepers.values()) {
      client.close();
    }
  }
}
