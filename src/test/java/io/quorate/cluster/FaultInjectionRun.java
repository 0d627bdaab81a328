package io.quorate.cluster;

import static org.awaitility.Awaitility.await;

import io.quorate.cluster.check.LinearizabilityChecker;
import io.quorate.cluster.check.Operation;
import io.quorate.cluster.check.Operation.Kind;
import io.quorate.cluster.check.RecipeChecker;
import io.quorate.security.auth.DigestScheme;
import io.quorate.testing.InitDirectory;
import io.quorate.testing.MemberProcess;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.awaitility.core.ConditionTimeoutException;
import org.jspecify.annotations.Nullable;
import org.springframework.util.FileSystemUtils;

/**
 * Runs member processes under client load while injecting faults: SIGKILL, SIGSTOP, partitions,
 * slow links, full and hung disks, clock jumps, the replacement of a member, and two faults at
 * once. Afterwards the history of every znode and etcd key must be linearizable, every acknowledged
 * znode must exist, every watch stream must be complete, ephemerals must have lived exactly as long
 * as their sessions, and {@link EtcdLoad}, {@link RecipeChecker} and {@link StaleReadChecker} must
 * report no violation.
 *
 * <p>The members either run in one network namespace each, or in simulated distant zones that are
 * partitioned as a unit. An instance runs once; {@link #close} stops the members and removes the
 * namespaces and the mount.
 */
final class FaultInjectionRun implements AutoCloseable {
  private static final int KEYS = 6;
  private static final int CLIENTS_PER_MEMBER = 2;
  private static final int SESSION_TIMEOUT_MS = 6_000;
  private static final int TICK_MS = 2_000;
  private static final int SETTLE_MS = 5_000;
  private static final int SMALL_DISK_MB = 600;
  private static final int CLOCK_TOLERANCE_S = 15;

  /** Each key is used only this long, so that its history stays small enough to check. */
  private static final long KEY_LIFETIME_MS = 8_000;

  /** Longer than {@code quorate.log.stall-timeout}. */
  private static final int LONG_HANG_MS = 13_000;

  private static final String OPERATOR = "operator:fault-injection";
  private static final Duration RECOVERY_TIMEOUT = Duration.ofMinutes(2);

  private static final String CLIENT = "workload";

  enum Access {
    OPEN,
    /**
     * Configured by {@code quorate init}. The clients may access only their own znodes and keys.
     */
    CLOSED
  }

  private enum Fault {
    KILL,
    PAUSE,
    PARTITION,
    ONE_WAY_PARTITION,
    SLOW_LINK,
    HUNG_DISK,
    FULL_DISK,
    CLOCK_JUMP,
    REPLACEMENT,
    TWO_AT_ONCE
  }

  private static final List<Fault> COMBINABLE_FAULTS =
      List.of(
          Fault.KILL,
          Fault.PAUSE,
          Fault.PARTITION,
          Fault.ONE_WAY_PARTITION,
          Fault.SLOW_LINK,
          Fault.HUNG_DISK);

  private final int size;
  private final long seed;
  private final Random random;
  private final Path dir;

  /** Null when the members run in zones. */
  private final @Nullable NetworkNamespaces namespaces;

  private final @Nullable SimulatedZones zones;

  /** Null on an open cluster. */
  private final @Nullable InitDirectory init;

  private final MemberProcess[] members;

  /** HTTP ports of members 1 to size, then their replication ports, then their etcd ports. */
  private final int[] ports;

  private final HttpClient http;
  private final Map<String, ConcurrentLinkedQueue<Operation>> histories = new HashMap<>();
  private final ConcurrentLinkedQueue<String> created = new ConcurrentLinkedQueue<>();
  private final Map<String, List<Long>> gapsByFault = new TreeMap<>();
  private final ConcurrentLinkedQueue<String> violations = new ConcurrentLinkedQueue<>();
  private final ConcurrentLinkedQueue<String> endedEphemerals = new ConcurrentLinkedQueue<>();
  private final AtomicInteger sessions = new AtomicInteger();
  private final AtomicInteger heartbeats = new AtomicInteger();
  private final StaleReadChecker staleReads;
  private final SkewedClocks clocks;
  private final HungDisks disks;

  /** Every fault occurs once before any is repeated. */
  private final List<Fault> remainingFaults = new ArrayList<>();

  private boolean hasSecondFault;
  private long deadlineNs;
  private volatile boolean running = true;
  private volatile long startNs;
  private String currentFault = "no fault yet";
  private long lastAcknowledgedNs;
  private long maxGapNs;

