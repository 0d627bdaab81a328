package io.quorate.app;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.quorate.server.Clock;
import io.quorate.server.Coordinator;
import io.quorate.server.QueueMonitor;
import io.quorate.server.QuorateServer;
import io.quorate.state.rules.Rules;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;
import org.springframework.stereotype.Component;

/**
 * Reports the quotas and queues of each team, and counts the stalled queues. A scrape computes the
 * values, unless they are recent. A thread adds and removes the series as teams come and go, since
 * a registry must not change during its own scrape. Thread-safe.
 */
@Component
final class TeamMetrics implements MeterBinder, AutoCloseable {
  static final long MAX_AGE_MS = 5_000;
  private static final long SERIES_PERIOD_MS = 1_000;

  private record Metric(String name, String description, ToDoubleFunction<TeamTotals.Team> value) {}

  private static final List<Metric> METRICS =
      List.of(
          new Metric(
              "quorate.team.quota.used.ratio",
              "Used share of the team's fullest quota",
              TeamTotals.Team::quotaUsedRatio),
          new Metric(
              "quorate.team.queue.ready.items",
              "Ready items in the team's queues, without dead letters",
              TeamTotals.Team::readyItems),
          new Metric(
              "quorate.team.queue.oldest.ready.seconds",
              "Age of the oldest ready item in the team's queues, without dead letters",
              team -> team.oldestReadyMs() / 1_000.0),
          new Metric(
              "quorate.team.dead.letters",
              "Ready items in the team's dead-letter queues",
              TeamTotals.Team::deadLetters));

  private final Coordinator coordinator;
  private final QueueMonitor queues;
  private final Clock clock;
  private final ScrapeLockingRegistry scrapes;
  private final ScheduledExecutorService updater =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().name("quorate-team-metrics").daemon().factory());

  // Guarded by this.
  private TeamTotals totals = TeamTotals.NONE;
  private long expiryMs = Long.MIN_VALUE;

  TeamMetrics(QuorateServer server, ScrapeLockingRegistry scrapes) {
    this.scrapes = scrapes;
    coordinator = server.coordinator();
    queues = server.queues();
    clock = server.clock();
  }

  @Override
  public void bindTo(MeterRegistry registry) {
    Gauge.builder("quorate.queues.stalled", () -> totals().stalledQueues())
        .description("Queues whose ready items no consumer has taken for 10 minutes")
        .register(registry);
    updater.scheduleWithFixedDelay(
        new Series(registry)::update, 0, SERIES_PERIOD_MS, TimeUnit.MILLISECONDS);
  }

  @Override
  public void close() {
    updater.shutdownNow();
  }

  /** A scrape must not wait for a snapshot. */
  private synchronized TeamTotals totals() {
    if (clock.monotonicMs() >= expiryMs && !coordinator.isLoadingSnapshot()) {
      totals = TeamTotals.of(coordinator.state(), queues);
      expiryMs = clock.monotonicMs() + MAX_AGE_MS;
    }
    return totals;
  }

  private synchronized void expireTotals() {
    expiryMs = Long.MIN_VALUE;
  }

  /** The teams' gauges in one registry. Confined to the updater's thread. */
  private final class Series {
    private final MeterRegistry registry;
    private final Map<String, List<Gauge>> gaugesByTeam = new HashMap<>();
    private long rulesDigest = Rules.NONE.digest();

    Series(MeterRegistry registry) {
      this.registry = registry;
    }

    void update() {
      if (coordinator.isLoadingSnapshot()) {
        return;
      }
      Rules rules = coordinator.state().rules();
      if (rules.digest() == rulesDigest) {
        return;
      }
      rulesDigest = rules.digest();
      expireTotals();
      Set<String> teams = new HashSet<>();
      rules.all().forEach(set -> set.team().ifPresent(teams::add));
      if (!teams.equals(gaugesByTeam.keySet())) {
        scrapes.changeAtomically(() -> replaceTeams(teams));
      }
    }

    private void replaceTeams(Set<String> teams) {
      gaugesByTeam.forEach(
          (team, gauges) -> {
            if (!teams.contains(team)) {
              gauges.forEach(registry::remove);
            }
          });
      gaugesByTeam.keySet().retainAll(teams);
      teams.forEach(team -> gaugesByTeam.computeIfAbsent(team, this::register));
    }

    private List<Gauge> register(String team) {
      return METRICS.stream()
          .map(
              metric ->
                  Gauge.builder(metric.name, () -> metric.value.applyAsDouble(totals().get(team)))
                      .description(metric.description)
                      .tag("team", team)
                      .register(registry))
          .toList();
    }
  }
}
