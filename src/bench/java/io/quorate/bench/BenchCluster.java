package io.quorate.bench;

import static org.awaitility.Awaitility.await;

import io.quorate.bench.BenchOptions.Candidate;
import io.quorate.bench.SystemUnderTest.Launch;
import io.quorate.bench.SystemUnderTest.Member;
import io.quorate.testing.InitDirectory;
import java.io.IOException;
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
import java.util.concurrent.ThreadLocalRandom;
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
  private double readySeconds;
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

  /**
   * Starts all members and waits until each one serves requests. A command prefix must keep the
   * process ID.
   */
  static BenchCluster start(
      Candidate candidate, BenchOptions options, Function<Member, List<String>> commandPrefix)
      throws Exception {
    SystemUnderTest system = candidate.system();
    int count = options.members;
    Path directory = Files.createTempDirectory(options.workDir, system.fileName() + "-");
    InitDirectory init = options.plaintext ? null : initDirectory(candidate, options);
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
      cluster.bootstrap(candidate);
      return cluster;
    } catch (Exception e) {
      cluster.close();
      throw e;
    }
  }

  private static InitDirectory initDirectory(Candidate candidate, BenchOptions options) {
    System.setProperty("quorate.jar", candidate.jar().toString()); // the build that runs init
    return INIT_DIRECTORIES.computeIfAbsent(
        options.members,
        size ->
            InitDirectory.create(
                options.workDir.resolve("size" + size),
                Collections.nCopies(size, "127.0.0.1"),
                CLIENT));
  }

  private void bootstrap(Candidate candidate) throws Exception {
    for (Member member : members) {
      launches.add(system.launch(member, members, candidate, options));
    }
    startAll();
    members.forEach(this::awaitReadinessProbe);
    readySeconds = secondsSinceLaunch();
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

  /** Returns the time from the launch until all members served all ports. */
  double readySeconds() {
    return readySeconds;
  }

  SystemUnderTest system() {
    return system;
  }

  List<Integer> zooKeeperPorts() {
    return members.stream().map(Member::zooKeeperPort).toList();
  }

  List<Integer> httpPorts() {
    return members.stream().map(Member::httpPort).toList();
  }

  /** Returns the ports of the etcd API. By default, etcd serves gRPC and HTTP on one port. */
  List<Integer> grpcPorts() {
    return members.stream()
        .map(
            system == SystemUnderTest.ETCD && !options.etcdHttpPort
                ? Member::httpPort
                : Member::grpcPort)
        .toList();
  }

  String connectString() {
    return String.join(",", zooKeeperPorts().stream().map(port -> "127.0.0.1:" + port).toList());
  }

  private void startAll() throws Exception {
    launchNanos = System.nanoTime();
    for (int i = 0; i < members.size(); i++) {
      start(i);
    }
    for (int i = 0; i < members.size(); i++) {
      awaitReady(i, launchNanos);
    }
  }

  /** Sends SIGKILL to a member and waits for it to exit. */
  void kill(int index) throws InterruptedException {
    processes.get(index).kill();
  }

  void restart(int index) throws Exception {
    start(index);
    awaitReady(index, System.nanoTime());
    awaitReadinessProbe(members.get(index));
  }

  /** Restarts a member after SIGTERM, and waits until a load balancer would send it requests. */
  void restartGracefully(int index) throws Exception {
    processes.get(index).stop();
    restart(index);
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
            command, launch.environment(), member.directory(), options.workDir.resolve("pids"));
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
          ? ZooKeeperFrames.canRead(operator(), member.zooKeeperPort())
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
        if (processes.get(i).isAlive() && (members.size() == 1 || isLeader(members.get(i)))) {
          return i;
        }
      }
      Thread.sleep(50);
    }
    throw new IllegalStateException(
        "no member of the " + system.label() + " cluster reports being the leader");
  }

  /** Rotates a list with one element per member, so that it starts with a follower's. */
  <T> List<T> leaderLast(List<T> byMember) throws Exception {
    var rotated = new ArrayList<>(byMember);
    Collections.rotate(rotated, -1 - leader());
    return rotated;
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

  static String field(String json, String name) {
    int index = json.indexOf("\"" + name + "\":\"");
    if (index < 0) {
      return "no " + name;
    }
    int from = index + name.length() + 4;
    return json.substring(from, json.indexOf('"', from));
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

  /** Returns the CPU time of all members, and the RSS of the largest. */
  ServerProcess.Usage usage() throws IOException {
    double cpuSeconds = 0;
    double rssMb = 0;
    for (ServerProcess process : processes) {
      var usage = process.usage();
      cpuSeconds += usage.cpuSeconds();
      rssMb = Math.max(rssMb, usage.rssMb());
    }
    return new ServerProcess.Usage(cpuSeconds, rssMb);
  }

  double compilerSeconds() throws IOException {
    double seconds = 0;
    for (ServerProcess process : processes) {
      seconds += process.compilerSeconds();
    }
    return seconds;
  }

  @Override
  public void close() throws InterruptedException, IOException {
    for (ServerProcess process : processes) {
      process.kill();
    }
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
