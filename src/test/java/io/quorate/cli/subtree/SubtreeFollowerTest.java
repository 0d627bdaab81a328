package io.quorate.cli.subtree;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.cli.MockMember;
import io.quorate.cli.MockMember.MockResponse;
import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.ConnectionSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class SubtreeFollowerTest {
  private final AtomicInteger polls = new AtomicInteger();

  /** The only child is named after the version, which each of the first 3 polls increments. */
  private MockResponse respond(String request) {
    int version = Math.min(3, polls.addAndGet(request.endsWith("view=tree") ? 1 : 0));
    return new MockResponse(
        200, "{\"children\":[{\"name\":\"v" + version + "\"}]}", Map.of("ETag", "t" + version));
  }

  private static MockResponse treeWith(String child) {
    String json = "{'children':[" + child + "]}";
    return new MockResponse(200, json.replace('\'', '"'), Map.of("ETag", "t" + child.hashCode()));
  }

  @Test
  void splaySkipsFirstSnapshotAndChangeThatIsSupersededMeanwhile() throws Exception {
    var child = new AtomicReference<>("{'name':'first'}");
    var steps = new ArrayList<String>();
    Supplier<Duration> splay =
        () -> {
          steps.add("splay");
          child.set("{'name':'corrected'}");
          return Duration.ofMillis(1);
        };
    try (var member = new MockMember(request -> treeWith(String.valueOf(child.get())))) {
      var client = new CliClient(ConnectionSettings.of(member.url(), null));
      var follower = new SubtreeFollower(client, "/shop", splay, steps::add);

      assertThatThrownBy(
              () ->
                  follower.follow(
                      snapshot -> {
                        steps.add(snapshot.entries().getFirst().name());
                        child.set("{'name':'mistaken'}");
                        if (steps.size() > 1) {
                          Thread.currentThread().interrupt();
                        }
                      }))
          .isInstanceOf(InterruptedException.class);

      assertThat(steps).containsExactly("first", "splay", "corrected");
    }
  }

  @Test
  void emptiedOrRecreatedFolderIsEmptyButEmptyValueIsNot() throws Exception {
    var child = new AtomicReference<>("{'name':'db','children':[{'name':'url','data':'x'}]}");
    try (var member = new MockMember(request -> treeWith(String.valueOf(child.get())))) {
      var client = new CliClient(ConnectionSettings.of(member.url(), null));
      var follower = new SubtreeFollower(client, "/shop", problem -> {});

      assertThat(follower.read().isEmpty()).isFalse();
      child.set("{'name':'db','sequence':1}");
      assertThat(follower.read().isEmpty()).isTrue();
      child.set("{'name':'db'}");
      assertThat(follower.read().isEmpty()).isTrue();
      child.set("{'name':'db','children':[{'name':'url'}]}");
      assertThat(follower.read().isEmpty()).isFalse();
    }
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
