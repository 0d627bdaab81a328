package io.quorate.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.quorate.client.Leader;
import io.quorate.client.Quorate;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.event.EventListener;
import org.springframework.core.annotation.Order;

/**
 * Tests applications that use the starter. Some tests need the members at {@code -Dquorate.url}.
 */
class QuorateAutoConfigurationTest {
  private static final String UNREACHABLE_URL = "quorate.url=http://127.0.0.1:1";

  private final ApplicationContextRunner contextRunner =
      new ApplicationContextRunner()
          .withConfiguration(AutoConfigurations.of(QuorateAutoConfiguration.class));

  /** Records leadership events. */
  static final class Listener {
    private final BlockingQueue<Object> events = new LinkedBlockingQueue<>();

    @EventListener
    @Order(0)
    void onBecameLeader(BecameLeader event) {
      events.add(event);
    }

    @EventListener
    void onLeadershipLost(LeadershipLost event) {
      events.add(event);
    }

    private Object next() throws InterruptedException {
      return events.poll(30, TimeUnit.SECONDS);
    }
  }

  @Test
  void applicationStartsWithoutClusterAndReportsHealthDown() {
    contextRunner
        .withPropertyValues(UNREACHABLE_URL)
        .run(
            context -> {
              assertThat(context).hasSingleBean(Quorate.class);
              assertThat(context.getBean(HealthIndicator.class).health().getStatus())
                  .isEqualTo(Status.DOWN);
            });
  }

  @Test
  void shedLockAndHealthDependenciesAreOptional() {
    contextRunner
        .withPropertyValues(UNREACHABLE_URL)
        .withClassLoader(new FilteredClassLoader(LockProvider.class, HealthIndicator.class))
        .run(context -> assertThat(context).hasNotFailed().hasSingleBean(Quorate.class));
  }

  @Test
  void customLockProviderIsKept() {
    LockProvider custom = configuration -> Optional.empty();

    contextRunner
        .withPropertyValues(UNREACHABLE_URL)
        .withBean(LockProvider.class, () -> custom)
        .run(context -> assertThat(context.getBean(LockProvider.class)).isSameAs(custom));
  }

  @Test
  @EnabledIfSystemProperty(named = "quorate.url", matches = ".+")
  void shedLockLocksAreStoredInQuorate() {
    contextRunner.run(
        context -> {
          Duration lockAtMostFor = Duration.ofMinutes(1);
          var configuration =
              new LockConfiguration(Instant.now(), "spring", lockAtMostFor, Duration.ZERO);

          var lock = context.getBean(LockProvider.class).lock(configuration).orElseThrow();

          assertThat(context.getBean(HealthIndicator.class).health().getStatus())
              .isEqualTo(Status.UP);
          assertThat(context.getBean(Quorate.class).find("/shedlock/spring")).isPresent();
          lock.unlock();
        });
  }

  @Test
  @EnabledIfSystemProperty(named = "quorate.url", matches = ".+")
  void leadershipIsPublishedAndReleasedOnShutdown() throws InterruptedException {
    var listener = new Listener();
    var next = new Listener();

    contextRunner
        .withPropertyValues("quorate.lead=/tests/spring")
        .withBean(Listener.class, () -> listener)
        .run(
            context ->
                assertThat(listener.next())
                    .isInstanceOfSatisfying(
                        BecameLeader.class,
                        event -> {
                          assertThat(event.group()).isEqualTo("/tests/spring");
                          assertThat(event.leadership().isHeld()).isTrue();
                        }));

    assertThat(listener.next()).isEqualTo(new LeadershipLost("/tests/spring"));
    contextRunner
        .withPropertyValues("quorate.lead=/tests/spring")
        .withBean(Listener.class, () -> next)
        .run(context -> assertThat(next.next()).isInstanceOf(BecameLeader.class));
  }

