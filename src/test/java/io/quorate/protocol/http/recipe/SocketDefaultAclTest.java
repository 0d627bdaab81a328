package io.quorate.protocol.http.recipe;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.WebServer;
import io.quorate.protocol.http.watch.FrameClient;
import java.util.List;
import org.junit.jupiter.api.Test;

class SocketDefaultAclTest {
  @Test
  void counterAndQueueBelongToTheirCreator() throws InterruptedException {
    try (var server = WebServer.start(WebServer.SETTINGS, "--quorate.default-acl=creator");
        var client = new FrameClient(server.port, "/watch")) {
      client
          .send("{'op':'authenticate','authorization':'Basic YW5uOnNlY3JldA=='}")
          .await("authenticated");

      client.send("{'op':'add','id':'c','path':'/hits','add':2}").await("counted");
      client.send("{'op':'put','id':'q','path':'/mail','data':'x'}").await("added");
      server.http().as("ann:secret").post("/queues/jobs", "x");

      assertThat(server.http().as("ann:secret").get("/counters/hits").status()).isEqualTo(200);
      assertThat(server.http().as("bob:secret").get("/counters/hits").status()).isEqualTo(403);
      for (String take : List.of("/queues/mail?take=1", "/queues/jobs?take=1")) {
        assertThat(server.http().as("bob:secret").post(take, "").status()).isEqualTo(403);
        assertThat(server.http().as("ann:secret").post(take, "").text()).isEqualTo("x");
      }
    }
  }
}
