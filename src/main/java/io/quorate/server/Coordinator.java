package io.quorate.server;

import io.quorate.consensus.NoQuorumException;
import io.quorate.consensus.Replicator;
import io.quorate.server.NotAppliedException.Reason;
import io.quorate.server.env.Environment;
import io.quorate.server.limit.HeapBudget;
import io.quorate.server.monitoring.ActivityTracker;
import io.quorate.server.monitoring.AuditLog;
import io.quorate.server.monitoring.ServerMetrics;
import io.quorate.server.overload.ClusterOverload;
import io.quorate.server.overload.OverloadReport;
import io.quorate.server.overload.OverloadState;
import io.quorate.server.rules.ValueValidator;
import io.quorate.server.tracing.Tracer;
import io.quorate.server.tracing.Tracers;
import io.quorate.server.tracing.WriteTrace;
import io.quorate.state.ApplyResult;
import io.quorate.state.Command;
import io.quorate.state.EtcdIdentities;
import io.quorate.state.FormatLevel;
import io.quorate.state.Outcome;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.codec.EntryCodec;
import io.quorate.state.tree.Identity;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The entry point for the reads and writes of every protocol. Has a write's values validated by the
 * {@link ValidationGate}, checks it with {@link RequestAdmission} and passes it to the {@link
 * Batcher}; provides the state for a read at the requested {@link Consistency}.
 *
 * <p>Thread-safe and non-blocking. Futures usually complete on the applier thread, so their
 * callbacks must not block.
 */
public final class Coordinator {
  private final Environment environment;
  private final Executor retryExecutor;
  private final Replicator replicator;
  private final PublishedState published;
  private final Batcher batcher;
  private final Clock clock;
  private final Duration requestTimeout;
  private final ServerMetrics metrics;
  private final HeapBudget heapBudget;
  private final OverloadState overload;
  private final ClusterOverload clusterOverload;
  private final DeadlineQueue deadlines = new DeadlineQueue();
  private final ActivityTracker activity = new ActivityTracker();
  private final StalenessTracker stalenessTracker = new StalenessTracker();
  private final MigrationGate migrationGate = new MigrationGate(this::state);
  private final ValueValidator validator;
  private final StallDetector stallDetector;
  private final RequestAdmission admission;
  private final ValidationGate validationGate;
  private final MinimumLevelGate levelGate;
  private final AtomicBoolean refreshInFlight = new AtomicBoolean();
  private volatile AuditLog auditLog = AuditLog.OFF;
  private volatile Runnable submitListener = () -> {};

  private volatile boolean hasAppliedReadIndex;
  private volatile @Nullable LoadProgress loadProgress;

  Coordinator(
      Environment environment,
      Replicator replicator,
      PublishedState published,
      Batcher batcher,
      Clock clock,
      Duration requestTimeout,
      ServerMetrics metrics,
      HeapBudget heapBudget) {
    this.environment = environment;
    this.retryExecutor = environment.delayedExecutor(20, TimeUnit.MILLISECONDS);
    this.validator = new ValueValidator(environment);
    this.replicator = replicator;
    this.published = published;
    this.batcher = batcher;
    this.clock = clock;
    this.requestTimeout = requestTimeout;
    this.metrics = metrics;
    this.heapBudget = heapBudget;
    this.overload = new OverloadState(clock::monotonicMs);
    this.stallDetector = new StallDetector(replicator::probe);
    this.clusterOverload =
        new ClusterOverload(batcher.member(), this::overloadReport, clock::monotonicMs);
    this.admission = new RequestAdmission(replicator, stallDetector, heapBudget);
    this.validationGate =
        new ValidationGate(this::state, this::admitAndSubmit, validator, clock, requestTimeout);
    this.levelGate = new MinimumLevelGate(clock, this::hasMinimumLevel, this::belowMinimumLevel);
  }

  /** Submits a command with {@link SubmitOptions#DEFAULT}. */
  public CompletableFuture<WriteResult> submit(Submission submission) {
    return submit(submission, SubmitOptions.DEFAULT);
  }

