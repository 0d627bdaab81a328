package io.quorate.bench;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.quorate.bench.BenchOptions.Candidate;
import io.quorate.bench.Report.ColdStart;
import io.quorate.bench.Report.Sample;
import io.quorate.bench.Workload.Protocol;
import io.quorate.bench.Workload.Row;
import io.quorate.bench.ZooKeeperLoadDriver.Operation;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/** A candidate's running cluster, with the load of the current row. Not thread-safe. */
final class ClusterDriver {
  static final byte[] VALUE = "x".repeat(100).getBytes(US_ASCII);

  private static final int REST_KEYS = 100;
  private static final int CLIENTS_DURING_RESTART = 4;

  final Candidate candidate;
  final BenchCluster cluster;
  final SlowDisk disk;

  private final BenchOptions options;
  private @Nullable ZooKeeperLoadDriver sessions;
  private @Nullable RestRequests rest;
  private @Nullable LoadGenerator load;
  private int loads;
  private int restarts;
  private long failures;

  ClusterDriver(Candidate candidate, BenchOptions options) throws Exception {
    this.candidate = candidate;
    this.options = options;
    var disk = new SlowDisk(options.home);
    this.disk = disk;
    boolean isFast = options.profiles.stream().allMatch(profile -> profile.syncDelay.isZero());
    cluster =
        BenchCluster.start(
            candidate,
            options,
            member -> isFast ? List.of() : disk.commandPrefix(candidate.system(), member));
  }

  String label() {
    return candidate.label();
  }

  /** Names the processes, for attaching a profiler. */
  String describe() throws Exception {
    return "%s is ready after %.1f s; PIDs, from the REST follower to the leader: %s"
        .formatted(
            label(),
            cluster.readySeconds(),
            cluster.leaderLast(cluster.processes()).stream().map(ServerProcess::pid).toList());
  }

  boolean isNew() {
    return loads == 0;
  }

  void openLoad(Row row) throws Exception {
    int clients = row.clients();
    String key = "bench/load" + loads++;
    Protocol protocol = row.workload().protocolOn(candidate.system());
    if (protocol == Protocol.GRPC) {
      cluster.grantEtcdRole();
    }
    Transport transport = cluster.client();
    List<Integer> ports =
        cluster.leaderLast(
            switch (protocol) {
              case HTTP -> cluster.httpPorts();
              case GRPC -> cluster.grpcPorts();
              case ZOOKEEPER -> cluster.zooKeeperPorts();
            });
    load =
        switch (row.workload()) {
          case REST_PUT ->
              new HttpLoadGenerator(transport, ports.subList(0, 1), clients, rest().puts());
          case REST_GET ->
              new HttpLoadGenerator(transport, ports.subList(0, 1), clients, rest().gets());
          case PUT -> GrpcLoad.puts(transport, ports, clients);
          case RANGE -> GrpcLoad.ranges(transport, ports, clients);
          case SET -> sessions().generator(Operation.SET, clients, VALUE);
          case SET_1K -> sessions().generator(Operation.SET, clients, 1024);
          case CREATE -> sessions().generator(Operation.CREATE, clients, VALUE);
          case GET -> sessions().generator(Operation.GET, clients, VALUE);
          case SYNC_GET -> sessions().generator(Operation.SYNC_GET, clients, VALUE);
          case EXISTS -> sessions().generator(Operation.EXISTS, clients, VALUE);
          case MIX -> sessions().generator(Operation.MIX, clients, VALUE);
          case WATCH, WATCH_ZK, WATCH_GRPC -> {
            if (protocol == Protocol.HTTP) {
              RestRequests.put(cluster, ports.getFirst(), key, VALUE);
            } else if (protocol == Protocol.ZOOKEEPER) {
              sessions().create("/" + key);
            }
            yield new WatchLoad(
                clients,
                i -> WatchClient.open(protocol, transport, ports.get(i % ports.size()), "/" + key));
          }
          case LOCK, LOCK_SESSION, LOCK_CURATOR ->
              new LockLoad(
                  clients,
                  i -> {
                    int port = ports.get(i % ports.size());
                    return switch (protocol) {
                      case HTTP ->
                          new LockClient.Http(
                              transport, port, "/" + key, row.workload() == Workload.LOCK_SESSION);
                      case GRPC -> new LockClient.Etcd(transport, port, "/" + key);
                      case ZOOKEEPER -> new LockClient.Curator(transport, port, "/" + key);
                    };
                  });
          case LEADER_KILL -> throw new IllegalArgumentException("leader-kill has its own writers");
        };
  }