  /**
   * The result of a run.
   *
   * @param operations number of key operations by kind
   * @param gaps by fault type, the longest interval in ms without an acknowledged write on any
   *     member, measured from each fault to the next
   * @param heartbeats acknowledged heartbeats, each followed by a check that the session and its
   *     ephemeral exist
   * @param endedEphemerals ephemerals verified to be deleted on every member
   * @param violations violated guarantees; empty on success
   */
  record Report(
      int members,
      boolean multiZone,
      Access access,
      long seconds,
      long seed,
      Map<Kind, Integer> operations,
      int unknownOutcomes,
      int createdNodes,
      int sessions,
      int heartbeats,
      int endedEphemerals,
      int streams,
      int watchEvents,
      Map<String, Integer> recipes,
      Map<String, List<Long>> gaps,
      List<String> violations) {

    String markdown() {
      var out = new StringBuilder();
      out.append("### ")
          .append(members)
          .append(multiZone ? " members in three zones, " : " members, ");
      out.append(access == Access.CLOSED ? "closed, with mTLS, " : "").append(seconds);
      out.append(" s of faults, seed ").append(seed).append("\n\n");
      out.append("| client activity | count |\n| --- | --- |\n");
      row(out, "key writes", operations.getOrDefault(Kind.WRITE, 0));
      row(out, "key compare-and-sets", operations.getOrDefault(Kind.COMPARE_AND_SET, 0));
      row(out, "linearizable key reads", operations.getOrDefault(Kind.READ, 0));
      row(out, "of these, with unknown outcome", unknownOutcomes);
      row(out, "sequential znodes acknowledged, all present at the end", createdNodes);
      row(out, "sessions with an ephemeral", sessions);
      row(out, "heartbeats acknowledged, session and ephemeral checked after each", heartbeats);
      row(
          out,
          "ephemerals of closed or expired sessions, deleted on every member",
          endedEphemerals);
      row(
          out,
          "events on " + streams + " watch streams, each compared with the child listing",
          watchEvents);
      recipes.forEach((label, count) -> row(out, label, count));
      row(out, "**violations**", violations.size());
      long faultCount = gaps.values().stream().mapToLong(List::size).sum();
      out.append("\n")
          .append(faultCount)
          .append(" faults. Each time is the longest interval without an");
      out.append(" acknowledged write between one fault and the next, in ms.\n\n");
      out.append("| fault | count | median | worst |\n| --- | --- | --- | --- |\n");
      gaps.forEach(
          (kind, gapsMs) -> {
            long[] sorted = gapsMs.stream().mapToLong(Long::longValue).sorted().toArray();
            out.append("| ").append(kind).append(" | ").append(sorted.length).append(" | ");
            out.append(sorted[sorted.length / 2]).append(" | ");
            out.append(sorted[sorted.length - 1]).append(" |\n");
          });
      for (String violation : violations) {
        out.append("\n- ").append(violation).append('\n');
      }
      return out.toString();
    }

    private static void row(StringBuilder out, String label, int count) {
      out.append("| ").append(label).append(" | ").append(count).append(" |\n");
    }
  }

  /**
   * Prepares the network, clocks and disk, without starting members.
   *
   * @param multiZone whether to run the members in distant zones, instead of network namespaces
   */
  FaultInjectionRun(int size, boolean multiZone, Access access, long seed, Path dir)
      throws IOException, InterruptedException {
    this.size = size;
    this.seed = seed;
    this.random = new Random(seed);
    this.dir = dir;
    this.clocks = new SkewedClocks(dir, size);
    this.disks = new HungDisks(dir);
    this.namespaces = multiZone ? null : NetworkNamespaces.create(size);
    this.ports = new int[3 * size + 1];
    int[] free = MemberProcess.freePorts(3 * size);
    for (int i = 1; i < ports.length; i++) {
      ports[i] = namespaces == null ? free[i - 1] : List.of(8080, 9641, 2379).get((i - 1) / size);
    }
    this.zones =
        namespaces == null
            ? new SimulatedZones(
                dir, zonesOf(size), Arrays.copyOfRange(ports, size + 1, 2 * size + 1))
            : null;
    this.members = new MemberProcess[size + 1];
    List<String> hosts =
        IntStream.rangeClosed(1, size)
            .mapToObj(id -> multiZone ? "member" + id : address(id))
            .toList();
    this.init = access == Access.CLOSED ? InitDirectory.create(dir, hosts, CLIENT) : null;
    this.http = newClient().connectTimeout(Duration.ofSeconds(2)).build();
    this.staleReads = new StaleReadChecker(this::send, size);
  }

  private HttpClient.Builder newClient() {
    var builder = HttpClient.newBuilder();
    return init == null ? builder : builder.sslContext(init.client(CLIENT).sslContext());
  }

  /** Spreads the members evenly, so that the cluster tolerates the loss of any zone. */
  private static List<String> zonesOf(int size) {
    return IntStream.range(0, size).mapToObj(i -> List.of("a", "b", "c").get(i % 3)).toList();
  }

  /** Mounts a tmpfs that can be filled, for the data of the last member. */
  private void mountSmallDisk() throws IOException, InterruptedException {
    Path disk = Files.createDirectory(dir.resolve("disk"));
    String sizeOption = "size=" + SMALL_DISK_MB + "m";
    if (new ProcessBuilder("mount", "-t", "tmpfs", "-o", sizeOption, "tmpfs", disk.toString())
            .start()
            .waitFor()
        != 0) {
      throw new IOException("failed to mount a tmpfs on " + disk);
    }
  }

  private Path directory(int id) {
    return id == size ? dir.resolve("disk/m" + id) : dir.resolve("m" + id);
  }

