package io.quorate.consensus.microraft.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class NoLeaderMonitorTest {
  private final NoLeaderMonitor monitor = new NoLeaderMonitor(Duration.ofSeconds(1), 0, () -> true);

  @Test
  void warningCoversARemovedMemberThatHearsFromNoVoter() {
    var removed = new NoLeaderMonitor(Duration.ofSeconds(1), 0, () -> true);

    assertThat(
            removed
                .check(Duration.ofSeconds(3).toNanos(), 0, () -> List.of("2@b:9641"))
                .orElseThrow())
        .endsWith("If this member was removed, stop it. Voters not heard from: [2@b:9641]");
  }

  @Test
  void briefElectionIsNotLogged() {
    assertThat(check(0, 2)).isEmpty();
    assertThat(check(2, 0)).isEmpty();
    assertThat(check(3, 1)).isEmpty();
    assertThat(check(5, 0)).isEmpty();
  }

  @Test
  void quorumLossIsLoggedOncePerMinuteWithUnreachableVoters() {
    assertThat(check(3, 0)).hasValueSatisfying(line -> assertThat(line).contains("3@host3:9641"));
    assertThat(check(4, 0)).isEmpty();
    assertThat(check(62, 0)).isEmpty();
    assertThat(check(63, 0)).hasValueSatisfying(line -> assertThat(line).contains("for 63 s"));
  }

  /** Reachable voters do not tell a removed member about their leader. A slow start looks alike. */
  @Test
  void warningSuggestsStoppingRemovedMember() {
    assertThat(monitor.check(TimeUnit.SECONDS.toNanos(3), 0, List::of))
        .hasValueSatisfying(
            line ->
                assertThat(line)
                    .contains("If this persists")
                    .endsWith("If it was removed, stop it"));
  }

  @Test
  void memberWithoutAClusterIsNotToldThatItWasRemoved() {
    var unjoined = new NoLeaderMonitor(Duration.ofSeconds(1), 0, () -> false);

    assertThat(unjoined.check(TimeUnit.SECONDS.toNanos(3), 0, List::of).orElseThrow())
        .contains("the same quorate.members", "quorate.bootstrap")
        .doesNotContain("removed", "replaced");
  }

  private Optional<String> check(long seconds, int leaderId) {
    return monitor.check(
        TimeUnit.SECONDS.toNanos(seconds), leaderId, () -> List.of("3@host3:9641"));
  }
}
