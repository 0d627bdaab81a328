package io.quorate.consensus.microraft.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.microraft.frame.PeerFrame;
import org.junit.jupiter.api.Test;

class RoundTripTimesTest {
  private static final long MS = 1_000_000;

  /** Clock offset of member 2, which must not affect the estimate. */
  private static final long CLOCK_OFFSET_MS = 77_000_000;

  private final RoundTripTimes member1 = new RoundTripTimes();
  private final RoundTripTimes member2 = new RoundTripTimes();

  /** Exchanges one heartbeat in each direction, with the given one-way latencies. */
  private void exchangeHellos(long atMs, long outboundMs, long returnMs) {
    member2.onHello(1, member1.echo(2, atMs * MS), (atMs + outboundMs + CLOCK_OFFSET_MS) * MS);
    long replyAtMs = atMs + outboundMs + 300;
    member1.onHello(
        2, member2.echo(1, (replyAtMs + CLOCK_OFFSET_MS) * MS), (replyAtMs + returnMs) * MS);
  }

  @Test
  void estimateExcludesPeerHoldTime() {
    exchangeHellos(1_000, 30, 50);
    exchangeHellos(2_000, 30, 50);

    assertThat(member1.estimateNanos(2)).isEqualTo(80 * MS);
    assertThat(member2.estimateNanos(1)).isEqualTo(80 * MS);
  }

  @Test
  void estimateIgnoresOutlierButTracksSlowerLink() {
    exchangeHellos(1_000, 5, 5);
    exchangeHellos(2_000, 400, 5);
    assertThat(member1.estimateNanos(2)).isEqualTo(10 * MS);

    for (int i = 3; i < 12; i++) {
      exchangeHellos(i * 1_000, 40, 40);
    }

    assertThat(member1.estimateNanos(2)).isEqualTo(80 * MS);
  }

  @Test
  void estimateIsUnknownUntilATimestampIsEchoed() {
    member1.onHello(2, new PeerFrame.Echo(0, 0, 0), 5 * MS);

    assertThat(member1.estimateNanos(2)).isEqualTo(RoundTripTimes.UNKNOWN);
  }
}
