package io.quorate.query;

import static io.quorate.query.value.SqlType.BIGINT;
import static io.quorate.query.value.SqlType.BOOLEAN;
import static io.quorate.query.value.SqlType.TEXT;

import io.quorate.query.syntax.QueryException;
import io.quorate.query.value.SqlValues;
import io.quorate.state.KeyPermissions;
import io.quorate.state.mvcc.KeyCursor;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.KeySpace;
import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.tree.Bytes;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The {@code keys} table: one row per key of the etcd key space, in key order.
 *
 * <p>The client must have read permission on the entire scanned range, because omitting rows would
 * make a count silently wrong.
 */
final class KeysTable implements Relation {
  private static final List<Column> COLUMNS =
      Tables.columns(
          "key",
          TEXT,
          "value",
          TEXT,
          "version",
          BIGINT,
          "created",
          BIGINT,
          "modified",
          BIGINT,
          "lease",
          BIGINT,
          "secret",
          BOOLEAN);

  private final QuerySource source;
  private final KeySpace keys;
  private final KeyPermissions permissions;
  private final QueryBudget budget;

  KeysTable(QuerySource source, QueryBudget budget) {
    this.source = source;
    this.keys = source.view().state().keys();
    this.permissions =
        KeyPermissions.forHttpRead(source.view().state(), source.view().identities());
    this.budget = budget;
  }

  @Override
  public List<Column> columns() {
    return COLUMNS;
  }

  @Override
  public boolean isIndexed(int column) {
    return column == 0;
  }

  @Override
  public boolean forEach(List<Filter> filters, Sink sink) {
    KeyRange range = scanRange(filters);
    if (!permissions.mayRead(range)) {
      throw new QueryException(
          QueryException.Reason.DENIED,
          permissions.denialDetail("read these keys")
              + (permissions.readableRanges().isEmpty()
                  ? ""
                  : "; limit the query with WHERE key LIKE 'prefix%' or WHERE key = 'name'"));
    }
    KeyCursor cursor = keys.keys().cursor(range);
    long mark = budget.mark();
    for (KeyValue next = cursor.next(); next != null; next = cursor.next()) {
      budget.reset(mark);
      budget.chargeRow();
      KeyValue key = next;
      if (!sink.accept(column -> value(column, key))) {
        return false;
      }
    }
    return true;
  }

  /**
   * Returns the key range to scan, from the first {@code =} or LIKE predicate on the key column.
   */
  private static KeyRange scanRange(List<Filter> filters) {
    for (Filter filter : filters) {
      Comparison comparison = filter.anyOf().getFirst();
      if (filter.anyOf().size() > 1 || comparison.column() != 0) {
        continue;
      }
      String text = SqlValues.toText(comparison.value().evaluate());
      if (text != null && comparison.operator().equals("=")) {
        return KeyRange.of(Bytes.utf8(text));
      }
      if (text != null && comparison.operator().equals("like")) {
        return KeyRange.ofPrefix(Bytes.utf8(new LikePattern(text, null, false).literalPrefix()));
      }
    }
    return KeyRange.ALL;
  }

  private @Nullable Object value(int column, KeyValue key) {
    return switch (column) {
      case 0 -> text(key.key());
      case 1 -> source.view().isMasked(key) ? null : text(key.value());
      case 2 -> key.version();
      case 3 -> key.createRevision();
      case 4 -> key.modRevision();
      case 5 -> key.lease();
      default -> source.view().state().rules().isSecret(key.key());
    };
  }

  private @Nullable String text(Bytes bytes) {
    budget.chargeTransient(bytes.size());
    return SqlValues.toText(bytes);
  }
}
