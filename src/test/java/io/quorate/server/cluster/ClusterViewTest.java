package io.quorate.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.server.cluster.ClusterAdmin.Health;
import io.quorate.server.cluster.ClusterAdmin.MemberView;
import io.quorate.server.cluster.ClusterAdmin.Role;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ClusterViewTest {
  @Test
  void unreachableVoterCountOmitsObserversAndOtherFailures() {
    var view =
        new ClusterAdmin.View(
            "cluster",
            List.of(
                member(1, Role.LEADER, Health.UNREACHABLE),
                member(2, Role.FOLLOWER, Health.UNREACHABLE),
                member(3, Role.FOLLOWER, Health.LOW_DISK),
                member(4, Role.OBSERVER, Health.UNREACHABLE)));

    assertThat(view.unreachableVoterCount()).isEqualTo(2);
  }

  private static MemberView member(int id, Role role, Health health) {
    return new MemberView(id, role, 1, 0, 0, 0, "", "", "", "", health, "", Map.of());
  }
}
