package io.quorate.server.history;

import io.quorate.state.State;
import io.quorate.state.kept.KeptVersion;
import io.quorate.state.kept.Past;
import io.quorate.state.mvcc.KeyCursor;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.tree.Bytes;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/** Finds the values of etcd keys at a compacted revision in their kept versions. */
public final class KeptKeys {
  private KeptKeys() {}

  /** The outcome of {@link #changedSince}. */
  public sealed interface Result {}

  /**
   * @param values the keys that have changed since, each with its value then
   */
  public record Found(Map<Bytes, Optional<KeyValue>> values) implements Result {}

  /**
   * @param key a key whose version of that time is not kept; null if that holds for all keys
   */
  public record Unknown(@Nullable Bytes key) implements Result {}

  /** A key with the prefix may have been deleted since, without a kept version. */
  public record Incomplete() implements Result {}

  /**
   * Returns a revision at which the keys with {@code prefix} were as at some moment; empty if none
   * is known.
   *
   * @param isAfter whether a change with a given zxid and time is after the moment
   */
  public static OptionalLong revisionAt(
      State state, Bytes prefix, BiPredicate<Long, Long> isAfter) {
    var search = new PositionSearch();
    state
        .kept()
        .keys()
        .forEach(
            prefix,
            (key, timeline) -> {
              search.addCreation(timeline.firstCreated());
              for (KeptVersion<KeyValue> version : timeline.versions()) {
                boolean isLater = isAfter.test(version.zxid(), version.timeMs());
                // A version without an author has the time of its rule, and may be much older.
                if (!isLater || version.changedBy() != null) {
                  search.add(version.position(), isLater);
                }
              }
            });
    state
        .kept()
        .keys()
        .coverage()
        .lastGap(prefix)
        .filter(gap -> !isAfter.test(gap.zxid(), gap.timeMs()))
        .ifPresent(gap -> search.add(gap.position(), false));
    return search.result();
  }

  /** Returns the changes since {@code revision}, except those of leased keys without versions. */
  public static Result changedSince(State state, Bytes prefix, long revision) {
    boolean[] reachesBack = {false};
    state
        .kept()
        .keys()
        .forEach(prefix, (key, timeline) -> reachesBack[0] |= timeline.at(revision) != null);
    if (!state.rules().isInKeepingScope(prefix) || !reachesBack[0]) {
      return new Unknown(null);
    }
    var values = new TreeMap<Bytes, Optional<KeyValue>>();
    var timelines = state.kept().keys().timelines().from(prefix);
    while (timelines.next() && timelines.key().startsWith(prefix)) {
      Bytes key = timelines.key();
      switch (state.kept().keys().at(key, revision, state.keys().keys().get(key))) {
        case Past.Present<KeyValue>(KeyValue value) -> values.put(key, Optional.of(value));
        case Past.Absent<KeyValue> absent -> values.put(key, Optional.empty());
        case Past.Unknown<KeyValue> unknown -> {
          return new Unknown(key);
        }
      }
    }
    KeyCursor cursor = state.keys().keys().cursor(KeyRange.ofPrefix(prefix));
    for (KeyValue current = cursor.next(); current != null; current = cursor.next()) {
      if (current.modRevision() > revision
          && current.lease() == 0
          && !values.containsKey(current.key())) {
        return new Unknown(current.key());
      }
    }
    return state.kept().keys().coverage().isCompleteAfter(prefix, revision)
        ? new Found(values)
        : new Incomplete();
  }
}
