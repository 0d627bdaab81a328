package io.quorate.protocol.http.connection;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LongPollPauseTest {
  @ParameterizedTest
  @CsvSource({"10, 0, 0", "10, 64, 0", "10, 750, 750", "10, 9000, 1000", "5000, 0, 100"})
  void pauseGrowsWithTheCostOfTheCheckAndWithTheWaitingCalls(
      long checkMicros, int waitingCount, long pauseMs) {
    long checkNanos = TimeUnit.MICROSECONDS.toNanos(checkMicros);

    assertThat(LongPoll.pauseNanos(checkNanos, waitingCount))
        .isEqualTo(TimeUnit.MILLISECONDS.toNanos(pauseMs));
  }
}
