package io.quorate.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import io.quorate.config.ConfigValues;
import io.quorate.config.MemberConfiguration;
import io.quorate.protocol.etcd.rpc.MemberRaftStatus;
import io.quorate.server.cluster.ClusterAdmin;
import io.quorate.testing.TestServer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("campaign")
class EtcdLifecycleTest {
  @Test
  void shutdownDoesNotWaitForTheEtcdServerToStart() throws Exception {
    var starter = new CompletableFuture<Thread>();
    var resumed = new CompletableFuture<Optional<?>>();
    TlsCredentials tls = mock();
    when(tls.credentials())
        .then(
            call -> {
              starter.complete(Thread.currentThread());
              return resumed.join();
            });
    try (TestServer member = TestServer.start()) {
      EtcdLifecycle lifecycle = lifecycle(member, tls);
      lifecycle.start();
      Thread.ofPlatform().start(lifecycle::onReady);
      await().until(starter::isDone);
      try {
        await().until(CompletableFuture.runAsync(lifecycle::stop)::isDone);
        assertThat(lifecycle.isRunning()).isFalse();
      } finally {
        resumed.complete(Optional.empty());
      }
      await().until(() -> !starter.join().isAlive());
    }
  }

  @Test
  void reportsIdOfClusterThatFormsAfterTheServerStarts() throws Exception {
    ClusterAdmin cluster = mock();
    when(cluster.view()).thenReturn(new ClusterAdmin.View("", List.of()));
    try (TestServer member = TestServer.start()) {
      var status = lifecycle(member, mock()).positionSupplier(cluster);
      assertThat(status.get().clusterId()).isZero();

      when(cluster.view()).thenReturn(new ClusterAdmin.View("formed", List.of()));

      assertThat(status.get().clusterId()).isEqualTo(MemberRaftStatus.numericClusterId("formed"));
    }
  }

  private static EtcdLifecycle lifecycle(TestServer member, TlsCredentials tls) {
    return new EtcdLifecycle(
        MemberConfiguration.from(new ConfigValues(Map.of("quorate.etcd.port", "0"))),
        member.server,
        member.replicator,
        mock(),
        mock(),
        mock(),
        tls,
        mock(),
        mock(),
        mock());
  }
}
