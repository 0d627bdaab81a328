package io.quorate.protocol.http.diagnostics;

import static io.quorate.protocol.http.diagnostics.DoctorFixtures.cluster;
import static io.quorate.protocol.http.diagnostics.DoctorFixtures.findingsOf;
import static io.quorate.protocol.http.diagnostics.DoctorFixtures.member;
import static io.quorate.protocol.http.diagnostics.DoctorFixtures.withHeap;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.diagnostics.ClusterFacts.Member;
import io.quorate.server.cluster.ClusterAdmin.Health;
import io.quorate.server.cluster.ClusterAdmin.Role;
import io.quorate.server.limit.HeapSize;
import io.quorate.server.limit.HeapUsage;
import java.util.List;
import org.junit.jupiter.api.Test;

class HeapCheckTest {
  @Test
  void findingNamesTheLimitingVoterAndItsConsumers() {
    assertThat(findings(keeping120Mb(1, 1_024), keeping120Mb(2, 200)))
        .singleElement()
        .asString()
        .contains("member 2, which limits", "kept versions 120 MB", "quorate purge");
  }

  @Test
  void freeBudgetAndMembersWithoutAHeapReportAreNoFinding() {
    assertThat(findings(keeping120Mb(1, 1_024), member(2, Role.FOLLOWER, Health.OK))).isEmpty();
  }

  private static Member keeping120Mb(int id, long heapMb) {
    return withHeap(id, new HeapUsage(new HeapSize(heapMb << 20, 0), 0, 0, 0, 120 << 20));
  }

  private static List<String> findings(Member... members) {
    return findingsOf(findings -> HeapCheck.run(cluster(members), () -> "", findings));
  }
}
