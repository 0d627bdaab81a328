package io.quorate.server.watch.stream;

import io.quorate.security.auth.CallerView;
import io.quorate.server.env.Environment;
import io.quorate.server.history.PinnedStates;
import io.quorate.server.overload.ClientMemory.Kind;
import io.quorate.server.overload.ClientMemoryBudget;
import io.quorate.server.overload.WorkAdmission;
import io.quorate.server.watch.HistoryCursor;
import io.quorate.server.watch.WatchTable;
import io.quorate.server.watch.WatchTable.Scope;
import io.quorate.state.State;
import io.quorate.state.history.EventPosition;
import io.quorate.state.history.PurgedValues;
import io.quorate.state.history.TreeEvent;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Streams the events of one watch to a client, from a start position on.
 *
 * <p>The stream first subscribes, so that new events go to its queue, and then reads the earlier
 * events from the history with a {@link HistoryCursor}. Subscribing first fixes the range to read,
 * so thousands of streams that compete for the history do not fall further behind while they wait.
 * If the backlog exceeds one batch or the queue overflows, the stream unsubscribes, empties the
 * queue and continues from the history at the client's rate. It drops a client only when the next
 * events are no longer retained, or no memory becomes free for them.
 *
 * <p>A stalled client retains only a few events and no old state; see {@link EventQueue} and {@link
 * InitialEvents}.
 *
 * <p>One sender thread at a time calls {@link #run} or {@link #step}, and only that thread writes
 * to the sink. {@code Subscriptions} has the sink for a WebSocket, and {@code WatchController} that
 * for server-sent events.
 */
public final class ZnodeWatchStream {
  /** Fixed overhead that an open stream reserves from its client's memory budget. */
  public static final int OVERHEAD_BYTES = 2_048;

  static final long BOOKMARK_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final int MAX_BATCH_EVENTS = 256;
  private static final long MAX_BATCH_BYTES = 16 << 10;

  /** The unsent events of a large write may take 1/256 of the heap, per copy. */
  private static final int REMAINDER_DIVISOR = 256;

  private final Sources sources;
  private final WatchTable watches;
  private final WatchSpec spec;
  private final ZPath path;

  /** The requested scope, plus the ACL events that {@link #access} needs. */
  private final Scope scope;

  private final Reader reader;
  private final Sink sink;
  private final ClientMemoryBudget.Account watchAccount;
  private final ClientMemoryBudget.Account eventAccount;
  private final long startZxid;
  private HistoryCursor cursor;

  /** The initial snapshot; null if none was requested or once sending has started. */
  private @Nullable InitialSnapshot initial;

  /** The rest of the initial snapshot, while it is being sent. */
  private @Nullable InitialEvents initialEvents;

  private Phase phase = Phase.NEW;

  /**
   * Whether the next batch has only the changes since the stream opened, and so need not queue
   * behind streams that catch up.
   */
  private boolean isAtStart;

  /**
   * Whether the next batch is unlikely to catch up, so that a subscription would only cost the
   * applier time.
   */
  private boolean isBehind;

  /** The memory that the next step waits for; -1 if it waits for none. */
  private long awaitedBytes = -1;

  private long lastBookmarkNanos;
  private volatile boolean bookmarkRequested;

  private final EventQueue queue;
  private final AccessMonitor access;

  /** The zxid of the last sent event if that did not end its transaction, else 0. */
  private long unfinishedZxid;

  private enum Phase {
    NEW,
    SNAPSHOT,
    HISTORY,
    LIVE,
    /** Subscribed, with all events sent. */
    IDLE,
    ENDED
  }

  /** Writes to the client. Any call may block until the client reads. */
  public interface Sink {
    /**
     * Called first. All events after {@code zxid}, or after the requested position, will follow.
     */
    void onStart(long zxid) throws IOException;

    void onEvent(TreeEvent event, boolean isInitial) throws IOException;

    /** Reports that all events up to {@code position} have been sent. */
    void onBookmark(EventPosition position) throws IOException;

    /** Ends a transaction whose last event was not for this stream. Later events may be ready. */
    default void onTransactionEnd(EventPosition position) throws IOException {
      onBookmark(position);
    }

    /** Like {@link #onBookmark}, and reports that the client may now read other znodes. */
    default void onAccessChanged(EventPosition position) throws IOException {}

    /**
     * Like {@link #onBookmark}, and reports that the next event changes the effective ACLs of
     * znodes that have no event, such as the items of a queue. Only for a stream that includes
     * ACLs.
     */
    default void onEffectiveAclsChanged(EventPosition position) throws IOException {}

    /**
     * Called last, if the next events are no longer in the history or the snapshot was evicted.
     *
     * @param sent the position up to which all events were sent
     * @param resume a position at which a new stream can start, which may skip events
     */
    void onLagged(EventPosition sent, EventPosition resume) throws IOException;

    /** Called when no further event is ready. */
    void flush() throws IOException;

    /** Reports that a step may be ready. Called on any thread, under locks; must not block. */
    default void onActivity() {}

    /** Returns whether the sink may pause within events of this weight, and get a backlog. */
    default boolean mayPauseWithin(long weightBytes) {
      return false;
    }

    /** Returns whether the sink holds unsent events, which stay charged until the next step. */
    default boolean hasBacklog() {
      return false;
    }
  }

  /** The shared components that supply a stream's events and limit its memory. */
  public record Sources(
      WatchTable watches,
      PinnedStates pinnedStates,
      ClientMemoryBudget clientMemory,
      Environment environment) {
    public Sources(WatchTable watches, PinnedStates pinnedStates, ClientMemoryBudget clientMemory) {
      this(watches, pinnedStates, clientMemory, Environment.SYSTEM);
    }
  }

  /**
   * The client of a stream.
   *
   * @param identities determine which events the client may see
   * @param client the name under which unread events are charged to the {@link ClientMemoryBudget}
   * @param tracksSecrets whether a change of a secret rule is signalled as a change of access
   */
  public record Reader(List<Identity> identities, String client, boolean tracksSecrets) {
    public Reader(List<Identity> identities, String client) {
      this(identities, client, /* tracksSecrets= */ false);
    }
  }

  /** The watch that a client requests. */
  public record WatchSpec(
      ZPath path, Scope scope, @Nullable EventPosition since, boolean snapshot) {
    /** False if the watch resumes. A position before the first znode of a snapshot is a start. */
    public boolean isNew() {
      return since == null || InitialEvents.countUpTo(since) == 0;
    }

    private boolean includesAcls() {
      return scope == scope.withAcls();
    }

    private boolean requests(TreeEvent event) {
      return event.kind() != TreeEvent.Kind.ACL
          || (scope.matches(path, event) && event.path().isWithin(path));
    }
  }

  /**
   * The initial snapshot to send.
   *
   * @param skip the number of its znodes that the client has already received
   */
  private record InitialSnapshot(CallerView view, int skip) {}

  private ZnodeWatchStream(
      Sources sources,
      WatchSpec spec,
      Reader reader,
      Sink sink,
      EventPosition after,
      @Nullable InitialSnapshot initial,
      State start) {
    this.sources = sources;
    this.watches = sources.watches;
    this.path = spec.path;
    this.spec = spec;
    this.scope = spec.scope.withAcls();
    this.reader = reader;
    this.sink = sink;
    this.lastBookmarkNanos = sources.environment.nanoTime();
    this.cursor = newCursor(after);
    this.initial = initial;
    this.startZxid = start.zxid();
    this.isAtStart = spec.since == null;
    this.access = new AccessMonitor(path, reader, start);
    // A resumed cache learns from a bookmark that it has caught up.
    this.bookmarkRequested = spec.snapshot && initial == null;
    this.watchAccount = sources.clientMemory.open(reader.client, Kind.WATCHES);
    this.eventAccount = sources.clientMemory.open(reader.client, Kind.EVENTS);
    this.queue = new EventQueue(eventAccount, sink, sources.environment::nanoTime);
  }

  /**
   * Opens a stream, which the caller must {@link #run}. The start position is fixed here, so a
   * delay before running loses no events.
   *
   * @return empty if the history does not reach back to {@code since}
   */
  public static Optional<ZnodeWatchStream> open(
      Sources sources, WatchSpec spec, Reader reader, Sink sink) {
    State dispatched = sources.watches.dispatchedState();
    EventPosition since = spec.since;
    if (since == null) {
      return Optional.of(openAt(dispatched, sources, spec, reader, sink));
    }
    if (since.zxid() < dispatched.kept().promotionZxid()) {
      return Optional.empty(); // the position may be one of the former source
    }
    boolean withinSnapshot = InitialEvents.isSnapshotPosition(since);
    if (!HistoryCursor.isRetained(since, dispatched.history())
        && !(withinSnapshot && since.zxid() == dispatched.history().retainedAfter())) {
      return Optional.empty();
    }
    if (since.zxid() < dispatched.kept().lastPurgeZxid()
        && (withinSnapshot || replaysPurgedValue(spec, since, dispatched))) {
      return Optional.empty();
    }
    InitialSnapshot remaining = null;
    if (withinSnapshot) {
      Optional<CallerView> view =
          sources.pinnedStates.at(since.zxid(), CallerView.of(dispatched, reader.identities));
      if (view.isEmpty()) {
        return Optional.empty();
      }
      remaining = new InitialSnapshot(view.get(), InitialEvents.countUpTo(since));
    }
    EventPosition after = withinSnapshot ? EventPosition.after(since.zxid()) : since;
    return Optional.of(
        new ZnodeWatchStream(sources, spec, reader, sink, after, remaining, dispatched));
  }

  /**
   * Opens a stream that has no {@code since}.
   *
   * @param start a state whose events have been dispatched; all later events follow
   */
  public static ZnodeWatchStream openAt(
      State start, Sources sources, WatchSpec spec, Reader reader, Sink sink) {
    InitialSnapshot initial =
        spec.snapshot ? new InitialSnapshot(CallerView.of(start, reader.identities), 0) : null;
    return new ZnodeWatchStream(
        sources, spec, reader, sink, EventPosition.after(start.zxid()), initial, start);
  }

  private HistoryCursor newCursor(EventPosition after) {
    return new HistoryCursor(
        path, scope, after, sources.clientMemory.memory().heapBytes() / REMAINDER_DIVISOR);
  }

  /**
   * Returns a token that differs between 2 streams if their read access does. Call it before {@link
   * #run}.
   */
  public String accessToken() {
    return Long.toHexString(access.fingerprint());
  }

  /** Whether an event after {@code since} has lost its value in a purge. */
  private static boolean replaysPurgedValue(WatchSpec spec, EventPosition since, State state) {
    var cursor = new HistoryCursor(spec.path, spec.scope, since, Long.MAX_VALUE);
    return HistorySearch.anyMatch(
        cursor, state, state.kept().lastPurgeZxid(), batch -> hasPurgedValue(spec, batch));
  }

  /** Such an event must not be sent, because the client would take it for an empty value. */
  private static boolean hasPurgedValue(WatchSpec spec, HistoryCursor.Batch batch) {
    return batch.events().stream()
        .filter(spec::requests)
        .anyMatch(
            event -> event.kind() != TreeEvent.Kind.DELETED && PurgedValues.isPurged(event.node()));
  }

  // Called on any thread

  /** Signals {@link #run} to return. */
  public void close() {
    queue.close();
  }

  /** Requests a bookmark as soon as the stream has caught up. */
  public void requestBookmark() {
    bookmarkRequested = true;
    queue.wake();
  }

  /** Returns the latest zxid whose events had been dispatched when the stream was opened. */
  public long startZxid() {
    return startZxid;
  }

  /** Returns the number of times that the queue overflowed because the client was too slow. */
  public int overflowCount() {
    return queue.overflowCount();
  }

  /**
   * Returns a future that completes with a zxid no older than this call, once all events up to that
   * zxid have been sent.
   */
  public CompletableFuture<Long> whenCaughtUp() {
    return queue.whenCaughtUp();
  }

  // Called on the sender thread

  /**
   * Sends events until the stream is closed, the client disconnects or the client falls behind the
   * retained history. Must be called only once.
   */
  public void run() throws IOException, InterruptedException {
    while (step()) {}
  }

  /** Does the next part of {@link #run}. Returns false once the stream has ended. */
  public boolean step() throws IOException, InterruptedException {
    Phase next = Phase.ENDED;
    try {
      if (awaitedBytes >= 0) {
        queue.awaitCapacity(awaitedBytes);
        awaitedBytes = -1;
      }
      if (queue.isStarved() && !queue.isClosed()) {
        eventAccount.onStarved();
        EventPosition sent =
            initialEvents == null ? cursor.position() : initialEvents.positionBeforeChunk();
        sink.onLagged(sent, sent);
        sink.flush();
      } else if (!queue.isClosed()) {
        next =
            switch (phase) {
              case NEW -> start();
              case SNAPSHOT -> sendSnapshotChunk(Objects.requireNonNull(initialEvents));
              case HISTORY -> sendHistoryBatch();
              case LIVE -> sendLiveEvent();
              case IDLE -> {
                queue.awaitActivity(nanosUntilBookmark());
                yield Phase.LIVE;
              }
              case ENDED -> Phase.ENDED;
            };
      }
    } finally {
      phase = next;
      if (next == Phase.ENDED) {
        cleanUp();
      }
    }
    return next != Phase.ENDED;
  }

  /** Returns whether {@link #step} would proceed without waiting, and reserves its memory if so. */
  public boolean tryPrepareStep() {
    if (awaitedBytes >= 0) {
      return queue.isClosed() || queue.tryBeginWrite(awaitedBytes) || queue.isStarved();
    }
    return phase != Phase.IDLE || !queue.isIdle() || nanosUntilBookmark() <= 0;
  }

  /** Returns whether the next step sends a batch, for which it may wait behind other streams. */
  public boolean isCatchingUp() {
    return phase == Phase.SNAPSHOT || (phase == Phase.HISTORY && !isAtStart);
  }

  /** Returns when to retry a failed {@link #tryPrepareStep}, unless there is activity earlier. */
  public long nextRetryNanos() {
    return awaitedBytes >= 0 ? queue.nextBackoffNanos() : Math.max(0, nanosUntilBookmark());
  }

  private Phase start() throws IOException {
    if (!watchAccount.tryReserve(OVERHEAD_BYTES + 2L * path.toString().length())) {
      return Phase.ENDED;
    }
    sink.onStart(startZxid);
    sink.flush();
    if (initial == null) {
      return Phase.HISTORY;
    }
    initialEvents =
        new InitialEvents(
            sources.pinnedStates.pin(initial.view), path, scope, initial.view.zxid(), initial.skip);
    initial = null; // so that only the pin retains the old tree
    return Phase.SNAPSHOT;
  }

  private void closeSnapshot() {
    if (initialEvents != null) {
      initialEvents.close();
      initialEvents = null;
    }
  }

  private void cleanUp() {
    closeSnapshot();
    queue.close();
    queue.unsubscribe();
    queue.takeCaughtUpWaiters().forEach(waiter -> waiter.complete(Long.MAX_VALUE));
    watchAccount.close();
    eventAccount.close();
  }

  /** Ends the stream if the pinned state was evicted before the client had read all of it. */
  private Phase sendSnapshotChunk(InitialEvents events) throws IOException {
    InitialEvents.Chunk chunk = events.next(access).orElse(null);
    if (chunk == null) {
      sink.onLagged(events.positionBeforeChunk(), events.positionBeforeChunk());
      sink.flush();
      return Phase.ENDED;
    }
    if (chunk.isAccessChanged()) {
      sink.onAccessChanged(events.positionBeforeChunk());
    }
    if (!queue.tryBeginWrite(chunk.weightBytes())) {
      awaitedBytes = chunk.weightBytes();
      events.rewind();
      return Phase.SNAPSHOT;
    }
    for (TreeEvent event : chunk.events()) {
      sink.onEvent(event, true);
      bookmarkIfDue(event.position());
    }
    endWrite();
    bookmarkIfDue(chunk.position());
    if (chunk.hasMore()) {
      return Phase.SNAPSHOT;
    }
    closeSnapshot();
    sendBookmark();
    return Phase.HISTORY;
  }

  /**
   * Sends events from the history, up to the point at which the queue takes over. Ends the stream
   * if the client has fallen behind the retained history.
   */
  private Phase sendHistoryBatch() throws IOException {
    EventPosition sent = cursor.position();
    boolean subscribes = !isBehind;
    long untilZxid =
        subscribes ? queue.subscribe(watches, path, scope) : watches.dispatchedState().zxid();
    HistoryCursor.Batch batch = readAndReserve(untilZxid).orElse(null);
    if (batch == null) {
      sendLagged();
      return Phase.ENDED;
    }
    if (hasPurgedValue(spec, batch)) {
      sink.onLagged(sent, EventPosition.after(watches.dispatchedState().kept().lastPurgeZxid()));
      sink.flush();
      return Phase.ENDED;
    }
    if (sent.equals(spec.since) && cursor.resumedTransactionAt(sent)) {
      unfinishedZxid = sent.zxid();
    }
    isBehind = !batch.caughtUp();
    if (isBehind) {
      queue.unsubscribe(); // the cursor will read these events from the history
    }
    if (batch.caughtUp() || !batch.events().isEmpty()) {
      send(batch.events());
    }
    return subscribes && batch.caughtUp() ? Phase.LIVE : Phase.HISTORY;
  }

  /**
   * Reads the next batch from the history and charges it to the client's memory budget. If the
   * budget is exhausted, returns a batch without events, and the next step waits for capacity.
   */
  private Optional<HistoryCursor.Batch> readAndReserve(long untilZxid) {
    EventPosition before = cursor.position();
    Optional<HistoryCursor.Batch> batch = readBatch(untilZxid);
    long weightBytes =
        batch.isEmpty()
            ? 0
            : HistoryCursor.weightBytes(batch.get().events()) + cursor.remainderBytes();
    if (queue.tryBeginWrite(weightBytes)) {
      return batch;
    }
    cursor = newCursor(before);
    awaitedBytes = weightBytes;
    return Optional.of(new HistoryCursor.Batch(List.of(), false));
  }

  private Optional<HistoryCursor.Batch> readBatch(long untilZxid) {
    boolean isLimited =
        !isAtStart && cursor.position().compareTo(EventPosition.after(untilZxid)) < 0;
    isAtStart = false;
    Supplier<Optional<HistoryCursor.Batch>> read =
        () ->
            queue.isClosed()
                ? Optional.of(new HistoryCursor.Batch(List.of(), false))
                : cursor.next(
                    watches.dispatchedState(), untilZxid, MAX_BATCH_EVENTS, MAX_BATCH_BYTES);
    return isLimited ? WorkAdmission.compute(read::get) : read.get();
  }

  private void sendLagged() throws IOException {
    sink.onLagged(
        cursor.position(),
        EventPosition.after(watches.dispatchedState().history().retainedAfter()));
    sink.flush();
  }

  private void send(List<TreeEvent> events) throws IOException {
    for (TreeEvent event : events) {
      if (queue.isClosed()) {
        return;
      }
      send(event);
    }
    endWrite();
    bookmarkIfDue(cursor.position());
    sink.flush();
  }

  private void send(TreeEvent event) throws IOException {
    EventPosition position = event.position();
    if (unfinishedZxid != 0 && position.zxid() > unfinishedZxid) {
      sink.onTransactionEnd(EventPosition.after(unfinishedZxid));
      unfinishedZxid = 0;
    }
    Visibility visibility = visibilityOf(event);
    if (visibility.isAccessChanged) {
      sink.onAccessChanged(before(position));
    } else if (visibility.changesEffectiveAcls) {
      sink.onEffectiveAclsChanged(before(position));
    }
    if (visibility.isVisible) {
      sink.onEvent(withEffectiveAcl(event), false);
      unfinishedZxid = event.hasMore() ? position.zxid() : 0;
    }
    bookmarkIfDue(position);
  }

  private static EventPosition before(EventPosition position) {
    return position.n() == 0
        ? EventPosition.after(position.zxid() - 1)
        : new EventPosition(position.zxid(), position.n() - 1);
  }

  private TreeEvent withEffectiveAcl(TreeEvent event) {
    return spec.includesAcls() && event.node() instanceof Znode node
        ? event.withAcl(watches.latestState().effectiveAcl(event.path(), node))
        : event;
  }

  private record Visibility(
      boolean isVisible, boolean isAccessChanged, boolean changesEffectiveAcls) {}

  /** Separate from sending, so that a blocked write retains no state. */
  private Visibility visibilityOf(TreeEvent event) {
    State latest = watches.latestState();
    boolean isVisible = spec.requests(event) && latest.isEventVisibleTo(reader.identities, event);
    return new Visibility(
        isVisible,
        access.update(latest) || access.invalidatesCache(event, isVisible, latest),
        spec.includesAcls() && access.changesEffectiveAcls(event, latest));
  }

  /** Sends the next event from the queue or, if there is none, a bookmark that is due. */
  private Phase sendLiveEvent() throws IOException {
    TreeEvent event = queue.poll();
    if (event != null) {
      // The client may already have received this event from a member that was further ahead.
      if (event.position().compareTo(cursor.position()) > 0) {
        cursor.advanceTo(event.position());
        send(event);
      }
      endWrite();
      // A large write overflows thousands of queues at once, and only the history is read with
      // limited concurrency.
      if (!queue.isSubscribed()
          && HistoryCursor.isRetained(cursor.position(), watches.dispatchedState().history())) {
        queue.unsubscribe();
        isBehind = true;
      }
      return Phase.LIVE;
    }
    endWrite(); // of a backlog that the sink has now sent
    sink.flush();
    if (!queue.isLive()) {
      return Phase.HISTORY;
    }
    notifyCaughtUpWaiters();
    if (unfinishedZxid != 0 && advanceIfCaughtUp()) { // the rest was not for this stream
      unfinishedZxid = 0;
      bookmarkRequested = true;
    }
    if (bookmarkRequested || nanosUntilBookmark() <= 0) {
      bookmarkRequested = false;
      advanceIfCaughtUp();
      sendBookmark();
      sink.flush();
    }
    return Phase.IDLE;
  }

  private void endWrite() {
    if (!sink.hasBacklog()) {
      queue.endWrite(cursor.remainderBytes());
    }
  }

  private long nanosUntilBookmark() {
    return BOOKMARK_INTERVAL_NANOS - (sources.environment.nanoTime() - lastBookmarkNanos);
  }

  private void notifyCaughtUpWaiters() {
    List<CompletableFuture<Long>> waiters = queue.takeCaughtUpWaiters();
    if (waiters.isEmpty()) {
      return;
    }
    if (advanceIfCaughtUp()) {
      waiters.forEach(waiter -> waiter.complete(cursor.position().zxid()));
    } else {
      queue.requeueCaughtUpWaiters(waiters);
    }
  }

  /**
   * Advances the cursor to the dispatched state if all of its events have been sent, and returns
   * whether they have.
   */
  private boolean advanceIfCaughtUp() {
    return watches.atomically(
        dispatched -> {
          boolean caughtUp = queue.isCaughtUp();
          if (caughtUp) {
            cursor.advanceTo(EventPosition.after(dispatched.zxid()));
          }
          return caughtUp;
        });
  }

  private void bookmarkIfDue(EventPosition position) throws IOException {
    if (nanosUntilBookmark() <= 0) {
      recordBookmark(position);
      sink.onBookmark(position);
    }
  }

  /** Ending a transaction that a bookmark has passed would move the position back. */
  private void recordBookmark(EventPosition position) {
    lastBookmarkNanos = sources.environment.nanoTime();
    if (position.zxid() > unfinishedZxid) {
      unfinishedZxid = 0;
    }
  }

  private void sendBookmark() throws IOException {
    recordBookmark(cursor.position());
    if (access.update(watches.latestState())) {
      sink.onAccessChanged(cursor.position());
    } else {
      sink.onBookmark(cursor.position());
    }
  }
}
