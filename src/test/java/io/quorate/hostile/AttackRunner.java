package io.quorate.hostile;

import io.quorate.cluster.LocalCluster;
import io.quorate.config.TlsFiles;
import io.quorate.hostile.ZooKeeperCanary.Stats;
import io.quorate.testing.MemberProcess;
import io.quorate.testing.TestCertificateAuthority;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Runs attacks one at a time against real member processes, while a {@link ZooKeeperCanary} and an
 * {@link HttpCanary} send ordinary requests to each member. The canaries must get timely responses,
 * the ZooKeeper session must survive, and every member must serve requests afterwards. If a member
 * does not, the cluster is replaced, so that the next attack is evaluated independently.
 *
 * <p>CPU load from other processes also causes expired sessions and slow responses. Run the attacks
 * on an otherwise idle machine.
 */
final class AttackRunner implements AutoCloseable {
  /** Time allowed for a member to serve requests again after an attack has stopped. */
  private static final long RECOVERY_TIMEOUT_MS = 60_000;

  /** Maximum acceptable latency of a canary request. */
  private static final long MAX_LATENCY_MS = ZooKeeperCanary.TIMEOUT_MS;

  /** Enables peer authentication and a super user, so that all other clients are untrusted. */
  private static final List<String> OPTIONS =
      List.of(
          "--quorate.members-secret=known to members alone, and to nobody else",
          "--quorate.super-digest=operator:p1U+41EAxI+IvHrkP8X+x94pt8o=");

  private static final Pattern HEAP =
      Pattern.compile("(?m)^jvm_memory_used_bytes\\{area=\"heap\".* (\\S+)$");

  private static final Pattern NEGATIVE_USAGE =
      Pattern.compile("(?m)^quorate_client_memory_bytes\\S* -.*$");

  private final int size;
  private final long seed;
  private final Path dir;
  private final List<ZooKeeperCanary> zooKeeperCanaries = new ArrayList<>();
  private final List<HttpCanary> httpCanaries = new ArrayList<>();
  private @Nullable LocalCluster cluster;
  private int generation;

  AttackRunner(int size, long seed, Path dir) {
    this.size = size;
    this.seed = seed;
    this.dir = dir;
  }

  /**
   * The result of one attack.
   *
   * @param maxHttpLatencyMs the highest latency of an {@link HttpCanary} request
   * @param recoveryMs time until every member served requests and every canary made progress
   * @param harnessPauseMs the longest pause of the test process, which also hosts the canaries
   * @param members heap, threads and file descriptors of each member afterwards
   */
  record Result(
      Attack attack,
      long seconds,
      Stats canaryStats,
      long maxHttpLatencyMs,
      long recoveryMs,
      long harnessPauseMs,
      List<Footprint> members,
      List<String> violations) {}

  record Footprint(long heapMb, int threads, int files) {
    @Override
    public String toString() {
      return heapMb + " MB/" + threads + "/" + files;
    }
  }

  record Report(int members, long seed, List<Result> results) {
    List<String> violations() {
      return results.stream()
          .flatMap(
              result ->
                  result.violations.stream()
                      .map(violation -> result.attack.name() + ": " + violation))
          .toList();
    }

    String markdown() {
      var out = new StringBuilder();
      out.append("### ").append(results.size()).append(" attacks on ").append(members);
      out.append(members == 1 ? " member" : " members").append(", seed ").append(seed);
      out.append(
          "\n\n"
              + "| attack | s | writes | max latency | max HTTP latency | recovery | harness pause"
              + " | sessions lost |");
      out.append(" heap/threads/files | |\n");
      out.append("| --- ".repeat(10)).append("|\n");
      for (Result result : results) {
        out.append(
            String.format(
                Locale.ROOT,
                "| %s | %d | %d | %d ms | %d ms | %d ms | %d ms | %d | %s | %s |%n",
                result.attack.name(),
                result.seconds,
                result.canaryStats.writes(),
                result.canaryStats.maxLatencyMs(),
                result.maxHttpLatencyMs,
                result.recoveryMs,
                result.harnessPauseMs,
                result.canaryStats.sessionsLost(),
                String.join(", ", result.members.stream().map(Footprint::toString).toList()),
                String.join("; ", result.violations)));
      }
      return out.toString();
    }
  }

