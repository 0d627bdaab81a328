package io.quorate.migration.etcd;

import io.quorate.server.Consistency;
import io.quorate.server.Coordinator;
import io.quorate.server.Failures;
import io.quorate.server.NotAppliedException;
import io.quorate.server.SubmitOptions;
import io.quorate.server.WriteResult;
import io.quorate.state.Command;
import io.quorate.state.EtcdMigration;
import io.quorate.state.EtcdMigration.Change;
import io.quorate.state.EtcdMigration.Step;
import io.quorate.state.Migration;
import io.quorate.state.Migration.Stage;
import io.quorate.state.Outcome;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.mvcc.KeySpace;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * A leader's claim on the migration: appends its changes to the Raft log, one at a time, and
 * exposes the resulting state. The claim ends when leadership changes, an operator abandons the
 * migration, or the outcome of a change is unknown. Not thread-safe.
 */
final class MigrationLog {
  private static final SubmitOptions OPTIONS = SubmitOptions.ofTimeout(Duration.ofSeconds(30));
  private static final long CAPACITY_RETRY_MS = 250;

  /** Limits the wait for heap or disk space while etcd may be frozen. */
  private static final int MAX_CUTOVER_RETRIES = 40;

  private final Coordinator coordinator;
  private final Consumer<String> problemListener;
  private final int attempt;
  private int number;

  /** The claim has ended. The leader starts over from the replicated state. */
  static final class SupersededException extends IOException {
    private static final long serialVersionUID = 1;

    SupersededException(String message) {
      super(message);
    }
  }

  /**
   * Claims the migration.
   *
   * @param problemListener receives the reason for a delay, and an empty string when it is over
   */
  MigrationLog(Coordinator coordinator, Consumer<String> problemListener) throws IOException {
    this.coordinator = coordinator;
    this.problemListener = problemListener;
    attempt = coordinator.state().migration().attempt() + 1;
    submit(new Step.Claim(attempt));
  }

  static Submission submissionOf(Step step) {
    return Submission.of(Author.CLUSTER, new Command.Migrate(new Migration.Step.OfEtcd(step)));
  }

  /** Returns the current state, or throws if the claim has ended. */
  State state() throws SupersededException {
    State state = coordinator.state();
    if (!coordinator.replicator().leadership().localLeader()
        || state.migration().attempt() != attempt
        || !state.migration().locksOutEtcdClients()
        || number == Integer.MAX_VALUE) {
      throw new SupersededException("this member no longer leads the migration");
    }
    return state;
  }

  Stage stage() throws SupersededException {
    return state().migration().stage();
  }

  KeySpace keys() throws SupersededException {
    return state().keys();
  }

  EtcdMigration etcd() throws SupersededException {
    EtcdMigration etcd = state().migration().etcd();
    if (etcd == null) {
      throw new SupersededException("the migration has ended");
    }
    return etcd;
  }

  /** Returns whether the cluster still records an alarm, even if the claim has ended. */
  boolean recordsAlarm(long alarmId) throws IOException {
    try {
      EtcdMigration etcd = await(coordinator.read(Consistency.LINEARIZABLE)).migration().etcd();
      return etcd != null && etcd.freeze().alarmId() == alarmId;
    } catch (ExecutionException e) {
      throw new SupersededException("this cluster has no quorum");
    }
  }

  /** Returns once this member has applied the change. */
  void append(Change change) throws IOException {
    submit(new Step.Advance(attempt, number + 1, change));
    number++;
  }

  private void submit(Step step) throws IOException {
    for (int retries = 0; ; retries++) {
      try {
        WriteResult result = await(coordinator.submit(submissionOf(step), OPTIONS));
        if (retries > 0) {
          problemListener.accept("");
        }
        if (result.outcome() instanceof Outcome.Rejected rejected) {
          throw new SupersededException(rejected.detail());
        }
        return;
      } catch (ExecutionException e) {
        Throwable cause = Failures.causeOf(e);
        if (!isOutOfCapacity(cause)) {
          throw new SupersededException(
              "this cluster did not accept a write: " + cause.getMessage());
        }
        String problem = "waiting for capacity: " + cause.getMessage();
        if (stage() == Stage.TAKING_OVER && retries >= MAX_CUTOVER_RETRIES) {
          throw new IOException(problem, e);
        }
        problemListener.accept(problem + ", or compact etcd");
        sleep(CAPACITY_RETRY_MS);
      }
    }
  }

  private static boolean isOutOfCapacity(Throwable failure) {
    return failure instanceof NotAppliedException rejected
        && switch (rejected.reason()) {
          case HEAP_FULL, DISK_FULL, OVERLOADED -> true;
          default -> false;
        };
  }

  private static <T> T await(CompletableFuture<T> future)
      throws ExecutionException, InterruptedIOException {
    try {
      return future.get();
    } catch (InterruptedException e) {
      throw interrupted();
    }
  }

  static void sleep(long ms) throws InterruptedIOException {
    try {
      TimeUnit.MILLISECONDS.sleep(ms);
    } catch (InterruptedException e) {
      throw interrupted();
    }
  }

  private static InterruptedIOException interrupted() {
    Thread.currentThread().interrupt();
    return new InterruptedIOException("this member is shutting down");
  }
}
