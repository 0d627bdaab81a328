package io.quorate.cli.subtree;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.cli.MockMember;
import io.quorate.cli.MockMember.MockResponse;
import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.ConnectionSettings;
import java.util.ArrayList;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class SubtreeFollowerTest {
  private final AtomicInteger polls = new AtomicInteger();

  /** The only child is named after the version, which each of the first 3 polls increments. */
  private MockResponse respond(String request) {
    int version = Math.min(3, polls.addAndGet(request.endsWith("view=tree") ? 1 : 0));
    return new MockResponse(
        200, "{\"children\":[{\"name\":\"v" + version + "\"}]}", Map.of("ETag", "t" + version));
  }

  @Test
  void burstIsDeliveredOnceAndPartitionedMemberIsAvoided() throws Exception {
    var delivered = new ArrayList<String>();
    try (var partitioned = new MockMember(request -> MockResponse.of(503, ""));
        var healthy = new MockMember(this::respond)) {
      var client =
          new CliClient(ConnectionSettings.of(partitioned.url() + "," + healthy.url(), null));
      var follower = new SubtreeFollower(client, "/shop", delivered::add);
      follower.read();

      assertThatThrownBy(
              () ->
                  follower.follow(
                      snapshot -> {
                        delivered.add(snapshot.entries().getFirst().name());
                        Thread.currentThread().interrupt();
                      }))
          .isInstanceOf(InterruptedException.class);

      assertThat(delivered).containsExactly("v3");
      assertThat(partitioned.requests).hasSize(1);
    }
  }
}
