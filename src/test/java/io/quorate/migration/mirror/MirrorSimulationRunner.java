package io.quorate.migration.mirror;

import io.quorate.consensus.microraft.SimCluster;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * Runs seeds of {@link MirrorSimulation}. The main class of {@code tools/simulate --suite mirror}.
 */
final class MirrorSimulationRunner {
  static final int STEPS = 40;

  private static final int SEED_FAILED = 3;
  private static final int MIN_SEEDS_FOR_COVERAGE = 300;

  final EnumSet<MirrorSimulation.Branch> reached = EnumSet.noneOf(MirrorSimulation.Branch.class);
  long hash;

  void run(long seed, int steps) {
    var simulation = new MirrorSimulation(seed, reached);
    try {
      // Between virtual threads, a switch rarely needs the operating system's scheduler.
      SimCluster.withoutLogs(
          () ->
              CompletableFuture.runAsync(() -> simulation.run(steps), Thread::startVirtualThread)
                  .join());
    } catch (CompletionException e) {
      throw new AssertionError(
          "Seed %d failed: %s%n%s%nReplay: tools/simulate --suite mirror --seeds 1 --first %d --steps %d"
              .formatted(
                  seed,
                  String.valueOf(e.getCause()).replaceAll("\\s+", " "),
                  simulation.trace.recentLines(),
                  seed,
                  steps),
          e.getCause());
    }
    hash = 31 * hash + simulation.trace.hash();
  }

  /** The options are system properties. */
  public static void main(String[] args) {
    long first = Long.getLong("quorate.first", System.currentTimeMillis());
    long maxSeconds = Long.getLong("quorate.seconds", Long.MAX_VALUE);
    long maxSeeds =
        Long.getLong("quorate.seeds", maxSeconds == Long.MAX_VALUE ? 1_000 : Long.MAX_VALUE);
    int maxFailures = Integer.getInteger("quorate.failures", 1);
    var runner = new MirrorSimulationRunner();
    long startNanos = System.nanoTime();
    long seconds = 0;
    long seeds = 0;
    int failures = 0;
    for (; seeds < maxSeeds && seconds < maxSeconds && failures < maxFailures; seeds++) {
      try {
        runner.run(first + seeds, Integer.getInteger("quorate.steps", STEPS));
      } catch (AssertionError e) {
        failures++;
        e.printStackTrace(System.out);
      }
      seconds = (System.nanoTime() - startNanos) / 1_000_000_000;
    }
    Set<MirrorSimulation.Branch> missed = EnumSet.complementOf(runner.reached);
    System.out.printf(
        "%d seeds from %d in %d s: %d failed, trace hash %x%nNot reached: %s%n",
        seeds, first, seconds, failures, runner.hash, missed);
    System.exit(
        failures > 0 ? SEED_FAILED : seeds >= MIN_SEEDS_FOR_COVERAGE && !missed.isEmpty() ? 1 : 0);
  }
}
