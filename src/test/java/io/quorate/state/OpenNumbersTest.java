package io.quorate.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class OpenNumbersTest {
  private static final long HIGHEST = 200;

  /** The distances lie around the end of the bit set, at which a shift wraps around. */
  @ParameterizedTest
  @ValueSource(ints = {1, 63, 64, 65, 128})
  void exactlyTheOpenNumbersAreIncluded(int distance) {
    var open = OpenNumbers.copyOf(List.of(HIGHEST, HIGHEST - distance));

    assertThat(LongStream.rangeClosed(0, 2 * HIGHEST).filter(open::includes))
        .containsExactly(HIGHEST - distance, HIGHEST);
  }
}
