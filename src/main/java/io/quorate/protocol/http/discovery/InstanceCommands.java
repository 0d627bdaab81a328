package io.quorate.protocol.http.discovery;

import io.quorate.protocol.http.connection.RequestThread;
import io.quorate.protocol.http.exchange.ConditionalHeaders;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Problems;
import io.quorate.protocol.http.handler.CommandSubmitter;
import io.quorate.protocol.http.handler.CommandSubmitter.WriteOptions;
import io.quorate.protocol.http.handler.StateReader;
import io.quorate.server.Coordinator;
import io.quorate.server.DryRun;
import io.quorate.server.IndeterminateException;
import io.quorate.server.NotAppliedException;
import io.quorate.server.WriteResult;
import io.quorate.server.discovery.DiscoveryTree;
import io.quorate.server.discovery.DrainStateMachine;
import io.quorate.server.discovery.DrainStateMachine.Recording;
import io.quorate.server.discovery.DrainStateMachine.Requester;
import io.quorate.server.discovery.InstanceSnapshot;
import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.Outcome;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.Stat;
import io.quorate.state.tree.ZPath;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.stereotype.Component;

/**
 * Submits the writes that depend on an instance's current state, or on the {@link DiscoveryTree}.
 */
@Component
final class InstanceCommands {
  private static final Logger LOG = LoggerFactory.getLogger(InstanceCommands.class);
  private static final int MAX_ATTEMPTS = 10;
  private static final Precondition NEVER =
      new Precondition.OneOf(List.of(ConditionalHeaders.ABSENT_ETAG));

  private final Coordinator coordinator;
  private final StateReader stateReader;
  private final CommandSubmitter submitter;

  InstanceCommands(Coordinator coordinator, StateReader stateReader, CommandSubmitter submitter) {
    this.coordinator = coordinator;
    this.stateReader = stateReader;
    this.submitter = submitter;
  }

  /** Runs {@code attempt} on the latest state, until it returns a result. */
  <T> T untilApplied(
      ZPath path, WriteOptions requested, BiFunction<WriteOptions, State, Optional<T>> attempt) {
    for (int i = 0; i < MAX_ATTEMPTS; i++) {
      Optional<T> result = attempt.apply(forAttempt(requested, i), stateReader.linearizableState());
      if (result.isPresent()) {
        return result.get();
      }
    }
    throw Problems.throttled("other clients keep changing " + path);
  }

  /** Each attempt has its own idempotency key, because a rejection is cached too. */
  private static WriteOptions forAttempt(WriteOptions options, int attempt) {
    Submission.IdempotencyKey key = options.idempotencyKey();
    if (key == null || attempt == 0) {
      return options;
    }
    return options.withKey(key.forStep(attempt));
  }

  static boolean isReplay(WriteOptions options, State state) {
    Submission.IdempotencyKey key = options.idempotencyKey();
    return key != null && state.idempotencyCache().find(key).isPresent();
  }

  /** Returns the cached result of a request for which {@link #isReplay} is true. */
  Optional<WriteResult> replay(WriteOptions options, ZPath path) {
    return compareAndSet(options, new Command.Delete(path, NEVER));
  }

  /** Submits a conditional command. Returns empty if a concurrent write came first. */
  Optional<WriteResult> compareAndSet(WriteOptions options, Command command) {
    try {
      return unlessConflicted(options.caller(), submitter.submit(options, command));
    } catch (Problem e) {
      if (e.code().equals("BADVERSION") || e.code().equals("NONODE")) {
        return Optional.empty();
      }
      throw e;
    }
  }

  static Optional<WriteResult> unlessConflicted(HttpCaller caller, WriteResult result) {
    if (result.outcome() instanceof Outcome.MultiRejected rejected) {
      if (rejected.rejection().code() == ErrorCode.NONODE) {
        return Optional.empty(); // an empty container was deleted
      }
      throw Problems.of(rejected.rejection(), caller, result.state().settings())
          .markCommitted(result);
    }
    return result.outcome() instanceof Outcome.MultiResult multi && !multi.succeeded()
        ? Optional.empty()
        : Optional.of(result);
  }

