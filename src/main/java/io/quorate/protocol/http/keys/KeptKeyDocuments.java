package io.quorate.protocol.http.keys;

import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.keys.KeySchemas.KeyAuthor;
import io.quorate.protocol.http.keys.KeySchemas.KeyChange;
import io.quorate.protocol.http.keys.KeySchemas.KeyHistory;
import io.quorate.state.State;
import io.quorate.state.history.ChangedBy;
import io.quorate.state.kept.KeptVersion;
import io.quorate.state.kept.Past;
import io.quorate.state.kept.Timeline;
import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.tree.Bytes;
import java.util.Locale;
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
  KeyHistory history(Bytes key, int limit, HttpCaller caller) {
    KeyHistory retained = new KeyDocuments(state.keys()).history(key, limit);
    Timeline<KeyValue> timeline = state.kept().keys().get(key);
    if (timeline == null) {
      return retained;
    }
    var changes = new TreeMap<Long, KeyChange>();
    retained.changes().forEach(change -> changes.put(change.revision(), change));
    for (KeptVersion<KeyValue> version : timeline.versions()) {
      KeyValue value = version.isCurrent() ? state.keys().keys().get(key) : version.value();
      KeyChange change =
          changes.computeIfAbsent(version.position(), revision -> change(version, value));
      ChangedBy author = version.changedBy();
      if (author != null) {
        String session = author.sessionId() == 0 ? null : Json.hex(author.sessionId());
        var by = new KeyAuthor(author.displayName(caller.identities()), session);
        changes.put(version.position(), change.withAuthor(by));
      }
    }
    return new KeyHistory(
        retained.revision(),
        retained.oldestRevision(),
        retained.more() || changes.size() > limit,
        changes.descendingMap().values().stream().limit(limit).toList());
  }

  private static KeyChange change(KeptVersion<KeyValue> version, @Nullable KeyValue value) {
    // Without an author, only the time of the rule is known.
    long timeMs = version.changedBy() == null ? 0 : version.timeMs();
    String kind = version.kind().name().toLowerCase(Locale.ROOT);
    return KeyDocuments.change(version.position(), timeMs, kind, value, true);
  }
}
