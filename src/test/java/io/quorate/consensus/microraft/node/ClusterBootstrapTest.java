package io.quorate.consensus.microraft.node;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.microraft.model.log.RaftGroupMembersView;
import io.quorate.consensus.microraft.frame.LogPosition;
import io.quorate.consensus.microraft.frame.OperationCodec;
import io.quorate.consensus.microraft.frame.PeerEndpoint;
import io.quorate.consensus.microraft.frame.PeerFrame;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

class ClusterBootstrapTest {
  private static final String VOTER_LIST = "1@host1:9641,2@host2:9641,3@host3:9641";

  private final TestContext context = new TestContext();
  private final PeerTable peers = context.newPeerTable(List::of);
  private final List<String> joined = new ArrayList<>();
  private final ClusterBootstrap bootstrap =
      new ClusterBootstrap(
          context,
          peers,
          new Random(1),
          (cluster, initial) -> joined.add(initial.getMembers() + " in " + cluster));

  private void receiveHello(
      int id, String voterList, String cluster, @Nullable RaftGroupMembersView initial) {
    var hello =
        new PeerFrame.Hello(
            new PeerEndpoint(id, 0x10 + id, ""),
            voterList,
            cluster,
            initial,
            List.of(),
            false,
            new PeerFrame.Echo(0, 0, 0),
            "",
            PeerFrame.Participation.MEMBER,
            List.of(),
            LogPosition.EMPTY,
            true);
    assertThat(peers.onHello(hello)).isTrue();
    bootstrap.onHello(hello);
  }

  @Test
  void bootstrapsWhenAllVotersAreEmptyAndListsMatch() {
    receiveHello(2, VOTER_LIST, "", null);
    assertThat(joined).isEmpty();

    receiveHello(3, VOTER_LIST, "", null);

    assertThat(joined).singleElement().asString().startsWith("[1-b, 2-12, 3-13] in ");
  }

  @Test
  void mismatchedListOrUnreachableVoterPreventsBootstrap() {
    receiveHello(2, VOTER_LIST, "", null);
    receiveHello(3, "1@host1:9641,3@host3:9641", "", null);
    assertThat(joined).isEmpty();

    context.thread.advance(10_000);
    receiveHello(3, VOTER_LIST, "", null);

    assertThat(joined).as("the heartbeat of member 2 is stale").isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void everyMemberLogsADifferentListAlthoughAVoterIsAbsent(int id) {
    context.config =
        ConsensusConfig.builder(id, Path.of("nowhere")).voters(TestContext.VOTERS).build();
    var appender = new ListAppender<ILoggingEvent>();
    appender.start();
    var log = (Logger) LoggerFactory.getLogger(PeerTable.class);
    log.addAppender(appender);

    try {
      receiveHello(3, "1@host1:9641,2@host2:9641,3@other:9641", "", null);
    } finally {
      log.detachAppender(appender);
    }

    assertThat(appender.list)
        .extracting(ILoggingEvent::getFormattedMessage)
        .anyMatch(line -> line.startsWith("Member 3 has a different member list"));
  }

  @Test
  void emptyMemberWaitsToBeAddedToExistingCluster() throws Exception {
    receiveHello(2, VOTER_LIST, "", null);
    RaftGroupMembersView others =
        OperationCodec.readView(
            OperationCodec.input(
                OperationCodec.toBytes(
                    out -> {
                      out.writeLong(0);
                      out.writeByte(1);
                      OperationCodec.write(out, new PeerEndpoint(3, 0x13, ""));
                      out.writeByte(1);
                      OperationCodec.write(out, new PeerEndpoint(3, 0x13, ""));
                    })));

    receiveHello(3, VOTER_LIST, "a cluster", others);

    assertThat(joined).isEmpty();
  }
}
