package io.quorate.state.mvcc;

import io.quorate.state.mvcc.auth.Accounts;
import io.quorate.state.tree.RegionPadding;
import io.quorate.state.tree.ZooVector;

/**
 * A mutable copy of a {@link KeySpace}'s fields, used by {@link KeySpace#with}. Not thread-safe.
 */
final class KeySpaceDraft {
  long revision;
  long compactRevision;
  KeyMap keys;
  ZooVector<Long, Lease> leases;
  ZooVector<KeySpace.LeasedKey, KeyValue> keysByLease;
  ZooVector<Long, Revision> history;
  RevisionIndex index;
  Accounts accounts;
  RevisionRetention retention;
  long digest;
  long currentBytes;
  long historyBytes;
  long eventCount;
  RegionPadding currentPadding;
  RegionPadding historyPadding;
  private final KeySpace base;

  KeySpaceDraft(KeySpace base) {
    revision = base.revision();
    compactRevision = base.compactRevision();
    keys = base.keys();
    leases = base.leases();
    keysByLease = base.keysByLease();
    history = base.history();
    index = base.index();
    accounts = base.accounts();
    retention = base.retention();
    digest = base.digest();
    currentBytes = base.currentBytes();
    historyBytes = base.historyBytes();
    eventCount = base.eventCount();
    currentPadding = base.currentPadding();
    historyPadding = base.historyPadding();
    this.base = base;
  }

  KeySpace build() {
    return new KeySpace(
        revision,
        compactRevision,
        keys,
        leases,
        keysByLease,
        history,
        index,
        accounts,
        retention,
        digest,
        currentBytes,
        historyBytes,
        eventCount,
        MetadataDigest.update(base, leases, accounts),
        currentPadding,
        historyPadding);
  }
}
