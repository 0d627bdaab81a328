package io.quorate.state.apply;

import io.quorate.state.CachedResult;
import io.quorate.state.ClientRecord;
import io.quorate.state.ClusterSettings;
import io.quorate.state.FormatLevel;
import io.quorate.state.IdempotencyCache;
import io.quorate.state.RetentionTable;
import io.quorate.state.SequencedKey;
import io.quorate.state.Submission;
import io.quorate.state.Submission.IdempotencyKey;
import io.quorate.state.tree.Identity;
import java.util.List;
import java.util.Optional;

/**
 * The rule that {@link IdempotencyAdmission} replaces at {@link FormatLevel#FREE_SPACE_SHARES}. Log
 * replay and clusters of mixed versions depend on its exact results, so it must not change.
 *
 * <p>It admits any write while an entry can be evicted, and evicts after the write. An instance
 * serves one write, and changes the cache of its draft. Not thread-safe.
 */
final class LegacyIdempotencyAdmission implements AdmissionRule {
  /** Once a table is 75 % full, a scope may use only 1/64 of the capacity. */
  private static final int SMALL_SCOPE_DIVISOR = 64;

  /** Existing records may grow by 1/16 of the capacity beyond the limit for new ones. */
  private static final int GROWTH_DIVISOR = 16;

  /** A client with smaller results may grow even if its scope is large. */
  private static final int MAX_STEADY_BYTES = 10 << 10;

  private static final int HEADROOM_DIVISOR = 8;
  private static final int MAX_EVICTIONS_PER_WRITE = 1_024;

  private final StateDraft draft;

  /** The settings before the write, which may change them. */
  private final ClusterSettings settings;

  private final Submission submission;
  private final IdempotencyKey key;

  LegacyIdempotencyAdmission(StateDraft draft, Submission submission, IdempotencyKey key) {
    this.draft = draft;
    this.settings = draft.settings;
    this.submission = submission;
    this.key = key;
  }

  @Override
  public boolean admitPlainKey() {
    RetentionTable<CachedResult> table = draft.idempotencyCache.results();
    boolean hasSpace =
        draft.level >= FormatLevel.WORK_LIMITS ? hasSpaceForEntry(table) : isBelowCapacity(table);
    return hasSpace || table.canEvict(settings, draft.timeMs) || mayUseHeadroom(table);
  }

  @Override
  public boolean admitSequencedKey(SequencedKey sequenced) {
    if (hasCapacity(sequenced)) {
      return true;
    }
    draft.idempotencyCache = draft.idempotencyCache.withoutAcknowledged(key, sequenced);
    return hasCapacity(sequenced) || mayUseHeadroom(draft.idempotencyCache.clients());
  }

  /** Returns the cache with the result of a plain key, after evicting old ones for space. */
  @Override
  public IdempotencyCache cacheWith(CachedResult cached) {
    return draft.idempotencyCache.withResult(
        cached,
        table ->
            draft.level >= FormatLevel.EVICTION_TO_FAIR_SHARE
                ? table.evictedUntil(
                    this::hasSpaceForEntry, MAX_EVICTIONS_PER_WRITE, settings, cached.timeMs())
                : table.evictedUntil(
                    this::isBelowCapacity, Integer.MAX_VALUE, settings, cached.timeMs()));
  }

  /** Returns the cache with the result of a sequenced key, after evicting old records for space. */
  @Override
  public IdempotencyCache cacheWith(CachedResult cached, SequencedKey sequenced) {
    IdempotencyCache cache = draft.idempotencyCache;
    Optional<ClientRecord> known =
        cache.clientOf(key, sequenced).map(client -> client.acknowledgedBy(sequenced));
    return cache.withSequencedResult(
        cached,
        sequenced,
        clients ->
            clients.evictedUntil(
                table -> hasSpaceForResult(table, known, cached.weightBytes()),
                MAX_EVICTIONS_PER_WRITE,
                settings,
                cached.timeMs()));
  }

  private boolean hasCapacity(SequencedKey sequenced) {
    IdempotencyCache cache = draft.idempotencyCache;
    long resultBytes = IdempotencyAdmission.maxResultBytes(submission);
    return hasSpaceForResult(cache.clients(), cache.clientOf(key, sequenced), resultBytes)
        || cache.clients().canEvict(settings, draft.timeMs);
  }

  private boolean hasSpaceForResult(
      RetentionTable<?> table, Optional<ClientRecord> known, long resultBytes) {
    if (known.isEmpty()) {
      return hasSpaceForEntry(table);
    }
    boolean isSteady =
        known.get().hasAcknowledged() && known.get().weightBytes() + resultBytes < MAX_STEADY_BYTES;
    long capacityBytes = settings.maxKeyBytes();
    long entryLimitBytes = isSteady || !isLargeScope(table) ? capacityBytes : capacityBytes / 4 * 3;
    return table.weightBytes() < entryLimitBytes + capacityBytes / GROWTH_DIVISOR;
  }

  private boolean hasSpaceForEntry(RetentionTable<?> table) {
    boolean isNearlyFull =
        4L * table.size() >= 3L * settings.maxKeys()
            || 4 * table.weightBytes() >= 3 * settings.maxKeyBytes();
    boolean exceedsFairShare = isNearlyFull && isLargeScope(table);
    return isBelowCapacity(table) && !exceedsFairShare;
  }

  private boolean isBelowCapacity(RetentionTable<?> table) {
    return table.size() < settings.maxKeys() && table.weightBytes() < settings.maxKeyBytes();
  }

  private boolean isLargeScope(RetentionTable<?> table) {
    return (long) table.sizeOf(key.scope()) * SMALL_SCOPE_DIVISOR >= settings.maxKeys()
        || table.weightBytesOf(key.scope()) * SMALL_SCOPE_DIVISOR >= settings.maxKeyBytes();
  }

  private boolean mayUseHeadroom(RetentionTable<?> table) {
    if (draft.level < FormatLevel.PROTECTED_IDEMPOTENCY_CACHE || isLargeScope(table)) {
      return false;
    }
    boolean hasHeadroom =
        table.size() - settings.maxKeys() < settings.maxKeys() / HEADROOM_DIVISOR
            && table.weightBytes() - settings.maxKeyBytes()
                < settings.maxKeyBytes() / HEADROOM_DIVISOR;
    List<Identity> identities = submission.author().identities();
    return identities.contains(Identity.SUPER)
        || (hasHeadroom && IdempotencyAdmission.isGrantee(draft, identities));
  }
}
