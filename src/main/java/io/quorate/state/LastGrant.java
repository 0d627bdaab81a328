package io.quorate.state;

import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.Optional;

/**
 * The time and owner of the last grant of a lock by {@link Command.EnterOnce}. It is stored as the
 * lock znode's data: {@code given=2026-03-01T00:00:01.204Z by=host1:4711}.
 *
 * @param grantedMs log time of the grant
 */
public record LastGrant(long grantedMs, String owner) {
  private static final String TIME_PREFIX = "given=";
  private static final String OWNER_PREFIX = " by=";
  private static final int NANOS_PER_MS = 1_000_000;

  /** Maximum size of an encoded grant. Longer data was written by a client. */
  private static final int MAX_BYTES = 4_000;

  /** Parses the data of a lock znode; empty if the znode has no data or other data. */
  public static Optional<LastGrant> of(Znode lock) {
    if (lock.dataLength() <= TIME_PREFIX.length() || lock.dataLength() > MAX_BYTES) {
      return Optional.empty();
    }
    String text = new String(lock.data().orElse(Bytes.EMPTY).toArray(), StandardCharsets.UTF_8);
    int ownerIndex = text.indexOf(OWNER_PREFIX);
    if (!text.startsWith(TIME_PREFIX) || ownerIndex < 0) {
      return Optional.empty();
    }
    try {
      OffsetDateTime grantedAt =
          OffsetDateTime.parse(text.substring(TIME_PREFIX.length(), ownerIndex));
      long grantedMs = grantedAt.toEpochSecond() * 1_000 + grantedAt.getNano() / NANOS_PER_MS;
      return Optional.of(
          new LastGrant(grantedMs, text.substring(ownerIndex + OWNER_PREFIX.length())));
    } catch (DateTimeException e) {
      return Optional.empty();
    }
  }

  public static Optional<LastGrant> at(State state, ZPath lock) {
    return Optional.ofNullable(state.find(lock)).flatMap(LastGrant::of);
  }

  public Bytes data() {
    int nanos = (int) Math.floorMod(grantedMs, 1_000L) * NANOS_PER_MS;
    var grantedAt =
        LocalDateTime.ofEpochSecond(Math.floorDiv(grantedMs, 1_000L), nanos, ZoneOffset.UTC)
            .atOffset(ZoneOffset.UTC);
    return Bytes.utf8(TIME_PREFIX + grantedAt + OWNER_PREFIX + owner);
  }

  /**
   * Returns the earliest time of the next grant, which is 10 % of the period early. Without that
   * tolerance a job would be skipped when it starts slightly earlier than the day before, when
   * daylight saving time begins, or after a short month.
   */
  public long nextGrantMs(long periodMs) {
    return grantedMs + periodMs - periodMs / 10;
  }

  /** Whether {@code nowMs} falls in the period that began with this grant. */
  public boolean isWithinPeriod(long periodMs, long nowMs) {
    // A grant a full period or more in the future was dated by a clock that ran ahead.
    return nowMs < nextGrantMs(periodMs) && nowMs > grantedMs - periodMs;
  }
}
