package io.quorate.consensus.microraft.node;

import io.quorate.consensus.LogConsumer;
import io.quorate.consensus.Replicator.DiskHeadroom;
import io.quorate.consensus.Replicator.Leadership;
import io.quorate.consensus.Replicator.MembershipView;
import io.quorate.consensus.Replicator.ProposalResult;
import io.quorate.consensus.microraft.frame.PeerFrame;
import io.quorate.consensus.wal.WriteAheadLog;
import java.io.IOException;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Base class of {@code RaftMember} (voting) and {@code ObserverMember} (non-voting): the operations
 * that {@code MicroRaftReplicator} delegates to, and the state that both share.
 *
 * <p>Each group of methods below states the thread that may call it.
 */
public abstract class Participant implements RaftContext {
  private static final int PREALLOCATED_SEGMENTS = 2;

  protected final ConsensusConfig config;
  protected final RaftExecutor thread;
  protected final LifecycleState lifecycle;
  protected final LeaderTracker leaderTracker = new LeaderTracker();
  protected final Random random;
  protected final RaftAssertions assertions = new RaftAssertions(this, this::fail);
  protected final ReadIndexRequests readIndexRequests;
  protected final LeaderRpcs leaderRpcs;
  protected final NoLeaderMonitor noLeaderMonitor;

  /** Updated at every tick. */
  protected volatile boolean isRemoved;

  /** The state machine. Confined to the Raft thread. */
  protected LogConsumer logConsumer = new NoOpLogConsumer();

  protected Participant(ConsensusConfig config, RaftExecutor thread, Random random) {
    this.config = config;
    this.thread = thread;
    this.lifecycle = new LifecycleState(config, thread);
    this.random = random;
    this.readIndexRequests = new ReadIndexRequests(this, assertions, randomFirstRequestId());
    this.leaderRpcs =
        new LeaderRpcs(this, readIndexRequests::requestReadIndex, randomFirstRequestId());
    this.noLeaderMonitor =
        new NoLeaderMonitor(
            config.electionTimeout(), thread.nanoTime(), () -> identity().hasJoinedCluster());
  }

  /**
   * Returns a random first request ID, so that a late response to a request sent before a restart
   * does not match a request of this process (workaround 19).
   */
  protected final long randomFirstRequestId() {
    return random.nextLong() >>> 2;
  }

  protected final WriteAheadLog.Options walOptions() {
    return new WriteAheadLog.Options(
        config.segmentBytes(), PREALLOCATED_SEGMENTS, config.diskReserveBytes());
  }

  // Callable from any thread

  public boolean isRunning() {
    return lifecycle.isRunning();
  }

  /**
   * Returns the read index while this member is the leader and the only voter, or else a negative
   * value.
   */
  public long singleVoterReadIndex() {
    return leaderTracker.singleVoterReadIndex();
  }

  public void addLeadershipListener(Consumer<Leadership> listener) {
    leaderTracker.addListener(listener);
  }

  public boolean isRemoved() {
    return isRemoved;
  }

  public abstract MembershipView membershipView();

  public abstract DiskHeadroom headroom();

  /** See {@link io.quorate.consensus.Replicator#isLogFull}. */
  public boolean isLogFull() {
    return false;
  }

  /** Returns the typical latency of an fsync that a commit waits for; 0 if unknown. */
  public long syncLatencyNanos() {
    return 0;
  }

  /** Starts the member, which delivers committed entries to {@code consumer}. */
  public final void start(LogConsumer consumer) {
    lifecycle.markStarted();
    thread.execute(
        () -> {
          try {
            logConsumer = consumer;
            initialize();
          } catch (Throwable t) {
            fail(t);
          }
        });
  }

  /** Starts a graceful shutdown. The future completes when everything has been flushed to disk. */
  public abstract CompletableFuture<Void> shutDown();

  /** Marks the member as terminated immediately, without waiting for in-flight requests. */
  public void terminate() {
    lifecycle.markClosing();
    lifecycle.markTerminated();
  }

  /**
   * Halts the member immediately and reports the cause to the fatal error handler, at most once.
   */
  public void fail(Throwable cause) {
    lifecycle.fail(
        cause,
        () -> {
          stop("this member failed: " + cause);
          leaderTracker.clearLeader();
        });
  }

  /** Terminates the member and fails all in-flight requests with {@code reason}. */
  public void stop(String reason) {
    lifecycle.markTerminated();
    readIndexRequests.failAll(reason);
    leaderRpcs.failAll(reason);
  }

  // Raft thread only; see Replicator for the contracts

  /** Restores the log and connects to the other members. */
  protected abstract void initialize() throws IOException;

  public abstract void propose(byte[] entry, CompletableFuture<ProposalResult> future);

  public final void readIndex(CompletableFuture<Long> future) {
    readIndexRequests.requestReadIndex(future);
  }

  public final void callLeader(byte[] request, CompletableFuture<byte[]> future) {
    leaderRpcs.call(request, future);
  }

  public abstract void changeMembership(
      PeerFrame.ChangeType changeType, int id, String address, CompletableFuture<Void> done);

  public abstract void checkpointDurable(long index);

  public abstract void requestCheckpoint();

  public abstract void awaitCheckpoint(CompletableFuture<Void> covered);

  // RaftContext

  @Override
  public ConsensusConfig config() {
    return config;
  }

  @Override
  public Leadership leadership() {
    return leaderTracker.leadership();
  }

  @Override
  public boolean isStopping() {
    return lifecycle.isStopping();
  }

  @Override
  public boolean isTerminated() {
    return lifecycle.isTerminated();
  }

  @Override
  public LogConsumer logConsumer() {
    return logConsumer;
  }

  @Override
  public RaftExecutor thread() {
    return thread;
  }
}
