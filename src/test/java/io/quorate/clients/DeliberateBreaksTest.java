package io.quorate.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.clients.ScenarioRunner.Mismatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DeliberateBreaksTest {
  private final DeliberateBreaks breaks =
      new DeliberateBreaks(
          """
          [{"phase": "finalized", "case": "^lock.scenario:7 ", "difference": "^ok -> error FENCED$"},
           {"phase": "", "case": "^data.scenario:9 java$", "difference": "-> absent$"}]""");

  @Test
  void entryIsUnusedUntilItCoversAMismatch() {
    assertThat(breaks.unused()).hasSize(2);

    breaks.assertCovers(
        "finalized", new Mismatch("lock.scenario:7 java", "ok", "error FENCED", ""));
    assertThat(breaks.unused()).singleElement().asString().contains("data.scenario");

    breaks.assertCovers("unfinalized", new Mismatch("data.scenario:9 java", "1 0", "absent", ""));
    assertThat(breaks.unused()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "unfinalized, lock.scenario:7 java, error FENCED",
    "finalized, lock.scenario:70 java, error FENCED",
    "finalized, lock.scenario:7 java, error NOAUTH"
  })
  void otherPhaseLineOrResponseFails(String phase, String location, String response) {
    assertThatThrownBy(() -> breaks.assertCovers(phase, new Mismatch(location, "ok", response, "")))
        .isInstanceOf(AssertionError.class);
  }

  @Test
  void failureShowsTheEntryThatWouldCoverIt() {
    var mismatch = new Mismatch("lock.scenario:3 python", "held $first", "can't", "");

    assertThatThrownBy(() -> breaks.assertCovers("finalized", mismatch))
        .hasMessageEndingWith(
            "{ part = \"libraries\", case = '^lock\\.scenario:3 python$',"
                + " difference = '^held \\$first -> can\\x27t$' },");
  }
}
