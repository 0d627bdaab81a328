package io.quorate.bench;

/** A closed-loop load. Each window takes one call of connect, start and finish. */
interface LoadGenerator {

  /** Opens the client with the given index. */
  interface Connector<T> {
    T open(int index) throws Exception;
  }

  /** Opens the connections before {@link #start}, so that TLS handshakes are not measured. */
  default void connect() throws Exception {}

  /** Starts the load immediately. Operations that complete before the window are not counted. */
  void start(MeasurementWindow window);

  /** Waits for the window's end and for the operations in flight, and returns the statistics. */
  LatencyRecorder.Summary finish() throws Exception;

  /** Until this call, a paced load runs at full speed. */
  default void endWarmUp() {}

  /** Closes the connections that outlast a window. */
  default void close() throws Exception {}
}
