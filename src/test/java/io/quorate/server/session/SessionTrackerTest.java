package io.quorate.server.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.server.overload.ClientProtocol;
import io.quorate.server.overload.OverloadReport;
import io.quorate.state.Command;
import io.quorate.state.Submission;
import io.quorate.state.tree.ZPath;
import io.quorate.testing.InMemoryReplicator.ProposalOutcome;
import io.quorate.testing.TestServer;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests heartbeats that arrive while a session's expiry waits for a quorum. */
class SessionTrackerTest {
  private final TestServer member = TestServer.start();
  private final CompletableFuture<Void> quorum = new CompletableFuture<>();
  private long expiring;
  private long healthy;

  @BeforeEach
  void proposeExpiry() {
    member.pauseClock();
    expiring = member.sessions().open(6_000).join().id();
    healthy = member.sessions().open(30_000).join().id();
    member.replicator.blockProposalThread(quorum::join);
    member.elapse(Duration.ofSeconds(7));
  }

  @AfterEach
  void stop() {
    quorum.complete(null);
    member.close();
  }

  @Test
  void keepAliveWaitsForTheExpiry() {
    var existedAfterwards =
        member.sessions().keepAlive(expiring).thenApply(done -> exists(expiring));
    member.sessions().keepAlive(healthy).join();

    quorum.complete(null);

    await().until(existedAfterwards::isDone);
    assertThat(existedAfterwards).isCompletedWithValue(false);
  }

  @Test
  void leaderRejectsOnlyTheExpiringSessionOfAReport() {
    assertThat(report()).containsExactly(expiring);

    quorum.complete(null);
    await().until(() -> !exists(expiring));

    assertThat(report()).as("from a member that lags").containsExactly(expiring);
  }

  @Test
  void reportOfAnUnsupportedReleaseIsRejected() {
    byte[] withoutTrailer = Arrays.copyOf(encodeReport(), 1 + 2 * Long.BYTES);

    assertThat(member.sessions().tracker().handleReport(2, withoutTrailer))
        .isEqualTo(HeartbeatReport.rejection());
  }

  @Test
  void expiryThatTimedOutBlocksRenewalUntilItsOutcomeIsFinal() {
    member.replicator.setProposalOutcome(ProposalOutcome.LOST_UNKNOWN);
    quorum.complete(null);
    await().until(() -> member.replicator.failedProposalCount() > 0);
    for (int i = 0; i < 2; i++) { // the second write fails in a later tick than the expiry
      var write =
          member
              .coordinator()
              .submit(Submission.of(Submission.Author.ANYONE, new Command.Check(ZPath.ROOT, -1)));
      member.skipRequestTimeout();
      await().until(write::isCompletedExceptionally);
    }
    assertThat(report()).containsExactly(expiring);
    int failed = member.replicator.failedProposalCount();
    await().until(() -> member.replicator.failedProposalCount() > failed + 1);

    member.replicator.setProposalOutcome(ProposalOutcome.COMMITTED);

    await().until(() -> report().isEmpty());
  }

  private Set<Long> report() {
    byte[] request = encodeReport();
    return HeartbeatReport.decodeResponse(member.sessions().tracker().handleReport(2, request))
        .orElseThrow();
  }

  private byte[] encodeReport() {
    return HeartbeatReport.encode(
        Map.of(expiring, ClientProtocol.HTTP, healthy, ClientProtocol.HTTP),
        OverloadReport.HEALTHY);
  }

  private boolean exists(long id) {
    return member.coordinator().state().session(id).isPresent();
  }
}
