package io.quorate.app;

import io.quorate.config.ConfigValues;
import io.quorate.config.MemberConfiguration;
import java.nio.file.Files;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.event.ApplicationEnvironmentPreparedEvent;
import org.springframework.boot.context.event.ApplicationFailedEvent;
import org.springframework.boot.context.event.SpringApplicationEvent;
import org.springframework.context.ApplicationListener;

/**
 * Starts the member as soon as Spring has resolved the configuration. Spring creates the web server
 * concurrently, so leader election and ZooKeeper clients do not wait for HTTP.
 */
final class EarlyMemberStarter implements ApplicationListener<SpringApplicationEvent> {
  private static final long MAX_HEAD_START_MS = 2_000;

  /** Time to serve the first requests of clients that were waiting for the port to open. */
  private static final long FIRST_REQUESTS_MS = 300;

  private final Map<String, String> environment;
  private @Nullable FutureTask<RunningMember> startup;

  /** Whether the data directory had a write-ahead log. If not, no clients are waiting. */
  private volatile boolean isRestart;

  /**
   * @param environment the variables to check for etcd's settings
   */
  EarlyMemberStarter(Map<String, String> environment) {
    this.environment = environment;
  }

  @Override
  public void onApplicationEvent(SpringApplicationEvent event) {
    if (event instanceof ApplicationEnvironmentPreparedEvent prepared) {
      onEnvironmentPrepared(prepared);
    } else if (event instanceof ApplicationFailedEvent) {
      close();
    }
  }

  private void onEnvironmentPrepared(ApplicationEnvironmentPreparedEvent event) {
    event
        .getBootstrapContext()
        .addCloseListener(
            closed ->
                closed
                    .getApplicationContext()
                    .getBeanFactory()
                    .registerSingleton("memberStart", this));
    ConfigValues values = LiteralPropertyValues.resolve(event.getEnvironment());
    var task = new FutureTask<>(() -> start(values));
    startup = task;
    Thread.ofPlatform().name("quorate-start").daemon().start(task);
    giveHeadStart(task);
  }

  private RunningMember start(ConfigValues values) {
    MemberConfiguration configuration = MemberConfiguration.from(values);
    EtcdSettingsGuard.checkEnvironment(
        environment,
        ForeignDataDirectory.isOwn(configuration.dataDir()),
        configuration.tls().files().isPresent());
    ForeignDataDirectory.reject(configuration.dataDir());
    isRestart = Files.exists(configuration.dataDir().resolve("log"));
    var member = new RunningMember(configuration);
    member
        .member()
        .server()
        .sessions()
        .deferExpiryUntilHttpOpens(); // StartupBanner signals that HTTP is up
    return member;
  }

  /**
   * Delays Spring briefly. The two would compete for CPU; with a head start, the member serves
   * ZooKeeper clients 0.5 s earlier.
   */
  private void giveHeadStart(FutureTask<RunningMember> task) {
    try {
      task.get(MAX_HEAD_START_MS, TimeUnit.MILLISECONDS);
      if (isRestart) {
        TimeUnit.MILLISECONDS.sleep(FIRST_REQUESTS_MS);
      }
    } catch (TimeoutException | ExecutionException ignored) {
      // A long log replay continues while the web server starts. await() reports any failure.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Waits for the member to start, and rethrows its startup failure, if any. */
  RunningMember await() {
    if (startup == null) {
      throw new IllegalStateException(
          "member startup has not begun: the configuration is not loaded yet");
    }
    try {
      return startup.get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof RuntimeException cause) {
        throw cause;
      }
      throw new IllegalStateException(e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  /** Closes the member after Spring failed to start, so that the process can exit. */
  private void close() {
    if (startup != null) {
      try {
        startup.get().close();
      } catch (ExecutionException reported) {
        // The member's own failure is what made Spring fail.
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