  /**
   * Replaces the data of an instance, and records its status in the same zxid. Maintenance
   * continues.
   *
   * @param write must be conditional on the znode in {@code state}
   */
  Optional<WriteResult> setStatus(
      WriteOptions options, State state, Command.SetData write, boolean enabled) {
    ZPath path = write.path();
    var drain = new DrainStateMachine(state, path);
    Recording recording = drain.recording();
    if (recording == Recording.NOT_APPLICABLE) {
      return compareAndSet(options, write);
    }
    authorize(options, state, write);
    Command recorded =
        drain.setStatus(Requester.ofSession(options.session()), enabled, List.of(write));
    if (recording == Recording.REQUIRED) {
      return submitAsSuper(options, recorded);
    }
    if (recording == Recording.BEST_EFFORT && isAcceptable(state, recorded)) {
      try {
        return submitAsSuper(options, recorded);
      } catch (NotAppliedException e) {
        if (e.reason() != NotAppliedException.Reason.HEAP_FULL) {
          throw e;
        }
      }
    }
    LOG.warn(
        "Storing a status only in the instance's znode, which its process may overwrite: path={},"
            + " reason={}",
        path,
        drain.whyUnrecorded());
    return compareAndSet(options, write);
  }

  /** Like {@link #setStatus}, but begins or ends maintenance, and never omits the record. */
  Optional<WriteResult> setMaintenance(
      WriteOptions options,
      State state,
      Command.SetData write,
      boolean enabled,
      InstanceSnapshot snapshot) {
    ZPath path = write.path();
    authorize(options, state, write);
    var drain = new DrainStateMachine(state, path);
    ServiceWrites.requireNoObstacle(path, drain.whyCannotSetMaintenance());
    return submitAsSuper(options, drain.setMaintenance(enabled, snapshot, List.of(write)));
  }

  private boolean isAcceptable(State state, Command command) {
    var submission = Submission.of(Author.CLUSTER, command);
    return !RequestThread.await(DryRun.predict(submission, state, coordinator.validator()))
        .outcome()
        .isRejection();
  }

  /**
   * @throws Problem if {@code command} of the caller would be rejected in {@code state}
   */
  void authorize(WriteOptions options, State state, Command command) {
    try {
      submitter.predict(options, state, command);
    } catch (Problem rejection) {
      throw rejection.markPredicted();
    }
  }

  /** Like {@link #compareAndSet}, for a command that the member has authorized itself. */
  Optional<WriteResult> submitAsSuper(WriteOptions options, Command command) {
    Submission asCaller = options.submission(command);
    var identities = new ArrayList<>(asCaller.author().identities());
    if (!identities.contains(Identity.SUPER)) {
      identities.add(Identity.SUPER);
    }
    var author = new Author(options.session(), Author.ANY_GENERATION, identities);
    WriteResult result =
        RequestThread.await(
            coordinator.submit(
                new Submission(author, asCaller.idempotencyKey(), asCaller.command())));
    if (result.outcome() instanceof Outcome.Rejected rejected) {
      throw Problems.of(rejected, options.caller(), result.state().settings())
          .markCommitted(result);
    }
    return unlessConflicted(options.caller(), result);
  }

  /** Submits a command of the cluster after a request's own write, which stands in any case. */
  void followUp(ZPath path, Command command) {
    try {
      RequestThread.await(coordinator.submit(Submission.of(Author.CLUSTER, command)));
    } catch (NotAppliedException | IndeterminateException e) {
      LOG.warn(
          "Cannot update the drain or failure report of a registered instance: path={}, reason={}",
          path,
          e.getMessage());
    }
  }

  /** Returns the stat of the first znode that was written. */
  static Stat stat(WriteResult result) {
    Outcome outcome =
        result.outcome() instanceof Outcome.MultiResult multi
            ? multi.results().getFirst()
            : result.outcome();
    return outcome instanceof Outcome.Created created
        ? created.stat()
        : ((Outcome.Updated) outcome).stat();
  }
}
