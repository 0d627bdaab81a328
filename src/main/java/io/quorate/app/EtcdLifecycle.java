package io.quorate.app;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.quorate.app.warmup.WarmUp;
import io.quorate.backup.BackupService;
import io.quorate.config.AuthConfiguration;
import io.quorate.config.EtcdConfiguration;
import io.quorate.config.MemberConfiguration;
import io.quorate.config.SnapshotFormat;
import io.quorate.consensus.Replicator;
import io.quorate.consensus.Replicator.Leadership;
import io.quorate.migration.etcd.snapshot.EtcdExport;
import io.quorate.protocol.etcd.BoundPort;
import io.quorate.protocol.etcd.EtcdServer;
import io.quorate.protocol.etcd.cluster.BackupSource;
import io.quorate.protocol.etcd.cluster.ClusterView;
import io.quorate.protocol.etcd.rpc.EtcdException;
import io.quorate.protocol.etcd.rpc.MemberRaftStatus;
import io.quorate.security.auth.Authenticator;
import io.quorate.security.auth.BackupPermissions;
import io.quorate.security.auth.ClientName;
import io.quorate.server.QuorateServer;
import io.quorate.server.access.ExportGains;
import io.quorate.server.cluster.ClusterAdmin;
import io.quorate.server.discovery.RecordVisibility;
import io.quorate.server.limit.HeapBudget.KeyUsage;
import io.quorate.server.monitoring.AuditLog;
import io.quorate.server.overload.ClientProtocol;
import io.quorate.server.overload.OverloadState;
import io.quorate.server.overload.RateLimiter;
import io.quorate.server.overload.Work;
import io.quorate.server.overload.WorkAdmission;
import io.quorate.state.State;
import io.quorate.state.mvcc.RevisionRetention;
import io.quorate.state.tree.Identity;
import java.io.FilterInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.EventListener;
import org.springframework.core.annotation.Order;
import org.springframework.stereotype.Component;

/**
 * Manages the etcd client port. Opens it after all other ports, and closes it before the member
 * stops.
 */
@Component
final class EtcdLifecycle implements SmartLifecycle, WarmUp.EtcdPort {
  private static final Logger LOG = LoggerFactory.getLogger("quorate");

  private final MemberConfiguration configuration;
  private final QuorateServer server;
  private final Replicator replicator;
  private final Authenticator authenticator;
  private final RateLimiter rateLimiter;
  private final AuditLog audit;
  private final TlsCredentials tls;
  private final BackupService backups;
  private final ObjectProvider<PrometheusMeterRegistry> metrics;
  private final MicrometerMetrics memberMetrics;

  private final @Nullable BoundPort metricsPort;

  /** Guarded by {@code this}, like the next two fields. */
  private @Nullable BoundPort boundPort;

  private @Nullable EtcdServer etcdServer;

  private boolean running;

  /**
   * @throws StartupException if the configured port is in use
   */
  EtcdLifecycle(
      MemberConfiguration configuration,
      QuorateServer server,
      Replicator replicator,
      Authenticator authenticator,
      RateLimiter rateLimiter,
      AuditLog audit,
      TlsCredentials tls,
      BackupService backups,
      ObjectProvider<PrometheusMeterRegistry> metrics,
      MicrometerMetrics memberMetrics) {
    this.configuration = configuration;
    this.server = server;
    this.replicator = replicator;
    this.authenticator = authenticator;
    this.rateLimiter = rateLimiter;
    this.audit = audit;
    this.tls = tls;
    this.backups = backups;
    this.metrics = metrics;
    this.memberMetrics = memberMetrics;
    replicator.addLeadershipListener(memberMetrics::onLeadership);
    memberMetrics.onLeadership(replicator.leadership());
    io.quorate.config.RetentionLimit retention = configuration.etcd().retention();
    server.setRevisionRetention(
        configuration.etcd().isRetentionSet()
            ? new RevisionRetention(retention.count(), retention.bytes())
            : RevisionRetention.BY_AGE);
    configuration.etcd().port().filter(port -> port > 0).ifPresent(this::requireFreePort);
    metricsPort =
        configuration.etcd().metricsAddress().map(EtcdLifecycle::bindMetricsPort).orElse(null);
  }

