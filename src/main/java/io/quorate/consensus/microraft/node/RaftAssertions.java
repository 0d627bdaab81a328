package io.quorate.consensus.microraft.node;

import io.microraft.RaftNodeStatus;
import io.microraft.exception.RaftNodeFatalException;
import io.microraft.impl.RaftNodeImpl;
import io.microraft.impl.task.RaftNodeStatusAwareTask;
import java.lang.invoke.MethodHandle;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Stops the member when an assertion inside MicroRaft fails. MicroRaft checks its invariants with
 * assertions, but catches and logs the errors and continues (workaround 12).
 *
 * <p>Confined to the Raft thread.
 */
public final class RaftAssertions {
  private static final MethodHandle DO_RUN =
      MicroRaftInternals.method(RaftNodeStatusAwareTask.class, "doRun");

  private final RaftContext context;
  private final Consumer<Throwable> onViolation;

  public RaftAssertions(RaftContext context, Consumer<Throwable> onViolation) {
    this.context = context;
    this.onViolation = onViolation;
  }

  /**
   * Runs a MicroRaft task as its own {@code run} method would, but checks any exception for a
   * failed assertion.
   */
  public void run(Runnable task) {
    RaftNodeImpl raft = context.node();
    if (raft == null || !(task instanceof RaftNodeStatusAwareTask)) {
      task.run();
      return;
    }
    RaftNodeStatus status = raft.getStatus();
    if (status == RaftNodeStatus.INITIAL || RaftNodeStatus.isTerminal(status)) {
      return;
    }
    try {
      DO_RUN.invoke(task);
    } catch (Throwable t) {
      LoggerFactory.getLogger(task.getClass()).error("{} failed", task.getClass().getName(), t);
      check(t);
    }
  }

  /**
   * Stops the member if {@code failure} was caused by a failed assertion or is fatal to MicroRaft.
   * Null means that the operation succeeded.
   */
  public void check(@Nullable Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof RaftNodeFatalException
          || (cause instanceof AssertionError && !isAfterRemoval(cause))) {
        onViolation.accept(cause);
        return;
      }
    }
  }

  /**
   * Matches the harmless assertion of a removed member that receives entries after its removal. It
   * has terminated and applies none of them.
   */
  private static boolean isAfterRemoval(Throwable error) {
    return String.valueOf(error.getMessage()).endsWith("on termination.");
  }
}
