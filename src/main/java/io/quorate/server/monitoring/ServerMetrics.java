package io.quorate.server.monitoring;

import io.quorate.state.Command;
import io.quorate.state.Outcome;
import io.quorate.state.State;

/** Callbacks for server metrics. They run on the hot path, so implementations must only count. */
public interface ServerMetrics {
  ServerMetrics NONE =
      new ServerMetrics() {
        @Override
        public void onCommand(Command command, Outcome outcome) {}

        @Override
        public void onWriteCompleted(Command command, long nanos) {}

        @Override
        public void onEntryApplied(State state) {}

        @Override
        public void onCheckpoint(long nanos) {}
      };

  /** Called on the apply thread after a command has been applied or rejected. */
  void onCommand(Command command, Outcome outcome);

  /** Called when this member has admitted a write, before {@link #onWriteCompleted}. */
  default void onWriteSubmitted() {}

  /**
   * Called for an admitted write that was not replicated, or whose outcome is unknown. A write that
   * the state machine rejects has not failed.
   */
  default void onWriteFailed() {}

  /** Called when a write that this member received completes, with its latency in nanoseconds. */
  void onWriteCompleted(Command command, long nanos);

  /** Called after each log entry is applied. */
  void onEntryApplied(State state);

  /** Called when a durable checkpoint has been written. */
  void onCheckpoint(long nanos);
}
