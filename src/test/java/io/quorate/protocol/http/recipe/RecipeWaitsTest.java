package io.quorate.protocol.http.recipe;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.connection.ApiRequest;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.mock.web.MockHttpServletRequest;

class RecipeWaitsTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "wait=2 | 2000",
        "wait=1, wait-ms=50 | 50",
        "wait-ms=2700, wait=3 | 2700",
        "wait=1, wait-ms=5000 | 1000",
        "wait=1, wait-ms=soon | 1000"
      })
  void waitMsShortensTheWait(String preferences, long expectedMs) {
    var request = new MockHttpServletRequest();
    request.addHeader("Prefer", preferences);
    long beforeNanos = System.nanoTime();

    long deadlineNanos = RecipeWaits.requestedWait(ApiRequest.of(request)).deadlineNanos();

    assertThat(deadlineNanos - TimeUnit.MILLISECONDS.toNanos(expectedMs))
        .isBetween(beforeNanos, System.nanoTime());
  }
}
