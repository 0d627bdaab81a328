package io.quorate.app;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.testing.Waits;
import java.util.ArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class CarrierThreadMonitorTest {
  /**
   * Pins the carrier of a virtual thread that loads a class, as waiting for the lock of a jar does.
   */
  private static final class SlowLoader extends ClassLoader {
    private final CountDownLatch loading = new CountDownLatch(1);
    private final CountDownLatch lock = new CountDownLatch(1);

    @Override
    protected Class<?> findClass(String name) throws ClassNotFoundException {
      loading.countDown();
      try {
        lock.await();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      throw new ClassNotFoundException(name);
    }
  }

  @Test
  void virtualThreadsRunWhenAllCarriersArePinned() throws Exception {
    var loaders = new ArrayList<SlowLoader>();
    var monitor = new CarrierThreadMonitor();
    var ran = new CountDownLatch(1);
    try {
      for (int i = 0; i < Runtime.getRuntime().availableProcessors(); i++) {
        var loader = new SlowLoader();
        loaders.add(loader);
        Thread.ofVirtual().start(() -> load(loader));
        assertThat(loader.loading.await(Waits.TIMEOUT_SECONDS, TimeUnit.SECONDS)).isTrue();
      }
      Thread.ofVirtual().start(ran::countDown);
      assertThat(ran.await(300, TimeUnit.MILLISECONDS)).isFalse();

      for (int i = 0; i < 100 && ran.getCount() > 0; i++) {
        monitor.check(System.nanoTime());
        ran.await(100, TimeUnit.MILLISECONDS);
      }
      // Before Java 24 the carrier count is fixed, and a thread that holds a lock pins its carrier.
      assertThat(ran.getCount()).isEqualTo(Runtime.version().feature() < 24 ? 1 : 0);
    } finally {
      loaders.forEach(loader -> loader.lock.countDown());
    }
  }

  private static void load(ClassLoader loader) {
    try {
      Class.forName("none", true, loader);
    } catch (ClassNotFoundException e) {
      // Expected.
    }
  }
}
