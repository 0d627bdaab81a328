package io.quorate.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.server.limit.HeapSize;
import io.quorate.state.FormatLevel;
import io.quorate.testing.Clocks;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KnownHeapsTest {
  private static final HeapSize SMALL = new HeapSize(256 << 20, 1 << 20);
  private static final HeapSize LARGE = new HeapSize(64L << 30, 32 << 20);

  private long nowMs;
  private final MemberStatusTable leader = newTable();

  @Test
  void heapOfADeadMemberReachesANewMemberAndSurvivesItsRestart(@TempDir Path directory) {
    report(3, SMALL);
    nowMs += 60_000;
    MemberStatusTable added = newTable();
    added.knownHeaps().load(directory.resolve("heaps"));

    added.handleRequest(report(2, LARGE));
    added.knownHeaps().save();

    var restarted = new KnownHeaps();
    restarted.load(directory.resolve("heaps"));
    assertThat(restarted.heapOf(3)).contains(SMALL);
    assertThat(restarted.heapOf(2)).contains(LARGE);
    assertThat(restarted.heapOf(4)).isEmpty();
  }

  @Test
  void raisedHeapReplacesTheOldOneOnFollowers() {
    MemberStatusTable follower = newTable();
    follower.handleRequest(report(3, SMALL));

    follower.handleRequest(report(3, LARGE));

    assertThat(follower.knownHeaps().heapOf(3)).contains(LARGE);
  }

  @Test
  void everyRegionSizeReachesTheLeader() {
    for (int regionBytes = 256 << 10; regionBytes <= 32 << 20; regionBytes *= 2) {
      var heap = new HeapSize(1 << 30, regionBytes);

      report(3, heap);

      assertThat(leader.knownHeaps().heapOf(3)).contains(heap);
    }
  }

  private byte[] report(int id, HeapSize heap) {
    MemberStatusTable member = newTable();
    member.setHeap(id, heap, false);
    var report =
        new StatusReport(
            id,
            1,
            7,
            7,
            true,
            StatusReport.Ports.UNKNOWN,
            FormatLevel.NEWEST,
            StatusReport.Location.UNKNOWN,
            false,
            UpgradeStatus.UNKNOWN);
    return leader.handleRequest(member.encodeMessage(List.of(report), 0));
  }

  private MemberStatusTable newTable() {
    return new MemberStatusTable(Clocks.of(() -> nowMs));
  }
}
