package io.quorate.state.apply;

import static java.util.function.UnaryOperator.identity;

import io.quorate.state.CachedResult;
import io.quorate.state.ClientRecord;
import io.quorate.state.ClusterSettings;
import io.quorate.state.CommandTraversal;
import io.quorate.state.IdempotencyCache;
import io.quorate.state.RetentionTable;
import io.quorate.state.SequencedKey;
import io.quorate.state.Submission;
import io.quorate.state.Submission.IdempotencyKey;
import io.quorate.state.tree.Identity;
import java.util.List;

/**
 * Decides whether a table of the {@link IdempotencyCache} has space for the result of one write. A
 * write is admitted if its writer uses less than its share of the free space, by any of these rows
 * (dynamic thresholds, as in the shared buffer of a network switch):
 *
 * <pre>
 * writer                                  share   of the space that is free in
 * any scope                               3       the capacity
 * the scope of an operator or a grantee   1/8     the capacity plus 1/8, the headroom
 * a client that has acknowledged a write  1/512   the capacity plus half of the headroom
 * </pre>
 *
 * <p>The share of a client is 64 KB divided by the capacity, so 1/512 is its default.
 *
 * <p>A scope above its share first evicts entries that have reached the minimum age. Invariants:
 *
 * <ul>
 *   <li>New entries of one scope take at most 75 % of a table, and competing scopes converge on
 *       equal shares.
 *   <li>As a table fills, clients with large results are rejected before those with small ones.
 *   <li>A rejected write still acknowledges, so clients can free the space that they fill.
 *   <li>Any identity can have many clients, so half of the headroom is out of their reach.
 *   <li>Only operators grow a table beyond the headroom, as they must to raise a lowered capacity.
 *       Others write there only if they have evicted more than they add.
 * </ul>
 *
 * <p>Shares are checked before the write, so its result can exceed any of these limits.
 *
 * <p>An instance serves one write, and changes the cache of its draft. Not thread-safe.
 */
final class IdempotencyAdmission implements AdmissionRule {
  /** Limits the work of one write, as after the capacity was lowered. */
  private static final int MAX_EVICTIONS_PER_WRITE = 1_024;

  private static final int SCOPE_SHARE_FACTOR = 3;

  /** Gives both the size of the headroom and the share of a scope that may use it. */
  private static final int HEADROOM_DIVISOR = 8;

  /** At any capacity, a client may keep 20 KB in a table that is 75 % full, 4 KB in a full one. */
  private static final int CLIENT_SHARE_BYTES = 64 << 10;

  private final StateDraft draft;
  private final ClusterSettings settings;
  private final Submission submission;
  private final IdempotencyKey key;

  IdempotencyAdmission(StateDraft draft, Submission submission, IdempotencyKey key) {
    this.draft = draft;
    this.settings = draft.settings;
    this.submission = submission;
    this.key = key;
  }

  @Override
  public boolean admitPlainKey() {
    IdempotencyCache cache = draft.idempotencyCache;
    if (isWithinScopeShare(cache.results())) {
      return true;
    }
    draft.idempotencyCache = cache.withResults(evicted(cache.results()));
    return admitsScope(draft.idempotencyCache.results());
  }

  @Override
  public boolean admitSequencedKey(SequencedKey sequenced) {
    IdempotencyCache cache = draft.idempotencyCache;
    if (isWithinScopeShare(cache.clients())) {
      return true;
    }
    draft.idempotencyCache = cache.withClients(evicted(cache.clients()));
    if (admitsScopeOrClient(sequenced)) {
      return true;
    }
    draft.idempotencyCache = draft.idempotencyCache.withoutAcknowledged(key, sequenced);
    return admitsScopeOrClient(sequenced);
  }

  @Override
  public IdempotencyCache cacheWith(CachedResult cached) {
    return draft.idempotencyCache.withResult(cached, identity());
  }

  @Override
  public IdempotencyCache cacheWith(CachedResult cached, SequencedKey sequenced) {
    return draft.idempotencyCache.withSequencedResult(cached, sequenced, identity());
  }

  private <E extends RetentionTable.Entry> RetentionTable<E> evicted(RetentionTable<E> table) {
    return table.evictedUntil(
        this::isWithinScopeShare, MAX_EVICTIONS_PER_WRITE, settings, draft.timeMs);
  }

  private boolean admitsScopeOrClient(SequencedKey sequenced) {
    IdempotencyCache cache = draft.idempotencyCache;
    return cache.clientOf(key, sequenced).filter(this::admitsClient).isPresent()
        || admitsScope(cache.clients());
  }

  private boolean admitsScope(RetentionTable<?> evicted) {
    // Eviction has then stopped at its limit, and freed more than this write adds.
    boolean hasEvictionBacklog = evicted.canEvict(settings, draft.timeMs);
    return isWithinScopeShare(evicted) || hasEvictionBacklog || isWithinHeadroomShare(evicted);
  }

  /** The write adds no entry, so only bytes count. */
  private boolean admitsClient(ClientRecord client) {
    RetentionTable<ClientRecord> table = draft.idempotencyCache.clients();
    long clientBytes = client.weightBytes() + maxResultBytes(submission);
    long capacityBytes = settings.maxKeyBytes();
    long freeBytes = capacityBytes + headroom(capacityBytes) / 2 - table.weightBytes();
    boolean isWithinClientShare = clientBytes * capacityBytes < CLIENT_SHARE_BYTES * freeBytes;
    return isWithinScopeShareOfBytes(table) || (client.hasAcknowledged() && isWithinClientShare);
  }

  private boolean isWithinScopeShare(RetentionTable<?> table) {
    long freeEntries = (long) settings.maxKeys() - table.size();
    return table.sizeOf(key.scope()) < SCOPE_SHARE_FACTOR * freeEntries
        && isWithinScopeShareOfBytes(table);
  }

  private boolean isWithinScopeShareOfBytes(RetentionTable<?> table) {
    long freeBytes = settings.maxKeyBytes() - table.weightBytes();
    return table.weightBytesOf(key.scope()) / SCOPE_SHARE_FACTOR < freeBytes;
  }

  private boolean isWithinHeadroomShare(RetentionTable<?> table) {
    return isWithinHeadroomShare(table.sizeOf(key.scope()), table.size(), settings.maxKeys())
        && isWithinHeadroomShare(
            table.weightBytesOf(key.scope()), table.weightBytes(), settings.maxKeyBytes());
  }

  private boolean isWithinHeadroomShare(long usedByScope, long used, long capacity) {
    List<Identity> identities = submission.author().identities();
    if (identities.contains(Identity.SUPER)) {
      // Others cannot use up an operator's headroom.
      return HEADROOM_DIVISOR * usedByScope < Math.ceilDiv(capacity, HEADROOM_DIVISOR);
    }
    return HEADROOM_DIVISOR * usedByScope < capacity + headroom(capacity) - used
        && isGrantee(draft, identities);
  }

  private static long headroom(long capacity) {
    return capacity / HEADROOM_DIVISOR;
  }

  /**
   * Whether policies name this author. Any client can invent digest users, each of which is a scope
   * with low usage, and so fill a table. The headroom is for scopes that cannot be invented.
   */
  static boolean isGrantee(StateDraft draft, List<Identity> identities) {
    return identities.stream().anyMatch(draft.policies::isGrantee)
        && identities.stream()
            .filter(identity -> identity.scheme().equals("digest"))
            .allMatch(draft.policies::isGrantee);
  }

  static long maxResultBytes(Submission submission) {
    return IdempotencyCache.maxResultBytes(CommandTraversal.unguarded(submission.command()));
  }
}
