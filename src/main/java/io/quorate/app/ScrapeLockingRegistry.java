package io.quorate.app;

import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.registry.PrometheusScrapeRequest;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Component;

/** The member's Prometheus registry, in which several series can change at once. Thread-safe. */
@Component
final class ScrapeLockingRegistry extends PrometheusRegistry {
  private final ReadWriteLock lock = new ReentrantReadWriteLock();

  /** Runs {@code change} between scrapes, so that each sees all of its series or none. */
  void changeAtomically(Runnable change) {
    lock.writeLock().lock();
    try {
      change.run();
    } finally {
      lock.writeLock().unlock();
    }
  }

  @Override
  public MetricSnapshots scrape(@Nullable PrometheusScrapeRequest request) {
    return withoutChanges(() -> super.scrape(request));
  }

  @Override
  public MetricSnapshots scrape(
      @Nullable Predicate<String> names, @Nullable PrometheusScrapeRequest request) {
    return withoutChanges(() -> super.scrape(names, request));
  }

  private MetricSnapshots withoutChanges(Supplier<MetricSnapshots> scrape) {
    lock.readLock().lock();
    try {
      return scrape.get();
    } finally {
      lock.readLock().unlock();
    }
  }
}
