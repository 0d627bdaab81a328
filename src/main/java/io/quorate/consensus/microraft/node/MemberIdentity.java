package io.quorate.consensus.microraft.node;

import io.microraft.RaftEndpoint;
import io.microraft.model.impl.log.DefaultRaftGroupMembersViewOrBuilder;
import io.microraft.model.log.RaftGroupMembersView;
import io.quorate.consensus.ReplicatorStartupException;
import io.quorate.consensus.microraft.frame.OperationCodec;
import io.quorate.consensus.microraft.frame.PeerEndpoint;
import io.quorate.consensus.wal.AtomicFile;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The persistent identity of a member: its ID, incarnation and cluster. Created with the data
 * directory.
 *
 * @param clusterId empty until the member has joined a cluster
 * @param voting whether the member is a voter, as last reported by MicroRaft. Stored only for
 *     earlier releases; see {@code RestoredLog}
 * @param initialMembers members of the initial cluster; null until the member has joined one
 */
public record MemberIdentity(
    PeerEndpoint self,
    String clusterId,
    boolean voting,
    @Nullable RaftGroupMembersView initialMembers) {
  private static final int VERSION = 1;

  public boolean hasJoinedCluster() {
    return initialMembers != null;
  }

  /**
   * Creates the identity for a new data directory. A single-member cluster is bootstrapped
   * immediately; any other member belongs to no cluster until it has discovered its peers.
   */
  public static MemberIdentity create(ConsensusConfig config, Random random) {
    PeerEndpoint self = new PeerEndpoint(config.id(), random.nextLong(), "");
    if (config.voters().stream().anyMatch(voter -> voter.id() != config.id())) {
      return new MemberIdentity(self, "", false, null);
    }
    List<RaftEndpoint> singleton = List.of(self);
    RaftGroupMembersView members =
        new DefaultRaftGroupMembersViewOrBuilder()
            .setLogIndex(0)
            .setMembers(singleton)
            .setVotingMembers(singleton)
            .build();
    return new MemberIdentity(self, newClusterId(random), true, members);
  }

  /** Rejects a data directory that belongs to another member ID. */
  public void verifyMemberId(ConsensusConfig config) throws IOException {
    if (self.id() != config.id()) {
      throw new ReplicatorStartupException(
          "The data directory "
              + config.dataDir()
              + " belongs to member "
              + self.id()
              + ", but quorate.id is "
              + config.id()
              + ". Restore the previous quorate.id or give this member its own data directory.");
    }
  }

  static String newClusterId(Random random) {
    return new UUID(random.nextLong(), random.nextLong()).toString();
  }

  public static Optional<MemberIdentity> read(AtomicFile file) throws IOException {
    Optional<byte[]> bytes = file.read();
    if (bytes.isEmpty()) {
      return Optional.empty();
    }
    DataInputStream in = OperationCodec.input(bytes.get());
    int version = in.readUnsignedByte();
    if (version != VERSION) {
      throw new IOException(
          "The member file has unsupported version "
              + version
              + "; run a newer version of Quorate.");
    }
    PeerEndpoint self = OperationCodec.readEndpoint(in);
    String clusterId = in.readUTF();
    boolean voting = in.readBoolean();
    return Optional.of(
        new MemberIdentity(
            self, clusterId, voting, in.readBoolean() ? OperationCodec.readView(in) : null));
  }

  public void write(AtomicFile file) throws IOException {
    RaftGroupMembersView members = initialMembers;
    file.write(
        OperationCodec.toBytes(
            out -> {
              out.writeByte(VERSION);
              OperationCodec.write(out, self);
              out.writeUTF(clusterId);
              out.writeBoolean(voting);
              out.writeBoolean(members != null);
              if (members != null) {
                OperationCodec.write(out, members);
              }
            }));
  }
}