  /** Runs each of {@code attacks} for {@code secondsEach}, in an order determined by the seed. */
  Report run(List<Attack> attacks, long secondsEach) throws Exception {
    var order = new ArrayList<>(attacks);
    Collections.shuffle(order, new Random(seed));
    var results = new ArrayList<Result>();
    for (Attack attack : order) {
      results.add(runAndPrint(attack, secondsEach));
    }
    return new Report(size, seed, results);
  }

  private Result runAndPrint(Attack attack, long seconds) throws Exception {
    Result result = run(attack, seconds);
    System.out.println(
        new Report(size, seed, List.of(result)).markdown().lines().toList().getLast());
    return result;
  }

  private Result run(Attack attack, long seconds) throws Exception {
    LocalCluster members = cluster();
    zooKeeperCanaries.forEach(ZooKeeperCanary::takeStats);
    httpCanaries.forEach(HttpCanary::takeMaxLatencyMs);
    var violations = new ArrayList<String>();
    long harnessPauseMs;
    long recoveryMs;
    boolean broken = false;
    try (var pause = new PauseMonitor();
        var context = new AttackContext(members, seed ^ attack.name().hashCode(), seconds)) {
      while (context.isActive()) {
        try {
          attack.body().run(context);
        } catch (IOException e) {
          TimeUnit.MILLISECONDS.sleep(20); // expected: the member rejected the connection
        }
      }
      context.close();
      long attackEndNanos = System.nanoTime();
      violations.addAll(context.violations());
      for (int id = 1; id <= size; id++) {
        String violation = awaitRecovery(members, id);
        if (violation != null) {
          violations.add(violation);
          broken = true;
        }
      }
      for (ZooKeeperCanary canary : zooKeeperCanaries) {
        if (!canary.awaitProgress(RECOVERY_TIMEOUT_MS)) {
          violations.add("the ZooKeeper canary no longer makes progress");
          broken = true;
        }
      }
      recoveryMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - attackEndNanos);
      harnessPauseMs = pause.maxPauseMs();
    }
    Stats stats = new Stats(0, 0, 0, 0);
    for (ZooKeeperCanary canary : zooKeeperCanaries) {
      stats = stats.plus(canary.takeStats());
    }
    long maxHttpLatencyMs =
        httpCanaries.stream().mapToLong(HttpCanary::takeMaxLatencyMs).max().orElse(0);
    if (stats.sessionsLost() > 0) {
      violations.add(stats.sessionsLost() + " sessions lost");
    }
    if (Math.max(stats.maxLatencyMs(), maxHttpLatencyMs) > MAX_LATENCY_MS) {
      violations.add("a request took " + Math.max(stats.maxLatencyMs(), maxHttpLatencyMs) + " ms");
    }
    if (stats.ephemeralsLost() > 0) {
      violations.add(stats.ephemeralsLost() + " ephemerals lost while their session was alive");
    }
    List<Footprint> footprints = new ArrayList<>();
    for (int id = 1; id <= size && !broken; id++) {
      String metrics = members.send(id, "GET", "/actuator/prometheus", "").body();
      footprints.add(footprint(members.member(id).pid(), metrics));
      NEGATIVE_USAGE
          .matcher(metrics)
          .results()
          .forEach(line -> violations.add("memory was released twice: " + line.group()));
    }
    if (broken) {
      saveDiagnostics(members, attack);
      stopCluster();
    }
    return new Result(
        attack,
        seconds,
        stats,
        maxHttpLatencyMs,
        recoveryMs,
        harnessPauseMs,
        footprints,
        violations);
  }

  /** Returns the member options, including a SASL users file that is written to {@code keys}. */
  private static List<String> options(Path keys) throws IOException {
    Path users = Files.writeString(keys.resolve("users"), "ann:a password that nobody guesses\n");
    Files.setPosixFilePermissions(users, PosixFilePermissions.fromString("rw-------"));
    var options = new ArrayList<>(OPTIONS);
    options.add("--quorate.sasl.users=" + users);
    return options;
  }

  /** Returns the running cluster. If there is none, starts one with canaries on each member. */
  private LocalCluster cluster() throws IOException, InterruptedException {
    LocalCluster running = cluster;
    if (running == null) {
      Path clusterDir = Files.createDirectory(dir.resolve(Integer.toString(generation++)));
      Path keys = Files.createDirectory(clusterDir.resolve("keys"));
      var ca = new TestCertificateAuthority("members");
      TlsFiles tls = ca.files(keys, ca.issue("CN=member", Duration.ofDays(1)));
      running = new LocalCluster(size, clusterDir, options(keys), Optional.of(tls));
      cluster = running;
      for (int id = 1; id <= size; id++) {
        zooKeeperCanaries.add(
            new ZooKeeperCanary("127.0.0.1:" + running.zooKeeperPort(id), Integer.toString(id)));
        httpCanaries.add(new HttpCanary(running.uri(id, "/znodes/visitor-" + id)));
      }
      for (ZooKeeperCanary canary : zooKeeperCanaries) {
        canary.awaitProgress(RECOVERY_TIMEOUT_MS);
      }
    }
    return running;
  }

  private void stopCluster() throws InterruptedException {
    for (ZooKeeperCanary canary : zooKeeperCanaries) {
      canary.close();
    }
    zooKeeperCanaries.clear();
    for (HttpCanary canary : httpCanaries) {
      canary.close();
    }
    httpCanaries.clear();
    LocalCluster running = cluster;
    cluster = null;
    if (running != null) {
      running.close();
    }
  }

  /** Waits until the member is ready and accepts a write. Returns null, or the failure. */
  private static @Nullable String awaitRecovery(LocalCluster cluster, int id)
      throws InterruptedException {
    MemberProcess member = cluster.member(id);
    long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(RECOVERY_TIMEOUT_MS);
    String lastStatus = "";
    while (System.nanoTime() < deadline) {
      if (!member.isAlive()) {
        return "member " + id + " died";
      }
      try {
        int ready = cluster.send(id, "GET", "/actuator/health/readiness", "").statusCode();
        int write = cluster.send(id, "PUT", "/znodes/after-the-attack", "").statusCode();
        if (ready == 200 && write < 300) {
          return null;
        }
        lastStatus = "ready " + ready + ", write " + write;
      } catch (IOException e) {
        lastStatus = e.toString();
      }
      TimeUnit.MILLISECONDS.sleep(50);
    }
    return "member " + id + " is running but does not serve requests: " + lastStatus;
  }

  private static Footprint footprint(long pid, String metrics) {
    long heap = 0;
    Matcher pools = HEAP.matcher(metrics);
    while (pools.find()) {
      heap += (long) Double.parseDouble(pools.group(1));
    }
    return new Footprint(
        heap >> 20, count("/proc/" + pid + "/task"), count("/proc/" + pid + "/fd"));
  }

  private static int count(String directory) {
    String[] names = new File(directory).list();
    return names == null ? 0 : names.length;
  }

  private void saveDiagnostics(LocalCluster members, Attack attack)
      throws IOException, InterruptedException {
    Path outputDir = Files.createDirectories(Path.of("target", "hostile"));
    for (int id = 1; id <= size; id++) {
      MemberProcess member = members.member(id);
      String name = attack.name() + "-m" + id;
      Files.writeString(outputDir.resolve(name + ".out"), member.output());
      if (member.isAlive()) {
        // The dump includes virtual threads, which block others while they are CPU-bound.
        Path threads = outputDir.resolve(name + ".threads").toAbsolutePath();
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "jcmd").toString(),
                Long.toString(member.pid()),
                "Thread.dump_to_file",
                "-overwrite",
                threads.toString())
            .redirectErrorStream(true)
            .redirectOutput(outputDir.resolve(name + ".jcmd").toFile())
            .start()
            .waitFor(20, TimeUnit.SECONDS);
      }
    }
  }

  /** Measures the longest pause of the test process. */
  private static final class PauseMonitor implements AutoCloseable {
    private final Thread thread = Thread.ofPlatform().daemon().start(this::measure);
    private volatile long maxPauseNanos;

    private void measure() {
      long last = System.nanoTime();
      try {
        while (true) {
          TimeUnit.MILLISECONDS.sleep(5);
          long now = System.nanoTime();
          maxPauseNanos = Math.max(maxPauseNanos, now - last);
          last = now;
        }
      } catch (InterruptedException e) {
        // Stopped by close().
      }
    }

    long maxPauseMs() {
      return TimeUnit.NANOSECONDS.toMillis(maxPauseNanos);
    }

    @Override
    public void close() throws InterruptedException {
      thread.interrupt();
      thread.join();
    }
  }

  @Override
  public void close() throws InterruptedException {
    stopCluster();
  }
}
