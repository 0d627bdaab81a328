package io.quorate.protocol.zookeeper;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.quorate.protocol.zookeeper.jute.JuteReader;
import io.quorate.protocol.zookeeper.jute.JuteWriter;
import io.quorate.security.auth.CallerView;
import io.quorate.security.auth.ClientName;
import io.quorate.server.Failures;
import io.quorate.server.NotAppliedException;
import io.quorate.server.SubmitOptions;
import io.quorate.server.WriteResult;
import io.quorate.server.monitoring.ActivityTracker;
import io.quorate.server.overload.ClientMemory.Kind;
import io.quorate.server.overload.FairShares;
import io.quorate.server.session.SessionService.SessionHandle;
import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.Outcome;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Processes the requests of one connection with an established session, from arrival to reply, and
 * interleaves watch events with the replies.
 *
 * <p>The {@link RequestQueue} keeps requests in order. A read first picks its state, then drains
 * the {@link Outbox}, then writes its reply. Events are queued in the outbox before their state is
 * published, so no reply overtakes an event. A watch request is served from the state whose events
 * the watch table fired last, atomically with the registration.
 *
 * <p>Confined to the channel's event loop, except for the {@link Outbox} and {@link
 * ConnectionWatches}.
 */
final class RequestProcessor {
  private static final int MAX_PENDING_REQUESTS = 1_000;
  private static final int MAX_PENDING_BYTES = 8 << 20;

  /** Request bytes that a connection may hold without drawing on the shared memory budget. */
  static final int UNBUDGETED_BYTES = 16 << 10;

  private static final long MAX_EVENT_BYTES = 16L << 20;
  private static final int PING_XID = -2;

  /** Maximum time that a reply waits for other replies to release their memory budget. */
  private static final long MAX_BUDGET_WAIT_NS = 5_000_000_000L;

  private final ZooKeeperPort server;
  private final SessionHandle session;
  private final ReplyOutput out;
  private final FairScheduler scheduler;
  private final ConnectionControl connection;
  private final ByteBufAllocator alloc;
  private final RequestParser parser;
  private final RequestQueue queue = new RequestQueue(new QueueBackend());
  private final Outbox outbox;
  private final ConnectionWatches watches;
  private final SessionHeartbeat heartbeat;
  private final ConnectionThrottle throttle;
  private final FairShares.Share requestBudget;
  private final FairShares.Share replyBudget;

  /** The reply being encoded for the head of the queue, if it needs several steps. */
  private @Nullable IncrementalReply incrementalReply;

  /** When {@link #incrementalReply} may restart after it ran out of memory budget. */
  private long retryAtNs = System.nanoTime();

  private boolean writingReplies;

  /** Whether to close the connection once every request has its reply. */
  private boolean closing;

  /** The highest zxid sent in a reply header. */
  private long lastZxid;

  private volatile int lastXid = -1;

  /**
   * Why a write was not applied, or may not have been. Once set, the connection closes and none of
   * its later writes may be applied.
   */
  private volatile @Nullable Throwable writeFailure;

  RequestProcessor(
      ZooKeeperPort server,
      SessionHandle session,
      List<Identity> identities,
      ReplyOutput out,
      FairScheduler scheduler,
      ByteBufAllocator alloc,
      ConnectionControl connection) {
    this.server = server;
    this.session = session;
    this.out = out;
    this.scheduler = scheduler;
    this.alloc = alloc;
    this.connection = connection;
    this.parser = new RequestParser(session.id(), server.aclSchemes(), server.coordinator()::state);
    String client = ClientName.of(identities);

    this.outbox = new Outbox(MAX_EVENT_BYTES, server.shares().newShare(client, Kind.EVENTS));
    this.watches =
        new ConnectionWatches(
            server.watchTable(),
            new WatchEventSink(),
            session.id(),
            identities,
            server.shares().newShare(client, Kind.WATCHES));
    this.requestBudget = server.shares().newShare(client, Kind.REQUESTS);
    this.replyBudget = server.shares().newShare(client, Kind.RESPONSES);
    this.heartbeat = new SessionHeartbeat(server.sessions(), server.clock(), session);
    this.throttle =
        new ConnectionThrottle(
            server.rateLimiter(), System::nanoTime, session.timeoutMs(), heartbeat::touch);
    this.lastZxid = session.zxid();
  }