  @Test
  @EnabledIfSystemProperty(named = "quorate.url", matches = ".+")
  void deletedLockNodeCausesLeadershipLossAndReelection() {
    var listener = new Listener();

    contextRunner
        .withPropertyValues("quorate.lead=/tests/deleted", "quorate.session=2s")
        .withBean(Listener.class, () -> listener)
        .run(
            context -> {
              assertThat(listener.next()).isInstanceOf(BecameLeader.class);

              context.getBean(Quorate.class).deleteTree("/tests/deleted");

              assertThat(listener.next()).isEqualTo(new LeadershipLost("/tests/deleted"));
              assertThat(listener.next()).isInstanceOf(BecameLeader.class);
            });
  }

  /** A listener that works on the event's thread for as long as it is the leader. */
  static final class Worker {
    private final BlockingQueue<Thread> threads = new LinkedBlockingQueue<>();
    private final AtomicInteger losses = new AtomicInteger();
    private final boolean ignoresInterrupts;

    Worker(boolean ignoresInterrupts) {
      this.ignoresInterrupts = ignoresInterrupts;
    }

    @EventListener
    void onBecameLeader(BecameLeader event) throws InterruptedException {
      threads.add(Thread.currentThread());
      while (event.leadership().isHeld()) {
        try {
          Thread.sleep(50);
        } catch (InterruptedException e) {
          if (!ignoresInterrupts) {
            throw e;
          }
        }
      }
    }