  private static BoundPort bindMetricsPort(InetSocketAddress address) {
    try {
      return BoundPort.bind(address.getAddress(), address.getPort());
    } catch (IOException e) {
      throw new StartupException(
          "Cannot bind the etcd metrics port " + address.getPort() + ": " + e.getMessage() + ".",
          "Stop the process that is using the port, or set quorate.etcd.metrics-port to another"
              + " port.",
          e);
    }
  }

  private void requireFreePort(int port) {
    try (var socket = new Socket()) {
      socket.setReuseAddress(true);
      socket.bind(new InetSocketAddress(configuration.listen(), port));
    } catch (IOException e) {
      throw new StartupException(
          "Cannot bind the etcd client port " + port + ": " + e.getMessage() + ".",
          "Stop the process that is using the port, or set quorate.etcd.port to another port (0 for"
              + " any free port, -1 to disable).",
          e);
    }
  }

  /** Spring reports readiness only after this event. Runs before the warm-up. */
  @EventListener(ApplicationReadyEvent.class)
  @Order(0)
  void onReady() {
    if (configuration.etcd().port().orElse(0) < 0) {
      return;
    }
    try {
      BoundPort port = bind();
      if (port == null) {
        stop(); // closes the metrics port
      } else {
        serve(port);
      }
    } catch (IOException | RuntimeException e) {
      if (isRunning()) {
        LOG.error("Failed to start the etcd server", e);
      }
      stop(); // otherwise clients would hang in the accept backlog
    }
  }

  /** Starts the server outside the lock, so that a shutdown does not wait for its class loading. */
  private void serve(BoundPort port) throws IOException {
    EtcdServer started;
    OverloadState.Startup startup = server.coordinator().overload().beginStartup();
    try (startup) {
      started = EtcdServer.serve(port, Optional.ofNullable(metricsPort), options(), member());
    }
    synchronized (this) {
      if (running) {
        etcdServer = started;
        return;
      }
    }
    started.close();
  }

  private synchronized @Nullable BoundPort bind() {
    if (!running) {
      return null;
    }
    Optional<Integer> port = configuration.etcd().port();
    try {
      boundPort =
          BoundPort.bind(configuration.listen(), port.orElse(EtcdConfiguration.DEFAULT_PORT));
      server.advertiseEtcdPort(boundPort.port());
      LOG.info("Listening for etcd clients: port={}", boundPort.port());
    } catch (IOException e) {
      server.coordinator().overload().disable(ClientProtocol.ETCD);
      if (port.isPresent()) {
        LOG.error(
            "etcd protocol disabled because its port cannot be bound: error={}", e.getMessage());
      } else {
        LOG.warn(
            "etcd protocol disabled because the default port is in use: port={}. Set"
                + " quorate.etcd.port to another port, or to -1 to disable it",
            EtcdConfiguration.DEFAULT_PORT);
      }
    }
    return boundPort;
  }

  private EtcdServer.Options options() {
    AuthConfiguration auth = configuration.auth();
    return new EtcdServer.Options(
        configuration.listen().getHostAddress(),
        tls.credentials()
            .map(credentials -> new EtcdServer.Tls(credentials, configuration.tls().clientAuth())),
        () ->
            EtcdServer.Options.requestBytes(server.coordinator().state().settings().maxDataBytes()),
        EtcdServer.Options.MAX_OPERATIONS,
        configuration.etcd().progressInterval(),
        auth.superDigest().isPresent() || !auth.operators().isEmpty());
  }