  /**
   * Replicates a command and returns its result once this member has applied it.
   *
   * @return a future that fails with {@link NotAppliedException} if the command definitely had no
   *     effect, or with {@link IndeterminateException} if its outcome is unknown at the timeout
   */
  public CompletableFuture<WriteResult> submit(Submission submission, SubmitOptions options) {
    CompletableFuture<WriteResult> future = submitAtMinimumLevel(submission, options);
    if (isClosed()) {
      future = future.thenApply(result -> RedundantCreates.report(submission, result));
    }
    AuditLog audit = auditLog;
    if (!audit.isOff()) {
      future.whenComplete(
          (result, failure) -> {
            if (result == null) {
              boolean notApplied =
                  failure != null && Failures.causeOf(failure) instanceof NotAppliedException;
              audit.logFailure(options.protocol(), submission, notApplied);
            } else if (!result.duplicate()) {
              if (result.before() instanceof State before && !result.outcome().isRejection()) {
                audit.logChange(
                    options.protocol(), submission, result.outcome(), before, result.state());
              } else {
                audit.logOutcome(options.protocol(), submission, result.outcome(), result.zxid());
              }
            }
          });
    }
    return future;
  }

  /**
   * Sets a listener that runs on the submitting thread after each write is passed to the batcher.
   */
  void setSubmitListener(Runnable listener) {
    submitListener = listener;
  }

  /** Sets the audit log that records submitted commands. */
  public void setAuditLog(AuditLog auditLog) {
    this.auditLog = auditLog;
  }

  private CompletableFuture<WriteResult> submitAtMinimumLevel(
      Submission submission, SubmitOptions options) {
    if (published.isReleased()) {
      return CompletableFuture.failedFuture(loadingSnapshot());
    }
    if (!levelGate.isOpen() && submission.command().requiredLevel() >= FormatLevel.MIN_SERVING) {
      return levelGate.hold(
          timeoutOf(options), rest -> submitTraced(submission, options.withTimeout(rest)));
    }
    return submitTraced(submission, options);
  }

  private CompletableFuture<WriteResult> submitTraced(
      Submission submission, SubmitOptions options) {
    Tracer tracer = Tracers.current();
    WriteTrace trace =
        options.protocol() == AuditLog.Protocol.ZOOKEEPER
            ? tracer.startRootWrite(submission.command())
            : tracer.startWrite(submission.command());
    if (trace == WriteTrace.NONE) {
      return validationGate.submit(submission, options, sessionOf(submission, options));
    }
    CompletableFuture<WriteResult> future =
        validationGate.submit(submission, options.withTrace(trace), sessionOf(submission, options));
    future.whenComplete(
        (result, failure) -> trace.end(result == null ? null : result.outcome(), failure));
    return future;
  }

  private CompletableFuture<WriteResult> admitAndSubmit(
      Submission submission, SubmitOptions options) {
    Duration timeout = timeoutOf(options);
    NotAppliedException rejection = admission.checkCommand(submission.command(), state());
    if (rejection != null) {
      return CompletableFuture.failedFuture(rejection);
    }
    State current = state();
    if (ClosedAccess.needsLocalCheck(current) && ClosedAccess.check(current, submission) != null) {
      return confirmDenial(submission, current, timeout);
    }
    CompletableFuture<WriteResult> intercepted = migrationGate.intercept(submission, timeout);
    if (intercepted != null) {
      return intercepted;
    }
    byte[] encoded = EntryCodec.encodeSubmission(submission);

    State admittedIn = state();
    rejection = admission.checkCapacity(submission, encoded.length, admittedIn);
    if (rejection != null) {
      return CompletableFuture.failedFuture(rejection);
    }
    long start = environment.nanoTime();
    CompletableFuture<WriteResult> future =
        batcher.submit(
            encoded,
            sessionOf(submission, options),
            options,
            clock.monotonicMs() + timeout.toMillis());
    if (submission.command().mayGrow()) {
      heapBudget.reserveUntil(future, submission.command(), encoded.length, admittedIn);
    }
    submitListener.run();
    metrics.onWriteSubmitted();
    future.whenComplete(
        (r, failure) -> {
          long nanos = environment.nanoTime() - start;
          metrics.onWriteCompleted(submission.command(), nanos);
          if (failure != null) {
            metrics.onWriteFailed();
          }
          activity.recordRequest(submission.command(), shownIdentities(submission, options), nanos);
        });
    return future;
  }

