package io.quorate.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import io.quorate.config.ConfigValues;
import io.quorate.config.MemberConfiguration;
import io.quorate.testing.MemberProcess;
import io.quorate.testing.TestServer;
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
    var values =
        new ConfigValues(
            Map.of(
                "quorate.etcd.port",
                "0",
                "quorate.etcd.metrics-port",
                "127.0.0.1:" + MemberProcess.freePort()));
    try (TestServer member = TestServer.start()) {
      var lifecycle =
          new EtcdLifecycle(
              MemberConfiguration.from(values),
              member.server,
              member.replicator,
              mock(),
              mock(),
              mock(),
              tls,
              mock(),
              mock(),
              mock());
      lifecycle.start();
      lifecycle.onReady();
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
}
