package io.quorate.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.bench.Report.Sample;
import io.quorate.bench.Workload.Row;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

class BenchStatisticsTest {
  private static final long MS = 1_000_000;

  @Test
  void onlyOperationsCompletedInWindowAreCounted() {
    var window = new MeasurementWindow(1_000 * MS, 2_000 * MS);
    var recorder = new LatencyRecorder(window);

    recorder.recordSuccess(900 * MS, 999 * MS);
    recorder.recordSuccess(900 * MS, 1_000 * MS);
    recorder.recordSuccess(1_990 * MS, 1_999 * MS);
    recorder.recordSuccess(1_990 * MS, 2_000 * MS);
    recorder.recordFailure(1_500 * MS);
    recorder.recordFailure(2_500 * MS);

    var summary = LatencyRecorder.summarize(List.of(recorder), window);
    assertThat(summary.throughput()).isEqualTo(2);
    assertThat(summary.failures()).isEqualTo(1);
  }

  @Test
  void ratesCountEachCompletionInItsOwnInterval() {
    var window = new MeasurementWindow(0, 6_000 * MS);
    var recorder = new LatencyRecorder(window);

    for (long endMs : List.of(1_999L, 4_000L, 5_999L)) {
      recorder.recordSuccess(0, endMs * MS);
    }

    assertThat(LatencyRecorder.summarize(List.of(recorder), window).rates(Duration.ofSeconds(2)))
        .containsExactly(0.5, 0.0, 1.0);
  }

  @Test
  void percentilesMergeAllThreads() {
    var window = new MeasurementWindow(0, 10_000 * MS);
    var recorders = new ArrayList<LatencyRecorder>();
    for (int thread = 0; thread < 2; thread++) {
      var recorder = new LatencyRecorder(window);
      for (int i = 1; i <= 500; i++) {
        recorder.recordSuccess(0, (2 * i - thread) * MS);
      }
      recorders.add(recorder);
    }

    var summary = LatencyRecorder.summarize(recorders, window);

    assertThat(summary.p50Ms()).isBetween(499.0, 501.0);
    assertThat(summary.p99Ms()).isBetween(989.0, 991.0);
  }

  @Test
  void warmUpOutlastsPlateauOfBusyCompilerAndRisingRate() {
    var warmUp = new WarmUp();

    for (int window = 0; window < 5; window++) {
      assertThat(warmUp.isOverAfter(3_000, 0.8)).isFalse();
    }
    assertThat(warmUp.isOverAfter(3_000, 0)).isFalse();
    assertThat(warmUp.isOverAfter(9_000, 0)).isFalse();
    assertThat(warmUp.isOverAfter(9_100, 0)).isTrue();
  }

  @Test
  void medianOfEvenCountAveragesMiddleValues() {
    assertThat(Report.median(5, 1, 3)).isEqualTo(3);
    assertThat(Report.median(4, 1, 2, 8)).isEqualTo(3);
  }

  @Test
  void ratioIsMedianOfPerRoundRatios() {
    var report = new Report();
    double[] quorateThroughput = {3_000, 1_000, 8_000};
    double[] zooKeeperThroughput = {1_000, 1_000, 2_000};
    for (int round = 0; round < 3; round++) {
      for (Row row : List.of(Workload.SET.at(64), Workload.WATCH.at(1))) {
        report.add(
            Profile.IDLE,
            row,
            "ZooKeeper",
            new Sample(zooKeeperThroughput[round], 1, 8, 90, 200, 0));
        report.add(
            Profile.IDLE,
            row,
            "Quorate",
            new Sample(quorateThroughput[round], 1, 4, 50, 300 + round, 0));
      }
    }

    assertThat(report.markdown())
        .contains(
            "| 3,000 / 1,000 | 4.0 / 8.0 | 50 / 90 | 302 / 200 | 3.00 (1.00 to 4.00) |",
            "| p99: 2.00 (2.00 to 2.00) |");
  }

  @Test
  void httpResponseIsCompleteOnlyAfterLastByte() throws IOException {
    assertStatusOnlyWhenComplete("HTTP/1.1 200 \r\nX: y\r\ncontent-length: 3\r\n\r\nabc", 200);
    assertStatusOnlyWhenComplete("HTTP/1.1 201 \r\nContent-Length: 0\r\nX: y\r\n\r\n", 201);
    assertStatusOnlyWhenComplete("HTTP/1.1 204 \r\n\r\n", 204);
    assertStatusOnlyWhenComplete(
        "HTTP/1.1 503 \r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n0\r\n\r\n", 503);
  }

  private static void assertStatusOnlyWhenComplete(String response, int status) throws IOException {
    byte[] bytes = Arrays.copyOf(response.getBytes(StandardCharsets.US_ASCII), 200);
    for (int count = 0; count < response.length(); count++) {
      assertThat(HttpResponseParser.status(bytes, count)).as("after %d bytes", count).isZero();
    }
    assertThat(HttpResponseParser.status(bytes, response.length())).isEqualTo(status);
  }
}
