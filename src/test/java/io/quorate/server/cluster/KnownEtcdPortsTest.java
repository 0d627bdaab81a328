package io.quorate.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.state.FormatLevel;
import io.quorate.testing.Clocks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KnownEtcdPortsTest {
  private long nowMs;
  private final MemberStatusTable leader = new MemberStatusTable(Clocks.of(() -> nowMs));

  @Test
  void portOfADeadMemberReachesANewMember() {
    report(3, 8080, 2379);
    nowMs += 60_000;
    var added = new MemberStatusTable(Clocks.of(() -> nowMs));

    added.handleRequest(report(2, 8080, 2380));

    assertThat(added.recentReport(3)).isEmpty();
    assertThat(added.etcdPorts().portOf(3)).isEqualTo(2379);
  }

  @Test
  void startingMemberKeepsItsPortUntilItReportsNone() {
    report(3, 8080, 2379);

    report(3, -1, -1);
    assertThat(leader.etcdPorts().portOf(3)).isEqualTo(2379);

    report(3, 8080, -1);
    assertThat(leader.etcdPorts().portOf(3)).isEqualTo(KnownEtcdPorts.NONE);
  }

  @Test
  void portsSurviveARestartAndADamagedLine(@TempDir Path directory) throws IOException {
    Path file = Files.writeString(directory.resolve("ports"), "ÿ\0\n 2=2380\r\n4=99999999999\n");
    leader.etcdPorts().load(file);
    report(3, 8080, 2379);
    leader.etcdPorts().save();

    var restarted = new KnownEtcdPorts();
    restarted.load(file);

    assertThat(List.of(restarted.portOf(2), restarted.portOf(3), restarted.portOf(4)))
        .containsExactly(2380, 2379, KnownEtcdPorts.NONE);
  }

  private byte[] report(int id, int http, int etcd) {
    var ports = new StatusReport.Ports(http, -1, etcd);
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
            false,
            UpgradeStatus.UNKNOWN);
    return leader.handleRequest(
        MemberStatusCodec.encodeReports(List.of(row), 0, leader.pendingMembers()));
  }
}