  private EtcdServer.Dependencies member() {
    ClusterAdmin cluster = server.cluster();
    Supplier<KeyUsage> keyUsage = server::keyUsage;
    var etcdMetrics = new EtcdMetrics(server.coordinator(), memberMetrics, keyUsage);
    memberMetrics.setFsyncListener(etcdMetrics::recordFsync);
    replicator.setPeerMetrics(etcdMetrics);
    return new EtcdServer.Dependencies(
        server.keys(),
        ClusterView.of(cluster, keyUsage),
        positionSupplier(cluster),
        authenticator,
        rateLimiter,
        server.clientMemory(),
        audit,
        this::backup,
        () -> metrics.getObject().scrape() + etcdMetrics.scrape(),
        etcdMetrics,
        server.coordinator().overload());
  }

  /** The reported term is monotonic, even if this member temporarily sees an older one. */
  Supplier<MemberRaftStatus> positionSupplier(ClusterAdmin cluster) {
    var term = new AtomicLong();
    var clusterId = new AtomicLong();
    return () -> {
      if (clusterId.get() == 0) {
        String id = cluster.view().clusterId(); // empty until this member has joined a cluster
        clusterId.compareAndSet(0, id.isEmpty() ? 0 : MemberRaftStatus.numericClusterId(id));
      }
      Leadership leadership = replicator.leadership();
      return new MemberRaftStatus(
          clusterId.get(),
          configuration.id(),
          term.accumulateAndGet(leadership.term(), Math::max),
          leadership.leaderId());
    };
  }

  private BackupSource.BackupStream backup(List<Identity> reader) throws IOException {
    BackupService.Backup backup = createBackup(server.coordinator().state(), reader);
    var content =
        new FilterInputStream(backup.openStream()) {
          @Override
          public void close() throws IOException {
            backup.close();
          }
        };
    return new BackupSource.BackupStream(content, backup.sizeBytes());
  }

  private BackupService.Backup createBackup(State state, List<Identity> reader) throws IOException {
    var permissions = new BackupPermissions(state, reader);
    if (configuration.etcd().snapshotFormat() != SnapshotFormat.ETCD) {
      State copy =
          permissions
              .fullCopy(RecordVisibility::areVisible)
              .orElseThrow(EtcdLifecycle::snapshotDenial);
      return backups.create(copy, server.cluster().view().clusterId());
    }
    if (!permissions.mayCopyKeys()) {
      throw snapshotDenial();
    }
    if (!ExportGains.ofKeys(state).gains().isEmpty()) {
      throw EtcdException.permissionDenied(
          "everyone could read the keys in an etcd that starts from this snapshot, because etcd has"
              + " no policies; enable etcd authentication, unset quorate.etcd.snapshot-format, or"
              + " run quorate export --etcd FILE --allow-wider-access");
    }
    WorkAdmission admission = server.clientMemory().memory().work();
    try (Work work = admission.open(ClientName.of(reader), Work.Rejection.IF_BUSY)) {
      return EtcdExport.create(state, backups, work);
    }
  }

  private static EtcdException snapshotDenial() {
    return EtcdException.permissionDenied(BackupPermissions.denialDetail("takes snapshots"));
  }

  @Override
  public synchronized OptionalInt servedPort() {
    return etcdServer == null ? OptionalInt.empty() : OptionalInt.of(etcdServer.port());
  }

  @Override
  public synchronized void start() {
    running = true;
  }

  @Override
  public synchronized void stop() {
    running = false;
    if (etcdServer != null) {
      etcdServer.close();
    } else {
      closeQuietly(boundPort);
      closeQuietly(metricsPort);
    }
  }

  private static void closeQuietly(@Nullable BoundPort port) {
    try {
      if (port != null) {
        port.close();
      }
    } catch (IOException e) {
      // The port is released when the process exits.
    }
  }

  @Override
  public synchronized boolean isRunning() {
    return running;
  }

  /** Starts after {@link MemberLifecycle}, and therefore stops before it. */
  @Override
  public int getPhase() {
    return 1;
  }
}
