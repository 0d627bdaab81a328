package io.quorate.bench;

import static io.quorate.bench.Workload.GET;
import static io.quorate.bench.Workload.LOCK;
import static io.quorate.bench.Workload.PUT;
import static io.quorate.bench.Workload.REST_GET;
import static io.quorate.bench.Workload.REST_PUT;
import static io.quorate.bench.Workload.SET;
import static io.quorate.bench.Workload.WATCH;

import io.quorate.bench.Workload.Row;
import java.time.Duration;
import java.util.List;

/** The conditions under which the systems are compared, in the order of a run. */
enum Profile {
  /** Each new cluster runs the first of the rows that it supports. */
  COLD(0, 0, 0, REST_PUT.at(64), SET.at(64)),
  /** The watchers are last, because their memory stays resident. */
  IDLE(
      0,
      0,
      0,
      REST_PUT.at(64),
      REST_PUT.at(1),
      PUT.at(64),
      SET.at(64),
      REST_GET.at(64),
      GET.at(64),
      LOCK.at(16),
      Workload.LOCK_SESSION.at(16),
      WATCH.at(1),
      WATCH.at(1_000)),
  BUSY(2, 0, 0, REST_PUT.at(64), PUT.at(64), SET.at(64), SET.at(1)),
  CLOUD(0, 1, 3, REST_PUT.at(64), REST_PUT.at(1), PUT.at(64), SET.at(64), SET.at(1)),
  REGIONS(0, 30, 0, PUT.at(64), SET.at(64), SET.at(8)),
  /** Each round restarts the next member under load, and measures it as soon as it is ready. */
  RESTART(0, 0, 0, REST_PUT.at(64));

  final int busyProcesses;

  /** The latency added between members. Clients have none. */
  final Duration roundTrip;

  final Duration syncDelay;
  final List<Row> rows;

  Profile(int busyProcesses, int roundTripMs, int syncDelayMs, Row... rows) {
    this.busyProcesses = busyProcesses;
    this.roundTrip = Duration.ofMillis(roundTripMs);
    this.syncDelay = Duration.ofMillis(syncDelayMs);
    this.rows = List.of(rows);
  }

  String label(Row row) {
    return (this == IDLE ? "" : "`" + BenchOptions.nameOf(this) + "`: ") + row.label();
  }
}
