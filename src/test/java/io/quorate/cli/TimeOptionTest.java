package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine.TypeConversionException;

class TimeOptionTest {
  private final TimeOption option = new TimeOption();

  @ParameterizedTest
  @CsvSource({
    "15s, 15000ms",
    "1h30m, 5400000ms",
    "0.5 h, 1800000ms",
    "12 hours, 43200000ms",
    "1w, 604800000ms",
    "PT30S, 30000ms",
    "0, 0ms"
  })
  void commonDurationFormatsAreAccepted(String input, String expected) {
    assertThat(option.convert(input)).isEqualTo(expected);
  }

  /** Parsed as 24 ms, a period of {@code 24} would run a nightly job on every machine. */
  @ParameterizedTest
  @ValueSource(strings = {"24", "3600", "1.5", "PT-5S", "", "daily", "12h or so", "-5s"})
  void durationWithoutUnitIsRejected(String input) {
    assertThatThrownBy(() -> option.convert(input))
        .isInstanceOf(TypeConversionException.class)
        .hasMessageMatching("it (needs a unit|must be).*");
  }
}