  SessionHandle session() {
    return session;
  }

  ConnectionWatches watches() {
    return watches;
  }

  /** Updates the identities after the client has authenticated. */
  void setIdentities(List<Identity> newIdentities) {
    watches.setIdentities(newIdentities);
  }

  // Incoming requests

  /** Whether the connection can accept another request. */
  boolean canAcceptRequest() {
    return !closing && hasQueueCapacity() && hasMemoryBudget() && out.isWritable();
  }

  private boolean hasQueueCapacity() {
    return queue.size() < MAX_PENDING_REQUESTS && queue.sizeBytes() < MAX_PENDING_BYTES;
  }

  /** A small queue is exempt, so that a connection progresses while others exhaust the budget. */
  private boolean hasMemoryBudget() {
    return queue.sizeBytes() < UNBUDGETED_BYTES || requestBudget.isWithinLimit();
  }

  /**
   * Reserves memory budget for a large request before it is read. The reservation is released with
   * the reply.
   */
  boolean tryReserve(int sizeBytes) {
    boolean isReserved = requestBudget.tryAcquire(sizeBytes);
    if (!isReserved) {
      server.onReadPaused(sizeBytes);
    }
    return isReserved;
  }

  /**
   * Parses and queues a request, then writes any replies that are ready.
   *
   * @param reservedBytes bytes reserved by {@link #tryReserve}; 0 for a small request
   */
  void process(
      int xid, int op, JuteReader body, int sizeBytes, int reservedBytes, List<Identity> caller) {
    Request request;
    try {
      request = parser.parse(op, body);
    } catch (IOException e) {
      request = new Request.Invalid(ErrorCode.MARSHALLINGERROR.number());
    }
    server.traffic().outstanding.increment();
    long heapBytes = Math.max(sizeBytes, body.heapBytes());
    long chargedBytes = reservedBytes;
    if (reservedBytes > 0 || queue.sizeBytes() + heapBytes > UNBUDGETED_BYTES) {
      requestBudget.charge(heapBytes - reservedBytes);
      chargedBytes = heapBytes;
    }
    queue.add(new PendingRequest(xid, request, heapBytes, chargedBytes, caller, System.nanoTime()));
    writeReplies();
  }

  /** Whether the next request must wait because its client exceeds its rate limit. */
  boolean isThrottled(int op, int sizeBytes, List<Identity> caller) {
    return throttle.shouldDelay(op, sizeBytes, caller);
  }

  /** Releases the reservation of a request that was never passed to {@link #process}. */
  void releaseReservation(int reservedBytes) {
    requestBudget.release(reservedBytes);
  }

  /** Records the arrival of a request. Every request counts as a session heartbeat. */
  void touch(int xid) {
    lastXid = xid;
    heartbeat.touch();
  }

  /** Records the arrival of a request that waits for its time slice. */
  void touch() {
    heartbeat.touch();
  }

  /** Whether an incremental reply is being encoded and none of it has been sent. */
  boolean isEncodingIncrementalReply() {
    return incrementalReply != null;
  }

  /**
   * Replies to a ping immediately, ahead of other connections' requests, if the queue is empty or
   * its head is an incremental reply.
   *
   * @return false if the ping must be queued like any other request
   */
  boolean tryReplyToPing() {
    if (!out.isWritable() || incrementalReply == null && !queue.isEmpty()) {
      return false;
    }
    heartbeat.touch();
    State state = server.coordinator().state();
    if (heartbeat.checkAlive(state) != 0 || !heartbeat.canConfirmAlive(state)) {
      return false;
    }
    // Not the latest zxid: later replies may be served from an older state than the one just
    // checked.
    ByteBuf frame = out.frameBuffer();
    JuteWriter.endReply(frame, JuteWriter.beginReply(frame, PING_XID, lastZxid), 0);
    out.endFrame();
    return true;
  }

