package io.quorate.protocol.http.diagnostics;

import static io.quorate.protocol.http.diagnostics.Severity.MAJOR;

import io.quorate.protocol.http.diagnostics.ClusterFacts.Member;
import io.quorate.server.cluster.ClusterAdmin.Role;
import io.quorate.server.limit.HeapUsage;
import java.util.Comparator;
import java.util.function.Supplier;

/** The check of the members' heap budgets. */
final class HeapCheck {
  /** Excludes the history, which makes way for data. */
  private static final int MAX_USED_PERCENT = 80;

  private HeapCheck() {}

  /**
   * Checks the voter that limits the cluster, and every observer.
   *
   * @param largestScopes returns the text to append to a finding
   */
  static void run(ClusterFacts cluster, Supplier<String> largestScopes, Findings findings) {
    cluster.voters().stream()
        .filter(voter -> voter.heap().isPresent())
        .min(Comparator.comparingLong(voter -> voter.heap().orElseThrow().freeBytes()))
        .ifPresent(voter -> check(voter, "which limits the cluster", largestScopes, findings));
    cluster.members().stream()
        .filter(member -> member.role() == Role.OBSERVER && member.heap().isPresent())
        .forEach(observer -> check(observer, "an observer", largestScopes, findings));
  }

  private static void check(
      Member member, String role, Supplier<String> largestScopes, Findings findings) {
    HeapUsage usage = member.heap().orElseThrow();
    long data = usage.dataBytes();
    long kept = usage.keptBytes();
    long budget = usage.heap().budgetBytes();
    if (100 * (data + kept) >= MAX_USED_PERCENT * budget || usage.usedBytes() >= budget) {
      findings.report(
          MAJOR,
          ("member %d, %s, uses %d of %d MB of its heap budget (data %d MB, history %d MB,"
                  + " kept versions %d MB)%s")
              .formatted(
                  member.id(),
                  role,
                  usage.usedBytes() >> 20,
                  budget >> 20,
                  data >> 20,
                  usage.historyBytes() >> 20,
                  kept >> 20,
                  largestScopes.get()),
          (kept > data
                  ? "lower keepVersions, set maxKeptBytes, run \"quorate purge\""
                  : "delete data")
              + ", or raise -Xmx");
    }
  }
}
