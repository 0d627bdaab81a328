package io.quorate.cluster;

import io.quorate.testing.MemberProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Benchmarks a cluster with voters in zones a, b and c, with the round-trip times of {@link
 * SimulatedZones}.
 *
 * <p>Measures write and read latency in each zone, write throughput with 64 clients per zone, and
 * write unavailability when the leader's zone is partitioned. Runs Quorate first, with an
 * additional observer in zone c, then the {@code etcd} on the PATH.
 */
final class FarApart {
  private static final int VOTERS = 3;
  private static final int LEADER = 1;
  private static final int CLIENTS = 64;
  private static final int WARM_UP_SECONDS = 15;

  private final HttpClient client =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .connectTimeout(Duration.ofSeconds(5))
          .build();
  private final int seconds;

  private FarApart(int seconds) {
    this.seconds = seconds;
  }

  /** A system under test. Keys and values are short strings. */
  private interface Store extends AutoCloseable {
    /** Starts the cluster and waits until all members are ready and the leader is in zone a. */
    void start() throws IOException, InterruptedException;

    SimulatedZones zones();

    int members();

    HttpRequest put(int member, String key, String value);

    HttpRequest get(int member, String key, boolean local);

    String value(String body);

    @Override
    void close() throws IOException;
  }

  public static void main(String[] arguments) throws Exception {
    int seconds = arguments.length == 0 ? 8 : Integer.parseInt(arguments[0]);
    boolean compareWithEtcd = arguments.length < 2;
    var benchmark = new FarApart(seconds);
    Path dir = Files.createTempDirectory("far-apart");
    try {
      benchmark.measure("Quorate", benchmark.new QuorateStore(dir));
      if (compareWithEtcd) {
        benchmark.measure("etcd", benchmark.new EtcdStore(dir));
      }
    } finally {
      try (Stream<Path> files = Files.walk(dir)) {
        files.sorted(Comparator.reverseOrder()).forEach(file -> file.toFile().delete());
      }
    }
    System.exit(0);
  }

  private void measure(String name, Store store) throws IOException, InterruptedException {
    try (store) {
      store.start();
      writeInAllZones(store, WARM_UP_SECONDS);
      System.out.println(name + ", latency in ms with 1 client per zone: p50, p99 (samples)");
      measureLatency("write", seconds, store, (id, n) -> store.put(id, "w" + id, "" + n));
      measureLatency("read", seconds, store, (id, n) -> store.get(id, "w" + id, false));
      measureLatency("local read", 1, store, (id, n) -> store.get(id, "w" + id, true));
      measureThroughput(store);
      measureLeaderZonePartition(store);
    }
  }

  private HttpResponse<String> send(HttpRequest request) throws IOException, InterruptedException {
    return client.send(request, HttpResponse.BodyHandlers.ofString());
  }

  private static HttpRequest request(URI uri, String method, String body) {
    return HttpRequest.newBuilder(uri)
        .timeout(Duration.ofSeconds(20))
        .method(method, HttpRequest.BodyPublishers.ofString(body))
        .build();
  }

  private interface RequestFactory {
    HttpRequest create(int member, long number);
  }

  private void measureLatency(
      String label, int durationSeconds, Store store, RequestFactory requests)
      throws InterruptedException {
    for (int id = 1; id <= store.members(); id++) {
      long[] sorted =
          runClients(id, 1, durationSeconds, requests).stream()
              .mapToLong(Long::longValue)
              .sorted()
              .toArray();
      System.out.printf(
          "  %-10s %s%s  %7.1f %7.1f  (%d)%n",
          label,
          store.zones().zone(id),
          id > VOTERS ? ", observer" : "          ",
          sorted[sorted.length / 2] / 1e3,
          sorted[sorted.length * 99 / 100] / 1e3,
          sorted.length);
    }
  }

  /**
   * Runs closed-loop clients against a member and returns the request latencies in microseconds.
   */
  private ConcurrentLinkedQueue<Long> runClients(
      int id, int clients, int durationSeconds, RequestFactory requests)
      throws InterruptedException {
    var latenciesMicros = new ConcurrentLinkedQueue<Long>();
    long deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(durationSeconds);
    var threads = new ArrayList<Thread>();
    for (int i = 0; i < clients; i++) {
      int first = i;
      threads.add(
          Thread.ofVirtual()
              .start(
                  () -> {
                    for (long n = first; System.nanoTime() < deadlineNanos; n += clients) {
                      long startNanos = System.nanoTime();
                      try {
                        if (send(requests.create(id, n)).statusCode() < 300) {
                          latenciesMicros.add((System.nanoTime() - startNanos) / 1_000);
                        }
                      } catch (IOException | InterruptedException e) {
                        return;
                      }
                    }
                  }));
    }
    for (Thread thread : threads) {
      thread.join();
    }
    return latenciesMicros;
  }

