package io.quorate.server.overload;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.server.expiry.HeartbeatRoute;
import java.util.Set;
import org.junit.jupiter.api.Test;

class HeartbeatRoutesTest {
  @Test
  void lostRouteCountsTheOverloadOfOtherMembersOnlySinceItsLoss() {
    var overloaded =
        new OverloadReport(true, Set.of(OverloadCause.CPU), Set.of(ClientProtocol.values()), true);
    var overloadedLeader = new ClusterOverload(1, () -> overloaded, () -> 0);
    var routes = new HeartbeatRoutes(overloadedLeader);
    HeartbeatRoute silentMember = routes.through(2, ClientProtocol.ZOOKEEPER);
    routes.advance(HeartbeatRoutes.MAX_SILENCE_MS);
    assertThat(silentMember.overloadMs()).isZero();

    routes.advance(100);

    assertThat(silentMember.isOverloaded()).isTrue();
    assertThat(silentMember.overloadMs()).isEqualTo(100);
  }
}
