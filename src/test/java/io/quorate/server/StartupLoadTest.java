package io.quorate.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.protocol.http.WebServer;
import io.quorate.server.monitoring.ServerMetrics;
import io.quorate.state.ClusterSettings;
import io.quorate.state.State;
import io.quorate.state.StateBuilder;
import io.quorate.testing.InMemoryCheckpointStore;
import io.quorate.testing.InMemoryReplicator;
import io.quorate.testing.Waits;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A server between its creation and the end of its checkpoint load. */
class StartupLoadTest {
  private static final long ZXID = 42;

  private Runnable beforeRead = () -> {};
  private final InMemoryCheckpointStore store =
      new InMemoryCheckpointStore() {
        @Override
        public synchronized void readChunked(
            String map,
            BiConsumer<byte[], byte[]> entries,
            BiConsumer<byte[], Queue<byte[]>> largeEntries) {
          beforeRead.run();
          super.readChunked(map, entries, largeEntries);
        }
      };
  private final QuorateServer server =
      QuorateServer.unloaded(
          new QuorateServer.Options(
              1,
              1,
              ClusterSettings.DEFAULT,
              Waits.TIMEOUT,
              Duration.ZERO,
              Clock.SYSTEM,
              ServerMetrics.NONE,
              Optional.empty(),
              divergence -> {},
              failure -> {}),
          new InMemoryReplicator(),
          store,
          new CompletableFuture<>());

  @BeforeEach
  void saveCheckpoint() {
    State initial = State.initial(ClusterSettings.DEFAULT);
    var parts = new StateBuilder(initial);
    parts.zxid = ZXID;
    RestoredState.bootstrap(store, parts.assemble(initial.tree()));
  }

  @AfterEach
  void close() {
    server.close();
  }

  @Test
  void readerSeesNoStateBeforeTheCheckpoint() throws Exception {
    CompletableFuture<State> first = server.coordinator().whenZxid(0);
    assertThat(first).isNotDone();

    server.load(store);
    server.start();

    assertThat(first.thenApply(State::zxid)).succeedsWithin(Waits.TIMEOUT).isEqualTo(ZXID);
    assertThat(server.coordinator().loadProgress()).isEmpty();
  }

  @Test
  void shutdownAbortsTheLoad() {
    beforeRead = server::close;

    assertThatThrownBy(() -> server.load(store)).isInstanceOf(CancellationException.class);
    assertThatThrownBy(server::start).isInstanceOf(CancellationException.class);
  }

  @Test
  void httpServesOnlyHealthChecksDuringTheLoad() throws Exception {
    var progress = new LoadProgress(Clock.SYSTEM);
    progress.onStart(8L << 30);
    progress.onRead(3L << 30);
    try (WebServer web = WebServer.start()) {
      Coordinator coordinator = web.member.server.coordinator();

      coordinator.setLoadProgress(progress);
      HttpResponse<String> rejected = get(web, "/znodes/zookeeper");
      HttpResponse<String> liveness = get(web, "/actuator/health/liveness");
      coordinator.setLoadProgress(null);

      assertThat(rejected.statusCode()).isEqualTo(503);
      assertThat(rejected.body()).contains("loaded 37 %", "not-applied");
      assertThat(liveness.statusCode()).isEqualTo(200);
      assertThat(get(web, "/znodes/zookeeper").statusCode()).isEqualTo(200);
    }
  }

  private static HttpResponse<String> get(WebServer web, String path) throws Exception {
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client.send(
          HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + web.port + path)).build(),
          HttpResponse.BodyHandlers.ofString());
    }
  }
}