  /** Submits writes and syncs. Their results come back through the outbox. */
  private final class QueueBackend implements RequestQueue.Backend {
    @Override
    public void submit(PendingRequest pending, Command command, boolean afterReads) {
      Throwable earlierFailure = writeFailure;
      if (earlierFailure != null) {
        recordOutcome(pending, null, earlierFailure);
        return;
      }
      var submission =
          Submission.of(
              new Author(session.id(), session.generation(), pending.identities), command);
      CompletableFuture<WriteResult> future =
          server
              .coordinator()
              .submit(
                  submission,
                  afterReads ? SubmitOptions.ZOOKEEPER_AFTER_READS : SubmitOptions.ZOOKEEPER);
      future.whenComplete(
          (result, failure) -> {
            if (failure != null && !isOutOfCapacity(failure)) {
              writeFailure = failure;
            }
            recordOutcome(pending, result, failure);
          });
    }

    @Override
    public void sync(PendingRequest pending) {
      server
          .coordinator()
          .sync()
          .whenComplete((state, failure) -> recordOutcome(pending, null, failure));
    }

    @Override
    public State publishedState() {
      return server.coordinator().state();
    }

    @Override
    public State firedState() {
      return server.watchTable().dispatchedState();
    }
  }

  /** Queues the result of a write or sync. Usually called on the Applier's thread. */
  private void recordOutcome(
      PendingRequest pending, @Nullable WriteResult result, @Nullable Throwable failure) {
    pending.result = result;
    pending.failure = failure;
    outbox.put(new Outbox.Entry.Completed(pending));
    wake();
  }

  /** Queues watch events in the outbox. */
  private final class WatchEventSink implements ConnectionWatches.Sink {
    @Override
    public void onEvent(int type, ZPath path, long zxid, State stateAfter) {
      if (outbox.offerEvent(type, path, zxid, stateAfter.zxid())) {
        wake();
      } else {
        onEventsLost();
      }
    }

    @Override
    public void onEventsLost() {
      // The client resumes its watches from the highest zxid in a reply, so no later reply may be
      // sent.
      outbox.put(new Outbox.Entry.EventsLost());
      connection.abort(
          "Disconnected ZooKeeper client {}: it fell behind on watch events, which cannot be"
              + " dropped");
    }

    @Override
    public void onLatchStranded() {
      outbox.put(new Outbox.Entry.EventsLost());
      connection.abort(
          "Disconnected ZooKeeper client {}, so that its leader latch notices that the preceding"
              + " member has left; to avoid this, watch the group with a separate client");
    }
  }

  private void wake() {
    if (outbox.claimWakeUp()) {
      connection.wake();
    }
  }

  /**
   * Closes the connection once the events and replies queued so far have been sent. Thread-safe.
   */
  void closeAfterOutbox() {
    outbox.put(new Outbox.Entry.Close());
    wake();
  }

  /** Closes the connection once every pending request has its reply. */
  void closeWhenIdle() {
    closing = true;
    if (queue.isEmpty()) {
      connection.disconnect();
    }
  }

  // Replies

  /** Called on the event loop after {@link #wake}, before {@link #writeReplies}. */
  void onWakeUp() {
    outbox.clearWakeUp();
  }

