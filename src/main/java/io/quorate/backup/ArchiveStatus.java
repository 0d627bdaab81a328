package io.quorate.backup;

import io.quorate.server.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** The status of an {@link Archive}, read by the health indicator and metrics. Thread-safe. */
public final class ArchiveStatus {
  /** The lag above which the archive is unhealthy even if no error has been reported. */
  private static final Duration MAX_HEALTHY_LAG = Duration.ofMinutes(1);

  private final Clock clock;
  private final AtomicLong gaps = new AtomicLong();
  private final AtomicLong damagedFiles = new AtomicLong();
  private volatile long caughtUpAtMs;
  private volatile long sizeBytes;
  private volatile @Nullable Instant newestBackup;
  private volatile @Nullable Instant oldestBackup;
  private volatile @Nullable String problem;
  private volatile @Nullable Map<String, Long> keyIds;

  ArchiveStatus(Clock clock) {
    this.clock = clock;
    this.caughtUpAtMs = clock.monotonicMs();
  }

  /** Records that everything this member had applied at {@code monotonicMs} is recoverable. */
  void markCaughtUp(long monotonicMs) {
    caughtUpAtMs = monotonicMs;
  }

  void recordGap() {
    gaps.incrementAndGet();
  }

  void recordDamagedFile() {
    damagedFiles.incrementAndGet();
  }

  void updateContents(long bytes, @Nullable Instant oldest, @Nullable Instant newest) {
    sizeBytes = bytes;
    oldestBackup = oldest;
    newestBackup = newest;
  }

  void updateKeyIds(Map<String, Long> byFile) {
    keyIds = Map.copyOf(byFile);
  }

  /**
   * Returns the ID of each file's encryption key, by location. Empty until the archive has been
   * listed, and if the member has no key file.
   */
  public Optional<Map<String, Long>> keyIds() {
    return Optional.ofNullable(keyIds);
  }

  /**
   * @param message the error and its remedy, or null to clear the error
   */
  void problem(@Nullable String message) {
    problem = message;
  }

  /** Returns the archive's lag: the period of recent changes that a restore would lose. */
  public Duration lag() {
    return Duration.ofMillis(Math.max(0, clock.monotonicMs() - caughtUpAtMs));
  }

  /** Returns how many times changes were dropped unarchived, forcing a new base backup. */
  public long gaps() {
    return gaps.get();
  }

  /** Returns the number of files found corrupt or missing since startup. */
  public long damagedFiles() {
    return damagedFiles.get();
  }

  public long sizeBytes() {
    return sizeBytes;
  }

  /** Returns the log time of the newest backup. */
  public Optional<Instant> newestBackup() {
    return Optional.ofNullable(newestBackup);
  }

  /** Returns the earliest time to which the state can be restored. */
  public Optional<Instant> oldestBackup() {
    return Optional.ofNullable(oldestBackup);
  }

  /** Returns the current error and its remedy, or empty if the archive is healthy. */
  public Optional<String> problem() {
    String reported = problem;
    if (reported != null) {
      return Optional.of(reported);
    }
    return lag().compareTo(MAX_HEALTHY_LAG) > 0
        ? Optional.of(
            "The archive is "
                + lag().toSeconds()
                + " s behind. Its first backup is still being written, or its storage is"
                + " unresponsive: check whether the files in the archive are growing")
        : Optional.empty();
  }
}