  private void start(int id) {
    var memberList = new StringBuilder();
    for (int i = 1; i <= size; i++) {
      memberList.append(i == 1 ? "" : ",");
      memberList.append(
          zones == null ? i + "@" + address(i) + ":" + ports[size + i] : zones.memberEntry(i));
    }
    var environment = new HashMap<String, String>(clocks.environment(id));
    disks
        .environment(id)
        .forEach((name, value) -> environment.merge(name, value, (a, b) -> a + " " + b));
    environment.putAll(zones == null ? Map.of() : zones.environment(id));
    var options =
        new ArrayList<>(
            List.of(
                "--quorate.etcd.port=" + ports[2 * size + id],
                "--quorate.members=" + memberList,
                "--quorate.zone=" + (zones == null ? "" : zones.zone(id)),
                "--quorate.leader-zones=" + (zones == null ? "" : "a,b"),
                "--quorate.log.segment-size=1MB",
                "--quorate.log.checkpoint-after=2MB"));
    List<String> prefix = namespaces == null ? List.of() : namespaces.prefix(id);
    if (init == null) {
      options.add("--quorate.id=" + id);
      options.add("--quorate.operators=digest:" + DigestScheme.id(OPERATOR));
      options.add("--quorate.members-secret=fault-injection test secret");
      members[id] =
          MemberProcess.start(prefix, address(id), directory(id), ports[id], options, environment);
    } else {
      options.add("--quorate.members-listen=" + address(id) + ":" + ports[size + id]);
      members[id] =
          init.start(id, prefix, address(id), directory(id), ports[id], options, environment);
    }
  }

  private String address(int id) {
    return namespaces == null ? "127.0.0.1" : namespaces.address(id);
  }

  private void heal() {
    if (namespaces != null) {
      namespaces.healAll();
    }
    if (zones != null) {
      zones.heal();
    }
  }

  Report run(Duration length) throws Exception {
    mountSmallDisk();
    for (int id = 1; id <= size; id++) {
      start(id);
    }
    for (int id = 1; id <= size; id++) {
      members[id].awaitReady();
    }
    List<String> etcdAddresses =
        IntStream.rangeClosed(1, size).mapToObj(id -> baseUrl(id, ports[2 * size + id])).toList();
    if (init != null) {
      init.grant(uri(1, "/"), CLIENT, "/faults", "create", "read", "write", "delete");
      init.grantKeys(URI.create(etcdAddresses.getFirst()), CLIENT, "r/", "w0");
    }
    try (var etcd = new EtcdLoad(etcdAddresses, newClient(), random.nextLong())) {
      return runUnderLoad(etcd, length);
    } finally {
      running = false;
    }
  }

  private Report runUnderLoad(EtcdLoad etcd, Duration length) throws Exception {
    var registers = new EtcdRegisterLoad(etcd, size, random);
    await("the etcd clients").atMost(RECOVERY_TIMEOUT).until(() -> etcd.clientsBelow(1).isEmpty());
    send(1, "PUT", "/znodes/faults", "", Map.of());
    send(1, "PUT", "/znodes/faults/nodes", "", Map.of());
    var recipes = new RecipeLoad(this::send, size);
    recipes.start(random);
    staleReads.start(random);
    startNs = System.nanoTime();
    lastAcknowledgedNs = startNs;
    var clients = new ArrayList<Thread>();
    for (int i = 0; i < CLIENTS_PER_MEMBER * size; i++) {
      int clientId = i;
      // Pin one client to each member, so that an unresponsive member cannot stall all clients.
      int pinnedMember = i < size ? i + 1 : 0;
      long seed = random.nextLong();
      clients.add(
          Thread.ofPlatform().start(() -> runClient(clientId, pinnedMember, new Random(seed))));
    }
    for (int i = 0; i < size; i++) {
      long seed = random.nextLong();
      clients.add(Thread.ofPlatform().start(() -> runSessions(new Random(seed))));
    }
    var watchers = new ArrayList<StreamReader>();
    for (int i = 0; i < size; i++) {
      watchers.add(new StreamReader(i + 1, random.nextLong(), random.nextInt(2) == 0));
    }
    deadlineNs = startNs + length.toNanos();
    while (System.nanoTime() < deadlineNs) {
      injectRandomFault();
    }
    beginFault("");
    heal();
    for (int id = 1; id <= size; id++) {
      members[id].awaitReady();
    }
    running = false;
    etcd.stopWriters();
    for (Thread client : clients) {
      client.join();
    }
    violations.addAll(recipes.finish());
    violations.addAll(staleReads.finish());
    TimeUnit.MILLISECONDS.sleep(SESSION_TIMEOUT_MS + TICK_MS + SETTLE_MS);
    var counts = new TreeMap<String, Integer>(recipes.counts());
    counts.putAll(staleReads.counts());
    counts.put("etcd operations checked for linearizability", registers.completedCount());
    counts.put("etcd keys acknowledged, all present and watched", etcd.acknowledged.size());
    verifyEtcd(etcd, registers);
    return verify(watchers, counts, length);
  }

  // Faults

  private void injectRandomFault() throws IOException, InterruptedException {
    TimeUnit.MILLISECONDS.sleep(1_000 + random.nextInt(1_500));
    int leader = leader();
    int victim = random.nextInt(3) > 0 && leader > 0 ? leader : 1 + random.nextInt(size);
    int other = 1 + (victim + random.nextInt(size - 1)) % size;
    if (remainingFaults.isEmpty()) {
      Collections.addAll(remainingFaults, Fault.values());
      Collections.shuffle(remainingFaults, random);
    }
    inject(remainingFaults.removeLast(), victim, other, leader);
  }