  /** Writes events and replies until one has to wait. */
  void writeReplies() {
    if (out.isSendingChunks() && out.writeChunks()) {
      heartbeat.touch(); // no heartbeats are read while the client receives a large reply
    }
    if (writingReplies || connection.isClosed()) {
      return;
    }
    writingReplies = true;
    try {
      boolean progressed = incrementalReply == null || stepIncrementalReply();
      while (progressed && drainOutbox()) {
        PendingRequest head = queue.head();
        if (head != null && !scheduler.hasTimeLeft()) {
          connection.scheduleSlice();
          return;
        }
        progressed = head != null && processHead(head);
      }
    } finally {
      writingReplies = false;
    }
  }

  /** Drains the outbox. Returns true if it is empty and more may be written. */
  private boolean drainOutbox() {
    while (out.isWritable() && !connection.isClosed()) {
      Outbox.Entry entry = outbox.poll();
      if (entry == null) {
        return true;
      }
      switch (entry) {
        case Outbox.Entry.Event event -> {
          queue.recordSeenZxid(event.seenZxid());
          JuteWriter.writeEvent(out.frameBuffer(), event.type(), event.path(), event.zxid());
          out.endFrame();
        }
        case Outbox.Entry.Completed completed -> completed.pending().ready = true;
        case Outbox.Entry.WatchRegistered registered -> {
          queue.recordSeenZxid(registered.state().zxid());
          if (!writeReply(registered.pending(), registered.state(), registered.error())) {
            return false;
          }
        }
        case Outbox.Entry.EventsLost lost -> {
          connection.disconnect();
          return false;
        }
        case Outbox.Entry.Close end -> {
          // The session may have been closed by a request whose reply is still pending.
          closing = true;
          if (queue.isEmpty()) {
            connection.closeGracefully();
            return false;
          }
        }
      }
    }
    return false;
  }

  /**
   * Returns whether the head made progress: its reply was written or its watches were processed.
   */
  private boolean processHead(PendingRequest head) {
    if (head.isWrite()) {
      return head.ready && replyToWrite(head);
    }
    if (head.request instanceof Request.Sync) {
      if (!head.ready) {
        return false;
      }
      if (head.failure != null) {
        connection.disconnect();
        return false;
      }
    }
    if (!head.ready && !canConfirmSession(head)) {
      return false;
    }
    if (head.request.isWatchRequest()) {
      if (head.ready) {
        return false; // its reply is in the outbox
      }
      head.ready = registerWatches(head);
      if (!head.ready) {
        scheduler.updateTime(
            System.nanoTime()); // the next batch may have to wait for another time slice
      }
      return true;
    }
    State state = queue.stateFor(head);
    if (!drainOutbox()) { // that state's events must be sent first
      return false;
    }
    boolean replied = writeReply(head, state, heartbeat.checkAlive(state));
    if (head.request instanceof Request.Unknown) {
      connection.closeGracefully();
      return false;
    }
    return replied;
  }

  /**
   * Whether this member can confirm that the session is alive, which every reply implies. A client
   * that reads continuously sends no pings, so it would mistake a partitioned member's replies for
   * heartbeat acknowledgements. A read waits for up to 1/3 of the session timeout, since a new
   * leader may be imminent; then the client is disconnected so that it fails over. A ping waits
   * only if it is so late that the leader must decide it.
   */
  private boolean canConfirmSession(PendingRequest head) {
    State state = server.coordinator().state();
    if (heartbeat.checkAlive(state) != 0 || heartbeat.canConfirmAlive(state)) {
      return true;
    }
    long waitedMs = (System.nanoTime() - head.arrivedNs) / 1_000_000;
    boolean isRenewing = heartbeat.tryRenew(state);
    if ((head.request instanceof Request.Ping && !isRenewing)
        || waitedMs >= session.timeoutMs() / 3) {
      connection.disconnect();
    } else {
      connection.scheduleRetry();
    }
    return false;
  }

