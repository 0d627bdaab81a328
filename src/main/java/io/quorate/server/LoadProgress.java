package io.quorate.server;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks and logs how much of its checkpoint a starting member has read. Thread-safe, with a single
 * writer.
 */
public final class LoadProgress {
  private static final Logger LOG = LoggerFactory.getLogger(LoadProgress.class);
  private static final long LOG_INTERVAL_MS = 5_000;

  private final Clock clock;
  private volatile int percent;
  private long totalBytes;
  private long readBytes;
  private long startMs;
  private long lastLogMs;

  LoadProgress(Clock clock) {
    this.clock = clock;
  }

  /** Returns a number from 0 to 100. */
  public int percent() {
    return percent;
  }

  void onStart(long checkpointBytes) {
    totalBytes = checkpointBytes;
    startMs = clock.monotonicMs();
    lastLogMs = startMs;
    if (totalBytes > 0) {
      LOG.info("Loading the checkpoint: bytes={}", totalBytes);
    }
  }

  void onRead(long bytes) {
    readBytes += bytes;
    if (100 * readBytes < (percent + 1) * totalBytes) {
      return;
    }
    percent = (int) Math.min(100, 100 * readBytes / Math.max(1, totalBytes));
    if (clock.monotonicMs() - lastLogMs >= LOG_INTERVAL_MS) {
      lastLogMs = clock.monotonicMs();
      LOG.info("Loading the checkpoint: percent={}", percent);
    }
  }

  void onFinish() {
    if (totalBytes > 0) {
      LOG.info("Loaded the checkpoint: durationMs={}", clock.monotonicMs() - startMs);
    }
  }
}
