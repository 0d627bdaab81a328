package io.quorate.server.cluster;

import static io.quorate.server.cluster.StopIntent.STOPPING;
import static io.quorate.server.cluster.StopIntent.WAITING;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.Replicator.Member;
import io.quorate.consensus.Replicator.MembershipView;
import io.quorate.consensus.Replicator.Progress;
import io.quorate.consensus.Replicator.Role;
import io.quorate.server.limit.HeapSize;
import io.quorate.server.limit.MemberHeap;
import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.FormatLevel;
import io.quorate.state.LeaderStamp;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.apply.StateMachine;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import io.quorate.testing.Clocks;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The decisions of 3 voters that exchange status reports through member 1. */
class StatusExchangeTest {
  private static final HeapSize SMALL = new HeapSize(1 << 20, 0);
  private static final HeapSize LARGE = new HeapSize(64 << 20, 0);

  private final Map<Integer, MemberStatusTable> running = new TreeMap<>();
  private final Map<Integer, StopIntent> requests = new TreeMap<>();
  private final Map<Integer, StopRequester> requesters = new TreeMap<>();
  private long nowMs;

  StatusExchangeTest() {
    for (int id = 1; id <= 3; id++) {
      start(id, LARGE);
    }
    runFor(1_000);
  }

  @ParameterizedTest
  @CsvSource({"2, 3, 0, 3", "2, 3, 500, 2", "3, 2, 1000, 3", "2, 3, 4000, 2"})
  void onlyOneOfTwoMembersMayStop(int first, int second, long skewMs, int winner) {
    requests.put(first, WAITING);
    runFor(skewMs);
    requests.put(second, WAITING);

    runFor(5_000);

    assertThat(requests).isEqualTo(Map.of(winner, STOPPING, 5 - winner, WAITING));
  }

  @Test
  void unauthorizedRequestDoesNotMakeAnUnsafeStopSafe() {
    table(3).onShutdown();
    runFor(1_000);
    running.remove(3);
    requesters.put(1, StopRequester.UNAUTHORIZED);
    requests.putAll(Map.of(1, WAITING, 2, WAITING));

    runFor(20_000);

    assertThat(requests.values()).containsOnly(WAITING);
  }

  @Test
  void unauthorizedRequestsToAllMembersLetOnlyOneStop() {
    for (int id = 1; id <= 3; id++) {
      requesters.put(id, StopRequester.UNAUTHORIZED);
      requests.put(id, WAITING);
    }

    runFor(9_000);

    assertThat(requests.values()).containsExactlyInAnyOrder(WAITING, WAITING, STOPPING);
  }

  @Test
  void secondMemberMayStopOnceTheFirstIsBack() {
    requests.putAll(Map.of(2, WAITING, 3, WAITING));
    runFor(4_000);
    running.remove(3);
    runFor(60_000);
    assertThat(requests).containsEntry(2, WAITING);

    start(3, LARGE);
    runFor(5_000);

    assertThat(requests).containsEntry(2, STOPPING);
  }

  @Test
  void permissionThatIsNotUsedLapses() {
    requests.put(3, WAITING);
    runFor(4_000);
    requests.put(2, WAITING);

    runFor(StopRequest.LAPSE_MS + 5_000);

    assertThat(requests).containsEntry(2, STOPPING);
  }

  @Test
  void memberWaitsForAPeerThatShutsDownWithoutARequest() {
    requests.put(3, WAITING);
    runFor(1_000);
    table(2).onShutdown();

    runFor(5_000);

    assertThat(requests).containsEntry(3, WAITING);
  }

  @Test
  void allMembersOfAnUninstalledClusterMayStop() {
    requests.putAll(Map.of(2, WAITING, 3, WAITING));
    runFor(4_000);
    running.remove(3);
    runFor(5_000);

    requests.put(1, WAITING);
    runFor(5_000);

    assertThat(requests.values()).containsOnly(STOPPING);
  }

  @Test
  void lastTwoVotersWaitForOneThatHasCrashed() {
    running.remove(3);
    requests.putAll(Map.of(1, WAITING, 2, WAITING));

    runFor(20_000);

    assertThat(requests.values()).containsOnly(WAITING);
  }

  @Test
  void successorCanWriteItsLogAndItsCheckpoints() {
    table(2).setCheckpointStatus(true, false);
    runFor(1_000);
    assertThat(table(1).rules().successor(viewOf(1))).contains(3);

    table(3).setCheckpointStatus(false, true);
    runFor(1_000);
    assertThat(table(1).rules().successor(viewOf(1))).isEmpty();
  }

  @Test
  void undersizedVoterLimitsNoMemberWhetherItRunsOrNot() {
    start(3, SMALL);
    runFor(1_000);
    assertThat(limitingIds(1, 600_000)).as("only over its budget").containsExactly(1, 2, 3);
    assertThat(limitingIds(3, 700_000)).containsExactly(1, 2);

    running.remove(3);
    runFor(60_000);

    assertThat(limitingIds(1, 700_000)).containsExactly(1, 2);
  }

  @Test
  void undersizedVoterStaysWhileTheQuorumDependsOnIt() {
    start(3, SMALL);
    running.remove(2);
    runFor(10_000);
    assertThat(limitingIds(3, 700_000)).containsExactly(1, 2, 3);

    start(2, SMALL);
    runFor(1_000);
    assertThat(limitingIds(1, 700_000)).containsExactly(1, 2, 3);
  }

  private List<Integer> limitingIds(int id, int dataBytes) {
    var fill =
        new Command.SetData(ZPath.ROOT, Bytes.wrap(new byte[dataBytes]), null, Precondition.NONE);
    State state =
        StateMachine.apply(
                State.initial(ClusterSettings.DEFAULT),
                Submission.of(Submission.Author.CLUSTER, fill),
                new LeaderStamp(1))
            .state();
    return table(id).rules().limitingHeaps(viewOf(id), state, true).stream()
        .map(MemberHeap::id)
        .toList();
  }

  private void start(int id, HeapSize heap) {
    running.put(id, new MemberStatusTable(Clocks.of(() -> nowMs)));
    table(id).setHeap(id, heap, false);
    requests.remove(id);
  }

  private void runFor(long millis) {
    for (long endMs = nowMs + millis; nowMs < endMs; nowMs += MemberStatusTable.PERIOD_MS) {
      requests.replaceAll(
          (id, intent) ->
              intent == STOPPING
                  ? intent
                  : table(id)
                      .pollStop(viewOf(id), requesters.getOrDefault(id, StopRequester.AUTHORIZED)));
      running.forEach(
          (id, table) -> {
            byte[] response = table(1).handleRequest(table.encodeMessage(List.of(report(id)), 0));
            if (id != 1) {
              table.handleRequest(response);
            }
          });
    }
  }

  private MemberStatusTable table(int id) {
    return Objects.requireNonNull(running.get(id));
  }

  private static StatusReport report(int id) {
    return new StatusReport(
        id,
        1,
        0,
        0,
        true,
        StatusReport.Ports.UNKNOWN,
        FormatLevel.NEWEST,
        StatusReport.Location.UNKNOWN,
        false,
        UpgradeStatus.UNKNOWN);
  }

  private MembershipView viewOf(int localId) {
    return new MembershipView(
        "test",
        localId,
        0,
        IntStream.rangeClosed(1, 3)
            .mapToObj(
                id -> new Progress(new Member(id, "", Role.VOTER), 0, running.containsKey(id), -1))
            .toList());
  }
}
