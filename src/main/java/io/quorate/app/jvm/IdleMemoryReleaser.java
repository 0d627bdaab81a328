package io.quorate.app.jvm;

import io.quorate.server.QuorateServer;
import java.util.concurrent.TimeUnit;
import javax.management.JMException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.event.EventListener;
import org.springframework.stereotype.Component;

/**
 * Returns unused memory to the operating system.
 *
 * <p>After startup, 1/3 of the footprint is left over from transient heap growth and JIT
 * compilation. Releasing it takes a full GC, so that is done only if the member is idle and its
 * tree is small. Under load the heap grows to several times the live data; once the load subsides,
 * the heap is shrunk concurrently.
 *
 * <p>Another collector than G1, or {@code -XX:G1PeriodicGCInterval}, disables the shrinking. It
 * costs CPU time, and regrowth under the next load.
 */
@Component
final class IdleMemoryReleaser {
  private static final Logger LOG = LoggerFactory.getLogger(IdleMemoryReleaser.class);

  /** The JIT compilers have finished by then. */
  private static final long INITIAL_DELAY_MS = 15_000;

  /** Above this heap usage, the full GC would pause for more than 100 ms. */
  private static final long MAX_FULL_GC_HEAP_BYTES = 128L << 20;

  /** The member counts as idle after this long without a GC. */
  private static final long IDLE_MS = 30_000;

  private static final long AFTER_OVERLOAD_MS = 5_000;
  private static final long POLL_INTERVAL_MS = 1_000;

  /** Minimum heap growth since the last shrink that justifies another one. */
  private static final long MIN_GROWTH_BYTES = 128L << 20;

  private final QuorateServer server;

  IdleMemoryReleaser(QuorateServer server) {
    this.server = server;
  }

  @EventListener(ApplicationReadyEvent.class)
  void start() {
    Thread.ofPlatform().name("quorate-spare-memory").daemon().start(this::run);
  }

  private void run() {
    try {
      TimeUnit.MILLISECONDS.sleep(INITIAL_DELAY_MS);
      Runtime runtime = Runtime.getRuntime();
      var gc = new GcControl();
      if (server.isIdle()
          && runtime.totalMemory() - runtime.freeMemory() < MAX_FULL_GC_HEAP_BYTES) {
        gc.shrinkWithFullGc();
      }
      if (gc.canShrinkConcurrently()) {
        shrinkAfterLoad(gc);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (JMException | RuntimeException e) {
      LOG.debug("Cannot release unused memory: error={}", e.toString()); // not a HotSpot JVM
    }
  }

  private void shrinkAfterLoad(GcControl gc) throws JMException, InterruptedException {
    Runtime runtime = Runtime.getRuntime();
    long shrunkBytes = 0;
    while (true) {
      long before = gc.collectionCount();
      if ((awaitEndOfOverload() || gc.collectionCount() == before)
          && runtime.totalMemory() - shrunkBytes >= MIN_GROWTH_BYTES) {
        gc.shrinkConcurrently();
        shrunkBytes = runtime.totalMemory();
      } else {
        gc.trimNativeHeap();
      }
    }
  }

  /**
   * A fleet's heartbeats keep a member from being idle, but need far less heap than its reconnects.
   *
   * @return false if there is no overload for {@link #IDLE_MS}
   */
  private boolean awaitEndOfOverload() throws InterruptedException {
    boolean wasOverloaded = false;
    for (long calmMs = 0; calmMs < (wasOverloaded ? AFTER_OVERLOAD_MS : IDLE_MS); ) {
      TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL_MS);
      boolean isOverloaded = server.coordinator().overload().existsLocally();
      wasOverloaded |= isOverloaded;
      calmMs = isOverloaded ? 0 : calmMs + POLL_INTERVAL_MS;
    }
    return wasOverloaded;
  }
}
