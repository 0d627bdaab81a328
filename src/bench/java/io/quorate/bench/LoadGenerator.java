package io.quorate.bench;

import java.io.IOException;

/**
 * A closed-loop load generator: each completed operation triggers the next, until the measurement
 * window ends.
 */
interface LoadGenerator {

  /** Opens the connections before {@link #start}, so that TLS handshakes are not measured. */
  default void connect() throws IOException {}

  /**
   * Starts the load immediately. Operations that complete before the window are warm-up and are not
   * counted.
   */
  void start(MeasurementWindow window);

  /** Waits for the operations still in flight after the window and returns the statistics. */
  LatencyRecorder.Summary finish() throws InterruptedException;
}
