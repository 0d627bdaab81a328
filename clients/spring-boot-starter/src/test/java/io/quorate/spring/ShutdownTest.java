package io.quorate.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.client.Quorate;
import java.time.Instant;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import net.javacrumbs.shedlock.spring.annotation.EnableSchedulerLock;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.context.LifecycleAutoConfiguration;
import org.springframework.boot.autoconfigure.task.TaskSchedulingAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;

/** Closes applications while their tasks run. */
@EnabledIfSystemProperty(named = "quorate.url", matches = ".+")
class ShutdownTest {
  private final String root = "/shutdown-" + UUID.randomUUID();
  private final Quorate admin = Quorate.to(System.getProperty("quorate.url")).connect();
  private final CountDownLatch started = new CountDownLatch(1);
  private final ApplicationContextRunner contextRunner =
      new ApplicationContextRunner()
          .withConfiguration(
              AutoConfigurations.of(
                  QuorateAutoConfiguration.class,
                  LifecycleAutoConfiguration.class,
                  TaskSchedulingAutoConfiguration.class))
          .withPropertyValues(
              "quorate.shedlock=" + root, "spring.lifecycle.timeout-per-shutdown-phase=100ms");

  @EnableScheduling
  @EnableSchedulerLock(defaultLockAtMostFor = "10m")
  static class Scheduling {}

  static class Report {
    private final CountDownLatch started;

    Report(CountDownLatch started) {
      this.started = started;
    }

    @Scheduled(fixedRate = 3_600_000)
    @SchedulerLock(name = "report")
    public void runUntilInterrupted() {
      started.countDown();
      try {
        Thread.sleep(Long.MAX_VALUE);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** Lets its task continue only once Spring destroys it, and then waits for that task. */
  static final class DrainingExecutor extends ThreadPoolTaskExecutor {
    private final transient CompletableFuture<Void> destroyed = new CompletableFuture<>();

    DrainingExecutor() {
      setWaitForTasksToCompleteOnShutdown(true);
      setAwaitTerminationSeconds(60);
    }

    @Override
    public void destroy() {
      destroyed.complete(null);
      super.destroy();
    }
  }

  @AfterEach
  void close() {
    try (admin) {
      if (admin.exists(root)) {
        admin.deleteTree(root);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shutdownReleasesTheLockOfARunningTask(boolean usesVirtualThreads) {
    contextRunner
        .withPropertyValues("spring.threads.virtual.enabled=" + usesVirtualThreads)
        .withUserConfiguration(Scheduling.class)
        .withBean(Report.class, () -> new Report(started))
        .run(context -> assertThat(started.await(60, TimeUnit.SECONDS)).isTrue());

    assertThat(Instant.parse(admin.get(root + "/report").text())).isBeforeOrEqualTo(Instant.now());
  }

  @Test
  void clientStaysOpenWhileAnExecutorAwaitsItsTasks() {
    var executor = new DrainingExecutor();

    contextRunner
        .withBean(DrainingExecutor.class, () -> executor)
        .run(
            context -> {
              Quorate client = context.getBean(Quorate.class);
              executor.execute(
                  () -> {
                    executor.destroyed.join();
                    client.set(root, "finished");
                  });
            });

    assertThat(admin.get(root).text()).isEqualTo("finished");
  }
}
