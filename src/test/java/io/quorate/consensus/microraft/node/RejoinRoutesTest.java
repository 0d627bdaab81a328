package io.quorate.consensus.microraft.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.microraft.frame.LogPosition;
import io.quorate.consensus.microraft.frame.PeerEndpoint;
import io.quorate.consensus.microraft.frame.PeerFrame.Echo;
import io.quorate.consensus.microraft.frame.PeerFrame.Hello;
import io.quorate.consensus.microraft.frame.PeerFrame.Participation;
import io.quorate.consensus.microraft.node.RejoinRoutes.ListStatus;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RejoinRoutesTest {
  private static final PeerEndpoint SELF = new PeerEndpoint(1, 10, "");
  private static final PeerEndpoint SENDER = new PeerEndpoint(2, 20, "host2");
  private static final LogPosition LOCAL_LOG = new LogPosition(5, 100);

  /** The local member has incarnation 10, and its log ends at term 5, index 100. */
  @ParameterizedTest
  @CsvSource({
    // local role, sender's cluster, listed incarnation, sender's term and index, status
    "MEMBER,    ours,  10, 5, 101, NEWER",
    "MEMBER,    ours,  10, 6,  99, NEWER",
    "MEMBER,    ours,  10, 5, 100, NOT_NEWER",
    "MEMBER,    ours,  10, 5,  99, NOT_NEWER",
    "MEMBER,    ours,  10, 4, 101, NOT_NEWER",
    "MEMBER,    ours,  11, 5, 101, EXCLUDING",
    "MEMBER,    other, 10, 5, 101, FOREIGN",
    "MEMBER,    '',    10, 5, 101, FOREIGN",
    "SEEKING,   ours,  11, 5, 101, NEWER",
    "FOLLOWING, ours,  11, 5, 101, NEWER",
    "FOLLOWING, ours,  11, 5, 100, NOT_NEWER",
    "FOLLOWING, other, 11, 5, 101, FOREIGN",
  })
  void onlyANewerListGivesRoutes(
      Participation role, String cluster, long listed, int term, long index, ListStatus status) {
    var rules = new RejoinRoutes("ours", SELF, role, LOCAL_LOG);
    Hello hello =
        hello(cluster, new LogPosition(term, index), new PeerEndpoint(1, listed, ""), added("a"));

    assertThat(rules.classify(hello)).isEqualTo(status);
    assertThat(rules.from(List.of(hello)))
        .isEqualTo(status == ListStatus.NEWER ? Map.of(2, "host2", 4, "a") : Map.of());
  }

  @Test
  void addressFromTheMostUpToDateLogWins() {
    var rules = new RejoinRoutes("ours", SELF, Participation.MEMBER, LOCAL_LOG);
    Hello older = hello("ours", new LogPosition(5, 200), SELF, added("old"));
    Hello newer = hello("ours", new LogPosition(6, 150), SELF, added("new"));

    assertThat(rules.from(List.of(older, newer))).containsEntry(4, "new");
    assertThat(rules.from(List.of(newer, older))).containsEntry(4, "new");
  }

  private static PeerEndpoint added(String address) {
    return new PeerEndpoint(4, 40, address);
  }

  private static Hello hello(String clusterId, LogPosition log, PeerEndpoint... members) {
    return new Hello(
        SENDER,
        "",
        clusterId,
        null,
        List.of(members),
        false,
        new Echo(0, 0, 0),
        "",
        Participation.MEMBER,
        List.of(),
        log,
        true);
  }
}
