package io.quorate.consensus.microraft.node;

import io.microraft.RaftEndpoint;
import io.microraft.model.impl.log.DefaultRaftGroupMembersViewOrBuilder;
import io.microraft.model.log.RaftGroupMembersView;
import io.quorate.consensus.Replicator.Member;
import io.quorate.consensus.microraft.frame.PeerEndpoint;
import io.quorate.consensus.microraft.frame.PeerFrame;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Bootstraps a new cluster, or joins an existing one, for a member with an empty data directory.
 *
 * <p>The configured voter list describes the initial cluster. The voter with the lowest ID creates
 * it once every listed voter has reported an empty data directory and the same list. The other
 * voters adopt its initial configuration, including the incarnations.
 *
 * <p>Confined to the Raft thread.
 */
public final class ClusterBootstrap {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterBootstrap.class);

  private final RaftContext context;
  private final PeerTable peers;
  private final Random random;
  private final BiConsumer<String, RaftGroupMembersView> join;

  /**
   * @param join joins this member to a cluster, given the cluster ID and the initial members
   */
  public ClusterBootstrap(
      RaftContext context,
      PeerTable peers,
      Random random,
      BiConsumer<String, RaftGroupMembersView> join) {
    this.context = context;
    this.peers = peers;
    this.random = random;
    this.join = join;
  }

  /** Handles a peer's {@code Hello} while this member belongs to no cluster. */
  public void onHello(PeerFrame.Hello hello) {
    PeerEndpoint self = context.identity().self();
    RaftGroupMembersView initialMembers = hello.initialMembers();
    if (initialMembers != null) {
      if (initialMembers.getMembers().contains(self) || hello.members().contains(self)) {
        join.accept(hello.clusterId(), initialMembers);
      } else {
        peers.warn(
            "Member "
                + hello.self().id()
                + " belongs to cluster "
                + hello.clusterId()
                + "; waiting to be added to it");
      }
      return;
    }
    warnIfListDiffers(hello);
    bootstrapIfAllAgree(self);
  }

  /** Every member warns, because an operator may read the log of any. */
  private void warnIfListDiffers(PeerFrame.Hello hello) {
    int id = hello.self().id();
    boolean isVoter = context.config().voters().stream().anyMatch(voter -> voter.id() == id);
    if (isVoter
        && hello.clusterId().isEmpty()
        && !hello.voters().equals(peers.canonicalVoterList())) {
      peers.warn(
          "Member "
              + id
              + " has a different member list ("
              + hello.voters()
              + ") from this member ("
              + peers.canonicalVoterList()
              + "); set the same quorate.members on all members");
    }
  }

  private void bootstrapIfAllAgree(PeerEndpoint self) {
    List<Member> voters = context.config().voters();
    boolean hasLowestId =
        voters.stream().mapToInt(Member::id).min().orElse(-1) == context.config().id();
    if (!hasLowestId) {
      return;
    }
    List<RaftEndpoint> initialVoters = new ArrayList<>();
    for (Member voter : voters) {
      if (voter.id() == self.id()) {
        initialVoters.add(new PeerEndpoint(self.id(), self.incarnation(), voter.address()));
        continue;
      }
      PeerFrame.Hello hello = peers.recentHello(voter.id());
      if (hello == null || !hello.clusterId().isEmpty()) {
        return;
      }
      if (!hello.voters().equals(peers.canonicalVoterList())) {
        return;
      }
      PeerEndpoint endpoint = hello.self();
      initialVoters.add(new PeerEndpoint(endpoint.id(), endpoint.incarnation(), voter.address()));
    }
    if (!context.config().bootstrap()) {
      peers.warn(
          "No voter has data, and quorate.bootstrap is false. Move the old data directories back,"
              + " restore a backup, or set it to true for a new, empty cluster");
      return;
    }
    RaftGroupMembersView initialMembers =
        new DefaultRaftGroupMembersViewOrBuilder()
            .setLogIndex(0)
            .setMembers(initialVoters)
            .setVotingMembers(initialVoters)
            .build();
    LOG.info(
        "Bootstrapping a new cluster; all configured voters have no data and the same member list:"
            + " voters={}",
        initialVoters);
    join.accept(MemberIdentity.newClusterId(random), initialMembers);
    context.link().setRoutes(peers.routes());
    peers.routes().keySet().forEach(id -> peers.sendHello(id, false));
  }
}
