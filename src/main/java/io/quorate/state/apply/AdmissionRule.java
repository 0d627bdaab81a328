package io.quorate.state.apply;

import io.quorate.state.CachedResult;
import io.quorate.state.IdempotencyCache;
import io.quorate.state.SequencedKey;

/** Decides whether the {@link IdempotencyCache} has space for one write, and adds its result. */
sealed interface AdmissionRule permits IdempotencyAdmission, LegacyIdempotencyAdmission {
  boolean admitPlainKey();

  boolean admitSequencedKey(SequencedKey sequenced);

  /** Returns the cache with the result of an admitted plain key. */
  IdempotencyCache cacheWith(CachedResult cached);

  /** Returns the cache with the result of an admitted sequenced key. */
  IdempotencyCache cacheWith(CachedResult cached, SequencedKey sequenced);
}
