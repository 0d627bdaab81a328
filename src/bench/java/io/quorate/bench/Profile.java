package io.quorate.bench;

import static io.quorate.bench.Profile.Operation.PUT;
import static io.quorate.bench.Profile.Operation.READ;
import static io.quorate.bench.Profile.Operation.REST_GET;
import static io.quorate.bench.Profile.Operation.REST_PUT;
import static io.quorate.bench.Profile.Operation.SET;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/** The conditions under which {@link ProfileBench} compares the systems, each with its rows. */
enum Profile {
  IDLE(
      0, 0, 0, SET.at(1), SET.at(64), PUT.at(64), REST_PUT.at(1), REST_PUT.at(64), REST_GET.at(64)),
  BUSY(2, 0, 0, SET.at(1), SET.at(64), PUT.at(64), REST_PUT.at(64)),
  CLOUD(
      0,
      1,
      3,
      SET.at(1),
      SET.at(8),
      SET.at(64),
      SET.at(256),
      READ.at(0),
      READ.at(8),
      PUT.at(64),
      REST_PUT.at(64)),
  REGIONS(0, 30, 0, SET.at(8), SET.at(64), PUT.at(64)),
  /** Each round restarts the next member under load, and measures it as soon as it is ready. */
  RESTART(0, 0, 0, REST_PUT.at(64)),
  /** Each round starts a new cluster per row, and measures successive windows. */
  COLD(0, 0, 0, SET.at(64), PUT.at(64), REST_PUT.at(64));

  /** What a row measures. */
  enum Operation {
    /** {@code setData} through the stock ZooKeeper client. */
    SET,
    /** One client's linearizable HTTP reads, beside {@code setData} requests. */
    READ,
    /** Puts from etcd's load generator. */
    PUT,
    /** Writes to a follower, through the REST API or etcd's JSON gateway. */
    REST_PUT,
    /** Linearizable reads, like {@link #REST_PUT}. */
    REST_GET;

    Row at(int inFlight) {
      return new Row(this, inFlight);
    }

    boolean isSupportedBy(SystemUnderTest system) {
      return switch (this) {
        case SET -> system.supportsZooKeeperProtocol();
        case READ -> system == SystemUnderTest.QUORATE;
        case PUT, REST_PUT, REST_GET -> system != SystemUnderTest.ZOOKEEPER;
      };
    }

    String label() {
      return switch (this) {
        case SET -> "`setData`";
        case READ -> "linearizable HTTP read";
        case PUT -> "etcd put";
        case REST_PUT -> "REST `PUT`";
        case REST_GET -> "REST `GET`";
      };
    }
  }

  /** For {@link Operation#READ}, {@code inFlight} counts the writes beside the reads. */
  record Row(Operation operation, int inFlight) {}

  private final int busyProcesses;
  private final Duration roundTrip;
  private final Duration syncDelay;
  private final List<Row> rows;

  Profile(int busyProcesses, int roundTripMs, int syncDelayMs, Row... rows) {
    this.busyProcesses = busyProcesses;
    this.roundTrip = Duration.ofMillis(roundTripMs);
    this.syncDelay = Duration.ofMillis(syncDelayMs);
    this.rows = Arrays.stream(rows).toList();
  }

  /** Returns the number of processes that spin beside the members. */
  int busyProcesses() {
    return busyProcesses;
  }

  /** Returns the latency added to a round trip between members. Clients have none. */
  Duration roundTrip() {
    return roundTrip;
  }

  Duration syncDelay() {
    return syncDelay;
  }

  List<Row> rows() {
    return rows;
  }

  String label() {
    return name().toLowerCase(Locale.ROOT);
  }
}