  private void inject(Fault fault, int victim, int other, int leader)
      throws IOException, InterruptedException {
    switch (fault) {
      case KILL -> {
        beginFault(victim == leader ? "kill -9 of the leader" : "kill -9 of a follower");
        members[victim].kill();
        TimeUnit.MILLISECONDS.sleep(random.nextInt(1_500));
        start(victim);
        members[victim].awaitReady();
      }
      case PAUSE -> {
        beginFault(victim == leader ? "SIGSTOP of the leader" : "SIGSTOP of a follower");
        members[victim].pause();
        TimeUnit.MILLISECONDS.sleep(1_500 + random.nextInt(2_500));
        members[victim].resume();
      }
      case PARTITION -> {
        isolate(victim, leader);
        TimeUnit.MILLISECONDS.sleep(1_500 + random.nextInt(3_000));
        heal();
      }
      case ONE_WAY_PARTITION -> {
        partitionOneWay(victim, other);
        TimeUnit.MILLISECONDS.sleep(1_500 + random.nextInt(3_000));
        heal();
      }
      case FULL_DISK -> fillDisk(leader);
      case CLOCK_JUMP -> jumpClock(victim, leader);
      case SLOW_LINK -> slowLink(victim, leader);
      case HUNG_DISK -> hangDisk(victim, leader);
      case REPLACEMENT -> replace(victim, other, leader);
      case TWO_AT_ONCE -> injectTwo(victim, other, leader);
    }
  }

  private void hangDisk(int victim, int leader) throws InterruptedException {
    beginFault(victim == leader ? "disk of the leader hangs" : "disk of a follower hangs");
    int shortMs = 2_000 + random.nextInt(2_000);
    boolean isLong =
        random.nextInt(3) == 0
            && TimeUnit.NANOSECONDS.toMillis(deadlineNs - System.nanoTime()) > LONG_HANG_MS;
    disks.hang(victim);
    TimeUnit.MILLISECONDS.sleep(isLong ? LONG_HANG_MS : shortMs);
    disks.resume(victim);
    members[victim].awaitReady();
  }

  /** Removes a member, which then returns with an empty disk as a learner and is promoted. */
  private void replace(int victim, int other, int leader) throws IOException, InterruptedException {
    beginFault(victim == leader ? "leader removed and added" : "follower removed and added");
    await("the removal of member " + victim)
        .atMost(RECOVERY_TIMEOUT)
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(
            () -> {
              sendAsOperator(other, "DELETE", "/cluster/members/" + victim);
              // A later write proves that the removal is committed.
              return countVoters(other) == size - 1 && isWritable(other);
            });
    members[victim].kill();
    FileSystemUtils.deleteRecursively(directory(victim));
    start(victim);
    members[victim].awaitReady();
    await("the promotion of member " + victim)
        .atMost(RECOVERY_TIMEOUT)
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(() -> countVoters(other) == size && isWritable(other));
  }

  private long countVoters(int member) throws IOException, InterruptedException {
    return Pattern.compile("\"role\"\\s*:\\s*\"(leader|follower)\"")
        .matcher(sendAsOperator(member, "GET", "/cluster").body())
        .results()
        .count();
  }

  private boolean isWritable(int member) throws IOException, InterruptedException {
    return send(member, "PUT", "/znodes/faults/probe", "", Map.of()).statusCode() < 300;
  }

  /**
   * Pauses {@code other} or hangs its disk during a fault of {@code victim}. Of 3 members, no
   * quorum may remain.
   */
  private void injectTwo(int victim, int other, int leader)
      throws IOException, InterruptedException {
    beginFault("two faults at once");
    hasSecondFault = true;
    MemberProcess second = members[other];
    if (random.nextBoolean()) {
      second.pause();
    } else {
      disks.hang(other);
    }
    var recovered =
        CompletableFuture.runAsync(
            () -> {
              second.resume();
              disks.resume(other);
            },
            CompletableFuture.delayedExecutor(
                1_500 + random.nextInt(3_000), TimeUnit.MILLISECONDS));
    inject(COMBINABLE_FAULTS.get(random.nextInt(COMBINABLE_FAULTS.size())), victim, other, leader);
    recovered.join();
    hasSecondFault = false;
  }

  private void isolate(int victim, int leader) {
    if (zones == null) {
      beginFault(victim == leader ? "leader partitioned" : "follower partitioned");
      Objects.requireNonNull(namespaces).isolate(victim);
    } else {
      beginFault(victim == leader ? "leader's zone partitioned" : "other zone partitioned");
      zones.isolate(zones.zone(victim));
    }
  }

  private void partitionOneWay(int victim, int other) {
    if (zones == null) {
      beginFault("one-way partition");
      Objects.requireNonNull(namespaces).block(victim, other);
    } else {
      beginFault("one-way partition between zones");
      String from = zones.zone(victim);
      zones.block(from, zones.zone(zones.zone(other).equals(from) ? 1 + other % size : other));
    }
  }

