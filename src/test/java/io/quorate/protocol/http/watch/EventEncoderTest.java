package io.quorate.protocol.http.watch;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.watch.WatchMessages.Detail;
import io.quorate.state.history.EventPosition;
import io.quorate.state.history.TreeEvent;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class EventEncoderTest {
  private static final HttpCaller OPERATOR = new HttpCaller(List.of(Identity.SUPER), true);
  private static final HttpCaller ALICE =
      new HttpCaller(List.of(new Identity("ip", "192.0.2.1")), false);
  private static final HttpCaller BOB =
      new HttpCaller(List.of(new Identity("ip", "192.0.2.2")), false);

  private final EventEncoder encoder = new EventEncoder();

  @Test
  void subscriptionsWithTheSameViewShareTheEncoding() {
    TreeEvent event = changed("a");

    // A garbage collection between the two calls empties the cache.
    assertThat(IntStream.range(0, 10))
        .anySatisfy(
            attempt ->
                assertThat(encoder.encode(event, false, Detail.DATA, ALICE))
                    .isSameAs(encoder.encode(event, false, Detail.DATA, BOB)));
  }

  @Test
  void noSubscriptionGetsTheEncodingOfAnotherViewOrEvent() {
    for (int value = 0; value < 2_000; value++) { // more than the cache has slots
      TreeEvent event = changed("value " + value);
      for (Detail detail : Detail.values()) {
        for (HttpCaller caller : List.of(OPERATOR, ALICE)) {
          assertSameAsUncached(event, false, detail, caller);
          assertSameAsUncached(event, true, detail, caller);
        }
      }
    }
  }

  private void assertSameAsUncached(
      TreeEvent event, boolean isInitial, Detail detail, HttpCaller caller) {
    assertThat(encoder.encode(event, isInitial, detail, caller))
        .isEqualTo(Json.bytes(WatchMessages.message(event, isInitial, detail, caller)));
  }

  private static TreeEvent changed(String value) {
    Acl acl = new Acl(List.of(new Acl.Entry(Acl.ALL, "digest", "alice:hash")));
    Znode node = Znode.create(Bytes.utf8(value), null, acl, Lifetime.PERSISTENT, 1, 1);
    return new TreeEvent(
        TreeEvent.Kind.CHANGED, ZPath.of("/a"), new EventPosition(1, 0), node, 0, acl);
  }

  @Test
  void mergedObjectHasTheFieldsOfBothInOrder() {
    byte[] merged =
        EventEncoder.merge("{\"id\":\"}\"}".getBytes(UTF_8), "{\"path\":\"/é\"}".getBytes(UTF_8));

    assertThat(new String(merged, UTF_8)).isEqualTo("{\"id\":\"}\",\"path\":\"/é\"}");
  }
}
