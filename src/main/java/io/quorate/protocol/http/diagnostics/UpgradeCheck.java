package io.quorate.protocol.http.diagnostics;

import static io.quorate.protocol.http.diagnostics.Severity.MINOR;

import io.quorate.protocol.http.diagnostics.ClusterFacts.Member;
import io.quorate.server.cluster.ClusterUpgrade.Build;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.stream.Collectors;

/** The check for an upgrade that is incomplete or not finalized. */
final class UpgradeCheck {
  private UpgradeCheck() {}

  static void run(ClusterFacts cluster, Findings findings) {
    List<Member> reporting =
        cluster.members().stream().filter(member -> member.build().isPresent()).toList();
    IntSummaryStatistics supported =
        reporting.stream()
            .mapToInt(member -> member.build().orElseThrow().formatLevel())
            .summaryStatistics();
    if (supported.getMax() <= cluster.formatLevel()) {
      return;
    }
    String builds =
        reporting.stream().map(UpgradeCheck::describe).collect(Collectors.joining("; "));
    boolean isComplete =
        supported.getMin() == supported.getMax() && reporting.size() == cluster.members().size();
    findings.report(
        MINOR,
        "an upgrade waits at format level %d (%s)".formatted(cluster.formatLevel(), builds),
        (isComplete
                ? "run \"quorate cluster --finalize-upgrade\""
                : "start all members with the new version")
            + ", or roll back");
  }

  private static String describe(Member member) {
    Build build = member.build().orElseThrow();
    return "member %d has version %s, level %d"
        .formatted(
            member.id(),
            build.version().isEmpty() ? "unknown" : build.version(),
            build.formatLevel());
  }
}