  private void slowLink(int victim, int leader) throws InterruptedException {
    if (zones == null) {
      slowLink(Objects.requireNonNull(namespaces), victim, leader);
      return;
    }
    beginFault("links between zones slow and lossy");
    zones.degrade(random.nextDouble() / 10, 1 + 2 * random.nextDouble());
    TimeUnit.MILLISECONDS.sleep(2_000 + random.nextInt(3_000));
    heal();
  }

  /** Adds latency half of the time, if the kernel supports it; otherwise limits the bandwidth. */
  private void slowLink(NetworkNamespaces links, int victim, int leader)
      throws InterruptedException {
    int delayMs = 20 + random.nextInt(80);
    int kilobits = 200 + random.nextInt(1_800);
    boolean delayed = random.nextBoolean() && links.delay(victim, delayMs);
    if (delayed || links.limitBandwidth(victim, kilobits, 10 * delayMs)) {
      beginFault(victim == leader ? "link of the leader slow" : "link of a follower slow");
      TimeUnit.MILLISECONDS.sleep(2_000 + random.nextInt(3_000));
    }
    heal();
  }

  private void fillDisk(int leader) throws InterruptedException {
    beginFault(size == leader ? "disk of the leader full" : "disk of a follower full");
    Path ballast = dir.resolve("disk/ballast");
    try (var out = Files.newOutputStream(ballast)) {
      var chunk = new byte[256 << 10];
      while (true) {
        out.write(chunk);
      }
    } catch (IOException e) {
      // The disk is full, as intended.
    }
    TimeUnit.MILLISECONDS.sleep(2_000 + random.nextInt(2_000));
    try {
      Files.deleteIfExists(ballast);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    if (!members[size].isAlive()) {
      // The member exited because its log ran out of space, which is available again.
      start(size);
    }
    members[size].awaitReady();
  }

  private void jumpClock(int victim, int leader) throws InterruptedException {
    beginFault(victim == leader ? "clock of the leader jumps" : "clock of a follower jumps");
    clocks.setOffset(victim, (random.nextBoolean() ? 1 : -1) * (60 + random.nextInt(3_000)));
    TimeUnit.MILLISECONDS.sleep(2_000 + random.nextInt(2_000));
    int member = 1 + random.nextInt(size);
    try {
      if (send(member, "PUT", "/znodes/faults/time", "", Map.of()).statusCode() < 300) {
        String modified =
            send(member, "HEAD", "/znodes/faults/time", "", Map.of())
                .headers()
                .firstValue("Last-Modified")
                .orElseThrow();
        Instant timestamp = DateTimeFormatter.RFC_1123_DATE_TIME.parse(modified, Instant::from);
        long offsetSeconds = Duration.between(timestamp, Instant.now()).toSeconds();
        if (Math.abs(offsetSeconds) > CLOCK_TOLERANCE_S) {
          violations.add(
              "after a clock jump, a write's timestamp is off by " + offsetSeconds + " s");
        }
      }
    } catch (IOException e) {
      // The write failed, so there is no timestamp to check.
    }
    clocks.setOffset(victim, 0);
  }

  /** Closes the current fault's measurement; later write gaps are attributed to {@code next}. */
  private synchronized void beginFault(String next) {
    if (hasSecondFault) {
      return;
    }
    long now = System.nanoTime();
    maxGapNs = Math.max(maxGapNs, now - lastAcknowledgedNs);
    gapsByFault.computeIfAbsent(currentFault, f -> new ArrayList<>()).add(maxGapNs / 1_000_000);
    currentFault = next;
    maxGapNs = 0;
  }

  private int leader() {
    for (int id = 1; id <= size; id++) {
      try {
        String body = sendAsOperator(id, "GET", "/cluster").body();
        var matcher =
            Pattern.compile("\"id\"\\s*:\\s*(\\d+)[^{}]*?\"role\"\\s*:\\s*\"leader\"")
                .matcher(body);
        if (matcher.find()) {
          return Integer.parseInt(matcher.group(1));
        }
      } catch (IOException e) {
        // Try the next member.
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
    return 0;
  }

  // Clients

  private void runClient(int clientId, int pinnedMember, Random rng) {
    long count = 0;
    var lastRead = new HashMap<String, String[]>();
    while (running) {
      long generation = (System.nanoTime() - startNs) / 1_000_000 / KEY_LIFETIME_MS;
      String key = "/znodes/faults/k" + rng.nextInt(KEYS) + "-" + generation;
      int member = pinnedMember > 0 ? pinnedMember : 1 + rng.nextInt(size);
      String value = clientId + "-" + count++;
      long invokedNs = System.nanoTime();
      try {
        switch (rng.nextInt(10)) {
          case 0, 1, 2 -> {
            HttpResponse<String> response = send(member, "PUT", key, value, Map.of());
            recordWriteResponse(clientId, key, Kind.WRITE, value, null, invokedNs, response);
          }
          case 3 -> {
            String[] valueAndEtag = lastRead.get(key);
            if (valueAndEtag != null) {
              HttpResponse<String> response =
                  send(member, "PUT", key, value, Map.of("If-Match", valueAndEtag[1]));
              recordWriteResponse(
                  clientId, key, Kind.COMPARE_AND_SET, value, valueAndEtag[0], invokedNs, response);
            }
          }
          case 4 -> {
            HttpResponse<String> response =
                send(
                    member,
                    "POST",
                    "/znodes/faults/nodes?name=n-&sequential=true",
                    value,
                    Map.of());
            if (response.statusCode() == 201) {
              created.add(response.headers().firstValue("Location").orElseThrow());
              onWriteAcknowledged(response);
            }
          }
          default -> {
            HttpResponse<String> response = send(member, "GET", key, "", Map.of());
            if (response.statusCode() == 200) {
              record(key, clientId, invokedNs, Kind.READ, response.body(), null, true);
              lastRead.put(
                  key,
                  new String[] {
                    response.body(), response.headers().firstValue("ETag").orElseThrow()
                  });
            } else if (response.statusCode() == 404) {
              record(key, clientId, invokedNs, Kind.READ, null, null, true);
            }
          }
        }
      } catch (ConnectException | HttpConnectTimeoutException e) {
        sleep(50);
      } catch (IOException e) {
        // The request may have been applied, so a write is recorded as pending.
        recordPendingWrite(clientId, key, value, invokedNs);
        sleep(50);
      } catch (InterruptedException e) {
        return;
      }
    }
  }

  private final ThreadLocal<@Nullable Operation> inFlightWrite = new ThreadLocal<>();

  private URI uri(int member, String path) {
    return URI.create(baseUrl(member, ports[member]) + path);
  }

  private String baseUrl(int member, int port) {
    return (init == null ? "http://" : "https://") + address(member) + ":" + port;
  }

  private HttpResponse<String> sendAsOperator(int member, String method, String path)
      throws IOException, InterruptedException {
    if (init != null) {
      return init.operator().send(method, uri(member, path), "");
    }
    String credentials =
        Base64.getEncoder().encodeToString(OPERATOR.getBytes(StandardCharsets.UTF_8));
    return send(member, method, path, "", Map.of("Authorization", "Basic " + credentials));
  }

  private HttpResponse<String> send(
      int member, String method, String path, String body, Map<String, String> headers)
      throws IOException, InterruptedException {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(uri(member, path))
            .timeout(Duration.ofSeconds(9))
            .method(method, HttpRequest.BodyPublishers.ofString(body));
    headers.forEach(request::header);
    boolean isKeyWrite = method.equals("PUT") && path.startsWith("/znodes/faults/k");
    String ifMatch = headers.get("If-Match");
    inFlightWrite.set(
        isKeyWrite
            ? new Operation(
                0,
                0,
                Operation.NEVER,
                ifMatch == null ? Kind.WRITE : Kind.COMPARE_AND_SET,
                body,
                null,
                false)
            : null);
    HttpResponse<String> response =
        http.send(request.build(), HttpResponse.BodyHandlers.ofString());
    checkNotDenied(response);
    return response;
  }

  /**
   * A client does not retry a denial, so a lagging or restarting member must never send one. Only a
   * local read without a staleness limit may use a state from before the grant.
   */
  private void checkNotDenied(HttpResponse<?> response) {
    boolean acceptsAnyState =
        "consistency=local".equals(response.uri().getQuery())
            && response.request().headers().firstValue("Quorate-Max-Staleness").isEmpty();
    if (!acceptsAnyState && (response.statusCode() == 401 || response.statusCode() == 403)) {
      violations.add("a permitted request was denied: " + response + " " + response.body());
    }
  }

  /** Records the response to a write: applied, definitely not applied, or unknown. */
  private void recordWriteResponse(
      int client,
      String key,
      Kind kind,
      String value,
      @Nullable String expected,
      long invokedNs,
      HttpResponse<String> response) {
    int status = response.statusCode();
    if (status == 200 || status == 201) {
      record(key, client, invokedNs, kind, value, expected, true);
      onWriteAcknowledged(response);
    } else if (status == 412 && kind == Kind.COMPARE_AND_SET) {
      record(key, client, invokedNs, kind, value, expected, false);
    } else if (status == 504) {
      histories(key)
          .add(new Operation(client, invokedNs, Operation.NEVER, kind, value, expected, false));
    } else if (!response.body().contains("\"not-applied\"")) {
      throw new IllegalStateException("response has no recognized write outcome: " + response);
    }
  }

  private void recordPendingWrite(int client, String key, String value, long invokedNs) {
    Operation lost = inFlightWrite.get();
    if (lost != null) {
      // A lost compare-and-set may have been applied too. Recording it as a plain write allows
      // every history that it could explain.
      histories(key)
          .add(new Operation(client, invokedNs, Operation.NEVER, Kind.WRITE, value, null, false));
    }
  }

  private void record(
      String key,
      int client,
      long invokedNs,
      Kind kind,
      @Nullable String value,
      @Nullable String expected,
      boolean succeeded) {
    histories(key)
        .add(new Operation(client, invokedNs, System.nanoTime(), kind, value, expected, succeeded));
  }

  private ConcurrentLinkedQueue<Operation> histories(String key) {
    synchronized (histories) {
      return histories.computeIfAbsent(key, k -> new ConcurrentLinkedQueue<>());
    }
  }

  private synchronized void onWriteAcknowledged(HttpResponse<?> response) {
    staleReads.onWriteAcknowledged(response);
    long now = System.nanoTime();
    maxGapNs = Math.max(maxGapNs, now - lastAcknowledgedNs);
    lastAcknowledgedNs = now;
  }

  private static void sleep(long ms) {
    try {
      TimeUnit.MILLISECONDS.sleep(ms);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  // Sessions

  /**
   * Repeatedly opens a session with one ephemeral, sends heartbeats for a while, then closes it or
   * lets it expire.
   */
  private void runSessions(Random rng) {
    while (running) {
      try {
        runSession(rng);
      } catch (IOException e) {
        sleep(100);
      } catch (InterruptedException e) {
        return;
      }
    }
  }

  private void runSession(Random rng) throws IOException, InterruptedException {
    int sessionNumber = sessions.incrementAndGet();
    long lastHeartbeatNs = System.nanoTime();
    HttpResponse<String> opened =
        send(
            1 + rng.nextInt(size),
            "POST",
            "/sessions",
            "{\"timeout\":\"" + SESSION_TIMEOUT_MS + "ms\"}",
            Map.of("Content-Type", "application/json"));
    if (opened.statusCode() != 201) {
      sleep(100);
      return;
    }
    Map<String, String> token = Map.of("Quorate-Session", field(opened.body(), "token"));
    String session = "/sessions/" + field(opened.body(), "id");
    String node = "/znodes/faults/e" + sessionNumber;
    int createStatus =
        send(1 + rng.nextInt(size), "PUT", node + "?mode=ephemeral", "", token).statusCode();
    endedEphemerals.add(node);
    if (createStatus != 201) {
      return;
    }
    long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(2_000 + rng.nextInt(10_000));
    while (running && System.nanoTime() < deadline) {
      sleep(500);
      long sentNs = System.nanoTime();
      try {
        int heartbeatStatus = send(1 + rng.nextInt(size), "PUT", session, "", token).statusCode();
        if (heartbeatStatus == 204) {
          lastHeartbeatNs = sentNs;
          heartbeats.incrementAndGet();
        } else if (heartbeatStatus == 410 && mustBeAlive(lastHeartbeatNs)) {
          violations.add("session of " + node + " expired before its timeout");
        }
        int readStatus = send(1 + rng.nextInt(size), "GET", node, "", Map.of()).statusCode();
        if (readStatus == 404 && mustBeAlive(lastHeartbeatNs)) {
          violations.add(node + " was deleted before its session's timeout");
        }
      } catch (IOException e) {
        // Retry on another member.
      }
    }
    if (rng.nextBoolean()
        && send(1 + rng.nextInt(size), "DELETE", session, "", token).statusCode() == 204
        && send(1 + rng.nextInt(size), "GET", node, "", Map.of()).statusCode() == 200) {
      violations.add(node + " exists after its session was closed");
    }
  }

  /** Returns whether a session with a heartbeat at that time cannot have expired yet. */
  private static boolean mustBeAlive(long heartbeatNs) {
    return System.nanoTime() - heartbeatNs < TimeUnit.MILLISECONDS.toNanos(SESSION_TIMEOUT_MS);
  }

  private static String field(String json, String name) {
    var matcher = Pattern.compile("\"" + name + "\"\\s*:\\s*\"([^\"]*)\"").matcher(json);
    if (!matcher.find()) {
      throw new IllegalStateException("no " + name + " in " + json);
    }
    return matcher.group(1);
  }

  // Watches

  /** Watches znode creations, optionally disconnecting at random and resuming on another member. */
  private final class StreamReader implements Runnable {
    private static final Pattern PATH = Pattern.compile("\"path\":\"/faults/nodes/([^\"]*)\"");

    final List<String> seen = new ArrayList<>();
    final Thread thread;
    private final Random rng;
    private final boolean disconnects;
    private int member;
    private String since = "0x0";
    private volatile boolean finished;

    StreamReader(int member, long seed, boolean disconnects) {
      this.member = member;
      this.rng = new Random(seed);
      this.disconnects = disconnects;
      this.thread = Thread.ofPlatform().daemon().start(this);
    }

    @Override
    public void run() {
      while (!finished && !Thread.currentThread().isInterrupted()) {
        try {
          readStream();
        } catch (IOException | UncheckedIOException e) {
          sleep(50);
        } catch (InterruptedException e) {
          return;
        }
        member = 1 + rng.nextInt(size);
      }
    }

    private void readStream() throws IOException, InterruptedException {
      String path = "/watch?path=/faults/nodes&depth=1&since=" + since;
      HttpResponse<java.io.InputStream> response =
          http.send(
              HttpRequest.newBuilder(uri(member, path))
                  .header("Accept", "text/event-stream")
                  .timeout(Duration.ofSeconds(5))
                  .build(),
              HttpResponse.BodyHandlers.ofInputStream());
      try (var lines =
          new BufferedReader(new InputStreamReader(response.body(), StandardCharsets.UTF_8))) {
        checkNotDenied(response);
        if (response.statusCode() == 410) {
          violations.add("a watch could not be resumed at " + since);
          finished = true;
        }
        if (response.statusCode() != 200) {
          sleep(50);
          return;
        }
        int remaining = disconnects ? 1 + rng.nextInt(300) : Integer.MAX_VALUE;
        String event = "";
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
          if (line.startsWith("event: ")) {
            event = line.substring(7);
          } else if (line.startsWith("id: ")) {
            since = line.substring(4);
          } else if (line.startsWith("data: ") && event.equals("created")) {
            var matcher = PATH.matcher(line);
            if (matcher.find()) {
              seen.add(matcher.group(1));
              if (matcher.group(1).equals("the-end")) {
                finished = true;
                return;
              }
              if (remaining-- == 0) {
                return;
              }
            }
          }
        }
      }
    }
  }

  // Verification

  private Report verify(List<StreamReader> watchers, Map<String, Integer> recipes, Duration length)
      throws IOException, InterruptedException {
    var operations = new EnumMap<Kind, Integer>(Kind.class);
    int unknownOutcomes = 0;
    for (Map.Entry<String, ConcurrentLinkedQueue<Operation>> entry : histories.entrySet()) {
      List<Operation> history = List.copyOf(entry.getValue());
      history.forEach(operation -> operations.merge(operation.kind(), 1, Integer::sum));
      unknownOutcomes += (int) history.stream().filter(Operation::isPending).count();
      if (!LinearizabilityChecker.isLinearizable(history, null)) {
        violations.add(entry.getKey() + " is not linearizable: " + history);
      }
    }
    send(1, "PUT", "/znodes/faults/nodes/the-end", "", Map.of());
    List<String> children = children(1);
    for (int id = 1; id <= size; id++) {
      if (!children(id).equals(children)) {
        violations.add("member " + id + " and member 1 list different children");
      }
      for (String node : endedEphemerals) {
        int status = send(id, "HEAD", node, "", Map.of()).statusCode();
        if (status != 404) {
          violations.add(node + " of a dead session returns status " + status + " on member " + id);
        }
      }
    }
    var present = new HashSet<>(children);
    for (String location : created) {
      if (!present.contains(location.substring(location.lastIndexOf('/') + 1))) {
        violations.add("acknowledged " + location + " is missing");
      }
    }
    // Nothing is deleted and names are sequential, so the events must equal the child listing.
    int events = 0;
    for (StreamReader watcher : watchers) {
      watcher.thread.join(30_000);
      watcher.thread.interrupt();
      if (!watcher.finished || !watcher.seen.equals(children)) {
        violations.add(
            "a watcher saw " + watcher.seen.size() + " of " + children.size() + " creations");
      }
      events += watcher.seen.size();
    }
    gapsByFault.remove("no fault yet");
    return new Report(
        size,
        zones != null,
        init == null ? Access.OPEN : Access.CLOSED,
        length.toSeconds(),
        seed,
        operations,
        unknownOutcomes,
        created.size(),
        sessions.get(),
        heartbeats.get(),
        endedEphemerals.size(),
        watchers.size(),
        events,
        recipes,
        gapsByFault,
        List.copyOf(violations));
  }

  private void verifyEtcd(EtcdLoad etcd, EtcdRegisterLoad registers)
      throws IOException, InterruptedException {
    violations.addAll(registers.check());
    for (int member = 0; member < size; member++) {
      List<EtcdLoad.Write> stored = etcd.storedWrites(member);
      if (!new HashSet<>(stored).containsAll(etcd.acknowledged)) {
        violations.add("member " + (member + 1) + " lacks acknowledged etcd keys");
      }
      List<EtcdLoad.Write> events = etcd.watchEvents.get(member);
      try {
        await().atMost(RECOVERY_TIMEOUT).until(() -> events.equals(stored));
      } catch (ConditionTimeoutException e) {
        violations.add("an etcd watcher saw " + events.size() + " of " + stored.size() + " puts");
      }
    }
    violations.addAll(etcd.violations);
  }

  private List<String> children(int member) throws IOException, InterruptedException {
    var names = new ArrayList<String>();
    var name = Pattern.compile("\"(n-\\d{10}|the-end)\"");
    String after = "";
    while (true) {
      String body =
          send(member, "GET", "/znodes/faults/nodes?view=children&limit=1000" + after, "", Map.of())
              .body();
      var matcher = name.matcher(body.substring(body.indexOf("\"children\"")));
      int before = names.size();
      while (matcher.find()) {
        names.add(matcher.group(1));
      }
      if (names.size() == before) {
        return names;
      }
      after = "&after=" + names.getLast();
    }
  }

  /** Copies the members' logs to {@code target}. */
  void copyOutputsTo(Path target) throws IOException {
    Files.createDirectories(target);
    for (int id = 1; id <= size; id++) {
      Path output = directory(id).resolveSibling("m" + id + ".out");
      if (Files.exists(output)) {
        Files.copy(output, target.resolve("m" + id + ".out"), StandardCopyOption.REPLACE_EXISTING);
      }
    }
  }

  @Override
  public void close() throws IOException {
    for (MemberProcess member : members) {
      if (member != null) {
        member.resume();
        member.close();
      }
    }
    if (namespaces != null) {
      namespaces.close();
    }
    if (zones != null) {
      zones.close();
    }
    if (Files.exists(dir.resolve("disk"))) {
      try {
        new ProcessBuilder("umount", dir.resolve("disk").toString()).start().waitFor();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