  private void measureThroughput(Store store) throws InterruptedException {
    int[] counts = writeInAllZones(store, seconds);
    System.out.printf(
        "throughput in writes/s, %d clients per zone: a %d, b %d, c %d%n",
        CLIENTS, counts[1] / seconds, counts[2] / seconds, counts[3] / seconds);
  }

  /** Writes in all zones concurrently and returns the number of acknowledged writes per voter. */
  private int[] writeInAllZones(Store store, int durationSeconds) throws InterruptedException {
    int[] counts = new int[VOTERS + 1];
    var threads = new ArrayList<Thread>();
    RequestFactory write =
        (member, n) -> store.put(member, "t" + member + "-" + n % CLIENTS, "" + n);
    for (int id = 1; id <= VOTERS; id++) {
      int zone = id;
      threads.add(
          Thread.ofPlatform()
              .start(
                  () -> {
                    try {
                      counts[zone] = runClients(zone, CLIENTS, durationSeconds, write).size();
                    } catch (InterruptedException e) {
                      Thread.currentThread().interrupt();
                    }
                  }));
    }
    for (Thread zone : threads) {
      zone.join();
    }
    return counts;
  }

  /** Partitions zone a, which has the leader, and tries a write in zone b every 20 ms. */
  private void measureLeaderZonePartition(Store store) throws IOException, InterruptedException {
    long acknowledged = 0;
    for (; acknowledged < 20; acknowledged++) {
      send(store.put(2, "last", "" + acknowledged));
    }
    store.zones().isolate("a");
    long startNanos = System.nanoTime();
    var firstWriteNanos = new CompletableFuture<Long>();
    while (!firstWriteNanos.isDone()) {
      client
          .sendAsync(store.put(2, "after", "x"), HttpResponse.BodyHandlers.discarding())
          .thenAccept(
              response -> {
                if (response.statusCode() < 300) {
                  firstWriteNanos.complete(System.nanoTime());
                }
              });
      TimeUnit.MILLISECONDS.sleep(20);
    }
    System.out.printf(
        "leader's zone partitioned: the next write in b was acknowledged after %d ms%n",
        (firstWriteNanos.join() - startNanos) / 1_000_000);
    String last = store.value(send(store.get(3, "last", false)).body());
    System.out.println(
        last.equals("" + (acknowledged - 1))
            ? "no acknowledged write was lost"
            : "LOST: " + last + " instead of " + (acknowledged - 1));
  }

  private static void await(Supplier<Boolean> condition) throws InterruptedException {
    while (!condition.get()) {
      TimeUnit.MILLISECONDS.sleep(100);
    }
  }

