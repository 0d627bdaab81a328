package io.quorate.bench;

import static org.awaitility.Awaitility.await;

import io.quorate.bench.SystemUnderTest.Launch;
import io.quorate.bench.SystemUnderTest.Member;
import io.quorate.testing.InitDirectory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/**
 * A cluster of one system under test. Its members run as child processes in fresh directories,
 * which {@link #close} deletes. Not thread-safe.
 */
final class BenchCluster implements AutoCloseable {
  /** Members connect to each other on ports in this range, which no client port is in. */
  static final int MIN_PEER_PORT = 31_001;

  static final int MAX_PEER_PORT = 31_999;

  private static final int MIN_CLIENT_PORT = 20_001;
  private static final long START_TIMEOUT_NANOS = Duration.ofSeconds(180).toNanos();
  private static final String CLIENT = "bench";

  /** A probe costs the starting member a TLS handshake. */
  private static final Duration PROBE_INTERVAL = Duration.ofMillis(50);

  /** By cluster size. Clusters share them, because {@code quorate init} takes seconds. */
  private static final Map<Integer, InitDirectory> INIT_DIRECTORIES = new HashMap<>();

  static {
    Awaitility.setDefaultTimeout(Duration.ofNanos(START_TIMEOUT_NANOS));
  }

  private final SystemUnderTest system;
  private final BenchOptions options;
  private final Path directory;
  private final Function<Member, List<String>> commandPrefix;
  private final List<Member> members = new ArrayList<>();
  private final List<ServerProcess> processes = new ArrayList<>();
  private final List<Launch> launches = new ArrayList<>();
  private final @Nullable InitDirectory init;
  private long launchNanos;
  private double readyMs;
  private double allPortsReadySeconds;
  private boolean hasEtcdRole;

  private BenchCluster(
      SystemUnderTest system,
      BenchOptions options,
      Path directory,
      @Nullable InitDirectory init,
      Function<Member, List<String>> commandPrefix) {
    this.commandPrefix = commandPrefix;
    this.system = system;
    this.options = options;
    this.directory = directory;
    this.init = init;
  }

  /** Starts all members and waits until each one serves requests. */
  static BenchCluster start(SystemUnderTest system, int count, BenchOptions options)
      throws Exception {
    return start(system, count, options, member -> List.of());
  }

  /** Starts each member through a wrapper command, which must keep its process ID. */
  static BenchCluster start(
      SystemUnderTest system,
      int count,
      BenchOptions options,
      Function<Member, List<String>> commandPrefix)
      throws Exception {
    Path directory = Files.createTempDirectory(options.workDir(), system.fileName() + "-");
    InitDirectory init = options.plaintext() ? null : initDirectory(count, options);
    var cluster = new BenchCluster(system, options, directory, init, commandPrefix);
    var ports = freePorts(3 * count, MIN_CLIENT_PORT, MIN_PEER_PORT - 1);
    var peerPorts = freePorts(2 * count, MIN_PEER_PORT, MAX_PEER_PORT);
    for (int i = 0; i < count; i++) {
      cluster.members.add(
          new Member(
              i + 1,
              directory.resolve("member" + (i + 1)),
              init == null ? null : init.member(i + 1),
              ports.get(3 * i),
              ports.get(3 * i + 1),
              ports.get(3 * i + 2),
              peerPorts.get(2 * i),
              peerPorts.get(2 * i + 1)));
    }
    try {
      cluster.bootstrap();
      return cluster;
    } catch (Exception e) {
      cluster.close();
      throw e;
    }
  }

  private static InitDirectory initDirectory(int count, BenchOptions options) {
    System.setProperty("quorate.jar", options.jar().toString()); // the build that runs init
    return INIT_DIRECTORIES.computeIfAbsent(
        count,
        size ->
            InitDirectory.create(
                options.workDir().resolve("size" + size),
                Collections.nCopies(size, "127.0.0.1"),
                CLIENT));
  }

  private void bootstrap() throws Exception {
    for (Member member : members) {
      launches.add(system.launch(member, members, options));
    }
    startAll();
    members.forEach(this::awaitReadinessProbe);
    allPortsReadySeconds = secondsSinceLaunch();
    if (init != null && system == SystemUnderTest.QUORATE) {
      init.grant(
          operator().uri(httpPorts().getFirst()), CLIENT, "/", "create", "read", "write", "delete");
    }
  }

  /** Lets {@link #client} read and write all etcd keys. */
  void grantEtcdRole() {
    if (init != null && system == SystemUnderTest.QUORATE && !hasEtcdRole) {
      init.grantKeys(operator().uri(grpcPorts().getFirst()), CLIENT, "\0", "\0");
      hasEtcdRole = true;
    }
  }

