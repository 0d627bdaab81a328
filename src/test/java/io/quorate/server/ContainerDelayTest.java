package io.quorate.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.Precondition;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.testing.InMemoryCheckpointStore;
import io.quorate.testing.TestServer;
import io.quorate.testing.Waits;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class ContainerDelayTest {
  @Test
  void timelineReturnsZxidFromOneDelayAgo() {
    var timeline = new ZxidTimeline(60_000);

    assertThat(timeline.sample(1_000, 7)).isEqualTo(-1);
    assertThat(timeline.sample(31_000, 8)).isEqualTo(-1);
    assertThat(timeline.sample(60_999, 9)).isEqualTo(-1);
    assertThat(timeline.sample(61_000, 9)).isEqualTo(7);
    assertThat(timeline.sample(91_500, 9)).isEqualTo(8);
    assertThat(timeline.sample(1_000_000, 9)).isEqualTo(9);
  }

  @Test
  void emptyContainerIsDeletedAfterTheDelay() throws Exception {
    Duration delay = Duration.ofMillis(1_500);
    try (var server =
        TestServer.start(
            ClusterSettings.DEFAULT, Waits.TIMEOUT, delay, new InMemoryCheckpointStore())) {
      ZPath container = ZPath.of("/election");
      ZPath child = ZPath.of("/election/candidate");
      server.submit(create(container, new Lifetime.Container()));
      server.submit(create(child, new Lifetime.Persistent()));
      long emptiedAtMs = server.server.clock().monotonicMs();
      server.submit(new Command.Delete(child, Precondition.NONE));

      await().until(() -> server.coordinator().state().find(container) == null);

      assertThat(server.server.clock().monotonicMs() - emptiedAtMs)
          .isGreaterThanOrEqualTo(delay.toMillis());
    }
  }

  private static Command create(ZPath path, Lifetime lifetime) {
    return new Command.Create(
        path.parent(),
        path.name(),
        Command.Naming.EXACT,
        Bytes.EMPTY,
        null,
        Acl.OPEN,
        lifetime,
        Command.Parents.REQUIRED);
  }
}
