package io.quorate.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.Clock;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.search.Search;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.rules.Quota;
import io.quorate.state.rules.Rule;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import io.quorate.testing.ManualTime;
import io.quorate.testing.TestServer;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TeamMetricsTest {
  private static final Rule NO_QUOTA = Rule.of(Quota.NONE);

  private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
  private final ScrapeLockingRegistry scrapes = new ScrapeLockingRegistry();
  private final ManualTime time = new ManualTime();
  private final TestServer member = TestServer.start(ClusterSettings.DEFAULT, time);
  private final TeamMetrics metrics = new TeamMetrics(member.server, scrapes);

  @AfterEach
  void stop() {
    metrics.close();
    member.close();
  }

  @Test
  void queuesAndQuotasCountForTheNearestTeam() {
    setRule("/t", NO_QUOTA.withTeam("platform"));
    setRule("/t/shop", bytesQuota(100).withTeam("shop"));
    setRule("/t/shop/mail", bytesQuota(4));
    setRule("/warehouse", NO_QUOTA.withTeam("shop"));
    submit(new Command.SetQueue(ZPath.of("/warehouse/jobs"), 1, ZPath.of("/warehouse/dead"), 9));
    add("/warehouse/dead");
    time.advance(5_000);
    add("/t/shop/mail");
    time.advance(2_000);
    Stream.of("/t/shop/mail", "/warehouse/jobs", "/t/shopping", "/unowned").forEach(this::add);
    time.advance(1_000);

    metrics.bindTo(registry);

    await().until(() -> registry.getMeters().size() == 1 + 2 * 4);
    assertThat(valuesOf("shop")).containsExactly(0.5, 3.0, 3.0, 1.0);
    assertThat(valuesOf("platform")).containsExactly(0.0, 1.0, 1.0, 0.0);
  }

  @Test
  void seriesOfARenamedTeamDisappear() {
    metrics.bindTo(registry);
    setRule("/shop", NO_QUOTA.withTeam("old"));
    await().until(() -> gaugesOf("old").size() == 4);

    setRule("/shop", NO_QUOTA.withTeam("new"));

    await().until(() -> gaugesOf("new").size() == 4);
    assertThat(gaugesOf("old")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void scrapeSeesAllGaugesOfANewTeam(boolean selectsNames) throws Exception {
    var prometheus = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT, scrapes, Clock.SYSTEM);
    var scrape =
        new FutureTask<>(
            () -> selectsNames ? scrapes.scrape(name -> name.contains("team")) : scrapes.scrape());
    var scraper = new Thread(scrape);
    prometheus
        .config()
        .onMeterAdded(
            meter -> {
              if (meter.getId().getName().equals("quorate.team.queue.ready.items")) {
                scraper.start();
                await().until(() -> scrape.isDone() || scraper.getState() == Thread.State.WAITING);
              }
            });
    setRule("/shop", NO_QUOTA.withTeam("shop"));

    metrics.bindTo(prometheus);

    await().until(scrape::isDone);
    assertThat(scrape.get().stream().map(metric -> metric.getMetadata().getPrometheusName()))
        .filteredOn(name -> name.startsWith("quorate_team_"))
        .hasSize(4);
  }

  @Test
  void stalledQueuesAreCountedWithoutATeam() {
    metrics.bindTo(registry);
    add("/jobs");
    add("/mail");
    Gauge stalled = registry.get("quorate.queues.stalled").gauge();
    assertThat(stalled.value()).isZero();

    time.advance(600_000);
    assertThat(stalled.value()).isEqualTo(2);

    submit(new Command.TakeItems(ZPath.of("/jobs"), 1, 60_000));
    time.advance(TeamMetrics.MAX_AGE_MS);
    assertThat(stalled.value()).isEqualTo(1);
  }

  private static Rule bytesQuota(long maxBytes) {
    return Rule.of(new Quota(Quota.UNLIMITED, maxBytes));
  }

  private void setRule(String path, Rule rule) {
    submit(new Command.SetRules(new RuleScope.Subtree(ZPath.of(path)), List.of(rule)));
  }

  private void add(String queue) {
    submit(new Command.AddItem(ZPath.of(queue), Bytes.utf8("1"), null, 5, 0));
  }

  private void submit(Command command) {
    assertThat(member.submit(command).outcome()).matches(outcome -> !outcome.isRejection());
  }

  private List<Gauge> gaugesOf(String team) {
    return List.copyOf(Search.in(registry).tag("team", team).gauges());
  }

  private List<Double> valuesOf(String team) {
    return Stream.of(
            "quota.used.ratio", "queue.ready.items", "queue.oldest.ready.seconds", "dead.letters")
        .map(name -> registry.get("quorate.team." + name).tag("team", team).gauge().value())
        .toList();
  }
}
