package io.quorate.protocol.http.diagnostics;

import static io.quorate.protocol.http.diagnostics.DoctorFixtures.findingsOf;
import static io.quorate.protocol.http.diagnostics.DoctorFixtures.member;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.diagnostics.ClusterFacts.Member;
import io.quorate.server.cluster.ClusterAdmin.Health;
import io.quorate.server.cluster.ClusterAdmin.Role;
import io.quorate.server.cluster.ClusterUpgrade.Build;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class UpgradeCheckTest {
  private static final Member NEW = running(1, new Build("0.2.0", 6));
  private static final Member OLD = running(2, new Build("", 5));
  private static final Member UNREACHABLE = member(3, Role.FOLLOWER, Health.UNREACHABLE);

  @Test
  void completeUpgradeNamesTheFinalization() {
    assertThat(finding(5, NEW)).contains("level 5", "version 0.2.0, level 6", "--finalize-upgrade");
  }

  @Test
  void incompleteUpgradeNamesTheMembers() {
    assertThat(finding(5, NEW, OLD)).contains("member 2 has version unknown", "start all members");
    assertThat(finding(5, NEW, UNREACHABLE)).contains("start all members");
  }

  @Test
  void finalizedUpgradeAndUnreachableMembersAreNoFinding() {
    assertThat(finding(6, NEW, UNREACHABLE)).isEmpty();
    assertThat(finding(0, UNREACHABLE)).isEmpty();
  }

  private static Member running(int id, Build build) {
    return new Member(
        id, Role.FOLLOWER, Health.OK, 0, "", "", Optional.empty(), Optional.of(build));
  }

  private static String finding(int level, Member... members) {
    var cluster = new ClusterFacts(level, List.of(members));
    return String.join("", findingsOf(findings -> UpgradeCheck.run(cluster, findings)));
  }
}
