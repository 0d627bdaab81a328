package io.quorate.server;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class GuardedClockTest {
  private static final long NOON = 1_790_000_000_000L;

  private long wallMs = NOON;
  private long monotonicMs = 5_000;
  private final GuardedClock clock =
      new GuardedClock(
          new Clock() {
            @Override
            public long wallMs() {
              return wallMs;
            }

            @Override
            public long monotonicMs() {
              return monotonicMs;
            }
          });

  private void advance(long ms) {
    wallMs += ms;
    monotonicMs += ms;
  }

  @Test
  void smallAdjustmentIsFollowed() {
    assertThat(clock.wallMs()).isEqualTo(NOON);
    advance(1_000);
    wallMs -= 9_000;

    assertThat(clock.wallMs()).isEqualTo(NOON - 8_000);
    assertThat(clock.skewMs()).isZero();
  }

  @Test
  void largeJumpIsIgnoredWhileTimeAdvances() {
    clock.wallMs();
    wallMs += 300_000;
    advance(2_000);

    assertThat(clock.wallMs()).isEqualTo(NOON + 2_000);
    assertThat(clock.skewMs()).isEqualTo(300_000);
    advance(60_000);
    assertThat(clock.wallMs()).isEqualTo(NOON + 62_000);
  }

  @Test
  void revertedJumpLeavesNoSkew() {
    clock.wallMs();
    wallMs -= 300_000;
    clock.wallMs();
    wallMs += 300_000;
    advance(1_000);

    assertThat(clock.wallMs()).isEqualTo(NOON + 1_000);
    assertThat(clock.skewMs()).isZero();
  }

  @Test
  void skewStableForTenMinutesIsAccepted() {
    clock.wallMs();
    wallMs += 3_600_000;
    clock.wallMs();
    advance(GuardedClock.ACCEPT_SKEW_AFTER_MS - 1);
    assertThat(clock.wallMs()).isEqualTo(NOON + GuardedClock.ACCEPT_SKEW_AFTER_MS - 1);
    advance(1);

    assertThat(clock.wallMs()).isEqualTo(wallMs);
    assertThat(clock.skewMs()).isZero();
  }

  @Test
  void startupBehindTheLogUsesLogTimeUntilSkewIsAccepted() {
    long yearMs = 365L * 86_400_000;
    clock.initializeFromLog(NOON + yearMs);
    advance(2_000);

    assertThat(clock.wallMs()).isEqualTo(NOON + yearMs + 2_000);
    assertThat(clock.skewMs()).isEqualTo(-yearMs);

    advance(GuardedClock.ACCEPT_SKEW_AFTER_MS);
    assertThat(clock.wallMs()).isEqualTo(wallMs);
    assertThat(clock.skewMs()).isZero();
  }

  @Test
  void startupLongAfterLastEntryUsesSystemClock() {
    clock.initializeFromLog(NOON - 7 * 86_400_000L);

    assertThat(clock.wallMs()).isEqualTo(NOON);
    assertThat(clock.skewMs()).isZero();
  }

  @Test
  void skewedNewLeaderContinuesFromPreviousLeaderTime() {
    wallMs += 7_200_000;
    clock.onLeaderTime(NOON);
    advance(500);

    assertThat(clock.wallMs()).isEqualTo(NOON + 500);
    assertThat(clock.skewMs()).isEqualTo(7_200_000);
  }

  @Test
  void restartedLeaderWithSlowClockContinuesFromItsLastEntry() {
    clock.initializeFromLog(NOON - 1_000);
    clock.onElected(NOON + 150_000);
    advance(500);

    assertThat(clock.wallMs()).isEqualTo(NOON + 150_500);
  }

  @Test
  void electionKeepsACorrectionOfThePreviousLeader() {
    clock.onLeaderTime(NOON);
    clock.onElected(NOON + 150_000);

    assertThat(clock.wallMs()).isEqualTo(NOON);
  }

  @Test
  void newLeaderAcceptsItsSkewOnlyAfterTenMinutesOfItsTerm() {
    wallMs += 86_400_000;
    clock.onLeaderTime(NOON);
    advance(GuardedClock.ACCEPT_SKEW_AFTER_MS - 2_000);
    clock.onElected(NOON);

    advance(GuardedClock.ACCEPT_SKEW_AFTER_MS - 1);
    assertThat(clock.wallMs()).isEqualTo(wallMs - 86_400_000);
    advance(1);
    assertThat(clock.wallMs()).isEqualTo(wallMs);
  }

  @Test
  void followerNeverAcceptsItsSkew() {
    wallMs += 86_400_000;
    clock.onLeaderTime(NOON);

    advance(2 * GuardedClock.ACCEPT_SKEW_AFTER_MS);

    assertThat(clock.wallMs()).isEqualTo(wallMs - 86_400_000);
    assertThat(clock.skewMs()).isEqualTo(86_400_000);
  }
}
