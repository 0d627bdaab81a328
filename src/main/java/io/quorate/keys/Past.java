package io.quorate.keys;

import io.quorate.tree.BytesMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One revision: what it did to the keys, and the way back to the revision before it.
 *
 * <p>A root of the map costs a kilobyte, a change that is undone a microsecond. So only some
 * revisions keep the root that they found, and at most {@value #MOST_UNDONE} changes lie between
 * any revision and the next root.
 *
 * @param before all keys of the revision before; null where undoing the events gives them
 * @param digest see {@link KeySpace#digest}
 * @param bytes of what it has replaced or deleted, and {@link KeySpace#CHANGE_BYTES} for each event
 */
record Past(@Nullable BytesMap<KeyValue> before, List<KeyEvent> events, long digest, long bytes) {
  private static final int REVISIONS_A_ROOT = 16;
  private static final int FEW_EVENTS = 2;

  static final int MOST_UNDONE = (REVISIONS_A_ROOT - 1) * FEW_EVENTS;

  /** The first revision of a group, which has changed nothing. */
  static Past first(long digest) {
    return new Past(null, List.of(), digest, 0);
  }

  static Past of(long revision, BytesMap<KeyValue> before, List<KeyEvent> events, long digest) {
    long bytes = 0;
    for (KeyEvent event : events) {
      bytes += KeySpace.CHANGE_BYTES + event.previous().map(KeyValue::size).orElse(0L);
    }
    boolean keepsRoot = revision % REVISIONS_A_ROOT == 0 || events.size() > FEW_EVENTS;
    return new Past(keepsRoot ? before : null, List.copyOf(events), digest, bytes);
  }

  /** Size of the keys and values that it has replaced or deleted. */
  long replacedBytes() {
    return bytes - events.size() * KeySpace.CHANGE_BYTES;
  }

  /** The keys before {@code events}, given those after them. */
  static BytesMap<KeyValue> undone(List<KeyEvent> events, BytesMap<KeyValue> after) {
    BytesMap<KeyValue> keys = after;
    for (KeyEvent event : events.reversed()) {
      KeyValue previous = event.previous().orElse(null);
      keys = previous == null ? keys.remove(event.key()) : keys.put(previous.key(), previous);
    }
    return keys;
  }
}