    @EventListener
    void onLeadershipLost(LeadershipLost event) {
      losses.incrementAndGet();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @EnabledIfSystemProperty(named = "quorate.url", matches = ".+")
  void stopReleasesTheLeadershipOfAWorkingListener(boolean ignoresInterrupts) {
    var worker = new Worker(ignoresInterrupts);

    contextRunner
        .withPropertyValues("quorate.lead=/tests/working")
        .withBean(Worker.class, () -> worker)
        .run(
            context -> {
              assertThat(worker.threads.poll(30, TimeUnit.SECONDS)).isNotNull();

              context.stop();

              assertThat(worker.losses).hasPositiveValue();
              assertThat(context.getBean(Quorate.class).leader("/tests/working")).isEmpty();
            });
  }

  @Test
  @EnabledIfSystemProperty(named = "quorate.url", matches = ".+")
  void interruptedListenerResignsAndIsReelected() {
    var worker = new Worker(false);

    contextRunner
        .withPropertyValues("quorate.lead=/tests/interrupted")
        .withBean(Worker.class, () -> worker)
        .run(
            context -> {
              worker.threads.poll(30, TimeUnit.SECONDS).interrupt();

              assertThat(worker.threads.poll(30, TimeUnit.SECONDS)).isNotNull();
              assertThat(worker.losses).hasValue(1);
            });
  }

  /** A listener whose first leadership ends in the given way. */
  record Failing(String failure, AtomicInteger terms) {
    @EventListener
    @Order(1)
    void onBecameLeader(BecameLeader event) throws IOException {
      if (terms.incrementAndGet() == 1) {
        switch (failure) {
          case "unchecked" -> throw new IllegalStateException("expected by the test");
          case "checked" -> throw new IOException("expected by the test");
          case "error" -> throw new NoClassDefFoundError("expected by the test");
          default -> event.leadership().release();
        }
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"unchecked", "checked", "error", "release"})
  @EnabledIfSystemProperty(named = "quorate.url", matches = ".+")
  void leaderWhoseListenerFailsResignsAndRejoins(String failure) {
    var listener = new Listener();

    contextRunner
        .withPropertyValues("quorate.lead=/tests/failing")
        .withBean(Listener.class, () -> listener)
        .withBean(Failing.class, () -> new Failing(failure, new AtomicInteger()))
        .run(
            context -> {
              var first = (BecameLeader) listener.next();

              assertThat(listener.next()).isEqualTo(new LeadershipLost("/tests/failing"));
              var second = (BecameLeader) listener.next();
              assertThat(first.leadership().isHeld()).isFalse();
              assertThat(second.leadership().fence()).isGreaterThan(first.leadership().fence());
            });
  }

  @Test
  void backoffDoublesUpToItsMaximum() {
    var backoff = new Backoff(4_000);

    for (long delayMs : new long[] {1_000, 2_000, 4_000, 4_000}) {
      assertThat(backoff.nextDelayMs()).isBetween(delayMs / 2, delayMs);
    }
    backoff.reset();
    assertThat(backoff.nextDelayMs()).isLessThan(1_000);
  }

  @Test
  @EnabledIfSystemProperty(named = "quorate.url", matches = ".+")
  void onlyTheElectedInstanceLeadsAndPublishesItsAddress() {
    String group = "/tests/address";
    var listener = new Listener();
    var candidate =
        contextRunner.withPropertyValues(
            "quorate.lead=" + group, "quorate.lead-address=http://${quorate.owner}:9000");

    candidate
        .withPropertyValues("quorate.owner=a")
        .withBean(Listener.class, () -> listener)
        .run(
            first -> {
              assertThat(listener.next()).isInstanceOf(BecameLeader.class);
              candidate
                  .withPropertyValues("quorate.owner=b")
                  .run(
                      second -> {
                        Leader leader = second.getBean(Quorate.class).leader(group).orElseThrow();
                        Elections elections = second.getBean(Elections.class);

                        assertThat(leader.id()).isEqualTo("a");
                        assertThat(leader.data()).isEqualTo("http://a:9000");
                        assertThat(first.getBean(Elections.class).isLeader(group)).isTrue();
                        assertThat(elections.isLeader(group)).isFalse();
                        assertThatThrownBy(() -> elections.isLeader("/other"))
                            .hasMessageContaining("quorate.lead");
                      });
            });
  }

  @Test
  void unresolvedPlaceholderInTheLeadAddressFailsTheStartup() {
    contextRunner
        .withPropertyValues(UNREACHABLE_URL, "quorate.lead=/a", "quorate.lead-address=${unset}")
        .run(context -> assertThat(context).getFailure().hasStackTraceContaining("'unset'"));
  }

  @Test
  @EnabledIfSystemProperty(named = "quorate.url", matches = ".+")
  void clientStartsAtThePreferredMember() {
    String preferred = System.getProperty("quorate.url").split(",")[0];
    String others = "http://127.0.0.1:1/a,http://127.0.0.1:1/b,http://127.0.0.1:1/c,";

    contextRunner
        .withPropertyValues("quorate.url=" + others + preferred, "quorate.prefer=" + preferred)
        .run(
            context -> {
              var members = new CopyOnWriteArrayList<String>();
              Quorate client = context.getBean(Quorate.class);
              client.onCall(attempt -> members.add(attempt.member()));

              client.get("/");

              assertThat(members).startsWith(preferred);
            });
  }

  @Test
  void readsSetsTheConsistencyOfRequests() throws IOException {
    var queries = new CopyOnWriteArrayList<String>();
    try (var member =
        new RejectingMember(request -> queries.add(request.getRequestURI().getQuery()))) {
      contextRunner
          .withPropertyValues("quorate.url=" + member.url(), "quorate.reads=local")
          .run(context -> catchThrowable(() -> context.getBean(Quorate.class).get("/a")));
    }

    assertThat(queries).singleElement().asString().contains("consistency=local");
  }

  @ParameterizedTest
  @ValueSource(strings = {"quorate.prefer=http://127.0.0.2:1", "quorate.reads=stale"})
  void invalidOptionFailsTheStartup(String property) {
    contextRunner
        .withPropertyValues(UNREACHABLE_URL, property)
        .run(
            context ->
                assertThat(context).getFailure().hasStackTraceContaining(property.split("=")[0]));
  }

  @Test
  void customizerSetsATokenFunction() {
    var calls = new AtomicInteger();
    QuorateCustomizer tokens = connection -> connection.auth(() -> "t" + calls.incrementAndGet());

    contextRunner
        .withPropertyValues(UNREACHABLE_URL)
        .withBean(QuorateCustomizer.class, () -> tokens)
        .run(context -> context.getBean(HealthIndicator.class).health());

    assertThat(calls).hasPositiveValue();
  }
}
