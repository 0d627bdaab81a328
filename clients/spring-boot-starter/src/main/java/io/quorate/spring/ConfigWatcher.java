package io.quorate.spring;

import io.quorate.client.Cache;
import io.quorate.client.ErrorCode;
import io.quorate.client.Event;
import io.quorate.client.Quorate;
import io.quorate.client.QuorateException;
import io.quorate.client.RecipeData;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.SmartLifecycle;

/** Follows each import on its own thread and client, while the application runs. Thread-safe. */
final class ConfigWatcher implements SmartLifecycle {
  private static final Logger LOG = LoggerFactory.getLogger(ConfigWatcher.class);

  /** Changes within this time cause one refresh. */
  private static final long BATCH_DELAY_MS = 100;

  private static final long MAX_RETRY_DELAY_MS = 5_000;
  private static final long MAX_REFRESH_BACKOFF_MS = 60_000;
  private static final long STOP_TIMEOUT_MS = 10_000;

  private final ConfigImports imports;
  private final ConfigRebinder rebinder;

  /** Guarded by this. */
  private final List<Thread> threads = new ArrayList<>();

  /** Separate from the interrupt status, which a bean may clear while it is rebound. */
  private volatile boolean running;

  ConfigWatcher(ConfigImports imports, ConfigRebinder rebinder) {
    this.imports = imports;
    this.rebinder = rebinder;
  }

  @Override
  public synchronized void start() {
    running = true;
    for (ConfigImport each : imports.all()) {
      var builder = Thread.ofPlatform().daemon().name("quorate-config-" + each.path());
      threads.add(builder.start(() -> watchLoop(each)));
    }
  }

  @Override
  public synchronized void stop() {
    running = false;
    threads.forEach(Thread::interrupt);
    try {
      while (!threads.isEmpty()) {
        threads.removeLast().join(STOP_TIMEOUT_MS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public boolean isRunning() {
    return running;
  }

  private void watchLoop(ConfigImport configImport) {
    String loggedFailure = "";
    var backoff = new Backoff(MAX_RETRY_DELAY_MS);
    try (Quorate client = configImport.connect()) {
      while (running) {
        try (Cache cache = client.cache(configImport.path())) {
          var changes = new Semaphore(0);
          cache.onChange(
              event -> {
                if (!isRecipeEvent(event)) {
                  changes.release();
                }
              });
          while (running) {
            refresh(configImport, client, cache, changes);
            loggedFailure = "";
            backoff.reset();
            if (running) {
              changes.acquire();
              Thread.sleep(BATCH_DELAY_MS);
              changes.drainPermits();
            }
          }
        } catch (RuntimeException e) {
          if (!running) {
            return;
          }
          if (!e.toString().equals(loggedFailure)) {
            loggedFailure = e.toString();
            String event = "Cannot read configuration; keeping the last good values and retrying";
            LOG.warn("{}: path={}, reason={}", event, configImport.path(), loggedFailure);
          }
          if (!isOutage(e)) {
            configImport.setRejection(Optional.of(loggedFailure));
          }
          Thread.sleep(backoff.nextDelayMs());
        }
      }
    } catch (InterruptedException e) {
      // The application is stopping.
    }
  }

  private static boolean isOutage(RuntimeException failure) {
    return failure instanceof QuorateException e && e.errorCode() == ErrorCode.CONNECTIONLOSS;
  }

  /** A busy lock must neither cause reads, nor cut short the backoff of a rejected change. */
  private static boolean isRecipeEvent(Event event) {
    return RecipeData.isLockNodeOrItem(event.path(), () -> false)
        || event.data().filter(RecipeData::isState).isPresent();
  }

  /** Offers a snapshot to the application, until it is applied or the subtree changes. */
  private void refresh(ConfigImport configImport, Quorate client, Cache cache, Semaphore changes)
      throws InterruptedException {
    String path = configImport.path();
    ConfigImport.Snapshot snapshot = null;
    var backoff = new Backoff(MAX_REFRESH_BACKOFF_MS);
    while (running) {
      try {
        snapshot = snapshot == null ? read(configImport, client, cache) : snapshot;
        int count = rebinder.apply(configImport, snapshot).size();
        configImport.setRejection(Optional.empty());
        if (count > 0) { // no names: a stray line of a secret properties file is parsed as one
          LOG.info("Refreshed configuration: path={}, changedProperties={}", path, count);
        }
        return;
      } catch (InvalidConfigException e) {
        configImport.setRejection(Optional.of(e.getMessage()));
        String event = "Invalid configuration; keeping the last good values";
        LOG.error("{}: path={}, reason={}", event, path, e.getMessage());
      }
      if (snapshot == null || !running) {
        return;
      } else if (changes.tryAcquire(backoff.nextDelayMs(), TimeUnit.MILLISECONDS)) {
        changes.release(); // for the watch loop
        return;
      }
    }
  }

  private ConfigImport.Snapshot read(ConfigImport configImport, Quorate client, Cache cache) {
    ConfigImport.Snapshot snapshot = configImport.read(client, cache, LOG::warn);
    configImport.requireNoStrayFile(snapshot, imports.paths());
    return snapshot;
  }
}
