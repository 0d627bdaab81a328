package io.quorate.consensus.microraft.node;

import io.quorate.consensus.microraft.frame.PeerFrame.Hello;
import io.quorate.consensus.microraft.frame.PeerFrame.Participation;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;

/**
 * Selects the {@code Hello} frames whose member lists supersede this member's own.
 *
 * <p>A member that has missed an addition receives it through the log, but the leader, or a
 * candidate that needs its vote, may be the added member. It must connect to that member first, and
 * with mTLS accept its certificate (workaround 21).
 *
 * <p>A list counts only while its sender's log is more up to date than the local one. So neither a
 * removed member nor a lagging one brings back a member whose removal this member has.
 *
 * <p>Confined to the Raft thread.
 */
final class RejoinRoutes {
  private final RaftContext context;

  RejoinRoutes(RaftContext context) {
    this.context = context;
  }

  /**
   * Returns the frames with a newer member list, the newest last.
   *
   * @param hellos the latest {@code Hello} of each peer
   */
  List<Hello> select(Collection<Hello> hellos) {
    return hellos.stream()
        .filter(hello -> concernsLocalMember(hello) && isAhead(hello))
        .sorted(Comparator.comparing(Hello::logPosition))
        .toList();
  }

  /** A removed member has no use for the list. Observers are in no list. */
  private boolean concernsLocalMember(Hello hello) {
    boolean isObserver = context.participation() != Participation.MEMBER;
    return hello.clusterId().equals(context.identity().clusterId())
        && (isObserver || hello.members().contains(context.identity().self()));
  }

  private boolean isAhead(Hello hello) {
    return hello.logPosition().compareTo(context.logPosition()) > 0;
  }
}
