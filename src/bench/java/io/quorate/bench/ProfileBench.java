package io.quorate.bench;

import static io.quorate.bench.ProfileReport.formatMs;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.quorate.bench.Profile.Operation;
import io.quorate.bench.Profile.Row;
import io.quorate.bench.ProfileOptions.Candidate;
import io.quorate.bench.ProfileReport.Sample;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.LoggerFactory;

/**
 * Compares Quorate with other systems under each {@link Profile}. Started by {@code tools/bench
 * --profiles}.
 *
 * <p>Each cluster is warmed up once, without delays, and keeps running while the others are
 * measured: stopping its processes would cause an election. The systems run each row back to back,
 * in reverse order in every other round. The run fails if a delay is not in effect.
 */
final class ProfileBench {

  private final ProfileOptions options;
  private final ProfileReport report;
  private final long startNanos = System.nanoTime();
  private boolean hasFailedRequests;

  private ProfileBench(ProfileOptions options) {
    this.options = options;
    this.report = new ProfileReport(options.candidates().getFirst().label());
  }

  public static void main(String[] arguments) throws IOException {
    ((Logger) LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME)).setLevel(Level.OFF);
    ProfileOptions options;
    try {
      options = ProfileOptions.parse(arguments);
    } catch (IllegalArgumentException e) {
      System.err.println(e.getMessage() + "\n\n" + ProfileOptions.HELP);
      System.exit(2);
      return;
    }
    var bench = new ProfileBench(options);
    boolean completed = false;
    try {
      bench.run();
      completed = true;
    } catch (Exception e) {
      bench.report.note("**The run failed**: " + e);
      e.printStackTrace();
    }
    Path file = Files.createDirectories(options.common().outDir()).resolve("profiles.md");
    Files.writeString(file, bench.report.markdown());
    System.out.println("\n" + bench.report.markdown() + "\nResults written to " + file);
    System.exit(completed && !bench.hasFailedRequests ? 0 : 1);
  }

  private void run() throws Exception {
    var network = new SlowNetwork(options.common().home());
    Bench.describeEnvironment(options.common()).forEach(report::note);
    List<Profile> warmProfiles =
        options.profiles().stream()
            .filter(profile -> profile != Profile.COLD && !options.rows(profile).isEmpty())
            .sorted() // RESTART is last, because it undoes the warm-up
            .toList();
    if (!warmProfiles.isEmpty()) {
      runWarm(warmProfiles, network);
    }
    if (options.profiles().contains(Profile.COLD)) {
      runCold(); // last, when the load generator's own JVM is warm
    }
  }

  private void runWarm(List<Profile> profiles, SlowNetwork network) throws Exception {
    report.note(
        "medians of %d rounds of %d s, after %d s of JIT warm-up"
            .formatted(
                options.rounds(),
                options.measurementTime().toSeconds(),
                options.warmUp().toSeconds()));
    Set<Operation> operations = EnumSet.noneOf(Operation.class);
    profiles.forEach(
        profile -> options.rows(profile).forEach(row -> operations.add(row.operation())));
    var clusters = new ArrayList<ProfileCluster>();
    try {
      for (Candidate candidate : options.candidates()) {
        if (operations.stream()
            .anyMatch(operation -> operation.isSupportedBy(candidate.system()))) {
          printProgress("starting " + candidate.label());
          clusters.add(new ProfileCluster(candidate, false));
        }
      }
      for (ProfileCluster cluster : clusters.reversed()) {
        printProgress("warming up " + cluster.candidate().label());
        cluster.warmUp(operations, options.warmUp());
      }
      for (Profile profile : profiles) {
        runProfile(profile, clusters, network);
      }
    } finally {
      network.setRoundTrip(Duration.ZERO);
      for (ProfileCluster cluster : clusters) {
        cluster.close();
      }
    }
  }

  private void runProfile(Profile profile, List<ProfileCluster> clusters, SlowNetwork network)
      throws Exception {
    network.setRoundTrip(profile.roundTrip());
    var leaders = new ArrayList<Integer>();
    for (ProfileCluster cluster : clusters) {
      cluster.enter(profile);
      leaders.add(cluster.leader());
    }
    double roundTripMs = network.measureRoundTripMs();
    verify(
        roundTripMs >= profile.roundTrip().toMillis(),
        "a round trip between members takes only " + formatMs(roundTripMs) + " ms");
    report.note("%s: measured round trip %s ms".formatted(profile.label(), formatMs(roundTripMs)));
    List<ServerProcess> busyProcesses = startBusyProcesses(profile.busyProcesses());
    try {
      for (int round = 1; round <= options.rounds(); round++) {
        for (Row row : options.rows(profile)) {
          for (ProfileCluster cluster : inOrderOf(round, clusters)) {
            if (row.operation().isSupportedBy(cluster.candidate().system())) {
              measure(profile, row, cluster);
            }
          }
        }
      }
      verify(busyProcesses.stream().allMatch(ServerProcess::isAlive), "a busy process has exited");
    } finally {
      for (ServerProcess process : busyProcesses) {
        process.kill();
      }
    }
    for (int i = 0; i < clusters.size(); i++) {
      String label = clusters.get(i).candidate().label();
      if (profile != Profile.RESTART && clusters.get(i).leader() != leaders.get(i)) {
        report.note("%s: **the leader of %s changed**".formatted(profile.label(), label));
      }
      if (!profile.syncDelay().isZero()) {
        noteSyncDelay(profile, clusters.get(i));
      }
    }
  }

  private void noteSyncDelay(Profile profile, ProfileCluster cluster) throws IOException {
    List<SlowDisk.Counters> members = cluster.disk().counters();
    long syncs = members.stream().mapToLong(SlowDisk.Counters::syncs).sum();
    long micros = members.stream().mapToLong(SlowDisk.Counters::waitedMicros).sum();
    if (syncs > 0) {
      report.note(
          "%s: %d syncs of %s were delayed by a mean of %s ms"
              .formatted(
                  profile.label(),
                  syncs,
                  cluster.candidate().label(),
                  Report.formatNumber(micros / 1e3 / syncs, 2)));
    }
  }

  private List<ServerProcess> startBusyProcesses(int count) throws IOException {
    Path workDir = options.common().workDir();
    var processes = new ArrayList<ServerProcess>();
    for (int i = 0; i < count; i++) {
      processes.add(
          ServerProcess.start(
              List.of("sh", "-c", "while :; do :; done"),
              Map.of(),
              workDir.resolve("busy"),
              workDir.resolve("pids")));
    }
    return processes;
  }

  private void measure(Profile profile, Row row, ProfileCluster cluster) throws Exception {
    String label = cluster.candidate().label();
    if (profile == Profile.RESTART) {
      Sample first = cluster.restartNextMember(row.inFlight(), options.coldMeasurementTime());
      add(profile, row, cluster, first, "on the restarted member");
      return;
    }
    List<SlowDisk.Counters> before = cluster.disk().counters();
    double cpuBefore = cluster.cpuSeconds();
    long beganNanos = System.nanoTime();
    Sample sample = cluster.measure(row, options.measurementTime());
    double seconds = (System.nanoTime() - beganNanos) / 1e9;
    String details =
        "members' CPU %.2f cores".formatted((cluster.cpuSeconds() - cpuBefore) / seconds);
    if (!profile.syncDelay().isZero() && row.inFlight() > 0) {
      List<SlowDisk.Counters> after = cluster.disk().counters();
      var rates = new ArrayList<Long>();
      for (int i = 0; i < after.size(); i++) {
        long syncs = after.get(i).syncs() - before.get(i).syncs();
        verify(syncs > 0, "no sync of member %d of %s was delayed".formatted(i + 1, label));
        rates.add(Math.round(syncs / seconds));
      }
      details += ", syncs/s " + rates;
    }
    // A write needs at least one round trip to a follower and one sync. 1 % covers rounding.
    double minimumMs = 0.99 * profile.roundTrip().plus(profile.syncDelay()).toMillis();
    verify(
        row.operation() == Operation.READ
            || sample.throughput() == 0
            || sample.p50Ms() >= minimumMs,
        "a write to %s takes only %s ms".formatted(label, formatMs(sample.p50Ms())));
    add(profile, row, cluster, sample, details);
  }

  /** Each operation gets a new cluster, because it would warm up the other's write path. */
  private void runCold() throws Exception {
    report.note(
        "cold: medians of %d rounds; windows of %d s, of which the first includes opening the REST and gRPC connections"
            .formatted(options.coldRounds(), options.coldMeasurementTime().toSeconds()));
    for (int round = 1; round <= options.coldRounds(); round++) {
      for (Row row : options.rows(Profile.COLD)) {
        for (Candidate candidate : inOrderOf(round, options.candidates())) {
          if (row.operation().isSupportedBy(candidate.system())) {
            measureCold(candidate, row);
          }
        }
      }
    }
  }

  private void measureCold(Candidate candidate, Row row) throws Exception {
    try (var cluster = new ProfileCluster(candidate, true)) {
      var start = cluster.measureCold(row, options.coldWindows(), options.coldMeasurementTime());
      report.addCold(row, candidate.label(), start);
      String name = "cold, %s, %s".formatted(row.operation().label(), candidate.label());
      printProgress("%-56s %s".formatted(name, ProfileReport.coldCells(List.of(start))));
      noteFailures(name, start.failures(), start.rates().getLast());
    }
  }

  private void add(Profile profile, Row row, ProfileCluster cluster, Sample sample, String details)
      throws IOException {
    String label = cluster.candidate().label();
    report.add(profile, row, label, sample, cluster.rssMb());
    String name =
        "%s, %s, %d in flight, %s"
            .formatted(profile.label(), row.operation().label(), row.inFlight(), label);
    printProgress(
        "%-56s %s ms | %s"
            .formatted(
                name,
                ProfileReport.cells(List.of(sample)).replace(" |", "/s |").replace('\u202f', ','),
                details));
    noteFailures(name, sample.failures(), sample.throughput());
  }

  private void noteFailures(String name, long failures, double throughput) {
    if (failures > 0 || throughput == 0) {
      hasFailedRequests = true;
      report.note(
          "%s: **%d requests failed**, %.0f/s succeeded".formatted(name, failures, throughput));
    }
  }

  private static <T> List<T> inOrderOf(int round, List<T> systems) {
    return round % 2 == 1 ? systems : systems.reversed();
  }

  private static void verify(boolean condition, String finding) {
    if (!condition) {
      throw new IllegalStateException("the profile is not in effect: " + finding);
    }
  }

  private void printProgress(String line) {
    System.out.printf(
        "%4d s  %s%n", Duration.ofNanos(System.nanoTime() - startNanos).toSeconds(), line);
  }
}
