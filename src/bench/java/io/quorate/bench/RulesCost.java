package io.quorate.bench;

import io.quorate.state.Command;
import io.quorate.state.Precondition;
import io.quorate.state.Submission;
import io.quorate.state.rules.Rule;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.testing.TestServer;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * Measures the CPU time that rules add to a write on a path that has none. Started by {@code
 * tools/measure rules}.
 *
 * <p>A cluster's throughput varies too much to show a difference of 2 %. This benchmark therefore
 * runs one member without sockets or a disk, and alternates between rounds with and without rules.
 */
final class RulesCost {
  private static final int RULES = 100;
  private static final int WARM_UP_ROUNDS = 10;
  private static final int BATCHES_PER_ROUND = 300;
  private static final int WRITES_IN_FLIGHT = 64;
  private static final Rule RULE =
      new Rule(null, Rule.Format.JSON, "{\"type\":\"object\"}", true, 10);
  private static final List<Submission> WRITES =
      IntStream.range(0, WRITES_IN_FLIGHT).mapToObj(RulesCost::put).toList();

  private RulesCost() {}

  public static void main(String[] arguments) {
    int rounds = Integer.parseInt(arguments[0]);
    double[] without = new double[rounds];
    double[] added = new double[rounds];
    try (TestServer server = TestServer.start()) {
      for (int round = -WARM_UP_ROUNDS; round < rounds; round++) {
        setRules(server, true);
        double with = microsPerWrite(server);
        setRules(server, false);
        double plain = microsPerWrite(server);
        if (round >= 0) {
          without[round] = plain;
          added[round] = with - plain;
        }
      }
    }
    Arrays.sort(without);
    Arrays.sort(added);
    System.out.printf(
        "CPU time per write, median of %d rounds: %.2f µs without rules;"
            + " %d rules on other paths add %.2f µs (quartiles %.2f and %.2f)%n",
        rounds,
        without[rounds / 2],
        RULES,
        added[rounds / 2],
        added[rounds / 4],
        added[rounds * 3 / 4]);
  }

  private static Submission put(int number) {
    return Submission.of(
        Submission.Author.ANYONE,
        new Command.Put(
            ZPath.of("/config/state/key-" + number),
            Bytes.wrap(new byte[100]),
            null,
            Precondition.NONE,
            Acl.OPEN,
            Lifetime.PERSISTENT,
            Command.Parents.CREATED));
  }

  private static void setRules(TestServer server, boolean enabled) {
    for (int i = 0; i < RULES; i++) {
      var scope = new RuleScope.Subtree(ZPath.of("/config/app-" + i));
      server.submit(
          enabled ? new Command.SetRules(scope, List.of(RULE)) : new Command.RemoveRules(scope));
    }
    if (server.coordinator().state().rules().count() != (enabled ? RULES : 0)) {
      throw new IllegalStateException("a change of the rules was rejected");
    }
  }

  private static double microsPerWrite(TestServer server) {
    long zxid = server.coordinator().state().zxid();
    long startNanos = cpuNanos();
    for (int i = 0; i < BATCHES_PER_ROUND; i++) {
      CompletableFuture.allOf(
              WRITES.stream().map(server.coordinator()::submit).toArray(CompletableFuture[]::new))
          .join();
    }
    long nanos = cpuNanos() - startNanos;
    int writes = BATCHES_PER_ROUND * WRITES_IN_FLIGHT;
    if (server.coordinator().state().zxid() - zxid < writes) {
      throw new IllegalStateException("writes were rejected");
    }
    return nanos / 1e3 / writes;
  }

  /** Returns the CPU time of all Java threads, which excludes the JIT compiler and the GC. */
  private static long cpuNanos() {
    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    return Arrays.stream(threads.getAllThreadIds())
        .map(threads::getThreadCpuTime)
        .filter(nanos -> nanos > 0)
        .sum();
  }
}
