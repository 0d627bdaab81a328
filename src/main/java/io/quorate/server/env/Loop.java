package io.quorate.server.env;

/** The work of a dedicated thread, in steps that the simulation can interleave on one thread. */
public interface Loop {
  /** Waits for the next unit of work and does it. Returns false once the loop has ended. */
  boolean step();

  /**
   * Returns how long {@link #step} would wait unless work arrives; {@code Long.MAX_VALUE} for no
   * limit.
   */
  long nanosUntilReady();
}
