package io.quorate.server.history;

import io.quorate.state.State;
import io.quorate.state.kept.KeptVersion;
import io.quorate.state.kept.VersionStore.Past;
import io.quorate.state.mvcc.KeyCursor;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.tree.Bytes;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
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

  /** Whether a rule on {@code prefix} or on a shorter one keeps versions. */
  public static boolean covers(State state, Bytes prefix) {
    return state.rules().keepsVersions()
        && state.rules().all().stream()
            .anyMatch(
                set ->
                    set.scope() instanceof RuleScope.KeyPrefix(Bytes start)
                        && prefix.startsWith(start)
                        && set.rules().stream().anyMatch(rule -> rule.keepVersions() > 0));
  }

  /** Returns the highest revision of a kept version that passes {@code filter}, or 0. */
  public static long latestRevision(
      State state, Bytes prefix, Predicate<KeptVersion<KeyValue>> filter) {
    long[] latest = {0};
    state
        .kept()
        .keys()
        .forEach(
            prefix,
            (key, timeline) ->
                timeline.versions().stream()
                    .filter(filter)
                    .forEach(version -> latest[0] = Math.max(latest[0], version.position())));
    return latest[0];
  }

  /** Returns the changes since {@code revision}, except deletions of keys without kept versions. */
  public static Result changedSince(State state, Bytes prefix, long revision) {
    if (!covers(state, prefix)
        || latestRevision(state, prefix, version -> version.position() <= revision) == 0) {
      return new Unknown(null);
    }
    var values = new TreeMap<Bytes, Optional<KeyValue>>();
    var timelines = state.kept().keys().timelines().from(prefix);
    while (timelines.next() && timelines.key().startsWith(prefix)) {
      Bytes key = timelines.key();
      Past<KeyValue> past = state.kept().keys().at(key, revision, state.keys().keys().get(key));
      if (past == null) {
        return new Unknown(key);
      }
      values.put(key, Optional.ofNullable(past.value()));
    }
    KeyCursor cursor = state.keys().keys().cursor(KeyRange.ofPrefix(prefix));
    for (KeyValue current = cursor.next(); current != null; current = cursor.next()) {
      if (current.modRevision() > revision
          && current.lease() == 0
          && !values.containsKey(current.key())) {
        return new Unknown(current.key());
      }
    }
    return new Found(values);
  }
}
