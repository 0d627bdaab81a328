package io.quorate.state.mvcc;

import io.quorate.state.mvcc.auth.Accounts;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.RegionPadding;
import io.quorate.state.tree.ZooVector;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Rebuilds a {@link KeySpace} from a checkpoint, which holds the latest keys and, for each
 * revision, the previous values of the keys it changed. Undoing the revisions from newest to oldest
 * recovers their events. Single use; not thread-safe.
 */
public final class KeySpaceBuilder {
  private final KeyMap.Builder keys = new KeyMap.Builder();
  private final ZooVector.Builder<Long, Lease> leases =
      ZooVector.builder(Comparator.<Long>naturalOrder());
  private final List<UndoRecord> undoRecords = new ArrayList<>();

  /** The last large value of each key that {@link #deduplicate} has seen. */
  private final Map<byte[], KeyValue> largeValues = new TreeMap<>(KeyRecord::compareKeys);

  private @Nullable KeyMap builtKeys;

  /**
   * The values of the keys before one revision changed them. Takes no more heap than the events
   * that it turns into, because a revision can delete every key.
   */
  public static final class PreviousValues {
    private final List<Object> records = new ArrayList<>(1);
    private final BitSet existed = new BitSet();

    /**
     * @param value null if the key did not exist
     */
    public void add(Bytes key, @Nullable KeyValue value) {
      existed.set(records.size(), value != null);
      records.add(value != null ? value.pack() : KeyRecord.searchKey(key));
    }
  }

  private record UndoRecord(long revision, long zxid, long timeMs, PreviousValues previousValues) {}

  /** Adds a key of the latest revision. Keys must be added in ascending order. */
  public void add(KeyValue key) {
    if (builtKeys != null) {
      throw new IllegalArgumentException("a key follows the history");
    }
    keys.append(key);
  }

  /** Adds a lease. Leases must be added in ascending ID order. */
  public void add(Lease lease) {
    leases.append(lease.id(), lease);
  }

  /**
   * Returns a previous version that shares its value with an equal one of the same key, so that a
   * loaded history takes no more heap than it did when it was saved. Call it after the last key has
   * been added.
   */
  public KeyValue deduplicate(KeyValue previous) {
    if (!previous.hasShareableValue()) {
      return previous;
    }
    KeyValue other = largeValues.get(previous.record());
    if (other == null || other.compareValues(previous) != 0) {
      other = latestKeys().get(previous.key());
    }
    if (other == null || other.compareValues(previous) != 0) {
      largeValues.put(previous.record(), previous);
      return previous;
    }
    return other.withMetadata(
        previous.createRevision(), previous.modRevision(), previous.version(), previous.lease());
  }

  private KeyMap latestKeys() {
    if (builtKeys == null) {
      builtKeys = keys.build();
    }
    return builtKeys;
  }

  /** Adds a revision. All retained revisions must be added, oldest first. */
  public void add(long revision, long zxid, long timeMs, PreviousValues previousValues) {
    undoRecords.add(new UndoRecord(revision, zxid, timeMs, previousValues));
  }

  /**
   * Converts the events of a revision into the input of {@link #add(long, long, long,
   * PreviousValues)}.
   */
  public static PreviousValues previousValuesOf(List<KeyEvent> events) {
    var values = new PreviousValues();
    events.forEach(event -> values.add(event.key(), event.previous().orElse(null)));
    return values;
  }

  /**
   * Builds the key space.
   *
   * @throws IllegalArgumentException if the added revisions are not exactly those from {@code
   *     compactRevision} to {@code revision}
   */
  public KeySpace build(
      long revision, long compactRevision, Accounts accounts, RevisionRetention retention) {
    largeValues.clear();
    KeyMap latest = latestKeys();
    var digestSum = new KeyDigestSum();
    ZooVector<KeySpace.LeasedKey, KeyValue> keysByLease =
        ZooVector.empty(Comparator.<KeySpace.LeasedKey>naturalOrder());
    long currentBytes = 0;
    RegionPadding currentPadding = RegionPadding.NONE;
    KeyCursor cursor = latest.cursor(KeyRange.ALL);
    for (KeyValue key = cursor.next(); key != null; key = cursor.next()) {
      digestSum.add(key);
      currentBytes += key.size();
      currentPadding = currentPadding.plus(RegionPadding.of(key.size()));
      if (key.lease() != 0) {
        keysByLease = keysByLease.put(KeySpace.LeasedKey.of(key), key);
      }
    }
    long digest = digestSum.digest();
    var revisions = new ArrayList<Revision>(undoRecords.size());
    KeyMap rewound = latest;
    RevisionIndex index = RevisionIndex.NONE;
    long expected = revision;
    long historyBytes = 0;
    RegionPadding historyPadding = RegionPadding.NONE;
    long eventCount = 0;
    while (!undoRecords.isEmpty()) {
      UndoRecord undo = undoRecords.removeLast();
      if (undo.revision != expected) {
        throw new IllegalArgumentException(
            "expected revision " + expected + ", found " + undo.revision);
      }
      expected--;
      long revisionDigest = digestSum.digest();
      List<KeyEvent> events = recoverEvents(undo, rewound);
      events.forEach(digestSum::undo);
      rewound = undoEvents(events, rewound);
      if (undo.revision > compactRevision) {
        index = index.with(RevisionIndex.indexedEvents(events));
      }
      Revision entry = Revision.of(events, undo.zxid, undo.timeMs, revisionDigest);
      revisions.add(entry);
      historyBytes += entry.bytes();
      historyPadding = historyPadding.plus(entry.padding());
      eventCount += events.size();
    }
    if (expected + 1 != Math.max(1, compactRevision)) {
      throw new IllegalArgumentException("revisions before " + (expected + 1) + " are missing");
    }
    ZooVector.Builder<Long, Revision> history = ZooVector.builder(Comparator.<Long>naturalOrder());
    for (Revision entry : revisions.reversed()) {
      expected++;
      history.append(expected, entry);
    }
    ZooVector<Long, Lease> allLeases = leases.build();
    return new KeySpace(
        revision,
        compactRevision,
        latest,
        allLeases,
        keysByLease,
        history.build(),
        index,
        accounts,
        retention,
        digest,
        currentBytes,
        historyBytes,
        eventCount,
        MetadataDigest.update(KeySpace.EMPTY, allLeases, accounts),
        currentPadding,
        historyPadding);
  }

  private static KeyMap undoEvents(List<KeyEvent> events, KeyMap after) {
    KeyMap keys = after;
    for (KeyEvent event : events.reversed()) {
      KeyValue previous = event.previous().orElse(null);
      keys = previous == null ? keys.remove(event.keyValue()) : keys.put(previous);
    }
    return keys;
  }

  private static List<KeyEvent> recoverEvents(UndoRecord undo, KeyMap keys) {
    PreviousValues values = undo.previousValues;
    var events = new ArrayList<KeyEvent>(values.records.size());
    for (int i = 0; i < values.records.size(); i++) {
      var key = KeyValue.unpack(values.records.get(i));
      Optional<KeyValue> previous = values.existed.get(i) ? Optional.of(key) : Optional.empty();
      KeyValue current = keys.get(key.key());
      events.add(
          current != null
              ? new KeyEvent.Put(current, previous)
              : new KeyEvent.Deleted(undo.revision, previous.orElseThrow()));
    }
    return events;
  }
}
