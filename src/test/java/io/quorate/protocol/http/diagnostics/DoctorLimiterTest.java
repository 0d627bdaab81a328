package io.quorate.protocol.http.diagnostics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.protocol.http.exchange.Problem;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class DoctorLimiterTest {
  private static final DoctorReport REPORT = DoctorFixtures.reportOf(findings -> {});

  @Test
  void overlappingRunIsThrottledAndAFailedRunReleasesItsPermit() {
    var limiter = new DoctorLimiter(Duration.ZERO);

    assertThatThrownBy(() -> limiter.run(() -> limiter.run(() -> REPORT)))
        .isInstanceOfSatisfying(
            Problem.class, problem -> assertThat(problem.status()).isEqualTo(429));

    assertThat(limiter.run(() -> REPORT)).isSameAs(REPORT);
  }
}
