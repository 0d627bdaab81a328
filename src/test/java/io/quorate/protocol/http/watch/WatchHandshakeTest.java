package io.quorate.protocol.http.watch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;

import io.quorate.protocol.http.WebServer;
import io.quorate.protocol.http.handler.SocketResource;
import io.quorate.testing.InMemoryCheckpointStore;
import io.quorate.testing.TestServer;
import io.quorate.testing.Waits;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;

/** Holds each socket between its handshake's response and its subscription. */
class WatchHandshakeTest {
  private final Semaphore maySubscribe = new Semaphore(0);

  @Test
  void writesThatFollowTheHandshakeAreDelivered() throws Exception {
    SocketResource delay =
        socket -> {
          maySubscribe.acquireUninterruptibly();
          return mock(SocketResource.MessageHandler.class);
        };
    var member = TestServer.start(WebServer.SETTINGS, Waits.TIMEOUT, new InMemoryCheckpointStore());
    try (var server =
        WebServer.start(member, beans -> beans.registerBean(SocketResource.class, () -> delay))) {
      for (String query : new String[] {"path=/plain", "path=/cached&initial=snapshot"}) {
        String target = "/znodes" + query.replaceAll("path=|&.*", "");
        try (var client = new FrameClient(server.port, "/watch?include=data&" + query)) {
          server.http().put(target, "first");
          server.http().put(target, "second");
          maySubscribe.release();
          client.await("subscribed");
          server.http().put(target, "third");

          assertThat(client.await("event").path("data").asString()).as(query).isEqualTo("first");
        }
      }
    }
  }
}
