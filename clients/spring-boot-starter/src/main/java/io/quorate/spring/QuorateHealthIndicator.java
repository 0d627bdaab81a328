package io.quorate.spring;

import io.quorate.client.Quorate;
import java.time.Duration;
import java.util.TreeMap;
import org.springframework.boot.health.contributor.AbstractHealthIndicator;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.Status;

/**
 * Reports DOWN without a majority of the members, which locks and writes require. Otherwise reports
 * DEGRADED while the application rejects an import's configuration, and else UP.
 */
final class QuorateHealthIndicator extends AbstractHealthIndicator {
  /** Exceeds the 1 s default timeout of Kubernetes probes, which rarely include this indicator. */
  private static final Duration PING_TIMEOUT = Duration.ofSeconds(2);

  /**
   * Spring's aggregate status ignores it. DOWN would fail the probes of all instances at once,
   * after one bad write, and their replacements could not start with that configuration.
   */
  private static final Status DEGRADED = new Status("DEGRADED");

  private final Quorate client;
  private final ConfigImports imports;

  QuorateHealthIndicator(Quorate client, ConfigImports imports) {
    super("Quorate health check failed");
    this.client = client;
    this.imports = imports;
  }

  @Override
  protected void doHealthCheck(Health.Builder builder) {
    var reasonsByPath = new TreeMap<String, String>();
    for (ConfigImport each : imports.all()) {
      each.rejection().ifPresent(reason -> reasonsByPath.put(each.path(), reason));
    }
    if (reasonsByPath.isEmpty()) {
      builder.up();
    } else {
      builder.status(DEGRADED).withDetail("rejectedImports", reasonsByPath);
    }
    client.ping(PING_TIMEOUT);
  }
}