  private String body(HttpRequest request) {
    try {
      return send(request).body();
    } catch (IOException e) {
      return "";
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  private final class QuorateStore implements Store {
    private final Path dir;
    private final SimulatedZones zones;
    private final List<MemberProcess> processes = new ArrayList<>();

    QuorateStore(Path dir) throws IOException {
      this.dir = Files.createDirectory(dir.resolve("quorate"));
      zones = new SimulatedZones(this.dir, List.of("a", "b", "c", "c"), MemberProcess.freePorts(4));
    }

    @Override
    public void start() throws InterruptedException {
      for (int id = 1; id <= members(); id++) {
        processes.add(
            MemberProcess.start(
                List.of(),
                "127.0.0.1",
                dir.resolve("m" + id),
                MemberProcess.freePort(),
                List.of(
                    "-XX:TieredStopAtLevel=4",
                    "--quorate.id=" + id,
                    "--quorate.members="
                        + String.join(
                            ",", zones.memberEntry(1), zones.memberEntry(2), zones.memberEntry(3)),
                    "--quorate.observers=" + zones.memberEntry(VOTERS + 1),
                    "--quorate.members-secret=only for this measurement",
                    "--quorate.zone=" + zones.zone(id),
                    "--quorate.leader-zones=a"),
                zones.environment(id)));
      }
      for (MemberProcess process : processes) {
        process.awaitReady();
      }
      HttpRequest cluster = request(processes.getFirst().uri("/cluster"), "GET", "");
      await(() -> body(cluster).contains("\"id\":" + LEADER + ",\"role\":\"leader\""));
      TimeUnit.SECONDS.sleep(2);
    }

    @Override
    public SimulatedZones zones() {
      return zones;
    }

    @Override
    public int members() {
      return VOTERS + 1;
    }

    @Override
    public HttpRequest put(int member, String key, String value) {
      return request(processes.get(member - 1).uri("/znodes/" + key), "PUT", value);
    }

    @Override
    public HttpRequest get(int member, String key, boolean local) {
      String path = "/znodes/" + key + (local ? "?consistency=local" : "");
      return request(processes.get(member - 1).uri(path), "GET", "");
    }

    @Override
    public String value(String body) {
      return body;
    }

    @Override
    public void close() throws IOException {
      processes.forEach(MemberProcess::close);
      zones.close();
    }
  }

  /** Accesses etcd through its JSON gateway, so that the same HTTP client can be used. */
  private final class EtcdStore implements Store {
    private final Path dir;
    private final SimulatedZones zones;
    private final int[] ports = MemberProcess.freePorts(VOTERS);
    private final List<Process> processes = new ArrayList<>();

    EtcdStore(Path dir) throws IOException {
      this.dir = Files.createDirectory(dir.resolve("etcd"));
      zones = new SimulatedZones(this.dir, List.of("a", "b", "c"), MemberProcess.freePorts(VOTERS));
    }

    @Override
    public void start() throws IOException, InterruptedException {
      var cluster = new ArrayList<String>();
      for (int id = 1; id <= VOTERS; id++) {
        cluster.add("m" + id + "=" + peerUrl(id));
      }
      for (int id = 1; id <= VOTERS; id++) {
        var command = new ArrayList<>(zones.prefix(id));
        command.addAll(
            List.of(
                "etcd",
                "--name=m" + id,
                "--data-dir=" + dir.resolve("m" + id),
                "--listen-client-urls=" + uri(id, ""),
                "--advertise-client-urls=" + uri(id, ""),
                "--listen-peer-urls=http://127.0.0.1:" + zones.port(id),
                "--initial-advertise-peer-urls=" + peerUrl(id),
                "--initial-cluster=" + String.join(",", cluster),
                "--log-level=error"));
        processes.add(
            new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(dir.resolve("m" + id + ".out").toFile())
                .start());
      }
      for (int id = 1; id <= VOTERS; id++) {
        HttpRequest put = put(id, "begin", "x");
        await(() -> body(put).contains("revision"));
      }
      String memberId = field(status(LEADER), "member_id");
      await(
          () -> {
            String leader = field(status(LEADER), "leader");
            for (int id = 2; id <= VOTERS && !leader.equals(memberId); id++) {
              String target = "{\"targetID\":\"" + memberId + "\"}";
              body(request(uri(id, "/v3/maintenance/transfer-leadership"), "POST", target));
            }
            return leader.equals(memberId);
          });
      TimeUnit.SECONDS.sleep(2);
    }

    private String peerUrl(int id) {
      return "http://" + zones.memberEntry(id).replaceFirst("^[0-9]+@", "");
    }

    private URI uri(int id, String path) {
      return URI.create("http://127.0.0.1:" + ports[id - 1] + path);
    }

    private String status(int id) {
      return body(request(uri(id, "/v3/maintenance/status"), "POST", "{}"));
    }

    private static String field(String json, String name) {
      var matcher = Pattern.compile("\"" + name + "\":\"([^\"]*)\"").matcher(json);
      return matcher.find() ? matcher.group(1) : "";
    }

    private static String base64(String text) {
      return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public SimulatedZones zones() {
      return zones;
    }

    @Override
    public int members() {
      return VOTERS;
    }

    @Override
    public HttpRequest put(int member, String key, String value) {
      String body = "{\"key\":\"" + base64(key) + "\",\"value\":\"" + base64(value) + "\"}";
      return request(uri(member, "/v3/kv/put"), "POST", body);
    }

    @Override
    public HttpRequest get(int member, String key, boolean local) {
      String body = "{\"key\":\"" + base64(key) + "\",\"serializable\":" + local + "}";
      return request(uri(member, "/v3/kv/range"), "POST", body);
    }

    @Override
    public String value(String body) {
      return new String(Base64.getDecoder().decode(field(body, "value")), StandardCharsets.UTF_8);
    }

    @Override
    public void close() throws IOException {
      processes.forEach(Process::destroyForcibly);
      zones.close();
    }
  }
}
