package io.quorate.server;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A clock that ignores jumps of the system wall clock.
 *
 * <p>The leader's timestamps on log entries determine when TTL znodes expire and how long
 * idempotency results are retained, so they must not follow a jump of one machine's clock. The
 * system clock is trusted while it is within 10 s of the cluster time: the last agreed time plus
 * the monotonic time since. The agreed time is the time that the leader reports every 500 ms or, on
 * the leader, its own last reading. After a larger jump, the cluster time advances at the monotonic
 * rate and an error is logged. A skew that then stays stable for 10 minutes is accepted as a clock
 * correction. Time as a follower does not count.
 *
 * <p>Thread-safe.
 */
public final class GuardedClock implements Clock {
  static final long MAX_JUMP_MS = 10_000;
  static final long ACCEPT_SKEW_AFTER_MS = 600_000;
  private static final long DAY_MS = 86_400_000;
  private static final long DOWNTIME_WARNING_MS = 30 * DAY_MS;
  private static final long WARNING_INTERVAL_MS = 60_000;
  private static final Logger LOG = LoggerFactory.getLogger(GuardedClock.class);

  private final Clock systemClock;
  private boolean initialized;

  /** Whether this member has been the leader, or has heard its time, since startup. */
  private boolean hasClusterTime;

  /** Whether this member has heard a leader's time since it was last elected. */
  private boolean isFollower;

  private long offsetMs;
  private long skewMs;
  private long skewSinceMs;
  private long lastWarnedMs = Long.MIN_VALUE / 2;

  public GuardedClock(Clock systemClock) {
    this.systemClock = systemClock;
  }

  @Override
  public long monotonicMs() {
    return systemClock.monotonicMs();
  }

  /**
   * Returns the cluster time in milliseconds since the epoch. Jumps of more than 10 s are ignored
   * until they are accepted as a correction.
   */
  @Override
  public synchronized long wallMs() {
    long monotonic = systemClock.monotonicMs();
    long wall = systemClock.wallMs();
    if (!initialized || !shouldIgnoreJump(wall - (monotonic + offsetMs), monotonic)) {
      initialized = true;
      skewMs = 0;
      offsetMs = wall - monotonic;
    }
    return monotonic + offsetMs;
  }

  @Override
  public synchronized void onLeaderTime(long leaderMs) {
    hasClusterTime = true;
    isFollower = true;
    continueFrom(leaderMs);
  }

  /** The log can be much newer than the checkpoint, the only reference of a restarted member. */
  @Override
  public synchronized void onElected(long logMs) {
    if (!hasClusterTime && logMs - wallMs() > MAX_JUMP_MS) {
      continueFrom(logMs);
    }
    hasClusterTime = true;
    isFollower = false;
    skewSinceMs = systemClock.monotonicMs();
  }

  private void continueFrom(long leaderMs) {
    long monotonic = systemClock.monotonicMs();
    initialized = true;
    offsetMs = leaderMs - monotonic;
    if (!shouldIgnoreJump(systemClock.wallMs() - leaderMs, monotonic)) {
      skewMs = 0;
    }
  }

  /**
   * Initializes the clock from the log time of the checkpoint. Must be called at startup, before
   * the first reading. A system clock that is behind the log is distrusted at first. One that is
   * ahead must be trusted, because the member's downtime is unknown.
   */
  public synchronized void initializeFromLog(long logMs) {
    long aheadMs = systemClock.wallMs() - logMs;
    if (aheadMs < -MAX_JUMP_MS) {
      continueFrom(logMs);
    } else if (logMs > 0 && aheadMs > DOWNTIME_WARNING_MS) {
      LOG.warn(
          "System clock is far ahead of the newest log entry: aheadDays={}. If the clock is wrong,"
              + " correct it now.",
          aheadMs / DAY_MS);
    }
  }

  /**
   * Returns the skew of the system clock from the cluster time, in milliseconds; 0 while the system
   * clock is trusted.
   */
  public synchronized long skewMs() {
    return skewMs;
  }

  private boolean shouldIgnoreJump(long jumpMs, long monotonic) {
    if (Math.abs(jumpMs) <= MAX_JUMP_MS) {
      return false;
    }
    if (skewMs == 0 || Math.abs(jumpMs - skewMs) > MAX_JUMP_MS) {
      skewSinceMs = monotonic;
    }
    skewMs = jumpMs;
    if (monotonic - lastWarnedMs >= WARNING_INTERVAL_MS) {
      lastWarnedMs = monotonic;
      LOG.error(
          "Ignoring the system clock, which differs from the cluster time: skewSeconds={}. Correct"
              + " the system clock.",
          jumpMs / 1_000);
    }
    return isFollower || monotonic - skewSinceMs < ACCEPT_SKEW_AFTER_MS;
  }
}
