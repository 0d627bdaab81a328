package io.quorate.app.warmup;

import io.quorate.config.MemberConfiguration;
import io.quorate.protocol.http.connection.Https;
import io.quorate.protocol.http.znode.WarmUpFilter;
import io.quorate.server.Clock;
import io.quorate.server.Coordinator;
import io.quorate.state.State;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.OptionalInt;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.core.env.Environment;
import org.springframework.stereotype.Component;

/**
 * Has the JIT compiler compile the HTTP or gRPC request path before the member reports ready.
 * Replication does the same for the log and the state machine.
 *
 * <p>The warm-up lasts only while this member applies writes, so an idle cluster skips it. Replayed
 * writes count too. Thread-safe.
 */
@Component
public final class WarmUp {
  static final long MIN_WRITES_PER_SECOND = 100;
  static final long SAMPLE_INTERVAL_MS = 1_000;
  private static final Logger LOG = LoggerFactory.getLogger(WarmUp.class);

  private final MemberConfiguration configuration;
  private final Environment environment;
  private final Coordinator coordinator;
  private final WarmUpFilter filter;
  private final Https https;
  private final EtcdPort etcdPort;
  private final Clock clock;
  private final boolean startedWhileLoading;
  private volatile long endMs;
  private volatile long sampleZxid;
  private volatile long sampleRevision;
  private long sampleMs;
  private boolean areMostWritesToKeys;

  /** This member's etcd port. */
  public interface EtcdPort {
    /** Empty until the etcd server runs. */
    OptionalInt servedPort();
  }

  WarmUp(
      MemberConfiguration configuration,
      Environment environment,
      Coordinator coordinator,
      WarmUpFilter filter,
      Https https,
      EtcdPort etcdPort,
      Clock clock) {
    this.configuration = configuration;
    this.environment = environment;
    this.coordinator = coordinator;
    this.filter = filter;
    this.https = https;
    this.etcdPort = etcdPort;
    this.clock = clock;
    startedWhileLoading = coordinator.loadProgress().isPresent();
    boolean enabled =
        configuration.http().warmUp().isPositive() && configuration.cluster().all().size() > 1;
    endMs = enabled ? Long.MAX_VALUE : Long.MIN_VALUE;
    sampleMs = clock.monotonicMs();
    // state() would hold up the web server's start while a snapshot loads.
    coordinator.whenZxid(0).thenAccept(this::recordSample);
  }

  /** Also true until {@link #start} has decided, so that readiness does not flap. */
  public boolean isRunning() {
    return clock.monotonicMs() < endMs;
  }

  /** Spring reports readiness only after this event. */
  @EventListener(ApplicationReadyEvent.class)
  void start() {
    long durationMs = configuration.http().warmUp().toMillis();
    // Right after a checkpoint has loaded, no write has been applied yet.
    if (isRunning() && (sampleLoad() || startedWhileLoading)) {
      endMs = clock.monotonicMs() + durationMs;
      LOG.info(
          "Warming up before reporting ready, while the cluster is under load: maxMs={}",
          durationMs);
      Thread.ofPlatform().name("quorate-warm-up").daemon().start(this::run);
    } else {
      stop();
    }
  }

  @EventListener(ContextClosedEvent.class)
  void stop() {
    endMs = Long.MIN_VALUE;
  }

  private void run() {
    String contextPath =
        environment.getProperty("server.servlet.context-path", "").replaceFirst("/$", "");
    try (var http = new HttpWarmUpClient(contextPath + filter.resource() + "/a/b");
        var grpc = new GrpcWarmUpClient()) {
      http.connect(httpAddress(), https.credentials());
      OptionalInt grpcPort = etcdPort.servedPort();
      if (grpcPort.isPresent()) {
        grpc.connect(
            localAddress(configuration.listen(), grpcPort.getAsInt()), https.credentials());
      }
      long requests = 0;
      do {
        requests += (areMostWritesToKeys && grpcPort.isPresent() ? grpc : http).sendRequests();
      } while (isRunning()
          && (clock.monotonicMs() - sampleMs < SAMPLE_INTERVAL_MS || sampleLoad()));
      LOG.info("Warm-up finished: requests={}", requests);
    } catch (IOException e) {
      if (isRunning()) {
        LOG.info("Warm-up ended early; the first requests will be slower: error={}", e.toString());
      }
    } finally {
      stop();
    }
  }

  /** Returns whether the cluster has been under load since the previous sample. */
  private boolean sampleLoad() {
    State state = coordinator.state();
    long keyWrites = state.keys().revision() - sampleRevision;
    long writes = state.zxid() - sampleZxid;
    areMostWritesToKeys = keyWrites > writes / 2;
    long elapsedMs = clock.monotonicMs() - sampleMs;
    recordSample(state);
    sampleMs += elapsedMs;
    return writes > 0 && writes >= MIN_WRITES_PER_SECOND * elapsedMs / 1_000;
  }

  private void recordSample(State state) {
    sampleZxid = state.zxid();
    sampleRevision = state.keys().revision();
  }

  private InetSocketAddress httpAddress() throws IOException {
    String configured = environment.getProperty("server.address", "");
    InetAddress address =
        configured.isEmpty() ? configuration.listen() : InetAddress.getByName(configured);
    return localAddress(
        address, environment.getRequiredProperty("local.server.port", Integer.class));
  }

  private static InetSocketAddress localAddress(InetAddress bound, int port) {
    return new InetSocketAddress(
        bound.isAnyLocalAddress() ? InetAddress.getLoopbackAddress() : bound, port);
  }
}
