package io.quorate.consensus.microraft;

import io.quorate.backup.SimulatedArchives;
import io.quorate.consensus.microraft.Simulation.SimThread;
import io.quorate.storage.encryption.Encryption;
import io.quorate.testing.TestKeys;
import java.nio.file.Path;
import java.util.Random;
import java.util.SplittableRandom;

/**
 * Runs seeds of the {@link ServerScenario}, with all its faults, while the members write {@link
 * SimulatedArchives}. It is also the main class of {@code tools/simulate --suite archive}.
 */
final class ArchiveSimulationRunner {
  private static final int SEED_FAILED = 3;
  private static final int MAX_STEP_INTERVAL_MS = 200;

  private final Simulation.RaftErrorAppender errors;
  private final Path keyDirectory;
  long successfulRestores;
  long failedRestores;
  long hash;

  ArchiveSimulationRunner(Simulation.RaftErrorAppender errors, Path keyDirectory) {
    this.errors = errors;
    this.keyDirectory = keyDirectory;
  }

  void run(long seed, int steps) {
    var simulation = new Simulation(seed);
    errors.current = simulation;
    var random = new Random(new SplittableRandom(~seed).nextLong());
    var archives = new SimulatedArchives(random, simulation.trace, TestKeys.create(keyDirectory));
    simulation.entryListeners =
        server -> archives.attach(server.id(), server.clock, server::isAlive, server);
    try {
      scheduleStep(simulation.new SimThread(), archives, random);
      new ServerScenario(simulation, Encryption.NONE).run(steps);
      archives.finish();
    } catch (RuntimeException | AssertionError e) {
      throw new AssertionError(
          ("Seed %d failed: %s%n%s%nReplay: tools/simulate --suite archive --seeds 1 --first %d"
                  + " --steps %d")
              .formatted(
                  seed,
                  e.toString().replaceAll("\\s+", " "),
                  simulation.trace.recentLines(),
                  seed,
                  steps),
          e);
    }
    successfulRestores += archives.successfulRestores();
    failedRestores += archives.failedRestores();
    hash = 31 * hash + simulation.trace.hash();
  }

  private static void scheduleStep(SimThread thread, SimulatedArchives archives, Random random) {
    thread.schedule(
        () -> {
          archives.step();
          scheduleStep(thread, archives, random);
        },
        random.nextInt(MAX_STEP_INTERVAL_MS) * Simulation.MS);
  }

  /** Takes a directory for key files. The options are those of {@link SimulationRunner}. */
  public static void main(String[] args) {
    long first = Long.getLong("quorate.first", System.currentTimeMillis());
    long maxSeconds = Long.getLong("quorate.seconds", Long.MAX_VALUE);
    long maxSeeds =
        Long.getLong("quorate.seeds", maxSeconds == Long.MAX_VALUE ? 1_000 : Long.MAX_VALUE);
    int maxFailures = Integer.getInteger("quorate.failures", 1);
    var runner = new ArchiveSimulationRunner(Simulation.captureRaftErrors(), Path.of(args[0]));
    long startNanos = System.nanoTime();
    long seeds = 0;
    int failures = 0;
    for (; seeds < maxSeeds && failures < maxFailures; seeds++) {
      if ((System.nanoTime() - startNanos) / 1e9 >= maxSeconds) {
        break;
      }
      try {
        runner.run(first + seeds, Integer.getInteger("quorate.steps", SimulationRunner.STEPS));
      } catch (AssertionError e) {
        failures++;
        e.printStackTrace(System.out);
      }
    }
    System.out.printf(
        "%d seeds from %d: %d failed, %d restores succeeded, %d were rejected, trace hash %x%n",
        seeds, first, failures, runner.successfulRestores, runner.failedRestores, runner.hash);
    System.exit(failures > 0 ? SEED_FAILED : 0);
  }
}
