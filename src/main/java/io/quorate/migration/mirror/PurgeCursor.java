package io.quorate.migration.mirror;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/**
 * Which of the source's purges a standby has repeated. It repeats each only once, because a purge
 * also erases the values that were replaced since the source applied it. Immutable.
 *
 * @param zxid the source zxid of the latest purge that was repeated, or 0
 * @param skipped the zxids of earlier purges that the source withheld, in ascending order
 */
record PurgeCursor(long zxid, List<Long> skipped) {
  static final PurgeCursor START = new PurgeCursor(0, List.of());

  static PurgeCursor read(JsonNode fields) {
    return new PurgeCursor(
        fields.path("purgeZxid").asLong(0),
        fields.path("skippedPurges").valueStream().map(purge -> purge.asLong()).toList());
  }

  void writeTo(Map<String, Object> fields) {
    fields.put("purgeZxid", zxid);
    if (!skipped.isEmpty()) {
      fields.put("skippedPurges", skipped);
    }
  }

  /** Returns the zxid that precedes all pending purges. */
  long completeThrough() {
    return skipped.isEmpty() ? zxid : skipped.getFirst() - 1;
  }

  boolean isPending(long purgeZxid) {
    return purgeZxid > zxid || skipped.contains(purgeZxid);
  }

  /**
   * Returns the cursor after the first pending purge that the source names has been repeated.
   *
   * @param withheld the pending purges that the source withholds, in ascending order
   */
  PurgeCursor after(long repeatedZxid, List<Long> withheld) {
    Stream<Long> earlier = withheld.stream().filter(purge -> purge < repeatedZxid);
    Stream<Long> later = skipped.stream().filter(purge -> purge > repeatedZxid);
    return new PurgeCursor(Math.max(zxid, repeatedZxid), Stream.concat(earlier, later).toList());
  }
}
