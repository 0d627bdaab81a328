package io.quorate.migration.mirror;

import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.server.Clock;
import io.quorate.server.Coordinator;
import io.quorate.server.WriteResult;
import io.quorate.server.access.DeletedValueCheck;
import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.Outcome;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.history.EventPosition;
import io.quorate.state.kept.KeptVersions;
import io.quorate.state.mvcc.KeySpace;
import io.quorate.state.mvcc.KeyStep;
import io.quorate.state.mvcc.Lease;
import io.quorate.state.tree.ZooVector;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.JsonNode;

/**
 * One replication connection to the source. Consumes the znode event stream and the key feed in the
 * order that {@link StreamMerger} allows, and commits the changes in batches. Confined to the
 * mirror thread.
 */
final class MirrorConnection implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(MirrorConnection.class);

  /** Changes that arrive within this time of a batch's first change join that batch. */
  private static final long LINGER_MS = 5;

  private static final long PING_INTERVAL_MS = 500;
  static final long READ_TIMEOUT_MS = 20_000;

  /**
   * How often the position is committed when there are no changes to mirror, so that it stays
   * within the source's history.
   */
  private static final long IDLE_COMMIT_INTERVAL_MS = 60_000;

  private final Coordinator coordinator;
  private final Clock clock;
  private final Waiter waiter;
  private final Source source;
  private final MirrorProgress progress;
  private final DeletedValueCheck deletedValueCheck;
  private final StreamMerger merger;
  private final ArrivalSignal arrivals;
  private final Source.Events events;
  private final Source.@Nullable Stream<KeyFeed.Frame> keys;
  private final SourceRestrictions restrictions;

  private MirrorBatch batch;

  // The head of each stream, held until the other stream has caught up.
  private @Nullable JsonNode nextEvent;
  private KeyFeed.@Nullable Frame nextKeyFrame;

  /** Local leases that the source has not sent since this connection was opened. */
  private final Set<Long> unconfirmedLeases = new TreeSet<>();

  private boolean isSubscribed;
  private boolean isPingInFlight;
  private long lastPingMs;
  private long lastEventMs;
  private long lastKeyFrameMs;
  private long lastCommitMs;

  /** When the batch received its first change, or -1 if it has none. */
  private long batchStartMs = -1;

  /**
   * A request for the source's latest zxid, confirmed by a majority. Fails on a partitioned member.
   */
  private @Nullable CompletableFuture<Long> sourceZxidRequest;

  private long sourceZxidRequestedMs;

  /**
   * The standby's keys have diverged from the source's. The next connection must start with a
   * snapshot.
   */
  static final class DivergedException extends IOException {
    private static final long serialVersionUID = 1;

    DivergedException(String message) {
      super(message);
    }
  }

  /** Where the key feed starts. */
  enum KeyFeedStart {
    REVISION,
    SNAPSHOT
  }

  /**
   * @param state the standby's latest state, which contains {@code mirror}
   */
  MirrorConnection(
      Coordinator coordinator,
      Clock clock,
      Waiter waiter,
      Source source,
      MirrorProgress progress,
      DeletedValueCheck deletedValueCheck,
      State state,
      Mirror mirror,
      KeyFeedStart keyFeedStart)
      throws IOException {
    this.coordinator = coordinator;
    this.clock = clock;
    this.waiter = waiter;
    this.source = source;
    this.progress = progress;
    this.deletedValueCheck = deletedValueCheck;
    merger = new StreamMerger(mirror);
    arrivals = new ArrivalSignal(waiter);
    batch = new MirrorBatch(state, mirror);
    restrictions = new SourceRestrictions(source, mirror);
    narrowRestrictions(Math.max(mirror.zxid(), progress.zxid()));

    submitBatch(); // fences the changes of restrictions that earlier connections have in flight
    int maxDataBytes = state.settings().maxDataBytes();
    // Open the key feed first: it may have to authenticate, and the znode stream reuses the token.
    keys = mirror.hasKeys() ? openKeyFeed(state.keys(), keyFeedStart, maxDataBytes) : null;
    try {
      events = source.subscribe(mirror.path(), mirror.position(), maxDataBytes, arrivals::signal);
    } catch (IOException | RuntimeException e) {
      if (keys != null) {
        keys.close();
      }
      throw e;
    }
    lastCommitMs = now();
    lastEventMs = lastCommitMs;
    lastKeyFrameMs = lastCommitMs;
  }

  private Source.Stream<KeyFeed.Frame> openKeyFeed(
      KeySpace localKeys, KeyFeedStart start, int maxDataBytes) throws IOException {
    for (ZooVector.Cursor<Long, Lease> leases = localKeys.leases().cursor(); leases.next(); ) {
      unconfirmedLeases.add(leases.key());
    }
    return source.openKeyFeed(
        start == KeyFeedStart.SNAPSHOT ? 0 : localKeys.revision(),
        localKeys.digest(),
        maxDataBytes,
        arrivals::signal);
  }

  private long now() {
    return clock.monotonicMs();
  }

  /**
   * Processes the next message of each stream, or waits briefly for one. Returns false when the
   * znode stream has ended.
   */
  boolean poll() throws IOException {
    fetchHeads();
    boolean consumed = false;
    JsonNode event = nextEvent;
    if (event != null && canConsume(event)) {
      nextEvent = null;
      consumed = true;
      if (!consume(event)) {
        return false;
      }
    }
    KeyFeed.Frame frame = nextKeyFrame;
    if (frame != null && canConsume(frame.message())) {
      nextKeyFrame = null;
      consumed = true;
      consume(frame);
    }
    commitIfDue();
    pingIfDue();
    reportProgress();
    widenRestrictions();
    if (!consumed) {
      boolean isBusy =
          batch.hasChanges()
              || sourceZxidRequest != null
              || merger.znodeWatermark() < awaitedZxid();
      arrivals.await(isBusy ? LINGER_MS : PING_INTERVAL_MS);
    }
    return true;
  }

  /**
   * Repeats each purge of the source once the writes before it are committed here. A withheld purge
   * stays pending until the source names it.
   */
  void repeatPurges() throws IOException {
    JsonNode feed = source.purges(batch.mirror().purges().completeThrough());
    List<Long> withheld = MirroredPurges.withheldZxids(batch.mirror(), feed);
    progress.setPurgeProblem(withheld.isEmpty() ? "" : MirroredPurges.WITHHELD);
    List<JsonNode> purges = MirroredPurges.pending(batch.mirror(), feed);
    if (purges.size() >= KeptVersions.MAX_PURGES) {
      LOG.warn(
          "The mirror may have missed purges: listed={}; repeat older ones on this cluster",
          purges.size());
    }
    for (JsonNode purge : purges) {
      long zxid = purge.path("zxid").asLong();
      if (zxid > progress.zxid() || !batch.mirror().isFollowing()) {
        return;
      }
      PurgeCursor next = batch.mirror().purges().after(zxid, withheld);
      Optional<Command> command = MirroredPurges.toCommand(batch.mirror(), purge);
      if (command.isPresent()
          && submit(command.get()).outcome() instanceof Outcome.Rejected rejected) {
        throw new IOException("failed to repeat a purge: " + rejected.detail());
      }
      batch.markPurged(next);
    }
  }

  /** Fetches the head of each stream, and advances the stream's watermark to the preceding zxid. */
  private void fetchHeads() throws IOException {
    if (nextEvent == null) {
      nextEvent = events.poll();
    }
    if (nextKeyFrame == null && keys != null) {
      nextKeyFrame = keys.poll();
    }
    long now = now();
    if (nextEvent != null) {
      lastEventMs = now;
      merger.advanceZnodeWatermark(zxidOf(nextEvent) - 1);
    }
    if (nextKeyFrame != null) {
      lastKeyFrameMs = now;
      merger.advanceKeyWatermark(zxidOf(nextKeyFrame.message()) - 1);
    }
    if (now - lastEventMs >= READ_TIMEOUT_MS
        || keys != null && now - lastKeyFrameMs >= READ_TIMEOUT_MS) {
      throw new IOException("timed out waiting for a message from the source");
    }
  }

  /** Returns the zxid of a change event, or 0 for any other message. */
  private static long zxidOf(JsonNode message) {
    boolean isChange =
        message.path("op").asString("").equals("event")
            && !message.path("initial").asBoolean(false);
    return isChange
        ? EventPosition.parse(message.path("pos").asString("")).map(EventPosition::zxid).orElse(0L)
        : 0;
  }

  private static long zxidOf(KeyFeed.Message message) {
    return message instanceof KeyFeed.Step step ? step.zxid() : 0;
  }

  private boolean canConsume(JsonNode message) {
    return merger.canConsumeZnodeChange(zxidOf(message));
  }

  private boolean canConsume(KeyFeed.Message message) {
    return merger.canConsumeKeyChange(zxidOf(message), batch.mirror());
  }

  private boolean consume(JsonNode message) throws IOException {
    batch.mirror().origin().requireSameCluster(message.path("clusterId").asString(""));
    switch (message.path("op").asString("")) {
      case "subscribed" -> onSubscribed(message);
      case "event" -> {
        beforeChange(zxidOf(message));
        while (!batch.add(new SourceEvent(message))) {
          commit();
        }
      }
      case "bookmark" -> {
        // The standby derives the effective ACLs of queue items itself.
        if (message.path("reload").asBoolean(false) && !message.has("aclsOnly")) {
          if (!batch.mirror().hasAccessChanged()) {
            // A resync would delete what the mirror can no longer read, so the operator decides.
            LOG.warn("The standby may be incomplete: {}", Mirror.ACCESS_CHANGED);
            batch.onChangedAccessStored(apply(batch.toChangedAccessCommand()));
          }
          source.requireAccess();
        }
        onBookmark(message.path("pos").asString(""));
      }
      case "pong" -> {
        isPingInFlight = false;
        if (batch.mirror().followsZnodes()) {
          merger.advanceZnodeWatermark(
              RequestTarget.zxid("zxid", message.path("zxid").asString("")));
        }
      }
      case "gone" -> {
        LOG.warn(
            "The source's history no longer covers the mirror's position; starting a full resync");
        batch = batch.resetForResync();
        submitBatch();
        return false;
      }
      case "lagging" -> {
        if (merger.isAtBoundary(batch.mirror())) {
          commit();
        }
        return false;
      }
      case "error" ->
          throw new IOException(
              "the source rejected the request: " + message.path("code").asString("no reason"));
      default -> {
        // Ignore message types from newer releases.
      }
    }
    return true;
  }

  /** A snapshot from a member that lags behind the standby would undo replicated writes. */
  private void onSubscribed(JsonNode message) throws IOException {
    long zxid = RequestTarget.zxid("zxid", message.path("zxid").asString(""));
    if (batch.mirror().position().isEmpty() && zxid < batch.mirror().zxid()) {
      throw new IOException("a member of the source lags behind this cluster");
    }
    source.requireAccess();
    isSubscribed = true;
  }

  private void onBookmark(String position) throws IOException {
    boolean wasInSnapshot = !batch.mirror().followsZnodes();
    while (!batch.advanceTo(position)) {
      commit();
    }
    EventPosition bookmark = EventPosition.parse(position).orElse(null);
    if (bookmark != null && batch.mirror().followsZnodes()) {
      merger.advanceZnodeWatermark(
          bookmark.zxid() - (bookmark.n() == EventPosition.END_OF_ZXID ? 0 : 1));
      if (wasInSnapshot) {
        merger.onConsumed(bookmark.zxid());
      }
    }
  }

  private void consume(KeyFeed.Frame frame) throws IOException {
    switch (frame.message()) {
      case KeyFeed.Step(long zxid, KeyStep step) -> {
        if (step instanceof KeyStep.PutLeases(List<Lease> leases)) {
          leases.forEach(lease -> unconfirmedLeases.remove(lease.id()));
        }
        beforeChange(zxid);
        if (step instanceof KeyStep.Load) {
          merger.onKeySnapshot();
        }
        batch.add(step, frame.sizeBytes());
      }
      case KeyFeed.Progress(long zxid) -> {
        if (!unconfirmedLeases.isEmpty()) {
          batch.add(
              new KeyStep.RemoveLeases(List.copyOf(unconfirmedLeases)),
              Long.BYTES * unconfirmedLeases.size());
          unconfirmedLeases.clear();
        }
        merger.onKeyProgress(zxid);
      }
    }
  }

  /**
   * Gives the batch a chance to commit before the first change of a new zxid. Under constant load,
   * that is the only transaction boundary.
   */
  private void beforeChange(long zxid) throws IOException {
    if (zxid > merger.lastConsumedZxid()) {
      commitIfDue();
      merger.onConsumed(zxid);
    }
  }

  private void commitIfDue() throws IOException {
    if (merger.areKeysAligned(batch.mirror())) {
      batch.setKeyPhase(Mirror.KeyPhase.FOLLOWING);
    }
    long now = now();
    if (batchStartMs < 0 && batch.hasChanges()) {
      batchStartMs = now;
    }
    boolean isDue =
        batch.isFull()
            || (batchStartMs < 0
                ? now - lastCommitMs >= IDLE_COMMIT_INTERVAL_MS
                : now - batchStartMs >= LINGER_MS);
    if (isDue && merger.isAtBoundary(batch.mirror()) || batch.isOverLimit()) {
      commit();
    }
  }

  private void commit() throws IOException {
    if (keys != null && !merger.areKeysAligned(batch.mirror())) {
      batch.setKeyPhase(Mirror.KeyPhase.COPYING);
    }
    batch.markComplete(merger.completedZxid(batch.mirror()));
    Mirror mirror = batch.mirror();
    long zxid = Math.max(merger.lastConsumedZxid(), Math.max(mirror.zxid(), mirror.positionZxid()));
    if (batch.hasUnorderedKeys()) {
      restrictions.fetch(zxid);
    }
    narrowRestrictions(zxid);
    submitBatch();
    widenRestrictions();
  }

  /**
   * Makes the standby at least as restricted as the source at {@code zxid} or later. This precedes
   * every commit and progress report. See {@link SourceRestrictions}.
   */
  private void narrowRestrictions(long zxid) throws IOException {
    if (restrictions.zxid() < zxid) {
      restrictions.fetch(zxid);
    }
    State state = coordinator.state();
    for (Command change : restrictions.narrowingChanges(state)) {
      submitGuarded(change);
    }
    if (restrictions.isOnlySourceClosed(state)) {
      throw new IOException(SourceRestrictions.STANDBY_IS_OPEN);
    }
  }

  /**
   * Completes the copy of the source's restrictions, if the committed data is as new as they are.
   */
  private void widenRestrictions() throws IOException {
    Mirror mirror = batch.mirror();
    boolean isDataCurrent =
        !batch.hasChanges()
            && mirror.isFollowing()
            && !mirror.hasAccessChanged()
            && progress.zxid() >= restrictions.unchangedSinceZxid();
    if (!isDataCurrent) {
      return;
    }
    List<Command> changes = restrictions.wideningChanges(coordinator.state());
    if (!changes.isEmpty()) {
      repeatPurges(); // a grant also applies to old values
    }
    for (Command change : changes) {
      Optional<Command> purge =
          MirroredPolicies.purgeBefore(change, coordinator.state(), deletedValueCheck);
      if (purge.isPresent()) {
        LOG.info(
            "Purging old values before a mirrored policy publishes them: path={}", change.path());
        submitGuarded(purge.get());
      }
      submitGuarded(change);
    }
    progress.markRestrictionsCopied();
  }

  private void submitGuarded(Command change) throws IOException {
    if (submit(batch.guard(change)).outcome() instanceof Outcome.Rejected rejected) {
      throw new IOException("failed to mirror a policy or rule: " + rejected.detail());
    }
  }

  private WriteResult submit(Command command) {
    return waiter.join(coordinator.submit(Submission.of(Author.CLUSTER, command)));
  }

  private State apply(Command command) throws IOException {
    WriteResult result = submit(command);
    if (result.outcome().isRejection()) {
      Outcome.Rejected rejected =
          result.outcome() instanceof Outcome.MultiRejected several
              ? several.rejection()
              : (Outcome.Rejected) result.outcome();
      throw rejected.code() == ErrorCode.CONFLICT
          ? new DivergedException(rejected.detail() + "; resyncing all keys")
          : new IOException(
              "failed to apply a mirrored change: " + rejected.code() + ", " + rejected.detail());
    }
    // The state may include later writes. Its ETag would let a batch overwrite another mirror.
    if (Mirror.id(result.state()) != progress.mirrorId) {
      throw new IOException("the mirror was replaced or removed");
    }
    return result.state();
  }

  private void submitBatch() throws IOException {
    batch = new MirrorBatch(apply(batch.toCommand()), batch.mirror());
    batchStartMs = -1;
    lastCommitMs = now();
    progress.advanceTo(batch.mirror().zxid());
  }

  /** Returns the zxid that the znode stream must reach before replication can make progress. */
  private long awaitedZxid() {
    long awaited = Math.max(merger.lastConsumedZxid(), confirmedZxid());
    return nextKeyFrame == null ? awaited : Math.max(awaited, zxidOf(nextKeyFrame.message()) - 1);
  }

  private long confirmedZxid() {
    return sourceZxidRequest != null
            && sourceZxidRequest.isDone()
            && !sourceZxidRequest.isCompletedExceptionally()
        ? sourceZxidRequest.join()
        : -1;
  }

  /**
   * The znode stream omits zxids that changed no znode; only a pong advances the watermark past
   * them.
   */
  private void pingIfDue() throws IOException {
    long intervalMs = merger.znodeWatermark() < awaitedZxid() ? 1 : PING_INTERVAL_MS;
    if (isSubscribed && !isPingInFlight && now() - lastPingMs >= intervalMs) {
      isPingInFlight = true;
      lastPingMs = now();
      events.send(Map.of("op", "ping"));
    }
  }

  private void reportProgress() throws IOException {
    long completedZxid = merger.completedZxid(batch.mirror());
    if (!batch.hasChanges()) {
      narrowRestrictions(
          completedZxid); // also without progress: the standby may have been reopened
      progress.advanceTo(completedZxid);
    }
    if (sourceZxidRequest == null) {
      if (now() - sourceZxidRequestedMs >= PING_INTERVAL_MS) {
        sourceZxidRequestedMs = now();
        sourceZxidRequest = source.latestZxid();
      }
    } else if (sourceZxidRequest.isCompletedExceptionally()) {
      sourceZxidRequest = null;
      progress.setProblem(Source.NO_MAJORITY);
    } else if (sourceZxidRequest.isDone() && batch.mirror().isFollowing()) {
      if (progress.zxid() >= sourceZxidRequest.join()) {
        sourceZxidRequest = null;
        if (batch.mirror().hasAccessChanged()) {
          progress.setProblem(Mirror.ACCESS_CHANGED); // and the lag grows, which raises an alert
        } else {
          progress.markCaughtUp(sourceZxidRequestedMs);
        }
      }
    }
  }

  @Override
  public void close() throws IOException {
    events.close();
    if (keys != null) {
      keys.close();
    }
  }
}