  LoadGenerator load() {
    return Objects.requireNonNull(load);
  }

  Sample measure(Duration leadIn, Duration time) throws Exception {
    return measure(load(), leadIn, time);
  }

  /**
   * Also queries the leader, as each round does. Otherwise that new TLS connection would take paths
   * that C2 has left out, and the members would recompile their network code in the first rounds.
   */
  Sample measureWarmUpWindow() throws Exception {
    cluster.leader();
    return measure(Duration.ZERO, WarmUp.WINDOW);
  }

  private Sample measure(LoadGenerator generator, Duration leadIn, Duration time) throws Exception {
    generator.connect();
    double compilerBefore = cluster.compilerSeconds();
    var window = MeasurementWindow.after(leadIn, time);
    generator.start(window);
    MeasurementWindow.sleepUntil(window.startNanos());
    var before = cluster.usage();
    MeasurementWindow.sleepUntil(window.endNanos());
    var after = cluster.usage();
    var summary = finish(generator);
    return new Sample(
        summary.throughput(),
        summary.p50Ms(),
        summary.p99Ms(),
        (after.cpuSeconds() - before.cpuSeconds()) * 1e6 / time.toSeconds() / summary.throughput(),
        Math.max(before.rssMb(), after.rssMb()),
        // The sum falls when a compiler thread exits, which is no sign of a quiet window.
        Math.abs(cluster.compilerSeconds() - compilerBefore) / time.toSeconds());
  }

  ColdStart measureCold(Row row) throws Exception {
    try {
      openLoad(row);
      load().connect();
      double loadSeconds = cluster.secondsSinceLaunch();
      load()
          .start(
              MeasurementWindow.after(
                  Duration.ZERO, options.coldWindow.multipliedBy(options.coldWindows)));
      return new ColdStart(
          label(),
          row,
          cluster.readySeconds(),
          loadSeconds,
          options.coldWindow,
          finish(load()),
          cluster.usage().rssMb());
    } finally {
      closeLoad();
    }
  }

  /** Restarts the next member while clients write through the others, then writes through it. */
  Sample restartNextMember(int clients) throws Exception {
    int index = restarts++ % options.members;
    List<ByteBuffer> puts = rest().puts();
    var otherPorts = new ArrayList<>(cluster.httpPorts());
    int port = otherPorts.remove(index);
    try (var executor = Executors.newSingleThreadExecutor()) {
      Future<?> restart =
          executor.submit(
              () -> {
                cluster.restartGracefully(index);
                return index;
              });
      var background =
          new HttpLoadGenerator(cluster.client(), otherPorts, CLIENTS_DURING_RESTART, puts);
      while (!restart.isDone()) {
        background.connect();
        background.start(MeasurementWindow.after(Duration.ZERO, Duration.ofMillis(200)));
        finish(background);
      }
      background.close();
      restart.get();
    }
    var writers = new HttpLoadGenerator(cluster.client(), List.of(port), clients, puts);
    try {
      return measure(writers, Duration.ZERO, options.roundTime);
    } finally {
      writers.close();
    }
  }

  private LatencyRecorder.Summary finish(LoadGenerator generator) throws Exception {
    var summary = generator.finish();
    if (summary.failures() > 0) {
      failures += summary.failures();
    }
    return summary;
  }

  /** Throws if requests have failed since the last call. The rates count only successes. */
  void verifyNoFailures() throws IOException {
    long count = failures;
    failures = 0;
    if (count > 0) {
      throw new IOException(count + " requests got an error");
    }
  }

  private RestRequests rest() throws IOException, InterruptedException {
    if (rest == null) {
      rest = RestRequests.prepare(cluster, REST_KEYS, VALUE);
    }
    return rest;
  }

  private ZooKeeperLoadDriver sessions() throws Exception {
    if (sessions == null) {
      sessions =
          new ZooKeeperLoadDriver(
              cluster.client(), cluster.leaderLast(cluster.zooKeeperPorts()), options.sessions);
    }
    return sessions;
  }

  void closeLoad() throws Exception {
    LoadGenerator closing = load;
    load = null;
    if (closing != null) {
      closing.close();
    }
  }

  void close() throws IOException, InterruptedException {
    try (cluster) {
      if (sessions != null) {
        sessions.close();
      }
    }
  }
}
