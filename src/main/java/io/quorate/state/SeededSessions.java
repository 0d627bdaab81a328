package io.quorate.state;

import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZooVector;
import java.util.Optional;

/**
 * The IDs of the sessions that are opened with an idempotency key. The key determines the secret
 * and a range of IDs, in which a retry finds the session while it is alive. Its successor has
 * another ID in that range, so that the old token stays invalid. Stateless.
 */
public final class SeededSessions {
  /** The low 45 bits of a session ID are unique; the ID of the issuing member is above them. */
  public static final int MEMBER_SHIFT = 45;

  /** Replaces the member ID, which is at most 254. */
  private static final long SEEDED_MEMBER_ID = 255;

  private static final long RANGE_MASK = (1L << 26) - 1;

  private SeededSessions() {}

  /**
   * Returns an ID in the range of {@code seed}.
   *
   * @param nonce selects the ID; must be 0 below {@link FormatLevel#LATE_RETRIES}
   */
  public static long id(long seed, long nonce) {
    return ((SEEDED_MEMBER_ID << MEMBER_SHIFT) | (seed >>> (64 - MEMBER_SHIFT)))
        ^ (nonce & RANGE_MASK);
  }

  /** Returns the session with this secret in the range of {@code id}, if that is a seeded ID. */
  public static Optional<Session> find(
      ZooVector<Long, Session> sessions, long id, Bytes passwordHash) {
    if ((id >>> MEMBER_SHIFT) == SEEDED_MEMBER_ID) {
      ZooVector.Cursor<Long, Session> range = sessions.from(id & ~RANGE_MASK);
      while (range.next() && range.key() <= (id | RANGE_MASK)) {
        if (range.value().passwordHash().equals(passwordHash)) {
          return Optional.of(range.value());
        }
      }
    }
    return Optional.empty();
  }
}
