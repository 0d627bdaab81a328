package io.quorate.app;

import io.quorate.app.jvm.CollectorCheck;
import io.quorate.config.MemberConfiguration;
import io.quorate.protocol.zookeeper.ZooKeeperPort;
import io.quorate.server.Coordinator;
import io.quorate.server.QuorateServer;
import io.quorate.state.ClusterSettings;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.boot.info.BuildProperties;
import org.springframework.context.event.EventListener;
import org.springframework.core.env.Environment;
import org.springframework.stereotype.Component;

/**
 * Logs the client addresses once the ports are bound, and announces the ports to the cluster.
 * Scripts wait for the words "is open on" in the log line.
 */
@Component
final class StartupBanner {
  private static final Logger LOG = LoggerFactory.getLogger("quorate");

  private final MemberConfiguration configuration;
  private final ClusterSettings bootstrapSettings;
  private final Coordinator coordinator;
  private final QuorateServer server;
  private final ZooKeeperPort zooKeeperPort;
  private final Environment environment;
  private final Optional<BuildProperties> build;

  StartupBanner(
      RunningMember running,
      Coordinator coordinator,
      QuorateServer server,
      ZooKeeperPort zooKeeperPort,
      Environment environment,
      Optional<BuildProperties> build) {
    this.configuration = running.configuration();
    this.bootstrapSettings = running.bootstrapSettings();
    this.coordinator = coordinator;
    this.server = server;
    this.zooKeeperPort = zooKeeperPort;
    this.environment = environment;
    this.build = build;
  }

  @EventListener(ApplicationReadyEvent.class)
  void announce() {
    CollectorCheck.logWarning();
    String port = environment.getRequiredProperty("local.server.port");
    LOG.info(
        "Quorate {} member {} is open on {}: url={}://localhost:{}, swaggerUi=/swagger-ui.html,"
            + " zooKeeperPort={}, dataDir={}",
        build.map(BuildProperties::getVersion).orElse("(unpackaged)"),
        configuration.id(),
        configuration.listen().isAnyLocalAddress()
            ? "all addresses"
            : configuration.listen().getHostAddress(),
        configuration.tls().files().isPresent() ? "https" : "http",
        port,
        configuration.zookeeper().port() < 0 ? "off" : zooKeeperPort.port(),
        configuration.dataDir());
    server.advertisePorts(Integer.parseInt(port), zooKeeperPort.port());
    ClusterSettings effective = coordinator.state().settings();
    if (effective.revision() > 0 && !effective.withRevision(0).equals(bootstrapSettings)) {
      LOG.warn(
          "Ignoring this member's values for cluster-wide limits, which were set at bootstrap:"
              + " effective={}, configured={}",
          effective,
          bootstrapSettings);
    }
  }
}
