package io.quorate.migration.etcd.snapshot;

import io.quorate.migration.etcd.snapshot.EtcdSnapshot.StepConsumer;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.KeyStep;
import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.mvcc.Lease;
import io.quorate.state.mvcc.rows.Row;
import io.quorate.state.tree.Bytes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The second pass over the rows of a snapshot: converts them into {@link KeyStep}s. Rows before the
 * history become {@link KeyStep.Load} steps; because those are in key order, only their file
 * offsets are collected, and the values are read again. Single use; not thread-safe.
 */
final class StepProducer {
  /** Covers the revisions, version and lease of a key, or one lease, in a step. */
  private static final int ENTRY_OVERHEAD_BYTES = 32;

  private final BoltReader database;
  private final int chunkBytes;
  private final StepConsumer consumer;

  /** The keys before {@link #firstRevision}. */
  private final TreeMap<Bytes, RowSource> baseKeys = new TreeMap<>();

  private final Set<Long> referencedLeases = new TreeSet<>();
  private final List<KeyStep.Write> writes = new ArrayList<>();
  private final long firstRevision;
  private long revision;

  @FunctionalInterface
  private interface RowSource {
    KeyValue read() throws IOException;
  }

  /**
   * Creates a producer.
   *
   * @param firstRevision the first revision of the history; at least 1
   */
  StepProducer(BoltReader database, long firstRevision, int chunkBytes, StepConsumer consumer) {
    this.database = database;
    this.firstRevision = firstRevision;
    this.chunkBytes = chunkBytes;
    this.consumer = consumer;
    revision = firstRevision;
  }

  void produce(List<Lease> leases, long lastRevision) throws IOException {
    for (List<Lease> chunk : chunks(leases)) {
      consumer.accept(new KeyStep.PutLeases(chunk));
    }
    database.forEach(Buckets.KEY, this::accept);
    if (firstRevision > lastRevision) {
      loadBaseKeys();
    } else {
      endRevision();
    }
    // Applying an old version creates its lease, which may have ended since.
    leases.forEach(lease -> referencedLeases.remove(lease.id()));
    for (List<Long> chunk : chunks(List.copyOf(referencedLeases))) {
      consumer.accept(new KeyStep.RemoveLeases(chunk));
    }
  }

  private <T> List<List<T>> chunks(List<T> all) {
    int size = Math.max(1, chunkBytes / ENTRY_OVERHEAD_BYTES);
    var chunks = new ArrayList<List<T>>();
    for (int from = 0; from < all.size(); from += size) {
      chunks.add(all.subList(from, Math.min(all.size(), from + size)));
    }
    return chunks;
  }

  private void accept(BoltReader.Entry entry) throws IOException {
    Row row = EtcdSnapshot.decodeRow(entry.key(), entry.value());
    if (row.isRevisionBump()) {
      return;
    }
    KeyValue keyValue = row.keyValue();
    Bytes key = keyValue.key();
    if (keyValue.lease() != 0) {
      referencedLeases.add(keyValue.lease());
    }
    if (row.revision() < firstRevision) {
      if (row.isTombstone()) {
        baseKeys.remove(key);
      } else {
        baseKeys.put(key, sourceOf(entry.key(), entry.valueOffset(), entry.value().size()));
      }
      return;
    }
    if (row.revision() > revision) {
      endRevision();
      revision = row.revision();
    }
    if (row.isTombstone() && revision == firstRevision) {
      // The compaction removed the deleted version. A placeholder of version 0 keeps the event.
      baseKeys.putIfAbsent(key, () -> keyValue);
    }
    writes.add(
        row.isTombstone() ? new KeyStep.Delete(KeyRange.of(key)) : new KeyStep.Put(keyValue));
  }

  private RowSource sourceOf(Bytes position, long offset, int length) {
    return () -> EtcdSnapshot.decodeRow(position, database.read(offset, length)).keyValue();
  }

  private void endRevision() throws IOException {
    if (revision == firstRevision) {
      loadBaseKeys();
    }
    consumer.accept(new KeyStep.Revision(revision, writes, OptionalLong.empty()));
    writes.clear();
  }

  private void loadBaseKeys() throws IOException {
    var chunk = new ArrayList<KeyValue>();
    Bytes from = Bytes.EMPTY;
    long bytes = 0;
    while (!baseKeys.isEmpty()) {
      Map.Entry<Bytes, RowSource> next = baseKeys.pollFirstEntry();
      KeyValue key = next.getValue().read();
      if (!chunk.isEmpty() && bytes + key.size() + ENTRY_OVERHEAD_BYTES > chunkBytes) {
        consumer.accept(new KeyStep.Load(new KeyRange(from, Optional.of(next.getKey())), chunk));
        from = next.getKey();
        chunk.clear();
        bytes = 0;
      }
      chunk.add(key);
      bytes += key.size() + ENTRY_OVERHEAD_BYTES;
    }
    consumer.accept(new KeyStep.Load(new KeyRange(from, Optional.empty()), chunk));
    consumer.accept(new KeyStep.Loaded(firstRevision - 1, OptionalLong.empty()));
  }
}