  /** Returns the transport for the load, whose identity has only the granted permissions. */
  Transport client() {
    return new Transport(init == null ? null : init.client(CLIENT));
  }

  Transport operator() {
    return new Transport(init == null ? null : init.operator());
  }

  double secondsSinceLaunch() {
    return (System.nanoTime() - launchNanos) / 1e9;
  }

  /**
   * Returns the time of the first start. Unlike {@link #readyMs}, it includes Quorate's HTTP port.
   */
  double allPortsReadySeconds() {
    return allPortsReadySeconds;
  }

  SystemUnderTest system() {
    return system;
  }

  int size() {
    return members.size();
  }

  /**
   * Returns the time from launching the first member until all were ready, for the latest start.
   */
  double readyMs() {
    return readyMs;
  }

  List<Integer> zooKeeperPorts() {
    return members.stream().map(Member::zooKeeperPort).toList();
  }

  List<Integer> httpPorts() {
    return members.stream().map(Member::httpPort).toList();
  }

  /** Returns the ports of the etcd API. etcd serves gRPC and HTTP on one port. */
  List<Integer> grpcPorts() {
    return members.stream()
        .map(system == SystemUnderTest.ETCD ? Member::httpPort : Member::grpcPort)
        .toList();
  }

  String connectString() {
    return String.join(",", zooKeeperPorts().stream().map(port -> "127.0.0.1:" + port).toList());
  }

  void startAll() throws Exception {
    launchNanos = System.nanoTime();
    for (int i = 0; i < members.size(); i++) {
      start(i);
    }
    for (int i = 0; i < members.size(); i++) {
      awaitReady(i, launchNanos);
    }
    readyMs = secondsSinceLaunch() * 1e3;
  }

  void stopAll() throws InterruptedException {
    for (ServerProcess process : processes) {
      process.stop();
    }
  }

  /** Sends SIGKILL to a member and waits for it to exit. */
  void kill(int index) throws InterruptedException {
    processes.get(index).kill();
  }

  /**
   * Kills and restarts all members. Returns the time from the restart to the first acknowledged
   * write.
   */
  double measureFirstWriteAfterKillMs() throws Exception {
    for (int i = 0; i < members.size(); i++) {
      kill(i);
    }
    long startNanos = System.nanoTime();
    for (int i = 0; i < members.size(); i++) {
      start(i);
    }
    var firstWriteNanos = new CompletableFuture<Long>();
    for (Member member : members) {
      Thread.ofVirtual().start(() -> retryUntilFirstWrite(member.zooKeeperPort(), firstWriteNanos));
    }
    double elapsedMs =
        (firstWriteNanos.get(START_TIMEOUT_NANOS, TimeUnit.NANOSECONDS) - startNanos) / 1e6;
    for (int i = 0; i < members.size(); i++) {
      awaitReady(i, startNanos);
    }
    // Let startup finish, so it takes no CPU from the next workload.
    members.forEach(this::awaitReadinessProbe);
    return elapsedMs;
  }

  private void retryUntilFirstWrite(int port, CompletableFuture<Long> firstWriteNanos) {
    while (!firstWriteNanos.isDone()) {
      try {
        if (RawSessions.canWrite(client(), port)) {
          firstWriteNanos.complete(System.nanoTime());
        }
        Thread.sleep(5);
      } catch (IOException e) {
        // Retry immediately: a back-off would inflate the measured time.
      } catch (InterruptedException e) {
        return;
      }
    }
  }

  void restart(int index) throws Exception {
    start(index);
    awaitReady(index, System.nanoTime());
  }

  /** Restarts a member after SIGTERM, and waits until a load balancer would send it requests. */
  void restartGracefully(int index) throws Exception {
    processes.get(index).stop();
    restart(index);
    awaitReadinessProbe(members.get(index));
  }

  /** Quorate serves ZooKeeper clients before HTTP. */
  private void awaitReadinessProbe(Member member) {
    if (system == SystemUnderTest.QUORATE) {
      await("readiness")
          .pollDelay(Duration.ZERO)
          .ignoreExceptionsInstanceOf(IOException.class)
          .until(
              () ->
                  operator()
                      .send(member.httpPort(), "GET", "/actuator/health/readiness", new byte[0]),
              response -> response.statusCode() == 200);
    }
  }

