package io.quorate.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;

import io.quorate.consensus.LogConsumer;
import io.quorate.consensus.Replicator.Member;
import io.quorate.consensus.Replicator.MembershipView;
import io.quorate.consensus.Replicator.Progress;
import io.quorate.consensus.Replicator.Role;
import io.quorate.server.Coordinator;
import io.quorate.state.FormatLevel;
import io.quorate.testing.Clocks;
import io.quorate.testing.InMemoryReplicator;
import io.quorate.testing.States;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class MemberStatusTableTest {
  private static final byte RPC_KIND = 2;

  private long nowMs;
  private final MemberStatusTable leader = new MemberStatusTable(Clocks.of(() -> nowMs));

  @Test
  void levelRisesWhenLastMemberSupportsIt() {
    MembershipView cluster = membership(1, 2, 3);
    report(2);
    assertThat(targetLevel(cluster, FormatLevel.MIN_SERVING)).isEqualTo(FormatLevel.MIN_SERVING);

    report(3);
    assertThat(targetLevel(cluster, FormatLevel.MIN_SERVING)).isEqualTo(FormatLevel.NEWEST);
  }

  @Test
  void memberOfTheFirstReleaseIsKnownToBeOlder() {
    MembershipView cluster = membership(1, 2, 3);
    report(2);

    leader.handleRequest(firstFormatReport(3));

    assertThat(leader.recentReport(3).orElseThrow().level()).isZero();
    assertThat(leader.rules().reachableOlderMembers(cluster)).containsExactly(3);
    assertThat(targetLevel(cluster, 0)).isZero();
  }

  @Test
  void httpAddressOutlastsTheReportOfAMember() {
    var admin = new ClusterAdmin(mock(Coordinator.class), leader);
    var unreachable =
        new ClusterAdmin.MemberView(
            2,
            ClusterAdmin.Role.FOLLOWER,
            1,
            0,
            0,
            0,
            "",
            "",
            "",
            "two:9641",
            ClusterAdmin.Health.UNREACHABLE,
            "",
            Map.of());
    assertThat(admin.lastHttpAddress(unreachable)).isEmpty();

    report(2);
    nowMs = 60_000;

    assertThat(admin.lastHttpAddress(unreachable)).isEqualTo("two:8080");
  }

  @Test
  void anyVoterWithManualFinalizationHoldsTheLevel() {
    int previous = FormatLevel.MIN_SERVING;
    var manual = new UpgradeStatus("1.2.3", true);
    report(2, false, manual);
    assertThat(targetLevel(membership(1, 2), previous)).isEqualTo(previous);
    assertThat(leader.recentReport(2).orElseThrow().upgrade()).isEqualTo(manual);

    report(2);
    assertThat(targetLevel(membership(1, 2), previous)).isEqualTo(FormatLevel.NEWEST);

    leader.setLocalUpgrade(FormatLevel.NEWEST, manual);
    assertThat(targetLevel(membership(1, 2), previous)).isEqualTo(previous);
  }

  @Test
  void othersHaveQuorumOnlyIfEnoughOfThemReportNoStall() {
    report(1);
    report(2);
    report(3, true);
    assertThat(leader.rules().othersHadQuorumAt(0, membership(1))).isFalse();
    assertThat(leader.rules().othersHadQuorumAt(0, membership(1, 2))).isFalse();
    assertThat(leader.rules().othersHadQuorumAt(0, membership(1, 2, 3))).isFalse();

    report(3);
    nowMs = 60_000;

    assertThat(leader.rules().othersHadQuorumAt(0, membership(1, 2, 3))).isTrue();
    assertThat(leader.rules().othersHadQuorumAt(nowMs, membership(1, 2, 3))).isFalse();
  }

  @Test
  void memberIsNeededForTheQuorumUntilEnoughOthersAreHealthy() {
    report(2);
    assertThat(leader.rules().isNeededForQuorum(membership(1, 2), new StopRequest())).isFalse();
    assertThat(leader.rules().isNeededForQuorum(membership(1, 2, 3), new StopRequest())).isTrue();
    assertThat(leader.rules().isNeededForQuorum(membership(2, 3, 4), new StopRequest())).isFalse();

    report(3, true);
    assertThat(leader.rules().isNeededForQuorum(membership(1, 2, 3), new StopRequest())).isTrue();

    report(3);
    assertThat(leader.rules().isNeededForQuorum(membership(1, 2, 3), new StopRequest())).isFalse();
  }

  @Test
  void singleMemberUsesNewestLevel() {
    assertThat(targetLevel(membership(1), FormatLevel.MIN_SERVING)).isEqualTo(FormatLevel.NEWEST);
  }

  /** A leader that merged the response to its own report would keep every report fresh forever. */
  @Test
  void reportOfSilentMemberGoesStaleOnLeader() {
    try (var replicator = new InMemoryReplicator()) {
      replicator.start(reportHandler());
      report(2);
      for (int i = 0; i < 4; i++) {
        nowMs += 1_000;
        leader.exchange(replicator, 1, 7);
      }
    }

    assertThat(leader.recentReport(1)).isPresent();
    assertThat(leader.recentReport(2)).isEmpty();
  }

  private int targetLevel(MembershipView cluster, int level) {
    return leader.rules().targetLevel(cluster, States.atLevel(level));
  }

  /** Returns a state machine that only handles status report RPCs. */
  private LogConsumer reportHandler() {
    return (LogConsumer)
        Proxy.newProxyInstance(
            LogConsumer.class.getClassLoader(),
            new Class<?>[] {LogConsumer.class},
            (proxy, method, arguments) ->
                switch (method.getName()) {
                  case "handleRpc" -> leader.handleRequest((byte[]) arguments[1]);
                  case "restorePoint" -> LogConsumer.RestorePoint.NONE;
                  default -> null;
                });
  }

  private static MembershipView membership(Integer... ids) {
    return new MembershipView(
        "test",
        1,
        0,
        Stream.of(ids)
            .map(id -> new Progress(new Member(id, "", Role.VOTER), 0, true, -1))
            .toList());
  }

  /** Delivers a status report in the current format from member {@code id} to the leader. */
  private void report(int id) {
    report(id, false);
  }

  private void report(int id, boolean stalled) {
    report(id, stalled, UpgradeStatus.UNKNOWN);
  }

  private void report(int id, boolean stalled, UpgradeStatus upgrade) {
    var ports = new StatusReport.Ports(8080, 2181, 2379);
    var row =
        new StatusReport(
            id,
            1,
            7,
            7,
            true,
            ports,
            FormatLevel.NEWEST,
            StatusReport.Location.UNKNOWN,
            stalled,
            upgrade);
    leader.handleRequest(MemberStatusCodec.encodeReports(List.of(row), 0, leader.pendingMembers()));
  }

  private static byte[] firstFormatReport(int id) {
    var bytes = new ByteArrayOutputStream();
    try (var out = new DataOutputStream(bytes)) {
      out.writeByte(RPC_KIND);
      out.writeByte(1);
      out.writeInt(id);
      out.writeLong(1);
      out.writeLong(7);
      out.writeLong(7);
      out.writeInt(8080);
      out.writeInt(2181);
      out.writeBoolean(true);
      out.writeLong(0);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
    return bytes.toByteArray();
  }
}
