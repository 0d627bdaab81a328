package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.znode.ZnodeSchemas.Author;
import io.quorate.protocol.http.znode.ZnodeSchemas.PastChange;
import io.quorate.server.history.KeptTrees;
import io.quorate.state.Precondition.Etags;
import io.quorate.state.State;
import io.quorate.state.history.Change;
import io.quorate.state.history.ChangedBy;
import io.quorate.state.history.EventPosition;
import io.quorate.state.history.History;
import io.quorate.state.history.HistoryEntry;
import io.quorate.state.history.PurgedValues;
import io.quorate.state.kept.KeptVersion;
import io.quorate.state.kept.KeptVersions;
import io.quorate.state.kept.Timeline;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Queries the history and the kept versions for the changes of one znode and for the zxid at a
 * point in time.
 */
final class VersionHistory {
  private VersionHistory() {}

  /** Returns the changes of a znode, newest first, omitting those that the caller may not read. */
  static Collection<PastChange> of(State state, ZPath path, int limit, HttpCaller caller) {
    Deque<PastChange> changes = new ArrayDeque<>();
    History history = state.history();
    try (History.Pin pin = pinHistory(state)) {
      History.Entries entries = history.from(history.retainedAfter() + 1);
      while (entries.nextOffset()) {
        HistoryEntry entry = entries.value();
        for (Change change : entry.changes()) {
          String kind = change.path().equals(path) ? change.action() : null;
          if (kind != null && mayRead(state, entry.zxid(), change, caller)) {
            changes.addFirst(document(entry, change.after(), kind, caller, false));
            if (changes.size() > limit) {
              changes.removeLast();
            }
          }
        }
      }
    }
    addKeptVersions(changes, state, path, limit, caller);
    return changes;
  }

  /** Appends the kept versions that are older than the history, up to {@code limit} changes. */
  private static void addKeptVersions(
      Deque<PastChange> changes, State state, ZPath path, int limit, HttpCaller caller) {
    Timeline<Znode> timeline = state.kept().znodes().get(KeptVersions.nameOf(path));
    List<KeptVersion<Znode>> versions = timeline == null ? List.of() : timeline.versions();
    for (int i = versions.size() - 1; i >= 0 && changes.size() < limit; i--) {
      KeptVersion<Znode> version = versions.get(i);
      boolean isDeletion = version.kind() == KeptVersion.Kind.DELETED;
      // A timeline never starts with a deletion.
      KeptVersion<Znode> subject = isDeletion ? versions.get(i - 1) : version;
      Znode node = subject.isCurrent() ? state.find(path) : subject.value();
      if (version.zxid() <= state.history().retainedAfter()
          && node != null
          && caller.view(state).mayRead(path, node, EventPosition.after(subject.zxid()))) {
        changes.addLast(
            document(
                new HistoryEntry(version.zxid(), version.timeMs(), version.changedBy(), List.of()),
                isDeletion ? null : node,
                version.kind().name().toLowerCase(Locale.ROOT),
                caller,
                true));
      }
    }
  }

  /**
   * Pins the history of {@code state} for reading; a newer state may already have trimmed part of
   * it.
   */
  private static History.Pin pinHistory(State state) {
    History.@Nullable Pin pin = state.history().pin(state.history().retainedAfter() + 1);
    if (pin == null) {
      throw new Problem(
              503, "THROTTLEDOP", "the history was trimmed during the read; retry immediately")
          .header("Retry-After", "1");
    }
    return pin;
  }

  private static boolean mayRead(State state, long zxid, Change change, HttpCaller caller) {
    Znode node = Objects.requireNonNull(change.after() == null ? change.before() : change.after());
    return caller.view(state).mayRead(change.path(), node, new EventPosition(zxid, 0));
  }

  private static PastChange document(
      HistoryEntry entry, @Nullable Znode after, String kind, HttpCaller caller, boolean isKept) {
    boolean isPurged = after != null && PurgedValues.isPurged(after);
    return new PastChange(
        Json.hex(entry.zxid()),
        Instant.ofEpochMilli(entry.timeMs()).toString(),
        kind,
        after == null ? null : after.version(),
        after == null || isPurged ? null : after.dataLength(),
        isPurged ? true : null,
        after == null ? null : Etags.data(after),
        authorDocument(entry.changedBy(), caller),
        isKept ? true : null);
  }

  /**
   * Describes the author of a change; null for changes made before the cluster recorded authors.
   */
  private static @Nullable Author authorDocument(@Nullable ChangedBy author, HttpCaller caller) {
    if (author == null) {
      return null;
    }
    String session = author.sessionId() == 0 ? null : Json.hex(author.sessionId());
    return new Author(author.displayName(caller.identities()), session);
  }

  /** Like {@link #zxidAt}, for a time before the history: uses the subtree's kept versions. */
  static Optional<Long> keptZxidAt(Instant time, State state, ZPath root) {
    OptionalLong zxid =
        state.rules().isInKeepingScope(root)
            ? KeptTrees.zxidAt(state, root, KeyRestorer.toEpochMillis(time))
            : OptionalLong.empty();
    return zxid.stream().boxed().findFirst();
  }

  /**
   * Returns the latest zxid at {@code time}, by log time.
   *
   * @return empty if the time precedes the retained history or the first write, so that a mistyped
   *     year does not resolve to an empty tree
   */
  static Optional<Long> zxidAt(Instant time, State state) {
    History history = state.history();
    long low = history.retainedAfter();
    long high = state.zxid();
    try (History.Pin pin = pinHistory(state)) {
      while (low < high) {
        long middle = low + (high - low + 1) / 2;
        History.Entries entries = history.from(middle);
        if (entries.nextOffset() && entries.value().timeMs() <= time.toEpochMilli()) {
          low = entries.zxid();
        } else {
          high = middle - 1;
        }
      }
    }
    return low == history.retainedAfter() ? Optional.empty() : Optional.of(low);
  }
}
