package io.quorate.protocol.http.diagnostics;

import io.quorate.protocol.http.diagnostics.ClusterFacts.Member;
import io.quorate.server.cluster.ClusterAdmin.Health;
import io.quorate.server.cluster.ClusterAdmin.Role;
import io.quorate.server.limit.HeapUsage;
import io.quorate.state.FormatLevel;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Members for the checks of the {@link Doctor}, and their results as text. */
final class DoctorFixtures {
  private DoctorFixtures() {}

  static Member member(int id, Role role, Health health) {
    return new Member(id, role, health, 0, "", "", Optional.empty(), Optional.empty());
  }

  static Member withHeap(int id, HeapUsage heap) {
    return new Member(id, Role.FOLLOWER, Health.OK, 0, "", "", Optional.of(heap), Optional.empty());
  }

  static ClusterFacts cluster(Member... members) {
    return new ClusterFacts(FormatLevel.NEWEST, List.of(members));
  }

  static DoctorReport reportOf(Consumer<Findings> check) {
    var findings = new Findings(Findings.Checklist.DEFAULT);
    check.accept(findings);
    return findings.toReport(1);
  }

  static List<String> findingsOf(Consumer<Findings> check) {
    return reportOf(check).findings().stream()
        .map(found -> found.finding() + ": " + found.remedy())
        .toList();
  }
}
