package io.quorate.consensus.microraft;

import io.microraft.impl.log.RaftLog;
import io.microraft.impl.util.ArrayRingbuffer;
import io.microraft.model.log.LogEntry;
import io.quorate.consensus.microraft.frame.LogOperation;
import io.quorate.consensus.microraft.node.MicroRaftInternals;
import java.lang.reflect.Field;

/**
 * Trims MicroRaft's in-memory ring buffer of log entries, a private field of {@link RaftLog}.
 *
 * <p>After a snapshot, MicroRaft sets the head of the buffer to 1/10 of its snapshot interval
 * before the snapshot index, even if the head was already past that index. It then expects entries
 * that the buffer does not hold (workaround 16). This happens whenever two snapshots, or a restart
 * and a snapshot, are less than 1/10 of the interval apart, as they are in Quorate, which triggers
 * snapshots by bytes. The retained range is also a count of entries, regardless of their size.
 * After each snapshot, the head is therefore moved to the first entry that is present, and further
 * until the entries retained for slow followers fit a byte limit.
 *
 * <p>Confined to the Raft thread.
 */
final class LogRingBuffer {
  private static final Field RING_FIELD = MicroRaftInternals.field(RaftLog.class, "log");

  private final ArrayRingbuffer<LogEntry> ring;

  @SuppressWarnings("unchecked")
  LogRingBuffer(RaftLog log) {
    try {
      ring = (ArrayRingbuffer<LogEntry>) RING_FIELD.get(log);
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Retains at most {@code maxBytes} of entries at or below {@code snapshotIndex}. */
  void trim(long snapshotIndex, long maxBytes) {
    long tail = ring.tailSequence();
    long lastCoveredSequence = Math.min(tail, snapshotIndex - 1);
    long newHead = lastCoveredSequence + 1;
    long bytes = 0;
    while (newHead > ring.headSequence()) {
      LogEntry entry = ring.read(newHead - 1);
      if (entry == null) {
        break;
      }
      bytes += sizeOf(entry);
      if (bytes > maxBytes) {
        break;
      }
      newHead--;
    }
    for (long sequence = ring.headSequence(); sequence < newHead; sequence++) {
      ring.set(sequence, null);
    }
    ring.setHeadSequence(newHead);
  }

  /**
   * Returns the index of the oldest retained entry, or the last index + 1 if the buffer is empty.
   */
  long firstIndex() {
    return ring.headSequence() + 1; // sequences are 0-based, log indexes 1-based
  }

  private static long sizeOf(LogEntry entry) {
    return 100 + (entry.getOperation() instanceof LogOperation.Entry e ? e.size() : 0);
  }
}
