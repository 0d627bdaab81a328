package io.quorate.consensus.microraft.node;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.quorate.consensus.Replicator.Member;
import io.quorate.consensus.Replicator.Role;
import io.quorate.consensus.microraft.frame.LogPosition;
import io.quorate.consensus.microraft.frame.PeerEndpoint;
import io.quorate.consensus.microraft.frame.PeerFrame;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class PeerTableTest {
  private final TestContext context = new TestContext();
  private final PeerTable peers =
      context.newPeerTable(() -> List.of(new Member(4, "host4:9641", Role.VOTER)));

  private static PeerFrame.Hello hello(
      int id, List<PeerEndpoint> members, boolean responseRequested) {
    return helloFrom(new PeerEndpoint(id, id, ""), members, responseRequested);
  }

  private static PeerFrame.Hello helloFrom(PeerEndpoint self) {
    return helloFrom(self, List.of(), false);
  }

  private static PeerFrame.Hello helloFrom(
      PeerEndpoint self, List<PeerEndpoint> members, boolean responseRequested) {
    return new PeerFrame.Hello(
        self,
        "",
        "",
        null,
        members,
        responseRequested,
        new PeerFrame.Echo(0, 0, 0),
        "",
        PeerFrame.Participation.MEMBER,
        List.of(),
        LogPosition.EMPTY,
        true);
  }

  @Test
  void routesIncludeConfiguredAddedAndAdvertisedMembers() {
    peers.onHello(hello(2, List.of(new PeerEndpoint(5, 5, "host5:9641")), false));

    assertThat(peers.routes())
        .isEqualTo(Map.of(2, "host2:9641", 3, "host3:9641", 4, "host4:9641", 5, "host5:9641"));
  }

  @Test
  void respondsToHelloOnlyWhenRequested() {
    peers.onHello(hello(2, List.of(), false));
    assertThat(context.sent).isEmpty();

    peers.onHello(hello(2, List.of(), true));

    assertThat(context.lastSent(PeerFrame.Hello.class).voters()).contains("1@host1:9641");
  }

  @Test
  void ignoresHelloWithOwnMemberId() {
    assertThat(peers.onHello(hello(1, List.of(), true))).isFalse();
    assertThat(context.sent).isEmpty();
  }

  @Test
  void logsDuplicateMemberId() {
    var appender = new ListAppender<ILoggingEvent>();
    appender.start();
    var log = (Logger) LoggerFactory.getLogger(PeerTable.class);
    log.addAppender(appender);
    try {
      peers.onHello(helloFrom(new PeerEndpoint(2, 20, "")));
      peers.onHello(helloFrom(new PeerEndpoint(2, 21, "")));
      assertThat(appender.list).as("one new incarnation may be a wiped member").isEmpty();

      peers.onHello(helloFrom(new PeerEndpoint(2, 20, "")));
      peers.onHello(helloFrom(new PeerEndpoint(2, 21, "")));

      assertThat(appender.list)
          .singleElement()
          .extracting(ILoggingEvent::getFormattedMessage)
          .asString()
          .contains("Two members run with quorate.id 2");
    } finally {
      log.detachAppender(appender);
    }
  }

  /** A peer that passes as a member could invent any number of incarnations. */
  @Test
  void activeMemberSurvivesFloodOfFakeIncarnations() {
    PeerEndpoint real = new PeerEndpoint(2, 2, "");
    for (int i = 0; i < 100_000; i++) {
      if (i % 500 == 0) {
        peers.recordContact(real);
      }
      peers.recordContact(new PeerEndpoint(3, 1_000 + i, ""));
    }

    assertThat(peers.isReachable(real)).isTrue();
    assertThat(peers.isReachable(new PeerEndpoint(3, 1_000, ""))).as("evicted").isFalse();
  }

  @Test
  void listsUnreachableVoters() {
    peers.onHello(hello(2, List.of(), false));

    assertThat(peers.unreachableVoters()).containsExactly("3@host3:9641");
  }
}
