package io.quorate.migration.etcd;

import io.quorate.protocol.etcd.client.EtcdEndpoint.Event;
import io.quorate.state.mvcc.KeyCursor;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.KeySpace;
import io.quorate.state.mvcc.KeyStep;
import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.tree.Bytes;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeSet;

/** Converts the watch events of one etcd revision into {@link KeyStep}s. */
final class RevisionConverter {
  /** If a revision has more events than this, adjacent deletes are coalesced into ranges. */
  static final int MAX_SINGLE_DELETES = 1_024;

  private RevisionConverter() {}

  /**
   * Returns the steps that replay a revision.
   *
   * @param before the keys just before the revision; read only if it has more than {@link
   *     #MAX_SINGLE_DELETES} events
   */
  static List<KeyStep> convert(List<Event> events, KeySpace before) {
    long revision = events.getFirst().keyValue().modRevision();
    var lastByKey = new LinkedHashMap<Bytes, Event>();
    events.forEach(event -> lastByKey.put(event.keyValue().key(), event));
    List<KeyStep.Write> writes =
        events.size() > MAX_SINGLE_DELETES
            ? coalesce(List.copyOf(lastByKey.values()), before)
            : lastByKey.values().stream().map(RevisionConverter::toWrite).toList();
    var step = new KeyStep.Revision(revision, writes, OptionalLong.empty());
    // etcd lets a transaction delete an open-ended range and put a key in it. The history here has
    // one event per key and revision, so a watch must find it compacted instead of missing one.
    return lastByKey.size() == events.size()
        ? List.of(step)
        : List.of(step, new KeyStep.DropHistory(revision));
  }

  private static KeyStep.Write toWrite(Event event) {
    return event.isDelete()
        ? new KeyStep.Delete(KeyRange.of(event.keyValue().key()))
        : new KeyStep.Put(event.keyValue());
  }

  private static List<KeyStep.Write> coalesce(List<Event> events, KeySpace before) {
    var putKeys = new TreeSet<Bytes>();
    events.stream()
        .filter(event -> !event.isDelete())
        .forEach(put -> putKeys.add(put.keyValue().key()));
    var writes = new ArrayList<KeyStep.Write>();
    int next = 0;
    while (next < events.size()) {
      Event first = events.get(next);
      Bytes from = first.keyValue().key();
      int run = deleteRunLength(events.subList(next, events.size()), before, putKeys);
      next += Math.max(1, run);
      writes.add(
          run <= 1
              ? toWrite(first)
              : new KeyStep.Delete(
                  new KeyRange(
                      from, Optional.of(events.get(next - 1).keyValue().key().followedByZero()))));
    }
    return writes;
  }

  /** Counts the leading events that delete consecutive keys with no put between them. */
  private static int deleteRunLength(List<Event> events, KeySpace before, TreeSet<Bytes> putKeys) {
    if (!events.getFirst().isDelete()) {
      return 0;
    }
    Bytes from = events.getFirst().keyValue().key();
    KeyCursor existing =
        before.cursorAt(
            before.revision(), new KeyRange(from, Optional.ofNullable(putKeys.ceiling(from))));
    int length = 0;
    for (Event event : events) {
      KeyValue key = existing.next();
      if (!event.isDelete() || key == null || !key.key().equals(event.keyValue().key())) {
        break;
      }
      length++;
    }
    return length;
  }
}
