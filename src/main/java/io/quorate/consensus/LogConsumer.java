package io.quorate.consensus;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;

/**
 * The replicated state machine, as the {@link Replicator} sees it. Receives committed entries in
 * log order and maintains a durable checkpoint of its state.
 *
 * <p>All methods except {@link #handleRpc} and {@link Snapshot#writeTo} are called on the Raft
 * thread. {@link #onCommitted} may block while the apply queue is full, which puts backpressure on
 * new proposals.
 */
public interface LogConsumer {

  /**
   * Returns the latest durable checkpoint, or {@link RestorePoint#NONE}. Called once, before any
   * other method.
   */
  RestorePoint restorePoint();

  /**
   * Delivers a committed entry.
   *
   * @param index the log index; strictly increasing, with gaps at Raft's internal entries
   * @param timestampMs the leader's wall clock when the entry was proposed, in epoch milliseconds
   * @param entry the proposed bytes, from position to limit; the bytes, position and limit must not
   *     be modified
   */
  void onCommitted(long index, long timestampMs, ByteBuffer entry);

  /**
   * Reports an internal Raft entry (a membership change) at {@code index}. There is nothing to
   * apply, but the applied index advances.
   */
  void onInternalEntry(long index);

  /**
   * Reports that this member was elected, before it timestamps its first entry.
   *
   * @param lastTimestampMs the last timestamp in the log after the snapshot, committed or not
   */
  default void onElected(OptionalLong lastTimestampMs) {}

  /**
   * Reports that a new leader's first entry was committed at {@code index}.
   *
   * @param leaderId the ID of the new leader
   */
  void onNewTerm(long index, long term, int leaderId, long timestampMs);

  /**
   * Starts an asynchronous checkpoint of the state at exactly {@code index}, storing {@code
   * logMeta} in the same commit. The implementation calls {@link Replicator#checkpointDurable} when
   * the checkpoint is on disk.
   */
  void checkpoint(long index, byte[] logMeta);

  /**
   * Reports how urgently a durable checkpoint is needed, since the amount of uncheckpointed log is
   * limited. Called periodically; must not block.
   *
   * @param percent 0 for no urgency, 100 when proposals may be delayed
   */
  default void setCheckpointUrgency(int percent) {}

  /** Returns the approximate size of the data that a full checkpoint writes. Must not block. */
  default long dataBytes() {
    return 0;
  }

  /**
   * Captures a snapshot of the state at exactly {@code index}, to be sent to a peer. The stage
   * completes when that index has been applied; serialization is deferred until {@link
   * Snapshot#writeTo}.
   */
  CompletionStage<Snapshot> snapshotAt(long index);

  /**
   * Replaces the state with a snapshot received from a peer. Returns when the snapshot is loaded
   * into memory; a checkpoint with {@code logMeta} then starts, as in {@link #checkpoint}.
   */
  void installSnapshot(long index, byte[] logMeta, InputStream snapshot) throws IOException;

  /**
   * Handles an RPC from {@link Replicator#callLeader} while this member is the leader. May be
   * called concurrently from any thread; must not block.
   */
  byte[] handleRpc(int fromMember, byte[] request);

  /** A reference to the state at one index, serialized on demand. */
  interface Snapshot extends AutoCloseable {
    /**
     * Serializes the entire snapshot. Called on any thread, with at most a few concurrent calls.
     */
    void writeTo(OutputStream out) throws IOException;

    /** Releases the state. */
    @Override
    void close();
  }

  /**
   * The position of a durable checkpoint in the log.
   *
   * @param index the last log index that the checkpoint covers; 0 if there is no checkpoint
   * @param logMeta the metadata that was passed to {@link #checkpoint}
   */
  record RestorePoint(long index, byte[] logMeta) {
    public static final RestorePoint NONE = new RestorePoint(0, new byte[0]);
  }
}
