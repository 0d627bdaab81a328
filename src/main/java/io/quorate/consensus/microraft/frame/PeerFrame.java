package io.quorate.consensus.microraft.frame;

import io.microraft.model.log.LogEntry;
import io.microraft.model.log.RaftGroupMembersView;
import io.microraft.model.message.RaftMessage;
import io.quorate.consensus.Replicator.ProposalResult;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The messages of the replication protocol between members. {@link PeerFrameCodec} defines their
 * wire format.
 */
public sealed interface PeerFrame {

  /**
   * The periodic heartbeat between members, which carries the sender's identity and cluster. A
   * member without a cluster also uses it for discovery until it has joined one.
   *
   * @param voters the configured initial cluster as a string, compared between members
   * @param clusterId empty until the sender belongs to a cluster
   * @param initialMembers the members that bootstrapped the cluster; null before bootstrap, and
   *     while the {@code SplitBrainGuard} waits
   * @param members the current members; empty before bootstrap
   * @param responseRequested whether the receiver should respond with its own {@code Hello}
   * @param echo timestamps from which both sides measure the round-trip time
   * @param zone the sender's zone; empty if unspecified
   * @param addressChanges the changes that the sender has stored durably
   * @param logPosition the end of the log that {@code members} comes from
   * @param mayBeVoter false only if the sender is known not to be a voter by its own log
   */
  record Hello(
      PeerEndpoint self,
      String voters,
      String clusterId,
      @Nullable RaftGroupMembersView initialMembers,
      List<PeerEndpoint> members,
      boolean responseRequested,
      Echo echo,
      String zone,
      Participation participation,
      List<AddressChange> addressChanges,
      LogPosition logPosition,
      boolean mayBeVoter)
      implements PeerFrame {}

  /**
   * The timestamps of a {@link Hello}, for measuring round-trip time. A timestamp is echoed to the
   * member whose clock produced it.
   *
   * @param sentNanos the send time of this {@code Hello}, on the sender's clock
   * @param echoedNanos the {@code sentNanos} of the last {@code Hello} received from the peer; 0 if
   *     there is none
   * @param delayNanos the time since that {@code Hello} was received
   */
  record Echo(long sentNanos, long echoedNanos, long delayNanos) {}

  /**
   * A MicroRaft message.
   *
   * @param rejectHint for a rejected AppendEntries, the highest index at which the logs may match;
   *     otherwise 0
   */
  record Raft(RaftMessage message, long rejectHint) implements PeerFrame {}

  /** A proposal forwarded to the leader. */
  record ProposeRequest(long requestId, byte[] entry) implements PeerFrame {}

  record ProposeResponse(long requestId, ProposalResult result) implements PeerFrame {}

  /**
   * Requests a read index.
   *
   * @param term the requesting follower's term; 0 from observers and from the earliest builds
   */
  record ReadIndexRequest(long requestId, int term) implements PeerFrame {}

  /**
   * The response to a {@link ReadIndexRequest}.
   *
   * @param index the read index, or -1 if none could be obtained
   */
  record ReadIndexResponse(long requestId, long index, String reason) implements PeerFrame {}

  /** A chunk of the snapshot at {@code index}, whose full size is {@code totalBytes}. */
  record SnapshotData(long index, long totalBytes, long offset, byte[] bytes)
      implements PeerFrame {}

  /** Acknowledges all bytes before {@code offset} of the snapshot at {@code index}. */
  record SnapshotAck(long index, long offset) implements PeerFrame {}

  /** Asks the leader for a membership change or a leadership transfer. */
  record ChangeRequest(long requestId, ChangeType type, int id, String address)
      implements PeerFrame {}

  /** The response to a {@link ChangeRequest}; {@code reason} is empty on success. */
  record ChangeResponse(long requestId, ChangeStatus status, String reason) implements PeerFrame {}

  /** An RPC from a member's state machine to the leader's. */
  record RpcRequest(long requestId, byte[] payload) implements PeerFrame {}

  record RpcResponse(long requestId, byte[] payload) implements PeerFrame {}

  /**
   * Sent by an observer to acknowledge all committed entries up to {@code afterIndex} and request
   * more.
   *
   * @param resend whether entries already sent after that index must be sent again
   */
  record FeedRequest(long afterIndex, boolean resend) implements PeerFrame {}

  /**
   * Consecutive committed entries for an observer. Without entries, the frame is a heartbeat.
   *
   * @param afterIndex the index that precedes the first entry
   * @param leaderId the leader of {@code term}; 0 if the sender does not know it
   */
  record Feed(long afterIndex, int term, int leaderId, List<LogEntry> entries)
      implements PeerFrame {}

  /** Signals that the snapshot at {@code index} has been transferred completely. */
  record SnapshotComplete(long index, SnapshotMetadata meta) implements PeerFrame {}

  /** How the sender of a {@link Hello} participates in its cluster. Encoded by ordinal. */
  enum Participation {
    /** Participates in consensus, or is about to. */
    MEMBER,
    /** An observer that is not currently receiving entries. */
    SEEKING,
    /** An observer that is receiving entries. */
    FOLLOWING
  }

  /**
   * The outcome of a {@link ChangeRequest}. Encoded by name, so the constants must not be renamed.
   */
  enum ChangeStatus {
    DONE,
    /** Started, and may still take effect. */
    UNDECIDED,
    /** Not started: there is no leader, or the leader is not accepting proposals. */
    NO_QUORUM,
    /** Not started: the request is invalid. */
    WRONG,
    /** Not started, or did not take effect. */
    REFUSED
  }

  /**
   * The change that a {@link ChangeRequest} asks for. Encoded by name, so the constants must not be
   * renamed.
   */
  enum ChangeType {
    ADD_VOTER,
    ADD_OBSERVER,
    REMOVE,
    LEAD,
    UPDATE_ADDRESS
  }
}