  private Duration timeoutOf(SubmitOptions options) {
    Duration customTimeout = options.timeout();
    return customTimeout == null ? requestTimeout : customTimeout;
  }

  /** An HTTP client is listed under its certificate's subject, even if that names an etcd user. */
  private static List<Identity> shownIdentities(Submission submission, SubmitOptions options) {
    List<Identity> identities = submission.author().identities();
    return options.protocol() == AuditLog.Protocol.HTTP
        ? EtcdIdentities.withoutCertificateUser(identities)
        : identities;
  }

  /**
   * This member may not have applied a grant yet. The result carries {@code deniedIn}, which
   * contains no later write of the session.
   */
  private CompletableFuture<WriteResult> confirmDenial(
      Submission submission, State deniedIn, Duration timeout) {
    return read(Consistency.LINEARIZABLE, timeout)
        .thenApply(
            latest -> {
              Outcome denial = ClosedAccess.check(latest, submission);
              if (denial == null) {
                throw new NotAppliedException(
                    Reason.NO_QUORUM,
                    "the permissions have just changed; nothing was applied, retry");
              }
              return new WriteResult(new ApplyResult(denial, deniedIn.zxid()), deniedIn, false);
            });
  }

  /** Returns the session within which the command must stay in order, or 0 if there is none. */
  private static long sessionOf(Submission submission, SubmitOptions options) {
    if (options.client() != 0) {
      return options.client();
    }
    return switch (submission.command()) {
      case Command.AttachSession attach -> attach.id();
      case Command.CloseSession close -> close.id();
      default -> submission.author().sessionId();
    };
  }

  /** Returns the tracker of this member's busiest paths and clients. */
  public ActivityTracker activity() {
    return activity;
  }

  /** Returns the validator, for validation without a write. */
  public ValueValidator validator() {
    return validator;
  }

  /** Returns the ID of this cluster; empty until this member has joined it. */
  public String clusterId() {
    return replicator.membership().clusterId();
  }

  public Environment environment() {
    return environment;
  }

  public MigrationGate migrationGate() {
    return migrationGate;
  }

  public StallDetector stallDetector() {
    return stallDetector;
  }

  public OverloadState overload() {
    return overload;
  }

  public ClusterOverload clusterOverload() {
    return clusterOverload;
  }

  private OverloadReport overloadReport() {
    return overload.report(stallDetector.canServe() && divergence().isEmpty());
  }

  /** Whether this member rejects writes that add data, for lack of disk space. */
  public boolean lacksDiskSpace() {
    return admission.lacksDiskSpace(replicator.headroom());
  }

  /** Sets whether too few members have enough free disk space to form a quorum. */
  void setQuorumLowOnDisk(boolean lowOnDisk) {
    admission.setQuorumLowOnDisk(lowOnDisk);
  }

  /** Calls {@link #read(Consistency, Duration)} with the configured request timeout. */
  public CompletableFuture<State> read(Consistency consistency) {
    return read(consistency, requestTimeout);
  }

  /**
   * Returns a state that satisfies {@code consistency}, to serve a read from.
   *
   * @return a future that fails with {@link NotAppliedException} if no such state is available
   *     within {@code timeout}
   */
  public CompletableFuture<State> read(Consistency consistency, Duration timeout) {
    NotAppliedException rejection = admission.checkServing();
    if (rejection != null) {
      return CompletableFuture.failedFuture(rejection);
    }
    if (published.isReleased()) {
      return CompletableFuture.failedFuture(loadingSnapshot());
    }
    return levelGate.isOpen()
        ? readAtMinimumLevel(consistency, timeout)
        : levelGate.hold(timeout, rest -> readAtMinimumLevel(consistency, rest));
  }