  private boolean replyToWrite(PendingRequest head) {
    WriteResult result = head.result;
    if (result == null) {
      if (isOutOfCapacity(head.failure)) {
        // Not the state's zxid: some of its events may still be in the outbox.
        return writeReply(
            head, lastZxid, server.coordinator().state(), ErrorCode.QUOTAEXCEEDED.number());
      }
      // Not applied for lack of a quorum, or indeterminate: the client fails over to another
      // member.
      connection.disconnect();
      return false;
    }
    queue.onWriteApplied(result.state());
    if (result.outcome() instanceof Outcome.Rejected rejected
        && rejected.code() == ErrorCode.SESSIONMOVED) {
      connection.disconnect();
      return false;
    }
    writeReply(head, result.zxid(), result.state(), 0);
    if (head.request instanceof Request.CloseSession) {
      connection.closeGracefully();
      return false;
    }
    return true;
  }

  private static boolean isOutOfCapacity(@Nullable Throwable failure) {
    Throwable cause = failure == null ? null : Failures.causeOf(failure);
    return cause instanceof NotAppliedException notApplied
        && (notApplied.reason() == NotAppliedException.Reason.DISK_FULL
            || notApplied.reason() == NotAppliedException.Reason.HEAP_FULL);
  }

  /**
   * Atomically, under the watch table's lock, reads the last fired state, registers the watch and
   * queues the reply behind all earlier events.
   *
   * @return false if more batches remain
   */
  private boolean registerWatches(PendingRequest pending) {
    return server
        .watchTable()
        .atomically(
            state -> {
              // Closing a session that has no ephemerals publishes a state but fires no events.
              int error = heartbeat.checkAlive(server.coordinator().state());
              if (error == 0) {
                error = watches.register(pending, state);
              }
              if (error == ConnectionWatches.MORE) {
                return false;
              }
              if (error == ErrorCode.QUOTAEXCEEDED.number()) {
                server.onRejected(Kind.WATCHES);
              }
              outbox.put(new Outbox.Entry.WatchRegistered(pending, state, error));
              return true;
            });
  }

  private boolean writeReply(PendingRequest pending, State state, int error) {
    return writeReply(pending, state.zxid(), state, error);
  }

  /**
   * Writes the reply for the head of the queue, which releases any writes deferred behind it.
   *
   * @return false if the reply needs more steps
   */
  private boolean writeReply(PendingRequest pending, long zxid, State state, int error) {
    lastZxid = Math.max(lastZxid, zxid);
    int xid = pending.request instanceof Request.Ping ? PING_XID : pending.xid;
    ByteBuf frame = out.frameBuffer();
    int start = JuteWriter.beginReply(frame, xid, lastZxid);
    int errorCode = error != 0 ? error : encodeBody(pending, state, frame);
    if (errorCode == ReplyEncoder.NEEDS_INCREMENTAL) {
      frame.writerIndex(start);
      incrementalReply = newIncrementalReply(pending, state);
      return stepIncrementalReply();
    }
    JuteWriter.endReply(frame, start, errorCode);
    recordOutcome(pending, errorCode, frame.writerIndex() - start);
    out.endFrame();
    onReplyWritten(pending);
    return true;
  }

  /** Charges a reply to its client's rate limit and audits the outcome of a read. */
  private void recordOutcome(PendingRequest pending, int error, long sizeBytes) {
    throttle.onReply(pending.identities, sizeBytes);
    if (pending.result == null
        && (error == ErrorCode.NOAUTH.number() || server.audit().logsReads())) {
      pending.request.audit(server.audit(), pending.identities, session.id(), error);
    }
  }

  private int encodeBody(PendingRequest pending, State state, ByteBuf frame) {
    WriteResult result = pending.result;
    if (result == null) {
      return ReplyEncoder.encodeRead(
          pending.request, CallerView.of(state, pending.identities), session.id(), frame);
    }
    return switch (pending.request) {
      case Request.Write write -> ReplyEncoder.encodeWrite(write, result.outcome(), frame);
      case Request.MultiWrite multi -> ReplyEncoder.encodeMulti(multi, result.outcome(), frame);
      default -> 0; // closing an already closed session also succeeds
    };
  }

