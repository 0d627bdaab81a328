package io.quorate.protocol.http.keys;

import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.state.State;
import io.quorate.state.history.ChangedBy;
import io.quorate.state.kept.KeptVersion;
import io.quorate.state.kept.Past;
import io.quorate.state.kept.Timeline;
import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.tree.Bytes;
import java.time.Instant;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Extends {@link KeyDocuments} beyond compaction, with the kept versions of a key. */
record KeptKeyDocuments(State state) {
  /** Like {@link KeyDocuments#find}. */
  Optional<KeyValue> find(Bytes key, long revision) {
    boolean isKept =
        revision > 0
            && revision < state.keys().compactRevision()
            && revision < state.keys().revision()
            && state.kept().keys().get(key) != null;
    Past<KeyValue> past =
        isKept
            ? state.kept().keys().at(key, revision, state.keys().keys().get(key))
            : new Past.Unknown<>();
    return switch (past) {
      case Past.Present<KeyValue>(KeyValue value) -> Optional.of(value);
      case Past.Absent<KeyValue> absent -> Optional.empty();
      case Past.Unknown<KeyValue> unknown -> new KeyDocuments(state.keys()).find(key, revision);
    };
  }

  /** Like {@link KeyDocuments#history}. Also adds the authors, which only kept versions record. */
  Map<String, Object> history(Bytes key, int limit, HttpCaller caller) {
    Map<String, Object> document = new KeyDocuments(state.keys()).history(key, limit);
    Timeline<KeyValue> timeline = state.kept().keys().get(key);
    if (timeline == null || !(document.get("changes") instanceof Collection<?> retained)) {
      return document;
    }
    var changes = new TreeMap<Long, Map<Object, Object>>();
    for (Object item : retained) {
      if (item instanceof Map<?, ?> change && change.get("revision") instanceof Long revision) {
        changes.put(revision, new LinkedHashMap<>(change));
      }
    }
    for (KeptVersion<KeyValue> version : timeline.versions()) {
      KeyValue value = version.isCurrent() ? state.keys().keys().get(key) : version.value();
      Map<Object, Object> change =
          changes.computeIfAbsent(version.position(), revision -> change(version, value));
      ChangedBy author = version.changedBy();
      if (author != null) {
        var by = new LinkedHashMap<String, Object>();
        by.put("identity", author.displayName(caller.identities()));
        by.put("session", author.sessionId() == 0 ? null : Json.hex(author.sessionId()));
        change.put("by", by);
      }
    }
    if (changes.size() > limit) {
      document.put("more", true);
    }
    document.put("changes", changes.descendingMap().values().stream().limit(limit).toList());
    return document;
  }

  private static Map<Object, Object> change(
      KeptVersion<KeyValue> version, @Nullable KeyValue value) {
    var change = new LinkedHashMap<Object, Object>();
    change.put("revision", version.position());
    if (version.changedBy() != null) { // otherwise only the time of the rule is known
      change.put("time", Instant.ofEpochMilli(version.timeMs()).toString());
    }
    change.put("kind", version.kind().name().toLowerCase(Locale.ROOT));
    if (value != null) {
      change.put("version", value.version());
      change.put("size", value.valueBytes());
      if (value.lease() != 0) {
        change.put("lease", Json.hex(value.lease()));
      }
    }
    change.put("kept", true);
    return change;
  }
}
