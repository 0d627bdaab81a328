package io.quorate.server;

import io.quorate.state.State;

/**
 * Receives the log entries that this member has applied, in log order. Implementations must not
 * block.
 */
public interface AppliedEntryListener {
  AppliedEntryListener NONE =
      new AppliedEntryListener() {
        @Override
        public void onStateReplaced(State state, long index) {}

        @Override
        public void onApplied(CommittedEntry entry, State after) {}

        @Override
        public void onInternalEntry(long index) {}
      };

  /**
   * Called when the whole state is replaced, by the checkpoint at startup or by a snapshot from
   * another member. Entries up to {@code index} are not delivered.
   */
  void onStateReplaced(State state, long index);

  /**
   * Called before {@link #onStateReplaced} if the listener must drop its reference to the state.
   */
  default void onStateReleased() {}

  /** Called after an entry is applied and the resulting state is published. */
  void onApplied(CommittedEntry entry, State after);

  /** Called for an internal Raft entry, which does not change the state. */
  void onInternalEntry(long index);
}
