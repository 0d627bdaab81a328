package io.quorate.cluster;

import static org.awaitility.Awaitility.await;

import io.quorate.testing.MemberProcess;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * Measures members with much data. Fills them, then overwrites random entries, also during a backup
 * and, with several members, while a wiped follower rejoins. Finally kills and restarts a member.
 * Exits with status 1 if a write failed or the leader changed.
 *
 * <p>Arguments: the directory, then those of {@code tools/measure large}.
 */
final class LargeData {
  private static final int WRITERS = 8;
  private static final int BATCH_BYTES = 250_000;

  /** Within etcd's limit of 128 operations per transaction. */
  private static final int MAX_BATCH_ENTRIES = 125;

  /** Ends a run whose heap or disk is too small. */
  private static final int MAX_FAILURES = 1_000;

  private static final int RETRY_MS = 100;
  private static final Duration REJOIN_TIMEOUT = Duration.ofMinutes(15);
  private static final Pattern SAFEPOINT_NANOS = Pattern.compile("Total: (\\d+) ns");
  private static final Pattern HISTOGRAM_BYTES = Pattern.compile("Total +\\d+ +(\\d+)");

  private final LocalCluster cluster;
  private final Path directory;
  private final int entries;
  private final int batchEntries;
  private final byte[] value;
  private final int leader;

  /** The member that is wiped and restarted: a follower, if there is one. */
  private final int restarted;

  private final AtomicLong written = new AtomicLong();
  private final AtomicLong longestWriteNanos = new AtomicLong();
  private final AtomicLong failures = new AtomicLong();
  private volatile boolean stopping;

  @FunctionalInterface
  private interface Action {
    void run() throws Exception;
  }

  private LargeData(LocalCluster cluster, Path directory, int entries, int valueBytes) {
    this.cluster = cluster;
    this.directory = directory;
    this.entries = entries;
    batchEntries = Math.clamp(BATCH_BYTES / Math.max(1, valueBytes), 1, MAX_BATCH_ENTRIES);
    value = new byte[valueBytes];
    ThreadLocalRandom.current().nextBytes(value);
    leader = cluster.leader();
    restarted = leader % cluster.size() + 1;
  }

  public static void main(String[] arguments) throws Exception {
    Path directory = Path.of(arguments[0]);
    boolean usesKeys =
        switch (arguments[1]) {
          case "keys" -> true;
          case "znodes" -> false;
          default -> throw new IllegalArgumentException("expected keys or znodes: " + arguments[1]);
        };
    int entries = Integer.parseInt(arguments[2]);
    int valueBytes = Integer.parseInt(arguments[3]);
    int members = Integer.parseInt(arguments[6]);
    int seconds = Integer.parseInt(arguments[7]);
    List<String> options =
        List.of(
            "-Xmx" + arguments[4],
            "-XX:+Use" + arguments[5].replaceFirst("GC$", "") + "GC",
            "-XX:TieredStopAtLevel=4", // LocalCluster's default suits tests
            "-Xlog:async",
            "-Xlog:safepoint:file=" + directory + "/safepoints-%p::filecount=0");
    int[] etcdPorts = MemberProcess.freePorts(members + 1);
    boolean passed;
    try (var cluster =
        new LocalCluster(
            members,
            directory,
            options,
            id -> Map.of("QUORATE_ETCD_PORT", String.valueOf(etcdPorts[id])))) {
      Runtime.getRuntime().addShutdownHook(new Thread(cluster::close));
      var run = new LargeData(cluster, directory, entries, valueBytes);
      awaitPort(etcdPorts[run.leader]);
      BulkWriter writer =
          usesKeys
              ? new BulkWriter.Keys(etcdPorts[run.leader])
              : new BulkWriter.Znodes(cluster.zooKeeperPort(run.leader));
      try {
        passed = run.measureWrites(writer, seconds);
      } finally {
        writer.close();
      }
      run.measureRestart();
    }
    System.exit(passed ? 0 : 1);
  }

  private static void awaitPort(int port) {
    await("the etcd port")
        .ignoreExceptions()
        .untilAsserted(() -> new Socket(InetAddress.getLoopbackAddress(), port).close());
  }