  private void start(int index) throws IOException {
    Member member = members.get(index);
    var launch = launches.get(index);
    var command = new ArrayList<>(commandPrefix.apply(member));
    command.addAll(launch.command());
    var process =
        ServerProcess.start(
            command, launch.environment(), member.directory(), options.workDir().resolve("pids"));
    if (index < processes.size()) {
      processes.set(index, process);
    } else {
      processes.add(process);
    }
  }

  private void awaitReady(int index, long startNanos) throws Exception {
    Member member = members.get(index);
    while (!isServing(member)) {
      if (!processes.get(index).isAlive() || System.nanoTime() - startNanos > START_TIMEOUT_NANOS) {
        List<String> output = Files.readAllLines(member.directory().resolve("output"));
        throw new IllegalStateException(
            "%s member %d did not become ready. Last lines of its output:%n%s"
                .formatted(
                    system.label(),
                    member.id(),
                    String.join(
                        System.lineSeparator(),
                        output.subList(Math.max(0, output.size() - 20), output.size()))));
      }
      Thread.sleep(PROBE_INTERVAL);
    }
  }

  private boolean isServing(Member member) throws InterruptedException {
    try {
      return system.supportsZooKeeperProtocol()
          ? RawSessions.canRead(operator(), member.zooKeeperPort())
          : operator()
              .send(member.httpPort(), "GET", "/health", new byte[0])
              .body()
              .contains("true");
    } catch (IOException e) {
      return false;
    }
  }

  /** Waits for a leader and returns its index. */
  int leader() throws Exception {
    long startNanos = System.nanoTime();
    while (System.nanoTime() - startNanos < START_TIMEOUT_NANOS) {
      for (int i = 0; i < members.size(); i++) {
        if (processes.get(i).isAlive() && isLeader(members.get(i))) {
          return i;
        }
      }
      Thread.sleep(50);
    }
    throw new IllegalStateException(
        "no member of the " + system.label() + " cluster reports being the leader");
  }

  private boolean isLeader(Member member) throws InterruptedException {
    try {
      if (system.supportsZooKeeperProtocol()) {
        return fourLetterWord(member.zooKeeperPort(), "srvr").contains("Mode: leader");
      }
      String status = etcdStatus(member.httpPort());
      return field(status, "member_id").equals(field(status, "leader"));
    } catch (IOException e) {
      return false;
    }
  }

  private static String field(String json, String name) {
    int index = json.indexOf("\"" + name + "\":\"");
    if (index < 0) {
      return "no " + name;
    }
    int from = index + name.length() + 4;
    return json.substring(from, json.indexOf('"', from));
  }

  /** Returns the first member's etcd revision, which each put increments. */
  long etcdRevision() throws IOException, InterruptedException {
    return Long.parseLong(field(etcdStatus(grpcPorts().getFirst()), "revision"));
  }

  private String etcdStatus(int port) throws IOException, InterruptedException {
    byte[] body = "{}".getBytes(StandardCharsets.US_ASCII);
    return operator()
        .send(port, "POST", "/v3/maintenance/status", body, Duration.ofMinutes(1))
        .body();
  }

  private String fourLetterWord(int port, String word) throws IOException {
    try (var socket = operator().socket(port, 2_000)) {
      socket.getOutputStream().write(word.getBytes(StandardCharsets.US_ASCII));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  List<ServerProcess> processes() {
    return List.copyOf(processes);
  }

  List<ServerProcess.Usage> usages() throws IOException {
    var usages = new ArrayList<ServerProcess.Usage>();
    for (ServerProcess process : processes) {
      usages.add(process.usage());
    }
    return usages;
  }

  /** Returns the total size of all members' directories, in MiB. */
  double diskMb() {
    try (Stream<Path> files = Files.walk(directory)) {
      return files.filter(Files::isRegularFile).mapToLong(BenchCluster::sizeOrZero).sum()
          / 1048576.0;
    } catch (IOException | UncheckedIOException e) {
      return Double.NaN;
    }
  }

  private static long sizeOrZero(Path file) {
    try {
      return Files.size(file);
    } catch (IOException e) {
      return 0;
    }
  }

  @Override
  public void close() throws InterruptedException, IOException {
    stopAll();
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.deleteIfExists(file);
      }
    }
  }

  /** Picks free, odd-numbered ports below the kernel's ephemeral port range. */
  private static List<Integer> freePorts(int count, int from, int to) throws IOException {
    var ports = new ArrayList<Integer>();
    while (ports.size() < count) {
      int port = ThreadLocalRandom.current().nextInt(from, to) | 1;
      if (ports.contains(port)) {
        continue;
      }
      try (var socket = new ServerSocket()) {
        socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
        ports.add(port);
      } catch (java.net.BindException e) {
        // In use; try another port.
      }
    }
    return ports;
  }
}
