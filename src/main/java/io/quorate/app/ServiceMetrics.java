package io.quorate.app;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.quorate.config.MemberConfiguration;
import io.quorate.security.auth.SecretMask;
import io.quorate.server.Coordinator;
import io.quorate.server.discovery.InstanceHealth;
import io.quorate.server.discovery.InstanceHealth.Status;
import io.quorate.server.discovery.ServiceCatalog;
import io.quorate.state.State;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.springframework.stereotype.Component;

/** Counts the instances of all services by status, when the metrics are scraped. Thread-safe. */
@Component
final class ServiceMetrics implements MeterBinder {
  private final Coordinator coordinator;
  private final ZPath base;

  // Guarded by this.
  private long countedZxid = -1;
  private Map<Status, Long> counts = Map.of();

  ServiceMetrics(Coordinator coordinator, MemberConfiguration configuration) {
    this.coordinator = coordinator;
    this.base = ZPath.of(configuration.services().path());
  }

  @Override
  public void bindTo(MeterRegistry registry) {
    for (Status status : Status.values()) {
      Gauge.builder("quorate.service.instances", () -> count(status))
          .description("Instances of all services, by status")
          .tag("status", status.name().toLowerCase(Locale.ROOT))
          .register(registry);
    }
  }

  private synchronized long count(Status status) {
    if (!coordinator.isLoadingSnapshot()) {
      recount(coordinator.state());
    }
    return counts.getOrDefault(status, 0L);
  }

  private void recount(State state) {
    if (state.zxid() != countedZxid) {
      var catalog = new ServiceCatalog(state, List.of(Identity.SUPER), SecretMask.NONE);
      counts =
          catalog.servicesWithHealth(base).stream()
              .flatMap(catalog::health)
              .filter(health -> !health.isAbsent())
              .collect(Collectors.groupingBy(InstanceHealth::status, Collectors.counting()));
      countedZxid = state.zxid();
    }
  }
}
