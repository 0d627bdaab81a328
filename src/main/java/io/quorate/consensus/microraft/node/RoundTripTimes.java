package io.quorate.consensus.microraft.node;

import io.quorate.consensus.microraft.frame.PeerFrame;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Estimates the round-trip time to each peer from the timestamps echoed in {@code Hello} frames.
 *
 * <p>A sample includes the time that a frame waits for a busy member, so the estimate is the
 * minimum of the last 8 samples. Confined to the Raft thread.
 */
final class RoundTripTimes {
  static final long UNKNOWN = -1;
  private static final int SAMPLES = 8;

  /** Largest plausible sample; a larger one results from a clock that was restarted. */
  private static final long MAX_SAMPLE_NANOS = TimeUnit.SECONDS.toNanos(60);

  private final Map<Integer, PeerSamples> peers = new TreeMap<>();

  private static final class PeerSamples {
    final long[] samples = new long[SAMPLES];
    int sampleCount;
    long peerSentNanos;
    long receivedNanos;
  }

  /** Returns the timestamps for the next {@code Hello} to member {@code id}. */
  PeerFrame.Echo echo(int id, long nowNanos) {
    PeerSamples peer = peers.get(id);
    return peer == null || peer.peerSentNanos == 0
        ? new PeerFrame.Echo(nowNanos, 0, 0)
        : new PeerFrame.Echo(nowNanos, peer.peerSentNanos, nowNanos - peer.receivedNanos);
  }

  /**
   * Records the timestamps of a {@code Hello} from member {@code id}. There are at most 254 IDs.
   *
   * @return the new sample, or {@link #UNKNOWN}
   */
  long onHello(int id, PeerFrame.Echo echo, long nowNanos) {
    PeerSamples peer = peers.computeIfAbsent(id, key -> new PeerSamples());
    peer.peerSentNanos = echo.sentNanos();
    peer.receivedNanos = nowNanos;
    long sample = nowNanos - echo.echoedNanos() - echo.delayNanos();
    if (echo.echoedNanos() != 0 && sample >= 0 && sample <= MAX_SAMPLE_NANOS) {
      peer.samples[peer.sampleCount++ % SAMPLES] = sample;
      return sample;
    }
    return UNKNOWN;
  }

  /**
   * Returns the estimate, or {@link #UNKNOWN} until both sides have sent 2 {@code Hello} frames.
   */
  long estimateNanos(int id) {
    PeerSamples peer = peers.get(id);
    return peer == null || peer.sampleCount == 0
        ? UNKNOWN
        : Arrays.stream(peer.samples, 0, Math.min(peer.sampleCount, SAMPLES)).min().getAsLong();
  }
}