  private boolean measureWrites(BulkWriter writer, int seconds) throws Exception {
    long term = cluster.term(leader);
    var nextEntry = new AtomicInteger();
    phase("fill", () -> startWriters(() -> fill(writer, nextEntry)).close());
    try (ExecutorService unused = startWriters(() -> overwrite(writer))) {
      try {
        phase("overwrite", () -> TimeUnit.SECONDS.sleep(seconds));
        phase("backup", this::downloadBackup);
        if (restarted != leader) {
          cluster.member(restarted).kill();
          Rejoin.delete(cluster.directory(restarted));
          phase("rejoin", this::rejoin);
        }
      } finally {
        stopping = true;
      }
    }
    long elections = cluster.term(leader) - term;
    String safepoints =
        Files.readString(directory.resolve("safepoints-" + cluster.member(leader).pid()));
    System.out.printf(
        "failed writes: %d; leader changes: %d; longest JVM pause of the leader: %d ms%n",
        failures.get(),
        elections,
        numbers(SAFEPOINT_NANOS, safepoints).max().orElse(0) / 1_000_000);
    return failures.get() == 0 && elections == 0;
  }

  private void measureRestart() throws Exception {
    cluster.member(restarted).kill();
    long startNanos = System.nanoTime();
    cluster.start(restarted);
    MemberProcess member = cluster.member(restarted).awaitReady();
    System.out.printf("restart after a kill: %.1f s%n", secondsSince(startNanos));
    String histogram = Jcmd.run(String.valueOf(member.pid()), "GC.class_histogram");
    System.out.printf(
        "live heap after the restart: %d MB%n",
        numbers(HISTOGRAM_BYTES, histogram).findFirst().orElseThrow() >> 20);
  }

  private void phase(String name, Action action) throws Exception {
    written.set(0);
    longestWriteNanos.set(0);
    long failuresBefore = failures.get();
    long startNanos = System.nanoTime();
    action.run();
    double seconds = secondsSince(startNanos);
    System.out.printf(
        "%s: %.1f s; %.0f entries/s; longest write %d ms; %d failed%n",
        name,
        seconds,
        written.get() / seconds,
        longestWriteNanos.get() / 1_000_000,
        failures.get() - failuresBefore);
    if (stopping) {
      throw new IllegalStateException("too many failed writes; see the members' logs");
    }
  }

  private static ExecutorService startWriters(Runnable writer) {
    ExecutorService threads = Executors.newFixedThreadPool(WRITERS);
    IntStream.range(0, WRITERS).forEach(unused -> threads.execute(writer));
    return threads;
  }

  private void fill(BulkWriter writer, AtomicInteger nextEntry) {
    for (int first = nextEntry.getAndAdd(batchEntries);
        first < entries && !stopping;
        first = nextEntry.getAndAdd(batchEntries)) {
      List<String> names =
          IntStream.range(first, Math.min(entries, first + batchEntries))
              .mapToObj(this::name)
              .toList();
      write(names.size(), () -> writer.create(names, value));
    }
  }

  private void overwrite(BulkWriter writer) {
    while (!stopping) {
      write(1, () -> writer.overwrite(name(ThreadLocalRandom.current().nextInt(entries)), value));
    }
  }

  /** The first entry of a batch is the parent of the others. */
  private String name(int entry) {
    String parent = "/table-" + entry / batchEntries;
    return entry % batchEntries == 0 ? parent : parent + "/block-" + entry;
  }

  /** Retries a write until it succeeds, and counts the failures. */
  private void write(int count, Action write) {
    long startNanos = System.nanoTime();
    while (!stopping) {
      try {
        write.run();
        written.addAndGet(count);
        longestWriteNanos.accumulateAndGet(System.nanoTime() - startNanos, Math::max);
        return;
      } catch (Exception e) {
        long failed = failures.incrementAndGet();
        if (failed == 1) {
          System.out.println("first failed write: " + e);
        } else if (failed >= MAX_FAILURES) {
          stopping = true;
        }
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(RETRY_MS));
      }
    }
  }

  private void downloadBackup() throws IOException {
    try (InputStream backup = cluster.uri(leader, "/backup").toURL().openStream()) {
      System.out.printf(
          "backup size: %d MB%n", backup.transferTo(OutputStream.nullOutputStream()) >> 20);
    }
  }

  private void rejoin() {
    cluster.start(restarted);
    await("the wiped member's rejoin")
        .atMost(REJOIN_TIMEOUT)
        .pollInterval(Duration.ofMillis(250))
        .ignoreExceptionsInstanceOf(IOException.class)
        .failFast("the member has exited", () -> !cluster.member(restarted).isAlive())
        .until(
            () ->
                cluster.send(restarted, "GET", "/actuator/health/readiness", "").statusCode() == 200
                    && Rejoin.isCaughtUpVoter(cluster, restarted));
  }

  private static LongStream numbers(Pattern pattern, String text) {
    return pattern.matcher(text).results().mapToLong(match -> Long.parseLong(match.group(1)));
  }

  private static double secondsSince(long startNanos) {
    return (System.nanoTime() - startNanos) / 1e9;
  }
}
