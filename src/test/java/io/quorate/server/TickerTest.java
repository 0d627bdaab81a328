package io.quorate.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.server.env.Environment;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class TickerTest {
  private final LinkedBlockingQueue<Long> periods = new LinkedBlockingQueue<>();
  private final AtomicBoolean idle = new AtomicBoolean(true);
  private final Ticker ticker = new Ticker(Environment.SYSTEM, periods::add, idle::get);

  @AfterEach
  void stop() {
    ticker.close();
  }

  @Test
  void idleMemberTicksLessOften() throws InterruptedException {
    ticker.start();

    for (int i = 0; i < 50; i++) {
      assertThat(periods.take()).isEqualTo(Ticker.PERIOD_MS);
    }
    assertThat(periods.take()).isEqualTo(Ticker.IDLE_PERIOD_MS);
  }

  @Test
  void wakeUpRestoresNormalPeriod() throws InterruptedException {
    ticker.start();
    awaitPeriod(Ticker.IDLE_PERIOD_MS);

    idle.set(false);
    ticker.wakeUp();

    awaitPeriod(Ticker.PERIOD_MS);
    periods.clear();
    assertThat(periods.take()).isEqualTo(Ticker.PERIOD_MS);
  }

  @Test
  void busyMemberKeepsNormalPeriod() throws InterruptedException {
    idle.set(false);
    ticker.start();

    for (int i = 0; i < 70; i++) {
      assertThat(periods.take()).isEqualTo(Ticker.PERIOD_MS);
    }
  }

  private void awaitPeriod(long periodMs) throws InterruptedException {
    while (periods.take() != periodMs) {
      // Skip ticks with the previous period.
    }
  }
}
