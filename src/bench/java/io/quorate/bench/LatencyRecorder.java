package io.quorate.bench;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.HdrHistogram.Histogram;

/**
 * Records one thread's operations that complete within a measurement window: a latency histogram,
 * the failure count, and the completions per {@value #SLICE_MS} ms slice.
 *
 * <p>Not thread-safe: one thread writes it, and it is read after that thread has finished.
 */
final class LatencyRecorder {
  static final int SLICE_MS = 10;
  private static final long SLICE_NANOS = SLICE_MS * 1_000_000L;
  private static final long MAX_LATENCY_MICROS = 600_000_000L;

  private final MeasurementWindow window;
  private final Histogram latencyMicros = new Histogram(MAX_LATENCY_MICROS, 3);
  private final int[] slices;
  private long failures;

  LatencyRecorder(MeasurementWindow window) {
    this.window = window;
    this.slices = new int[Math.toIntExact((window.lengthNanos() + SLICE_NANOS - 1) / SLICE_NANOS)];
  }

  void recordSuccess(long startNanos, long endNanos) {
    if (window.contains(endNanos)) {
      latencyMicros.recordValue(Math.clamp((endNanos - startNanos) / 1_000, 1, MAX_LATENCY_MICROS));
      slices[(int) ((endNanos - window.startNanos()) / SLICE_NANOS)]++;
    }
  }

  void recordFailure(long nowNanos) {
    if (window.contains(nowNanos)) {
      failures++;
    }
  }

  static Summary summarize(Iterable<LatencyRecorder> recorders, MeasurementWindow window) {
    var latencyMicros = new Histogram(MAX_LATENCY_MICROS, 3);
    var slices = new int[new LatencyRecorder(window).slices.length];
    long failures = 0;
    for (LatencyRecorder recorder : recorders) {
      latencyMicros.add(recorder.latencyMicros);
      failures += recorder.failures;
      for (int i = 0; i < slices.length; i++) {
        slices[i] += recorder.slices[i];
      }
    }
    return new Summary(
        latencyMicros.getTotalCount() * 1e9 / window.lengthNanos(),
        latencyMicros.getValueAtPercentile(50) / 1e3,
        latencyMicros.getValueAtPercentile(99) / 1e3,
        failures,
        Arrays.stream(slices).boxed().toList());
  }

  /**
   * The merged statistics of all threads.
   *
   * @param throughput successful operations per second
   * @param p50Ms the median latency in milliseconds, the unit of all percentiles
   */
  record Summary(
      double throughput, double p50Ms, double p99Ms, long failures, List<Integer> slices) {

    /** Returns the throughput in each successive full interval of this length. */
    List<Double> rates(Duration length) {
      int count = Math.toIntExact(length.toMillis() / SLICE_MS);
      var rates = new ArrayList<Double>();
      for (int from = 0; from + count <= slices.size(); from += count) {
        long sum = slices.subList(from, from + count).stream().mapToLong(Integer::longValue).sum();
        rates.add(sum * 1e3 / length.toMillis());
      }
      return rates;
    }
  }
}