  private CompletableFuture<State> readAtMinimumLevel(Consistency consistency, Duration timeout) {
    long deadlineMs = clock.monotonicMs() + timeout.toMillis();
    if (!hasAppliedReadIndex && !(consistency instanceof Consistency.Linearizable)) {
      return read(Consistency.LINEARIZABLE, timeout)
          .exceptionallyCompose(failure -> CompletableFuture.failedFuture(notCaughtUp()))
          .thenCompose(confirmed -> read(consistency, timeout));
    }
    return switch (consistency) {
      case Consistency.Local local -> CompletableFuture.completedFuture(state());
      case Consistency.Session session -> {
        CompletableFuture<State> ready = published.whenZxid(session.minZxid());
        if (!ready.isDone()) {
          deadlines.add(ready, deadlineMs, () -> zxidNotReached(session.minZxid()));
        }
        yield ready;
      }
      case Consistency.Linearizable linearizable -> {
        var ready = new CompletableFuture<State>();
        awaitReadIndex(ready, deadlineMs);
        yield withDeadline(ready, deadlineMs);
      }
    };
  }

  /**
   * Returns a state that contains every write acknowledged before this call, including those
   * acknowledged by the upstream ensemble during a migration.
   */
  public CompletableFuture<State> sync() {
    CompletableFuture<Void> synced = migrationGate.syncWithUpstream(requestTimeout);
    return synced == null ? read(Consistency.LINEARIZABLE) : synced.thenApply(done -> state());
  }

  private void awaitReadIndex(CompletableFuture<State> ready, long deadlineMs) {
    replicator
        .readIndex()
        .whenComplete(
            (index, failure) -> {
              if (failure == null) {
                CompletableFuture<State> applied = published.whenApplied(index);
                applied.thenAccept(
                    state -> {
                      onReadIndexApplied();
                      ready.complete(state);
                    });
              } else if (isNoQuorum(failure)
                  && !ready.isDone()
                  && clock.monotonicMs() < deadlineMs) {
                retryExecutor.execute(() -> awaitReadIndex(ready, deadlineMs));
              } else {
                ready.completeExceptionally(noQuorum());
              }
            });
  }

  private void onReadIndexApplied() {
    if (!hasAppliedReadIndex) {
      hasAppliedReadIndex = true;
    }
  }

  /** Whether this member has applied a read index since startup, at any format level. */
  boolean hasAppliedReadIndex() {
    return hasAppliedReadIndex;
  }

  /**
   * Returns whether this member has applied a read index since startup, and has the minimum format
   * level. Until then it serves no reads, because its state, permissions included, may be older
   * than one it has already acknowledged.
   */
  public boolean isCaughtUp() {
    return hasAppliedReadIndex && hasMinimumLevel();
  }

  /** Whether the local state has reached {@link FormatLevel#MIN_SERVING}. Never blocks. */
  boolean hasMinimumLevel() {
    return published.level() >= FormatLevel.MIN_SERVING;
  }

  /** Returns the cause and the remedy if the cluster, and not only this member, is below it. */
  public Optional<String> formatLevelProblem() {
    if (!hasAppliedReadIndex || hasMinimumLevel()) {
      return Optional.empty();
    }
    return Optional.of(
        ("the cluster is at format level %d, and this version serves from level %d. The leader"
                + " raises the level once no older member runs: stop all members, and start this"
                + " version on all of them. That is irreversible; see docs/operating/upgrading.md")
            .formatted(published.level(), FormatLevel.MIN_SERVING));
  }

  private NotAppliedException belowMinimumLevel() {
    return formatLevelProblem()
        .map(problem -> new NotAppliedException(Reason.NO_QUORUM, problem))
        .orElseGet(Coordinator::notCaughtUp);
  }

  /**
   * Requests a read index and records when it is applied, which bounds the staleness of the local
   * state.
   */
  void refreshStaleness() {
    if (!refreshInFlight.compareAndSet(false, true)) {
      return;
    }
    long requestedAtMs = clock.monotonicMs();
    replicator
        .readIndex()
        .thenCompose(published::whenApplied)
        .whenComplete(
            (state, failure) -> {
              refreshInFlight.set(false);
              if (state != null) {
                onReadIndexApplied();
                stalenessTracker.addSample(state.zxid(), requestedAtMs);
              }
            });
  }

  /**
   * Returns an upper bound on the staleness of the local state at {@code zxid}, in milliseconds.
   * Empty if unknown, for example just after startup or for an old state.
   */
  public OptionalLong stalenessMs(long zxid) {
    return stalenessTracker.stalenessMs(zxid, clock.monotonicMs());
  }

