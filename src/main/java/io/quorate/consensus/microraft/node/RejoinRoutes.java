package io.quorate.consensus.microraft.node;

import io.quorate.consensus.microraft.frame.LogPosition;
import io.quorate.consensus.microraft.frame.PeerEndpoint;
import io.quorate.consensus.microraft.frame.PeerFrame.Hello;
import io.quorate.consensus.microraft.frame.PeerFrame.Participation;
import java.util.Collection;
import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Finds the addresses of members that were added while the local member was down or partitioned.
 *
 * <p>A member sends only to peers that it has a route (an address) for, and with mTLS accepts only
 * their certificates. It learns of an addition from the log. If the added member is now the leader,
 * or a candidate that needs its vote, each would wait for the other: no route without the log, and
 * no log without a route. So the member also takes routes from the member lists in its peers'
 * heartbeats ({@link Hello}). The first row that matches decides:
 *
 * <pre>
 * the sender                                       its list is
 * belongs to another cluster, or to none           FOREIGN
 * does not list the local incarnation (1)          EXCLUDING
 * has no more up-to-date log (Raft §5.4.1)         NOT_NEWER
 * otherwise                                        NEWER, and its routes are used
 *
 * (1) does not apply to an observer, which is in no member list
 * </pre>
 *
 * <p>Nothing is stored: a list turns from {@code NEWER} to {@code NOT_NEWER} when the local log
 * catches up, and its routes lapse. Invariants:
 *
 * <ul>
 *   <li>A peer whose log is behind cannot bring back a member whose removal is in the local log.
 *   <li>A removed member gains no routes from a list that reflects its removal.
 *   <li>Routes change neither the Raft configuration nor any quorum.
 * </ul>
 *
 * <p>Immutable: the components describe the local member at one moment.
 */
record RejoinRoutes(
    String clusterId, PeerEndpoint self, Participation participation, LogPosition logPosition) {
  /** How a peer's member list relates to the local member. */
  enum ListStatus {
    FOREIGN,
    EXCLUDING,
    NOT_NEWER,
    NEWER
  }

  ListStatus classify(Hello hello) {
    if (!hello.clusterId().equals(clusterId)) {
      return ListStatus.FOREIGN;
    }
    boolean isObserver = participation != Participation.MEMBER;
    if (!isObserver && !hello.members().contains(self)) {
      return ListStatus.EXCLUDING;
    }
    boolean isSenderAhead = hello.logPosition().compareTo(logPosition) > 0;
    return isSenderAhead ? ListStatus.NEWER : ListStatus.NOT_NEWER;
  }

  /**
   * Returns the addresses in all {@code NEWER} lists, by member ID. Where lists disagree, the one
   * from the most up-to-date log wins.
   *
   * @param hellos the latest {@code Hello} of each peer
   */
  Map<Integer, String> from(Collection<Hello> hellos) {
    Map<Integer, String> routes = new TreeMap<>();
    hellos.stream()
        .filter(hello -> classify(hello) == ListStatus.NEWER)
        .sorted(Comparator.comparing(Hello::logPosition))
        .flatMap(RejoinRoutes::senderAndMembers)
        .filter(peer -> !peer.address().isEmpty())
        .forEachOrdered(peer -> routes.put(peer.id(), peer.address()));
    return routes;
  }

  /** A leader that is removing itself is not in its own list. */
  private static Stream<PeerEndpoint> senderAndMembers(Hello hello) {
    return Stream.concat(Stream.of(hello.self()), hello.members().stream());
  }
}
