package io.quorate.protocol.http.discovery;

import io.quorate.server.discovery.InstanceHealth;
import io.quorate.server.discovery.InstanceHealth.Status;
import io.quorate.server.discovery.ServiceCatalog;
import io.quorate.server.discovery.ServiceInstance;
import io.quorate.state.tree.ZPath;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** Builds the listings of {@code /services}. */
final class ServiceDocuments {
  private static final String LABEL = "__meta_quorate_";
  private static final Pattern INVALID_IN_LABEL = Pattern.compile("\\W");

  private ServiceDocuments() {}

  static ServiceSchemas.Service service(
      ServiceCatalog catalog, ZPath service, Predicate<ServiceInstance> filter) {
    var instances = new ArrayList<ServiceSchemas.Instance>();
    int unreadable = 0;
    for (ZPath child : catalog.children(service)) {
      Optional<ServiceInstance> instance = catalog.instance(child);
      unreadable += instance.isEmpty() ? 1 : 0;
      instance.filter(filter).map(ServiceSchemas.Instance::of).ifPresent(instances::add);
    }
    return new ServiceSchemas.Service(
        service.name(), service.toString(), instances, unreadable, /* removed= */ null);
  }

  /** Lists each of the {@code changed} children as an instance or as removed. */
  static ServiceSchemas.Service changes(
      ServiceCatalog catalog,
      ZPath service,
      List<ZPath> changed,
      Predicate<ServiceInstance> filter) {
    var instances = new ArrayList<ServiceSchemas.Instance>();
    var removed = new ArrayList<String>();
    for (ZPath path : changed) {
      catalog
          .instance(path)
          .filter(filter)
          .map(ServiceSchemas.Instance::of)
          .ifPresentOrElse(instances::add, () -> removed.add(path.name()));
    }
    return new ServiceSchemas.Service(
        service.name(), service.toString(), instances, /* unreadable= */ null, removed);
  }

  static ServiceSchemas.ServiceList services(ServiceCatalog catalog, ZPath base) {
    var summaries = new ArrayList<ServiceSchemas.ServiceSummary>();
    for (ZPath service : catalog.children(base)) {
      List<ZPath> children = catalog.children(service);
      if (!children.isEmpty()) {
        List<Boolean> states = catalog.instances(children).map(ServiceInstance::enabled).toList();
        int enabled = Collections.frequency(states, true);
        summaries.add(
            new ServiceSchemas.ServiceSummary(
                service.name(), enabled, states.size() - enabled, children.size() - states.size()));
      }
    }
    return new ServiceSchemas.ServiceList(base.toString(), summaries);
  }

  static ServiceSchemas.HealthOfService health(
      ServiceCatalog catalog, ZPath service, Predicate<ServiceInstance> filter) {
    var instances = new ArrayList<InstanceHealth>();
    int unreadable =
        forEachHealth(
            catalog,
            service,
            health -> {
              if (filter.test(health.instance())) {
                instances.add(health);
              }
            });
    return new ServiceSchemas.HealthOfService(
        service.name(),
        service.toString(),
        instances.stream()
            .sorted(Comparator.comparing(health -> health.instance().id()))
            .map(
                health ->
                    instanceHealth(
                        health, catalog.isUnderMaintenance(service.child(health.instance().id()))))
            .toList(),
        unreadable);
  }

  private static ServiceSchemas.HealthOfInstance instanceHealth(
      InstanceHealth health, boolean isUnderMaintenance) {
    ServiceInstance instance = health.instance();
    return new ServiceSchemas.HealthOfInstance(
        instance.id(),
        health.status().name().toLowerCase(Locale.ROOT),
        instance.host().text(),
        instance.port(),
        instance.secure(),
        instance.metadata(),
        instance.registeredMs(),
        health.output(),
        isUnderMaintenance ? true : null,
        health.isAbsent() ? true : null);
  }

  static ServiceSchemas.HealthList healthSummaries(ServiceCatalog catalog, ZPath base) {
    var summaries = new ArrayList<ServiceSchemas.HealthSummary>();
    for (ZPath service : catalog.servicesWithHealth(base)) {
      var statuses = new ArrayList<Status>();
      int unreadable = forEachHealth(catalog, service, health -> statuses.add(health.status()));
      if (!statuses.isEmpty() || unreadable > 0) {
        summaries.add(
            new ServiceSchemas.HealthSummary(
                service.name(),
                Collections.frequency(statuses, Status.PASSING),
                Collections.frequency(statuses, Status.FAILING),
                Collections.frequency(statuses, Status.DRAINED),
                unreadable));
      }
    }
    return new ServiceSchemas.HealthList(base.toString(), summaries);
  }

  /** Decodes one instance at a time. Returns the number of children that are unreadable. */
  private static int forEachHealth(
      ServiceCatalog catalog, ZPath service, Consumer<InstanceHealth> action) {
    var registered = new LongAdder();
    catalog
        .health(service)
        .forEach(
            health -> {
              if (health.output() == null && !health.isAbsent()) {
                registered.increment();
              }
              action.accept(health);
            });
    return catalog.children(service).size() - registered.intValue();
  }

  static List<ServiceSchemas.PrometheusTarget> targets(
      ServiceCatalog catalog, ZPath base, Predicate<ServiceInstance> filter) {
    var targets = new ArrayList<ServiceSchemas.PrometheusTarget>();
    for (ZPath service : catalog.children(base)) {
      catalog
          .instances(catalog.children(service))
          .filter(filter)
          .forEach(instance -> targets.add(target(service.name(), instance)));
    }
    return targets;
  }

  private static ServiceSchemas.PrometheusTarget target(String service, ServiceInstance instance) {
    var labels = new LinkedHashMap<String, String>();
    labels.put(LABEL + "service", service);
    labels.put(LABEL + "id", instance.id());
    labels.put(LABEL + "enabled", Boolean.toString(instance.enabled()));
    if (instance.secure()) {
      labels.put("__scheme__", "https");
    }
    // One invalid label name would make Prometheus reject the whole response.
    instance
        .metadata()
        .forEach(
            (name, value) ->
                labels.put(
                    LABEL + "metadata_" + INVALID_IN_LABEL.matcher(name).replaceAll("_"), value));
    return new ServiceSchemas.PrometheusTarget(
        List.of(instance.host().withPort(instance.port())), labels);
  }
}
