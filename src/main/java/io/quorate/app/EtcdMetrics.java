package io.quorate.app;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.quorate.consensus.PeerMetrics;
import io.quorate.protocol.etcd.CallMetrics;
import io.quorate.server.Coordinator;
import io.quorate.server.limit.HeapBudget.KeyUsage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * The series that etcd's alerts and dashboards query, under etcd's names, labels and histogram
 * buckets. They have their own registry, which only the etcd ports serve. It is created with the
 * etcd server, so a member without etcd clients records nothing. Thread-safe.
 */
final class EtcdMetrics implements CallMetrics, PeerMetrics {
  /** The names of gRPC's status codes as Go prints them, by code. */
  private static final List<String> STATUS_NAMES =
      List.of(
          "OK",
          "Canceled",
          "Unknown",
          "InvalidArgument",
          "DeadlineExceeded",
          "NotFound",
          "AlreadyExists",
          "PermissionDenied",
          "ResourceExhausted",
          "FailedPrecondition",
          "Aborted",
          "OutOfRange",
          "Unimplemented",
          "Internal",
          "Unavailable",
          "DataLoss",
          "Unauthenticated");

  private static final Duration[] CALL_BUCKETS =
      LongStream.of(5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 5_000, 10_000)
          .mapToObj(Duration::ofMillis)
          .toArray(Duration[]::new);

  private static final Path PROCESS_STATUS = Path.of("/proc/self/status");

  private final PrometheusMeterRegistry registry =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final Map<Integer, PeerMeters> peers = new ConcurrentHashMap<>();

  private final Timer fsync =
      Timer.builder("etcd.disk.wal.fsync.duration")
          .description("Latency of write-ahead log fsyncs")
          .serviceLevelObjectives(doublingBuckets(Duration.ofMillis(1), 14))
          .register(registry);
  private final Counter clientBytesReceived =
      counter("etcd.network.client.grpc.received.bytes", "Size of requests", Tags.empty());
  private final Counter clientBytesSent =
      counter("etcd.network.client.grpc.sent.bytes", "Size of responses", Tags.empty());

  EtcdMetrics(Coordinator coordinator, MicrometerMetrics member, Supplier<KeyUsage> keyUsage) {
    FunctionCounter.builder(
            "etcd.server.leader.changes.seen", member, MicrometerMetrics::leaderChanges)
        .description("Leaders that this member has seen since it started")
        .register(registry);
    FunctionCounter.builder("etcd.server.proposals.failed", member, MicrometerMetrics::failedWrites)
        .description("Writes that were not replicated, or whose outcome is unknown")
        .register(registry);
    FunctionCounter.builder(
            "etcd.server.proposals.committed",
            coordinator,
            c -> c.replicator().membership().commitIndex())
        .description("Raft commit index known to this member")
        .register(registry);
    FunctionCounter.builder("etcd.server.proposals.applied", coordinator, Coordinator::appliedIndex)
        .description("Raft log index that this member has applied")
        .register(registry);
    gauge("etcd.server.proposals.pending", "Writes in flight", member::pendingWrites);
    gauge(
        "etcd.mvcc.db.total.size.in.bytes",
        "Estimated heap usage of the etcd key space",
        () -> keyUsage.get().usedBytes());
    gauge(
        "etcd.mvcc.db.total.size.in.use.in.bytes",
        "Equal to the total size, because there is no fragmentation",
        () -> keyUsage.get().usedBytes());
    gauge(
        "etcd.server.quota.backend.bytes",
        "Size of the key space at which the heap budget rejects writes",
        () -> keyUsage.get().quotaBytes());
    if (Files.isReadable(PROCESS_STATUS)) {
      gauge("process.resident.memory.bytes", "Resident set size", EtcdMetrics::residentBytes);
    }
  }

  /** Returns all series in the Prometheus text format. */
  String scrape() {
    return registry.scrape();
  }

  void recordFsync(long nanos) {
    fsync.record(nanos, TimeUnit.NANOSECONDS);
  }

  @Override
  public MethodMetrics forMethod(String service, String method, MethodType type) {
    return new MethodMeters(
        Tags.of("grpc_service", service)
            .and("grpc_method", method)
            .and("grpc_type", type.name().toLowerCase(Locale.ROOT)));
  }