  /** Records statistics and dequeues {@code pending} after its reply has been written. */
  private void onReplyWritten(PendingRequest pending) {
    long nowNs = System.nanoTime();
    scheduler.updateTime(nowNs);
    server.traffic().outstanding.decrement();
    server.traffic().recordLatency(nowNs - pending.arrivedNs);
    ZPath read = pending.request.readPath();
    if (read != null) {
      server
          .coordinator()
          .activity()
          .recordRequest(
              ActivityTracker.Kind.READ, read, pending.identities, nowNs - pending.arrivedNs);
    }
    if (pending.reservedBytes > 0) {
      requestBudget.release(pending.reservedBytes);
    }
    queue.removeHead();
    if (closing && queue.isEmpty()) {
      connection.closeGracefully();
    }
  }

  // Incremental replies

  private IncrementalReply newIncrementalReply(PendingRequest pending, State state) {
    return new IncrementalReply(
        pending.request,
        CallerView.of(state, pending.identities),
        session.id(),
        pending.xid,
        lastZxid,
        server.maxReplyBytes(pending.request),
        new ChunkedFrame(alloc, replyBudget));
  }

  /** Encodes one more step of the incremental reply. Returns true once it is sent or being sent. */
  private boolean stepIncrementalReply() {
    IncrementalReply reply = incrementalReply;
    PendingRequest pending = queue.head();
    if (reply == null || pending == null) {
      return true;
    }
    if (System.nanoTime() - retryAtNs < 0) {
      connection.scheduleRetry();
      return false;
    }
    if (!scheduler.hasTimeLeft()) {
      connection.scheduleLowPrioritySlice();
      return false;
    }
    switch (reply.step()) {
      case MORE -> {
        connection.scheduleLowPrioritySlice();
        return false;
      }
      case DONE -> {
        incrementalReply = null;
        recordOutcome(pending, 0, reply.frame().sizeBytes());
        out.send(reply.frame());
        onReplyWritten(pending);
      }
      case TOO_LARGE -> failIncrementalReply(pending, reply, ErrorCode.MARSHALLINGERROR);
      case BUDGET_EXHAUSTED -> {
        if (System.nanoTime() - pending.arrivedNs < MAX_BUDGET_WAIT_NS) {
          reply.frame().release();
          incrementalReply = newIncrementalReply(pending, reply.state());
          server.onReadPaused(0);
          retryAtNs = System.nanoTime() + connection.scheduleRetry();
          return false;
        }
        server.onRejected(Kind.RESPONSES);
        failIncrementalReply(pending, reply, ErrorCode.THROTTLEDOP);
      }
    }
    return true;
  }

  private void failIncrementalReply(
      PendingRequest pending, IncrementalReply reply, ErrorCode code) {
    incrementalReply = null;
    reply.frame().release();
    ByteBuf frame = out.frameBuffer();
    JuteWriter.endReply(frame, JuteWriter.beginReply(frame, pending.xid, lastZxid), code.number());
    out.endFrame();
    onReplyWritten(pending);
  }

  /** Releases all resources after the connection has closed. */
  void close() {
    server.traffic().outstanding.add(-queue.size());
    queue.clear();
    IncrementalReply reply = incrementalReply;
    incrementalReply = null;
    if (reply != null) {
      reply.frame().release();
    }
    closeWatches();
    outbox.close();
    requestBudget.close();
    replyBudget.close();
  }

  /**
   * Removes the watches in batches over several time slices, because the Applier needs the table's
   * lock too.
   */
  private void closeWatches() {
    if (!watches.close()) {
      scheduler.enqueueLowPriority(this::closeWatches);
    }
  }

  // Statistics

  int pendingCount() {
    return queue.size();
  }

  long pendingBytes() {
    return queue.sizeBytes();
  }

  int lastXid() {
    return lastXid;
  }

  long lastZxid() {
    return lastZxid;
  }
}
