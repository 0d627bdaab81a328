package io.quorate.server;

/** The wall clock and the monotonic clock of a member. Tests supply a manual implementation. */
public interface Clock {
  /** Returns milliseconds since the epoch. May jump in either direction. */
  long wallMs();

  /** Returns milliseconds since an arbitrary origin. Never decreases. */
  long monotonicMs();

  /** Receives the leader's wall-clock time. Called on followers every 500 ms. */
  default void onLeaderTime(long leaderMs) {}

  /** Receives the newest timestamp in the log when this member becomes the leader. */
  default void onElected(long logMs) {}

  /** The system clocks. */
  Clock SYSTEM =
      new Clock() {
        @Override
        public long wallMs() {
          return System.currentTimeMillis();
        }

        @Override
        public long monotonicMs() {
          return System.nanoTime() / 1_000_000;
        }
      };
}
