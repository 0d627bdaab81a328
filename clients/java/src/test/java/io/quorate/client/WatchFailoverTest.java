package io.quorate.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.client.internal.retry.CallContext;
import io.quorate.client.internal.retry.CallListeners;
import io.quorate.client.internal.retry.ConnectionTracker;
import io.quorate.client.internal.retry.Credentials;
import io.quorate.client.internal.session.ClusterClient;
import io.quorate.client.internal.session.ReadPolicy;
import io.quorate.client.internal.support.Stopwatch;
import io.quorate.client.internal.transport.Address;
import io.quorate.client.internal.transport.TwoIpAddresses;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A watch of a client that sends no calls, and whose only address has several IP addresses. */
@Timeout(Waits.LIMIT_SECONDS)
class WatchFailoverTest {
  private static final String STREAM = "HTTP/1.1 200 \r\nConnection: close\r\n\r\n";
  private static final String STALE =
      STREAM + "event: bookmark\nid: 0x1\ndata: {\"stale\":true}\n\n";
  private static final String UNAVAILABLE =
      "HTTP/1.1 503 \r\nConnection: close\r\n\r\n{\"code\":\"CONNECTIONLOSS\"}";

  private static ClusterClient client(Address address) {
    var tracker = new ConnectionTracker(List.of(address), Optional.empty(), warning -> {});
    var context =
        new CallContext(
            TwoIpAddresses.transport(),
            tracker,
            new Credentials(Map.of(), Optional.empty(), failure -> {}),
            new CallListeners(tracker),
            Optional.empty(),
            Stopwatch::begin,
            zxid -> {},
            false);
    return new ClusterClient(
        context, new ReadPolicy(Reads.LINEARIZABLE), Duration.ofSeconds(30), false);
  }

  @ParameterizedTest
  @ValueSource(strings = {STALE, UNAVAILABLE})
  void watchLeavesTheIpAddressOfAPartitionedMember(String partitioned) throws Exception {
    ScriptedServer.Script script =
        peer -> {
          String head = peer.readHead();
          if (head.contains("socket=1")) {
            peer.write("HTTP/1.1 404 \r\nConnection: close\r\n\r\n");
          } else if (head.contains("Host: localhost")) {
            peer.write(partitioned);
          } else {
            peer.write(STREAM + "event: bookmark\nid: 0x2\ndata: {}\n\n");
          }
        };
    try (var server = new ScriptedServer(script);
        var cluster = client(server.address("http://localhost"));
        var watch = new Watch(cluster, "/a", Watch.Scope.TREE, Watch.Begin.after("0x1"))) {
      var message = watch.nextMessage();
      if (message.hasFlag("stale")) {
        message = watch.nextMessage();
      }

      assertEquals(Optional.of("0x2"), message.id());
    }
  }
}
