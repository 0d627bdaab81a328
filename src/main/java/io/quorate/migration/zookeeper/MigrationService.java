package io.quorate.migration.zookeeper;

import io.quorate.migration.MigrationMonitor;
import io.quorate.server.Coordinator;
import io.quorate.server.LeaderRpc;
import io.quorate.server.QuorateServer;
import io.quorate.server.WriteResult;
import io.quorate.state.Command;
import io.quorate.state.Migration;
import io.quorate.state.Migration.Step;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The operator's migration operations, available on any member. Thread-safe and non-blocking. */
public final class MigrationService {
  /** The status of a cutover while it is too early to stop the first server. */
  public static final List<String> PREPARING_CUTOVER =
      List.of("preparing the cutover: let the ensemble's servers run");

  private final Coordinator coordinator;
  private final MigrationMonitor monitor;

  /**
   * Creates the service, installs the {@link WriteForwarder} and registers the migration's leader
   * RPC handlers.
   *
   * @param memberId this member's ID
   */
  public MigrationService(QuorateServer server, EnsembleFollower follower, int memberId) {
    this.coordinator = server.coordinator();
    var forwarder = new WriteForwarder(coordinator, follower, memberId);
    follower.setForwarder(forwarder);
    coordinator.migrationGate().setUpstream(forwarder);
    server.registerRpcHandler(LeaderRpc.FORWARD_WRITE, follower::forward);
    monitor = new MigrationMonitor(server);
    monitor.register(new EnsembleProgress(follower));
  }

  private record EnsembleProgress(EnsembleFollower follower) implements MigrationMonitor.Follower {
    @Override
    public long lagTransactions() {
      return follower.report().lagTransactions();
    }

    @Override
    public List<String> problems() {
      return follower.report().problems();
    }

    @Override
    public void confirmStopped(long id) {
      follower.confirmStopped(id);
    }
  }

  /** Returns the monitor, which covers migrations from any kind of source. */
  public MigrationMonitor monitor() {
    return monitor;
  }

  public CompletableFuture<MigrationMonitor.Status> status() {
    return monitor.status();
  }

  /** See {@link MigrationMonitor#confirmStopped}. */
  public CompletableFuture<MigrationMonitor.Status> confirmStopped(List<Long> stopped) {
    return monitor.confirmStopped(stopped);
  }

  /**
   * Starts following an ensemble.
   *
   * @throws IllegalArgumentException if an address is invalid; the message is meant for the
   *     operator
   */
  public CompletableFuture<WriteResult> start(Migration.Source source) {
    try {
      if (Ensemble.fromSource(source).servers().isEmpty()) {
        throw new IllegalArgumentException("no ensemble address was specified");
      }
    } catch (IOException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
    return submit(new Step.Start(source));
  }

  /**
   * Starts the cutover.
   *
   * @param unverified whether to proceed even if the ensemble is too old to report a digest of its
   *     tree
   */
  public CompletableFuture<WriteResult> startCutover(boolean unverified) {
    return submit(new Step.BeginCutover(unverified));
  }

  /**
   * Makes the cluster read-only for a migration back to ZooKeeper, so that no write follows the
   * exported state.
   */
  public CompletableFuture<WriteResult> leave() {
    return submit(new Step.Leave());
  }

  public CompletableFuture<WriteResult> abandon() {
    return submit(new Step.Abandon());
  }

  private CompletableFuture<WriteResult> submit(Step step) {
    return coordinator.submit(Submission.of(Author.CLUSTER, new Command.Migrate(step)));
  }
}