  @Override
  public void recordSent(int peerId, int bytes) {
    peer(peerId).sent().increment(bytes);
  }

  @Override
  public void recordSendFailure(int peerId) {
    peer(peerId).sendFailures().increment();
  }

  @Override
  public void recordReceived(int peerId, int bytes) {
    peer(peerId).received().increment(bytes);
  }

  @Override
  public void recordRoundTrip(int peerId, long nanos) {
    peer(peerId).roundTrip().record(nanos, TimeUnit.NANOSECONDS);
  }

  private record PeerMeters(
      Counter sent, Counter sendFailures, Counter received, Timer roundTrip) {}

  private PeerMeters peer(int id) {
    PeerMeters meters = peers.get(id);
    return meters != null ? meters : peers.computeIfAbsent(id, this::registerPeer);
  }

  /**
   * etcd labels peers with their IDs in hexadecimal, as {@code etcdctl member list} prints them.
   */
  private PeerMeters registerPeer(int id) {
    Tags to = Tags.of("To", Integer.toHexString(id));
    Tags from = Tags.of("From", Integer.toHexString(id));
    return new PeerMeters(
        counter("etcd.network.peer.sent.bytes", "Size of the frames sent to a member", to),
        counter("etcd.network.peer.sent.failures", "Frames that could not be sent", to),
        counter("etcd.network.peer.received.bytes", "Size of the frames from a member", from),
        Timer.builder("etcd.network.peer.round.trip.time")
            .description("Round-trip time to a member")
            .tags(to)
            .serviceLevelObjectives(doublingBuckets(Duration.ofNanos(100_000), 16))
            .register(registry));
  }

  private final class MethodMeters implements MethodMetrics {
    private final Tags tags;
    private final Counter started;
    private final Timer latency;

    /** By status code. A series exists from the first call that ends with its code. */
    private final Map<Integer, Counter> handled = new ConcurrentHashMap<>();

    MethodMeters(Tags tags) {
      this.tags = tags;
      started = counter("grpc.server.started", "Calls started", tags);
      latency =
          Timer.builder("grpc.server.handling")
              .description("Duration of calls")
              .tags(tags)
              .serviceLevelObjectives(CALL_BUCKETS)
              .register(registry);
      handled(0); // started minus handled is the number of open streams, from the first one on
    }

    private Counter handled(int statusCode) {
      Counter counter = handled.get(statusCode);
      return counter != null ? counter : handled.computeIfAbsent(statusCode, this::registerHandled);
    }

    private Counter registerHandled(int statusCode) {
      return counter(
          "grpc.server.handled",
          "Calls completed, by status",
          tags.and("grpc_code", STATUS_NAMES.get(statusCode)));
    }

    @Override
    public void recordStart() {
      started.increment();
    }

    @Override
    public void recordEnd(int statusCode, long nanos) {
      handled(statusCode).increment();
      latency.record(nanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public void recordReceived(int bytes) {
      clientBytesReceived.increment(bytes);
    }

    @Override
    public void recordSent(int bytes) {
      clientBytesSent.increment(bytes);
    }
  }

  private Counter counter(String name, String description, Tags tags) {
    return Counter.builder(name).description(description).tags(tags).register(registry);
  }

  private void gauge(String name, String description, Supplier<Number> value) {
    Gauge.builder(name, value).description(description).register(registry);
  }

  private static Duration[] doublingBuckets(Duration first, int count) {
    return IntStream.range(0, count)
        .mapToObj(exponent -> first.multipliedBy(1L << exponent))
        .toArray(Duration[]::new);
  }

  /** Reads the resident set size from Linux's procfs, which reports it in KB. */
  private static double residentBytes() {
    try {
      return Files.readAllLines(PROCESS_STATUS).stream()
          .filter(line -> line.startsWith("VmRSS:"))
          .mapToDouble(line -> 1024.0 * Long.parseLong(line.replaceAll("\\D", "")))
          .findFirst()
          .orElse(Double.NaN);
    } catch (IOException e) {
      return Double.NaN;
    }
  }
}
