package io.quorate.protocol.zookeeper;

import io.quorate.state.Command;
import io.quorate.state.State;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Holds one connection's pending requests and enforces ZooKeeper's ordering guarantees.
 *
 * <ul>
 *   <li>Replies are sent in FIFO order. A write is submitted on arrival, so hundreds can be in
 *       flight. A read waits for the replies to earlier writes and never observes later ones.
 *   <li>A watch request or a sync must be served from a state without later writes, so those writes
 *       are deferred until its reply is written. A sync requests its read index on arrival, so
 *       pipelined syncs share a round trip to the leader.
 *   <li>No reply is served from a state older than one that the client has seen through a reply or
 *       an event.
 * </ul>
 *
 * <p>Confined to the connection's event loop. Performs no I/O.
 */
final class RequestQueue {
  private final Backend backend;
  private final ArrayDeque<PendingRequest> requests = new ArrayDeque<>();

  /** The tail of {@link #requests} that is deferred behind a watch request or a sync. */
  private final ArrayDeque<PendingRequest> deferred = new ArrayDeque<>();

  /** The run that arriving reads join; null if none has arrived since the last write. */
  private PendingRequest.@Nullable ReadRun currentReadRun;

  private boolean deferring;
  private long sizeBytes;

  /** The highest zxid that the client has seen through an event or a fired state. */
  private long seenZxid;

  /**
   * The state after this connection's last acknowledged write. Cleared when no read needs it,
   * because it pins that version of the data in memory.
   */
  private @Nullable State afterLastWrite;

  /** Executes the queue's writes and syncs, and supplies its states. */
  interface Backend {
    /**
     * Submits a write. The request is marked ready when its result is known.
     *
     * @param afterReads whether reads separate this write from the previous one
     */
    void submit(PendingRequest pending, Command command, boolean afterReads);

    /**
     * Marks the request ready once this member has applied everything that the cluster acknowledged
     * before.
     */
    void sync(PendingRequest pending);

    /** Returns the latest published state. */
    State publishedState();

    /**
     * Returns the latest state whose events have been delivered to watches. It may be slightly
     * ahead of the published state.
     */
    State firedState();
  }

  RequestQueue(Backend backend) {
    this.backend = backend;
  }

  /** Appends a request and starts it, unless it must be deferred. */
  void add(PendingRequest pending) {
    requests.add(pending);
    sizeBytes += pending.sizeBytes;
    if (pending.request instanceof Request.Sync) {
      backend.sync(pending);
    }
    if (deferring) {
      deferred.add(pending);
    } else {
      start(pending);
    }
  }

  /** Returns the next request to reply to; null if the queue is empty. */
  @Nullable PendingRequest head() {
    return requests.peek();
  }

  boolean isEmpty() {
    return requests.isEmpty();
  }

  int size() {
    return requests.size();
  }

  /** Returns the estimated heap size of the queued requests. */
  long sizeBytes() {
    return sizeBytes;
  }

  /**
   * Removes the head after its reply has been written, and starts the writes deferred behind it.
   */
  void removeHead() {
    PendingRequest pending = requests.remove();
    sizeBytes -= pending.sizeBytes;
    if (requests.isEmpty()) {
      afterLastWrite = null; // already published, so later reads see it
    }
    if (pending.blocksLaterWrites()) {
      deferring = false;
      while (!deferring && !deferred.isEmpty()) {
        start(deferred.remove());
      }
    }
  }

  void clear() {
    requests.clear();
    deferred.clear();
    sizeBytes = 0;
  }

  private void start(PendingRequest pending) {
    switch (pending.request) {
      case Request.Write write -> submit(pending, write.command());
      case Request.MultiWrite multi -> submit(pending, multi.multi());
      case Request.CloseSession close -> submit(pending, close.command());
      default -> {
        pending.readRun = joinReadRun();
        deferring = pending.blocksLaterWrites();
      }
    }
  }

  private PendingRequest.ReadRun joinReadRun() {
    PendingRequest.ReadRun run = currentReadRun;
    if (run == null) {
      run = new PendingRequest.ReadRun();
      currentReadRun = run;
    }
    return run;
  }

  private void submit(PendingRequest pending, Command command) {
    PendingRequest.ReadRun run = currentReadRun;
    if (run != null) {
      run.stateBeforeNextWrite = latestState(); // cannot contain this write yet
      currentReadRun = null;
    }
    backend.submit(pending, command, run != null);
  }

  // Choosing the state for a read

  /**
   * Records that an event or a fired state exposes this zxid to the client. No later reply may be
   * older.
   */
  void recordSeenZxid(long zxid) {
    seenZxid = Math.max(seenZxid, zxid);
  }

  /**
   * Records the state after the write at the head of the queue, whose reply is about to be written.
   */
  void onWriteApplied(State after) {
    afterLastWrite = newer(afterLastWrite, after); // a write may be denied before it is proposed
  }

  /**
   * Returns the state from which to serve a read. It never contains a later write of this
   * connection.
   */
  State stateFor(PendingRequest read) {
    PendingRequest.ReadRun run = read.readRun;
    State before = run == null ? null : run.stateBeforeNextWrite;
    if (before == null) {
      afterLastWrite = null; // any later write is preceded by a newer state
      return latestState();
    }
    return newer(afterLastWrite, before);
  }

  /** Returns the published state, or the fired state if the client has seen a newer event. */
  private State latestState() {
    State published = backend.publishedState();
    return published.zxid() >= seenZxid ? published : backend.firedState();
  }

  private static State newer(@Nullable State first, State second) {
    return first != null && first.zxid() > second.zxid() ? first : second;
  }
}
