package io.quorate.consensus.microraft.node;

import io.microraft.RaftEndpoint;
import io.microraft.model.log.RaftGroupMembersView;
import io.quorate.consensus.Replicator.Member;
import io.quorate.consensus.ReplicatorStartupException;
import io.quorate.consensus.microraft.frame.PeerEndpoint;
import io.quorate.consensus.microraft.frame.PeerFrame;
import io.quorate.consensus.microraft.frame.PeerFrame.Hello;
import io.quorate.consensus.wal.AtomicFile;
import io.quorate.consensus.wal.Disk;
import java.io.IOException;
import java.util.BitSet;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/**
 * Keeps the members of one {@code quorate.members} list from serving as several clusters, as they
 * would after a restore on each of them.
 *
 * <p>The guard applies only to a cluster that began with one member, until its voters are a
 * majority of the list. Such a voter listens to its peers before it starts its Raft node, and
 * yields to another cluster that can accept writes. It then waits, across restarts, until those
 * peers have lost their data or are no longer listed.
 *
 * <p>The {@code Hello} of a waiting member has no initial members, so that no peer joins it. It
 * lists the voters while the member is a candidate, and none once it has yielded.
 *
 * <p>Confined to the Raft thread.
 */
public final class SplitBrainGuard {
  private static final String FILE = "awaited-peers";

  /** How long a starting member waits for peers that it has no reason to await. */
  private static final long DISCOVERY_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final RaftContext context;
  private final PeerTable peers;
  private final AtomicFile file;

  /** The IDs of the peers that may hold the data of another cluster. */
  private BitSet awaited;

  private long startNanos;

  public SplitBrainGuard(RaftContext context, PeerTable peers, Disk disk) throws IOException {
    this.context = context;
    this.peers = peers;
    file = new AtomicFile(disk, FILE);
    awaited = BitSet.valueOf(file.read().orElse(new byte[0]));
  }

  /**
   * Makes a restored member await all peers with a lower ID. Of several restored members only one
   * can then serve, even if they are partitioned.
   */
  public static void markRestored(Disk disk, int id) throws IOException {
    var lowerIds = new BitSet();
    lowerIds.set(1, id);
    new AtomicFile(disk, FILE).write(lowerIds.toByteArray());
  }

  public void startDiscovery() {
    startNanos = context.nanoTime();
  }

  /**
   * Returns whether the Raft node may start. Called until it returns true.
   *
   * @param voters the voters according to this member's log
   */
  public boolean mayStart(Collection<RaftEndpoint> voters) throws IOException {
    boolean mayStart = !appliesTo(voters) || isUncontested(voters);
    if (mayStart) {
      setAwaited(new BitSet());
      peers.advertiseCluster();
    } else {
      peers.advertiseWaiting(awaitedPeers().isEmpty() ? voters : List.of());
    }
    return mayStart;
  }

  /**
   * Checks a running member. Only peers with the same member list can stop it.
   *
   * @throws ReplicatorStartupException if it must yield to another cluster
   */
  public void checkRunning(Collection<RaftEndpoint> voters) throws IOException {
    if (!appliesTo(voters)) {
      return;
    }
    var rivals = new BitSet();
    for (Hello hello : hellos()) {
      if (isRival(hello)
          && isServing(hello)
          && hello.voters().equals(peers.canonicalVoterList())
          && outranks(hello, voters)) {
        rivals.set(hello.self().id());
      }
    }
    if (!rivals.isEmpty()) {
      setAwaited(rivals);
      throw new ReplicatorStartupException(explanation());
    }
  }

  private boolean appliesTo(Collection<RaftEndpoint> voters) {
    RaftGroupMembersView initial = context.identity().initialMembers();
    return initial != null
        && initial.getMembers().size() == 1
        && voters.size() <= context.config().voters().size() / 2
        && voters.contains(context.identity().self());
  }

  private boolean isUncontested(Collection<RaftEndpoint> voters) throws IOException {
    List<Hello> hellos = hellos();
    var next = (BitSet) awaited.clone();
    for (Hello hello : hellos) {
      if (!hasOtherCluster(hello)) {
        next.clear(hello.self().id());
      } else if (isRival(hello) && (isServing(hello) || outranks(hello, voters))) {
        next.set(hello.self().id());
      }
    }
    setAwaited(next);
    boolean isDiscoveryOver =
        hellos.size() == peerIds().size() || context.nanoTime() - startNanos >= DISCOVERY_NANOS;
    if (isDiscoveryOver && !awaitedPeers().isEmpty()) {
      peers.warn(explanation());
    }
    // A candidate of a lower rank must yield first, or both could start at the same moment.
    return isDiscoveryOver && awaitedPeers().isEmpty() && hellos.stream().noneMatch(this::isRival);
  }

  /** The survivors of the cluster that this one replaces are rivals only if they have a quorum. */
  private boolean isRival(Hello hello) {
    List<PeerEndpoint> members = hello.members();
    if (!hasOtherCluster(hello) || !members.contains(hello.self())) {
      return false;
    }
    return members.stream().noneMatch(member -> member.id() == context.config().id())
        || hellos().stream().map(Hello::self).filter(members::contains).count()
            > members.size() / 2;
  }

  private boolean hasOtherCluster(Hello hello) {
    return hello.participation() == PeerFrame.Participation.MEMBER
        && !hello.clusterId().isEmpty()
        && !hello.clusterId().equals(context.identity().clusterId());
  }

  private static boolean isServing(Hello hello) {
    return hello.initialMembers() != null;
  }

  /** The larger cluster wins, then the one with the lowest member ID. */
  private static boolean outranks(Hello rival, Collection<RaftEndpoint> voters) {
    return rival.members().size() == voters.size()
        ? lowestId(rival.members()) < lowestId(voters)
        : rival.members().size() > voters.size();
  }

  private static int lowestId(Collection<? extends RaftEndpoint> members) {
    return members.stream().mapToInt(member -> ((PeerEndpoint) member).id()).min().orElseThrow();
  }

  private List<Integer> peerIds() {
    return context.config().voters().stream()
        .map(Member::id)
        .filter(id -> id != context.config().id())
        .toList();
  }

  private List<Hello> hellos() {
    return peerIds().stream().map(peers::recentHello).filter(Objects::nonNull).toList();
  }

  private List<Integer> awaitedPeers() {
    return peerIds().stream().filter(awaited::get).toList();
  }

  private void setAwaited(BitSet ids) throws IOException {
    if (!ids.equals(awaited)) {
      file.write(ids.toByteArray());
      awaited = ids;
    }
  }

  private String explanation() {
    return "Not serving, because peers may hold the data of another cluster: peers="
        + awaitedPeers()
        + ". Restore on one member only. To join their cluster, move this member's data directory"
        + " aside and restart it. To keep this member's data instead, start those peers with empty"
        + " data directories, or remove them from quorate.members if they are lost";
  }
}
