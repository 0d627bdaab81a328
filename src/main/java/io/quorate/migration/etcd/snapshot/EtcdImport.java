package io.quorate.migration.etcd.snapshot;

import io.quorate.state.State;
import io.quorate.state.apply.OfflineMigration;
import io.quorate.state.mvcc.KeySpace;
import io.quorate.state.mvcc.RevisionRetention;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The state of a new cluster, loaded offline from an etcd snapshot.
 *
 * @param warnings what the operator must know about the result, as sentences
 * @param heapMegabytes the heap that a member needs for this state
 */
public record EtcdImport(State state, List<String> warnings, long heapMegabytes) {
  /** The share of the heap that the state may take. A member's own limit is at most this. */
  private static final int MAX_STATE_PERCENT = 70;

  /** The share that a member admits at any heap size, which is used for recommendations. */
  private static final int SAFE_STATE_PERCENT = 50;

  /** Heap per key beyond its bytes, including the reader's index while loading. */
  private static final long KEY_BYTES = 300;

  /** Heap per retained event beyond the version that it replaced. */
  private static final long EVENT_BYTES = 330;

  private static final long HEAP_STEP_MEGABYTES = 256;

  /** Returns the database in an etcd data directory; empty if the directory is not one. */
  public static Optional<Path> findDatabase(Path directory) {
    return List.of("member/snap/db", "snap/db", "db").stream()
        .map(directory::resolve)
        .filter(EtcdSnapshot::isEtcdFormat)
        .findFirst();
  }

  /**
   * Loads a snapshot. If the keys fit into the heap but their history does not, the oldest
   * revisions are compacted, with a warning.
   *
   * @throws IOException with a message for the operator
   */
  public static EtcdImport read(Path file, long maxHeapBytes) throws IOException {
    FileTime modified = Files.getLastModifiedTime(file);
    try (EtcdSnapshot snapshot = EtcdSnapshot.open(file)) {
      EtcdImport imported = load(snapshot, maxHeapBytes);
      if (!Files.getLastModifiedTime(file).equals(modified)) {
        throw new InvalidSnapshotException(
            "the file changed while it was read; stop etcd first, or use etcdctl snapshot save");
      }
      return imported;
    } catch (OutOfMemoryError e) {
      // All that was allocated is unreachable here, and nothing has been written.
      throw heapTooSmall(maxHeapBytes, Math.max(maxHeapBytes, Files.size(file)));
    }
  }

  private static EtcdImport load(EtcdSnapshot snapshot, long maxHeapBytes) throws IOException {
    long keyBytes = snapshot.currentBytes() + snapshot.keyCount() * KEY_BYTES;
    long spareBytes = maxHeapBytes / 100 * MAX_STATE_PERCENT - keyBytes;
    if (spareBytes < 0) {
      throw heapTooSmall(maxHeapBytes, keyBytes);
    }
    // The retention counts less per event than an event takes.
    long historyBytes = spareBytes / EVENT_BYTES * KeySpace.EVENT_OVERHEAD_BYTES;
    KeySpace keys = snapshot.load(new RevisionRetention(Long.MAX_VALUE, historyBytes));
    long stateBytes =
        keyBytes
            + keys.historyBytes()
            + keys.eventCount() * (EVENT_BYTES - KeySpace.EVENT_OVERHEAD_BYTES);
    return new EtcdImport(
        OfflineMigration.initialState().withKeys(keys),
        warnings(snapshot, keys),
        heapMegabytesFor(stateBytes));
  }

  private static List<String> warnings(EtcdSnapshot snapshot, KeySpace keys) {
    var warnings = new ArrayList<>(snapshot.warnings());
    if (!snapshot.hasChecksum()) {
      warnings.add(
          "The file has no checksum, so it is a member's database and not a snapshot. It may lag"
              + " behind writes that etcd acknowledged, and corrupt values cannot be detected."
              + " If etcd can still run, use etcdctl snapshot save instead");
    }
    for (String alarm : snapshot.alarms()) {
      warnings.add("etcd had the alarm " + alarm + ", which was not imported");
    }
    if (keys.compactRevision() > snapshot.firstRevision()) {
      warnings.add(
          ("The history before revision %d does not fit into the heap and was compacted. To keep"
                  + " it, restore again with a larger -Xmx")
              .formatted(keys.compactRevision()));
    }
    RevisionRetention standard = RevisionRetention.DEFAULT;
    if (keys.history().size() > standard.revisions() || keys.historyBytes() > standard.bytes()) {
      warnings.add(
          ("The history exceeds the default retention, so the cluster compacts it when it starts."
                  + " To keep it, set quorate.etcd.retention to at least \"%d revisions, %dMB\"")
              .formatted(keys.history().size(), Math.ceilDiv(keys.historyBytes(), 1 << 20)));
    }
    return List.copyOf(warnings);
  }

  private static long heapMegabytesFor(long stateBytes) {
    long megabytes = (stateBytes * 100 / SAFE_STATE_PERCENT >> 20) + 1;
    return Math.ceilDiv(megabytes, HEAP_STEP_MEGABYTES) * HEAP_STEP_MEGABYTES;
  }

  private static InvalidSnapshotException heapTooSmall(long maxHeapBytes, long stateBytes) {
    return new InvalidSnapshotException(
        ("the keys do not fit into a heap of %d MB; run this command and the members with -Xmx%dm,"
                + " as a java option or in QUORATE_JAVA_OPTIONS")
            .formatted(maxHeapBytes >> 20, heapMegabytesFor(stateBytes)));
  }
}
