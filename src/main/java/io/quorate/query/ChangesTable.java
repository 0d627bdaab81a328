package io.quorate.query;

import static io.quorate.query.value.SqlType.BIGINT;
import static io.quorate.query.value.SqlType.BOOLEAN;
import static io.quorate.query.value.SqlType.TEXT;
import static io.quorate.query.value.SqlType.TIMESTAMP;

import io.quorate.query.syntax.QueryException;
import io.quorate.state.State;
import io.quorate.state.history.Change;
import io.quorate.state.history.EventPosition;
import io.quorate.state.history.History;
import io.quorate.state.history.HistoryEntry;
import io.quorate.state.tree.Znode;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The {@code changes} table: one row per znode change in the retained history, oldest first. {@code
 * described_changes} has the same rows, and also the columns of {@link ChangeDescriber}.
 */
final class ChangesTable implements Relation {
  private static final int ZXID_COLUMN = 0;
  private static final int TIME_COLUMN = 1;

  private static final List<Column> COLUMNS =
      Tables.columns(
          "zxid",
          BIGINT,
          "time",
          TIMESTAMP,
          "kind",
          TEXT,
          "path",
          TEXT,
          "version",
          BIGINT,
          "size_before",
          BIGINT,
          "size_after",
          BIGINT,
          "text_before",
          TEXT,
          "text_after",
          TEXT,
          "by",
          TEXT,
          "secret",
          BOOLEAN);

  private static final List<Column> DESCRIBED_COLUMNS =
      Stream.concat(COLUMNS.stream(), Tables.columns("recipe", TEXT, "description", TEXT).stream())
          .toList();

  private final List<Column> columns;
  private final ChangeDescriber describer;
  private final QuerySource source;
  private final State state;
  private final QueryBudget budget;
  private @Nullable Instant retainedSince;

  static ChangesTable plain(QuerySource source, QueryBudget budget) {
    return new ChangesTable(COLUMNS, source, budget);
  }

  static ChangesTable described(QuerySource source, QueryBudget budget) {
    return new ChangesTable(DESCRIBED_COLUMNS, source, budget);
  }

  private ChangesTable(List<Column> columns, QuerySource source, QueryBudget budget) {
    this.columns = columns;
    this.describer = new ChangeDescriber(source, budget);
    this.source = source;
    this.state = source.view().state();
    this.budget = budget;
  }

  @Override
  public List<Column> columns() {
    return columns;
  }

  @Override
  public @Nullable Object newestDropped(int column) {
    long zxid = state.history().retainedAfter();
    if (zxid == 0 || column > TIME_COLUMN) {
      return null;
    }
    if (column == ZXID_COLUMN) {
      return zxid;
    }
    if (retainedSince == null) {
      retainedSince = retainedSince(state);
    }
    return retainedSince;
  }

  /** The time of a dropped change is not stored, but it is no later than this. */
  private static Instant retainedSince(State state) {
    History history = state.history();
    History.Pin pin = pin(history, history.retainedAfter() + 1);
    try (pin) {
      History.Entries entries = history.entries();
      return Instant.ofEpochMilli(entries.nextOffset() ? entries.value().timeMs() : state.timeMs());
    }
  }

  static String describeGap(State state) {
    return ("The history has only the changes after zxid 0x%x (since %s), so the result may lack"
            + " older ones. Use a later lower bound, or have an operator raise historyEvents"
            + " and historySize in /cluster/settings.")
        .formatted(state.history().retainedAfter(), retainedSince(state));
  }

  private static History.Pin pin(History history, long firstZxid) {
    History.Pin pin = history.pin(firstZxid);
    if (pin == null) {
      throw new QueryException(
          QueryException.Reason.STATE_GONE,
          "the history was trimmed while it was being read; retry the query immediately");
    }
    return pin;
  }

  @Override
  public boolean forEach(List<Filter> filters, Sink sink) {
    History history = state.history();
    long first = Math.max(history.retainedAfter() + 1, zxidBound(filters, true));
    long last = zxidBound(filters, false);
    History.Pin pin = pin(history, first);
    try (pin) {
      History.Entries entries = history.from(first);
      while (entries.nextOffset() && entries.zxid() <= last) {
        if (!emitChanges(entries.value(), sink)) {
          return false;
        }
      }
    }
    return true;
  }

  /**
   * Returns the lower or upper zxid bound that {@code filters} imply. A strict comparison is
   * treated as inclusive, so the range may be one zxid too wide.
   */
  private static long zxidBound(List<Filter> filters, boolean isLower) {
    long bound = isLower ? 0 : Long.MAX_VALUE;
    for (Filter filter : filters) {
      Comparison comparison = filter.anyOf().getFirst();
      if (filter.anyOf().size() == 1
          && comparison.column() == ZXID_COLUMN
          && comparison.operator().indexOf(isLower ? '<' : '>') < 0
          && comparison.value().evaluate() instanceof Long zxid) {
        bound = isLower ? Math.max(bound, zxid) : Math.min(bound, zxid);
      }
    }
    return bound;
  }

  private boolean emitChanges(HistoryEntry entry, Sink sink) {
    long mark = budget.mark();
    for (int i = 0; i < entry.changes().size(); i++) {
      budget.reset(mark);
      budget.chargeRow();
      Change change = entry.changes().get(i);
      String kind = change.action();
      var position = new EventPosition(entry.zxid(), 2 * i);
      Znode node =
          Objects.requireNonNull(change.after() == null ? change.before() : change.after());
      if (kind != null
          && source.view().mayRead(change.path(), node, position)
          && !sink.accept(column -> value(column, entry, change, kind, position))) {
        return false;
      }
    }
    return true;
  }

  private @Nullable Object value(
      int column, HistoryEntry entry, Change change, String kind, EventPosition position) {
    Znode before = change.before();
    Znode after = change.after();
    if (before != null
        && after != null
        && !source.view().mayRead(change.path(), before, position)) {
      before = null;
    }
    return switch (column) {
      case 0 -> entry.zxid();
      case 1 -> Instant.ofEpochMilli(entry.timeMs());
      case 2 -> kind;
      case 3 -> change.path().toString();
      case 4 -> after == null ? null : (Object) (long) after.version();
      case 5 -> before == null ? null : (Object) (long) before.dataLength();
      case 6 -> after == null ? null : (Object) (long) after.dataLength();
      case 7 -> before == null ? null : ZnodeRow.text(source, change.path(), before, budget);
      case 8 -> after == null ? null : ZnodeRow.text(source, change.path(), after, budget);
      case 9 ->
          entry.changedBy() == null
              ? null
              : entry.changedBy().displayName(source.view().identities());
      case 10 -> state.rules().isSecret(change.path());
      case 11 -> describer.describe(change, entry, before).recipe();
      default -> kind.equals("acl") ? null : describer.describe(change, entry, before).text();
    };
  }
}
