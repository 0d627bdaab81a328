package io.quorate.server;

import io.quorate.server.NotAppliedException.Reason;
import io.quorate.state.EtcdMigration;
import io.quorate.state.Migration;
import io.quorate.state.State;
import io.quorate.state.Submission;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The server's only view of a migration: decides whether this cluster or its {@link Upstream}
 * orders writes and expires sessions. Thread-safe and non-blocking.
 */
public final class MigrationGate {
  /** Longer than the 2 min for which a gRPC client may back off before it reconnects. */
  private static final long WATCH_RESUME_GRACE_MS = 300_000;

  private final Supplier<State> state;
  private volatile @Nullable Upstream upstream;

  MigrationGate(Supplier<State> state) {
    this.state = state;
  }

  public void setUpstream(Upstream upstream) {
    this.upstream = upstream;
  }

  /**
   * Returns whether this cluster orders its own writes, and so expires sessions, leases and znodes.
   */
  public static boolean ordersWrites(State state) {
    return !state.migration().isReadOnly();
  }

  /** Returns whether this cluster serves etcd clients, and so expires their leases. */
  public static boolean servesKeys(State state) {
    return !state.migration().locksOutEtcdClients();
  }

  /**
   * Returns whether the history of keys is exempt from retention. A migration from etcd needs it to
   * compute etcd's hash, and right after the takeover every watch resumes from it.
   */
  public static boolean retainsKeyHistory(State state) {
    EtcdMigration etcd = state.migration().etcd();
    return etcd != null
        && (!servesKeys(state)
            || state.timeMs() - etcd.freeze().sinceMs() - state.migration().downtimeMs()
                < WATCH_RESUME_GRACE_MS);
  }

  /**
   * Returns whether sessions belong to the upstream cluster, which must receive their heartbeats.
   */
  public boolean upstreamOwnsSessions() {
    return state.get().migration().isFollowing();
  }

  /**
   * Returns whether the heartbeats that this leader accepts keep their sessions alive: either this
   * cluster expires sessions itself, or the upstream cluster that does is {@linkplain
   * Upstream#canKeepSessionsAlive kept informed}.
   */
  public boolean canKeepSessionsAlive() {
    Upstream target = upstream;
    return !upstreamOwnsSessions() || target != null && target.canKeepSessionsAlive();
  }

  /**
   * Forwards or rejects a write that this cluster may not order.
   *
   * @return null if the write goes to this cluster's log
   */
  @Nullable CompletableFuture<WriteResult> intercept(Submission submission, Duration timeout) {
    State current = state.get();
    if (current.migration().rejectsKeyWrite(submission.command())) {
      return CompletableFuture.failedFuture(
          new NotAppliedException(Reason.READ_ONLY, Migration.KEYS_READ_ONLY_DETAIL));
    }
    if (ordersWrites(current) || Migration.allowsWhileReadOnly(submission.command())) {
      return null;
    }
    Upstream target = forwardingTarget();
    CompletableFuture<WriteResult> forwarded =
        target == null ? null : target.submit(submission, timeout);
    return forwarded != null
        ? forwarded
        : CompletableFuture.failedFuture(
            new NotAppliedException(Reason.READ_ONLY, readOnlyDetail(current.migration())));
  }

  private static String readOnlyDetail(Migration migration) {
    return migration.stage() == Migration.Stage.LEAVING
        ? "this cluster is read only while it is migrated back to ZooKeeper or etcd: write there,"
            + " or cancel with DELETE /migration; nothing was applied"
        : Migration.READ_ONLY_DETAIL;
  }

  /** See {@link Upstream#sync}. Returns null if no writes are forwarded. */
  @Nullable CompletableFuture<Void> syncWithUpstream(Duration timeout) {
    Upstream target = forwardingTarget();
    return target == null ? null : target.sync(timeout);
  }

  private @Nullable Upstream forwardingTarget() {
    return state.get().migration().isServingEnsembleTree() ? upstream : null;
  }

  /** See {@link Upstream#onMigrationStep}. */
  void onMigrationStep(Migration.Step step, WriteResult result) {
    Upstream target = upstream;
    if (target != null) {
      target.onMigrationStep(step, result);
    }
  }

  /** See {@link Upstream#onStateReplaced}. */
  void onStateReplaced() {
    Upstream target = upstream;
    if (target != null) {
      target.onStateReplaced();
    }
  }
}
