package io.quorate.bench;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.quorate.bench.BenchOptions.Candidate;
import io.quorate.bench.Report.ColdStart;
import io.quorate.bench.Report.Sample;
import io.quorate.bench.Workload.Row;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Runs {@code tools/bench}.
 *
 * <p>A cluster keeps running while the others are measured: stopping its processes would cause an
 * election. The systems run each round back to back, in reverse order in every other round. A
 * system that fails a row has no result in it, and the run continues.
 */
final class Bench {
  private static final Duration LEAD_IN = Duration.ofMillis(300);

  private final BenchOptions options;
  private final Report report = new Report();
  private final List<ClusterDriver> drivers = new ArrayList<>();
  private final @Nullable SlowNetwork network;
  private final long startNanos = System.nanoTime();
  private boolean hasFailed;

  private interface Step {
    void run() throws Exception;
  }

  private Bench(BenchOptions options) throws IOException, InterruptedException {
    this.options = options;
    network =
        options.profiles.stream().allMatch(profile -> profile.roundTrip.isZero())
            ? null
            : new SlowNetwork(options.home);
  }

  public static void main(String[] arguments) throws Exception {
    ((Logger) LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME)).setLevel(Level.OFF);
    if (List.of(arguments).contains("--help")) {
      System.out.print(BenchOptions.HELP);
      return;
    }
    BenchOptions options;
    try {
      options = new BenchOptions(arguments);
    } catch (IllegalArgumentException e) {
      System.err.println(e.getMessage() + "\ntools/bench --help lists the options.");
      System.exit(2);
      return;
    }
    var bench = new Bench(options);
    bench.attempt("the run", bench::run);
    System.out.println("\n" + bench.report.markdown() + "\nResults are in " + options.outDir);
    System.exit(bench.hasFailed ? 1 : 0); // shutdown hooks kill the members
  }

  private void run() throws Exception {
    report.describe(options);
    for (Candidate candidate : options.candidates.reversed()) {
      if (options.isMeasured(candidate)) {
        attempt("the start of " + candidate.label(), () -> start(candidate));
        report.write(options.outDir);
      }
    }
    for (Profile profile : options.profiles) {
      for (Row row : profile == Profile.COLD ? List.<Row>of() : options.rows(profile)) {
        attempt(profile.label(row), () -> compare(profile, row));
        System.out.print(report.lines(profile, row));
        report.write(options.outDir);
      }
    }
  }

  private void start(Candidate candidate) throws Exception {
    Optional<Row> cold =
        options.rows(Profile.COLD).stream()
            .filter(
                row ->
                    options.profiles.contains(Profile.COLD)
                        && row.workload().isSupportedBy(candidate.system()))
            .findFirst();
    for (int round = 1; round <= (cold.isPresent() ? options.coldRounds : 1); round++) {
      if (round > 1) {
        drivers.removeFirst().close();
      }
      var driver = new ClusterDriver(candidate, options);
      drivers.addFirst(driver);
      print(driver.describe());
      if (cold.isPresent()) {
        ColdStart start = driver.measureCold(cold.get());
        report.add(start);
        print(start.line());
        driver.verifyNoFailures();
      }
    }
  }

  private void compare(Profile profile, Row row) throws Exception {
    var active = new ArrayList<>(drivers);
    active.removeIf(driver -> !row.workload().isSupportedBy(driver.candidate.system()));
    String prefix = profile.label(row) + ", ";
    var busyProcesses = new ArrayList<ServerProcess>();
    try {
      if (row.workload() != Workload.LEADER_KILL) {
        active.removeIf(driver -> !attempt(prefix + driver.label(), () -> warmUp(driver, row)));
        warmUpInTurns(active, row);
      }
      setDelays(profile);
      while (busyProcesses.size() < profile.busyProcesses) {
        busyProcesses.add(
            ServerProcess.start(
                List.of("sh", "-c", "while :; do :; done"),
                Map.of(),
                options.workDir.resolve("busy"),
                options.workDir.resolve("pids")));
      }
      for (int round = 0; round < options.rounds; round++) {
        for (ClusterDriver driver : List.copyOf(round % 2 == 0 ? active.reversed() : active)) {
          if (!attempt(prefix + driver.label(), () -> measure(profile, row, driver))) {
            active.remove(driver);
            report.discard(profile, row, driver.label());
          }
        }
      }
      verify(busyProcesses.stream().allMatch(ServerProcess::isAlive), "a busy process has exited");
    } finally {
      for (ServerProcess process : busyProcesses) {
        process.kill();
      }
      setDelays(Profile.IDLE);
      for (ClusterDriver driver : drivers) {
        attempt(prefix + driver.label(), driver::closeLoad);
        attempt(prefix + driver.label(), driver::verifyNoFailures);
      }
    }
  }

  private void warmUp(ClusterDriver driver, Row row) throws Exception {
    long limit = options.warmUpLimit(driver.isNew()).toSeconds();
    String name = row.label() + ", " + driver.label();
    driver.openLoad(row);
    var warmUp = new WarmUp();
    long step = WarmUp.WINDOW.toSeconds();
    for (long seconds = step; seconds < limit + step; seconds += step) {
      Sample sample = driver.measureWarmUpWindow();
      print("%s, warm-up: %s".formatted(name, sample.describe()));
      if (warmUp.isOverAfter(sample.rate(), sample.compilerCores())) {
        break;
      } else if (seconds >= limit) {
        report.note(
            "%s: the warm-up hit its limit of %d s, with the JIT at %s cores"
                .formatted(name, limit, Report.format(sample.compilerCores(), 2)));
      }
    }
    if (limit == 0) {
      report.note("**measured without a warm-up**");
    }
    driver.load().endWarmUp();
  }

  /**
   * Gives the systems unmeasured turns until their JIT compilers are nearly idle. A JVM recompiles
   * much after the first pause in its load, while the other systems had their warm-up.
   */
  private void warmUpInTurns(List<ClusterDriver> active, Row row) {
    long turns = Math.min(WarmUp.MAX_TURNS, options.warmUpLimit(false).dividedBy(WarmUp.WINDOW));
    var compiling = new ArrayList<>(active);
    for (int turn = 0; turn < turns; turn++) {
      for (ClusterDriver driver : List.copyOf(compiling)) {
        String name = row.label() + ", " + driver.label();
        Step window =
            () -> {
              Sample sample = driver.measureWarmUpWindow();
              print("%s, warm-up in turns: %s".formatted(name, sample.describe()));
              if (WarmUp.isCompilerIdle(sample.compilerCores())) {
                compiling.remove(driver);
              }
            };
        if (!attempt(name, window)) {
          compiling.remove(driver);
          active.remove(driver);
        }
      }
    }
  }

  private void measure(Profile profile, Row row, ClusterDriver driver) throws Exception {
    String name = profile.label(row) + ", " + driver.label();
    if (row.workload() == Workload.LEADER_KILL) {
      double ms = LeaderKillWorkload.measureFailoverMs(driver.cluster);
      report.addDowntime(name, ms);
      print("%s: %.0f ms".formatted(name, ms));
      return;
    }
    int leader = driver.cluster.leader();
    List<Long> syncsBefore = driver.disk.delayedSyncs();
    Sample sample =
        profile == Profile.RESTART
            ? driver.restartNextMember(row.clients())
            : driver.measure(LEAD_IN, options.roundTime);
    print(name + ": " + sample.describe());
    if (sample.rate() == 0) {
      throw new IllegalStateException("no operation completed in a round; raise --seconds");
    }
    if (!row.workload().isRead()) {
      // A write needs at least one round trip to a follower and one sync. 1 % covers rounding.
      verify(
          sample.p50Ms() >= 0.99 * profile.roundTrip.plus(profile.syncDelay).toMillis(),
          "a write takes only " + sample.p50Ms() + " ms");
      List<Long> syncs = driver.disk.delayedSyncs();
      for (int i = 0; i < syncs.size() && !profile.syncDelay.isZero(); i++) {
        verify(syncs.get(i) > syncsBefore.get(i), "member " + (i + 1) + " had no delayed sync");
      }
    }
    if (profile != Profile.RESTART && driver.cluster.leader() != leader) {
      report.note(name + ": **the leader changed**");
    }
    report.add(profile, row, driver.label(), sample);
  }

  private void setDelays(Profile profile) throws IOException, InterruptedException {
    for (ClusterDriver driver : drivers) {
      driver.disk.setDelay(profile.syncDelay);
    }
    if (network != null) {
      network.setRoundTrip(profile.roundTrip);
      double ms = network.measureRoundTripMs();
      verify(ms >= profile.roundTrip.toMillis(), "a round trip takes only " + ms + " ms");
    }
  }

  private static void verify(boolean condition, String finding) {
    if (!condition) {
      throw new IllegalStateException("the profile is not in effect: " + finding);
    }
  }

  /** Returns whether the step succeeded. A failure goes into the report. */
  private boolean attempt(String name, Step step) {
    try {
      step.run();
      return true;
    } catch (Exception | AssertionError e) {
      hasFailed = true;
      report.note("**%s failed**: %s".formatted(name, e));
      print(name + " failed:");
      e.printStackTrace();
      return false;
    }
  }

  private void print(String line) {
    System.out.printf("%4.0f s  %s%n", (System.nanoTime() - startNanos) / 1e9, line);
  }
}
