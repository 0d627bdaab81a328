package io.quorate.consensus.microraft;

import io.microraft.impl.RaftNodeImpl;
import io.microraft.model.RaftModelFactory;
import io.microraft.model.impl.DefaultRaftModelFactory;
import io.microraft.model.message.AppendEntriesFailureResponse;
import io.microraft.model.message.AppendEntriesRequest;
import io.microraft.model.message.AppendEntriesSuccessResponse;

/**
 * Builds modified copies of MicroRaft messages for the workarounds in {@link RaftMessageFilter} and
 * {@link AppendResponses}.
 */
final class RaftMessageCopies {
  private static final RaftModelFactory MODEL = new DefaultRaftModelFactory();

  private RaftMessageCopies() {}

  /** Returns the response with another last log index. */
  static AppendEntriesSuccessResponse withLastIndex(
      AppendEntriesSuccessResponse response, long lastIndex) {
    return copy(
        response,
        lastIndex,
        response.getQuerySequenceNumber(),
        response.getFlowControlSequenceNumber());
  }

  /**
   * Declines a snapshot by acknowledging the commit index, up to which the log matches every
   * leader's.
   */
  static AppendEntriesSuccessResponse alreadyCommitted(
      RaftNodeImpl raft, long querySequence, long flowSequence) {
    return MODEL
        .createAppendEntriesSuccessResponseBuilder()
        .setGroupId(raft.getGroupId())
        .setSender(raft.getLocalEndpoint())
        .setTerm(raft.state().term())
        .setLastLogIndex(raft.state().commitIndex())
        .setQuerySequenceNumber(querySequence)
        .setFlowControlSequenceNumber(flowSequence)
        .build();
  }

  /** Combines two responses of one term into one that implies both. */
  static AppendEntriesSuccessResponse merge(
      AppendEntriesSuccessResponse first, AppendEntriesSuccessResponse second) {
    return copy(
        second,
        Math.max(first.getLastLogIndex(), second.getLastLogIndex()),
        Math.max(first.getQuerySequenceNumber(), second.getQuerySequenceNumber()),
        second.getFlowControlSequenceNumber() == 0
            ? first.getFlowControlSequenceNumber()
            : second.getFlowControlSequenceNumber());
  }

  private static AppendEntriesSuccessResponse copy(
      AppendEntriesSuccessResponse response,
      long lastIndex,
      long querySequence,
      long flowSequence) {
    return MODEL
        .createAppendEntriesSuccessResponseBuilder()
        .setGroupId(response.getGroupId())
        .setSender(response.getSender())
        .setTerm(response.getTerm())
        .setLastLogIndex(lastIndex)
        .setQuerySequenceNumber(querySequence)
        .setFlowControlSequenceNumber(flowSequence)
        .build();
  }

  /** Returns a copy of the rejection with another expected next index. */
  static AppendEntriesFailureResponse withNextIndex(
      AppendEntriesFailureResponse failure, long nextIndex) {
    return MODEL
        .createAppendEntriesFailureResponseBuilder()
        .setGroupId(failure.getGroupId())
        .setSender(failure.getSender())
        .setTerm(failure.getTerm())
        .setExpectedNextIndex(nextIndex)
        .setQuerySequenceNumber(failure.getQuerySequenceNumber())
        .setFlowControlSequenceNumber(failure.getFlowControlSequenceNumber())
        .build();
  }

  /**
   * Returns the request with only its first {@code count} entries, and its commit index capped at
   * the last of them. The follower may already have committed later entries; MicroRaft would move
   * its commit index back and fail.
   */
  static AppendEntriesRequest withFirstEntries(AppendEntriesRequest request, int count) {
    long lastIndex = request.getPreviousLogIndex() + count;
    if (count == request.getLogEntries().size() && request.getCommitIndex() <= lastIndex) {
      return request;
    }
    return MODEL
        .createAppendEntriesRequestBuilder()
        .setGroupId(request.getGroupId())
        .setSender(request.getSender())
        .setTerm(request.getTerm())
        .setPreviousLogTerm(request.getPreviousLogTerm())
        .setPreviousLogIndex(request.getPreviousLogIndex())
        .setCommitIndex(Math.min(request.getCommitIndex(), lastIndex))
        .setLogEntries(request.getLogEntries().subList(0, count))
        .setQuerySequenceNumber(request.getQuerySequenceNumber())
        .setFlowControlSequenceNumber(request.getFlowControlSequenceNumber())
        .build();
  }
}