  private static boolean isNoQuorum(Throwable failure) {
    Throwable cause = Failures.causeOf(failure);
    return cause instanceof NoQuorumException;
  }

  private CompletableFuture<State> withDeadline(CompletableFuture<State> ready, long deadlineMs) {
    if (!ready.isDone()) {
      deadlines.add(ready, deadlineMs, Coordinator::noQuorum);
    }
    return ready;
  }

  /** Fails the reads that have timed out. Called on every {@link Ticker} tick. */
  void tick() {
    levelGate.tick();
    deadlines.tick(clock.monotonicMs());
  }

  /** Fails all pending reads. Called at shutdown, after the last entry is applied. */
  void stop() {
    levelGate.stop();
    deadlines.tick(Long.MAX_VALUE);
    validator.close();
  }

  private static NotAppliedException zxidNotReached(long zxid) {
    return new NotAppliedException(
        Reason.NO_QUORUM,
        "this member did not reach zxid 0x"
            + Long.toHexString(zxid)
            + " in time: it is lagging, or the zxid is from another cluster");
  }

  private static NotAppliedException notCaughtUp() {
    return new NotAppliedException(
        Reason.NO_QUORUM,
        "this member has not caught up with a leader since startup, so it rejects all requests,"
            + " including local reads; use another member. If this one was removed from the"
            + " cluster, stop it; otherwise see its log for the voters that it cannot reach");
  }

  private static NotAppliedException loadingSnapshot() {
    return new NotAppliedException(
        Reason.NO_QUORUM, "this member is loading a snapshot; retry, or use another member");
  }

  private static NotAppliedException noQuorum() {
    return new NotAppliedException(
        Reason.NO_QUORUM, "no quorum confirmed the read index in time; nothing was applied");
  }

  /**
   * Marks this member's state as diverged from the cluster's. All later reads and writes are
   * rejected.
   */
  void markDiverged(String detail) {
    admission.markDiverged(detail);
  }

  /**
   * Returns a description of how this member's state has diverged, or empty if no divergence is
   * known.
   */
  public Optional<String> divergence() {
    return admission.divergence();
  }

  /** Whether peers must neither count this member as healthy nor transfer leadership to it. */
  public boolean isStalledOrDiverged() {
    return stallDetector().isStalled() || divergence().isPresent();
  }

  /**
   * Returns a future that completes when the state reaches {@code zxid}. It has no timeout; cancel
   * it to stop waiting.
   */
  public CompletableFuture<State> whenZxid(long zxid) {
    return published.whenZxid(zxid);
  }

  /** Present until this member has loaded its checkpoint; {@link #state} blocks meanwhile. */
  public Optional<LoadProgress> loadProgress() {
    return Optional.ofNullable(loadProgress);
  }

  void setLoadProgress(@Nullable LoadProgress progress) {
    loadProgress = progress;
  }

  /**
   * Returns the latest published state. Costs one volatile read, but blocks while a snapshot
   * replaces a large state; see {@code StateHolder}.
   */
  public State state() {
    return published.state();
  }

  /** Whether {@link #state} would block until a snapshot is loaded. */
  public boolean isLoadingSnapshot() {
    return published.isReleased();
  }

  /** Whether this member enforces {@code quorate.closed}. Unlike {@link #state}, never blocks. */
  public boolean isClosed() {
    return published.isClosed();
  }

  /**
   * Returns a zxid after which no policy or rule has changed, in any state that was read before
   * this call. The history does not record such changes, so this member starts from its checkpoint.
   */
  public long accessChangeZxid() {
    return published.accessChangeZxid();
  }

  /** Returns the index of the last log entry applied to {@link #state()}. */
  public long appliedIndex() {
    return published.index();
  }

  /** Returns the replicator, for reports on membership and leadership. */
  public Replicator replicator() {
    return replicator;
  }

  /** Returns the default request timeout. */
  public Duration requestTimeout() {
    return requestTimeout;
  }

  /** Returns the number of writes queued on this member. */
  public int queuedWriteCount() {
    return batcher.queuedCount();
  }
}
