package io.quorate.migration.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.migration.zookeeper.Ensemble.Server;
import io.quorate.migration.zookeeper.Ensemble.Vote;
import io.quorate.migration.zookeeper.ServerProbe.Result;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests how a probe decides that a server has stopped, mostly with timestamps set by the test. */
class ServerProbeTest {
  private static final long GRACE_NANOS = ServerProbe.RELOCATION_GRACE_NANOS;

  private static ServerProbe newProbe(ServerAddress port) {
    return new ServerProbe(
        new Server(1, List.of(port), List.of(port), List.of(port), new Vote(0, 1)));
  }

  private final ServerProbe probe = newProbe(new ServerAddress("zk1", 2181));

  /** The cause may be a network or DNS failure. */
  @Test
  void unresolvableHostDoesNotCountAsStopped() {
    probe.recordResult(Result.ACCEPTED, "", 1);
    probe.recordResult(Result.UNREACHABLE, "cannot resolve host zk1", 2);

    assertThat(probe.isRunning()).isFalse();
    assertThat(probe.hasStopped(2 + 1000 * GRACE_NANOS)).isFalse();
  }

  @Test
  void serverUnreachableAfterClosingConnectionIsStoppedAfterGracePeriod() {
    probe.recordResult(Result.ACCEPTED, "", 1);
    probe.recordResult(Result.CLOSED_BY_PEER, "cannot resolve host zk1", 2);

    assertThat(probe.hasStopped(1 + GRACE_NANOS)).isFalse();
    assertThat(probe.hasStopped(2 + GRACE_NANOS)).isTrue();
    assertThat(probe.unreachableSinceNanos()).isEqualTo(2);
  }

  @Test
  void refusingServerStaysStoppedWhenHostBecomesUnresolvable() {
    probe.recordResult(Result.ACCEPTED, "", 1);
    probe.recordResult(Result.REFUSED, "zk1:2181 refused the connection", 2);
    probe.recordResult(Result.UNREACHABLE, "cannot resolve host zk1", 3);

    assertThat(probe.hasStopped(3)).isTrue();
  }

  @Test
  void acceptedConnectionClearsStoppedState() {
    probe.recordResult(Result.REFUSED, "", 1);
    probe.confirmStopped();
    probe.recordResult(Result.ACCEPTED, "", 2);
    probe.recordResult(Result.UNREACHABLE, "", 3);

    assertThat(probe.hasStopped(3 + GRACE_NANOS)).isFalse();
  }

  @Test
  void operatorConfirmationAppliesOnlyToServerThatIsNotRunning() {
    probe.recordResult(Result.ACCEPTED, "", 1);
    probe.confirmStopped();
    assertThat(probe.hasStopped(1)).isFalse();

    probe.recordResult(Result.UNREACHABLE, "", 2);
    probe.confirmStopped();
    assertThat(probe.hasStopped(2)).isTrue();
  }

  /** A firewall can refuse connections too. */
  @Test
  void refusalCountsOnlyIfPortAcceptedBefore() throws Exception {
    var port = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    try (var sawRunning = newProbe(new ServerAddress("127.0.0.1", port.getLocalPort()));
        var neverSawRunning = newProbe(new ServerAddress("127.0.0.1", port.getLocalPort()))) {
      sawRunning.start();
      await().until(sawRunning::isRunning);
      port.close();
      await().until(() -> !sawRunning.isRunning());
      neverSawRunning.start();
      await().until(neverSawRunning::hasResult);

      assertThat(sawRunning.hasStopped(System.nanoTime())).isTrue();
      assertThat(neverSawRunning.hasStopped(System.nanoTime())).isFalse();
    }
  }
}
