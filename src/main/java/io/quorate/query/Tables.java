package io.quorate.query;

import static io.quorate.query.value.SqlType.BIGINT;
import static io.quorate.query.value.SqlType.TEXT;
import static io.quorate.query.value.SqlType.TIMESTAMP;

import io.quorate.query.PathRanges.Index;
import io.quorate.query.syntax.QueryException;
import io.quorate.query.value.SqlType;
import io.quorate.state.Session;
import io.quorate.state.State;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.state.tree.ZnodeTree;
import io.quorate.state.tree.ZooVector;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/** The catalog of the tables that a query can reference; no others exist. */
final class Tables {
  private static final List<Column> ACL_COLUMNS =
      columns("path", TEXT, "scheme", TEXT, "id", TEXT, "perms", TEXT);

  private static final List<Column> SESSION_COLUMNS =
      columns(
          "id",
          BIGINT,
          "timeout_ms",
          BIGINT,
          "address",
          TEXT,
          "door",
          TEXT,
          "ephemerals",
          BIGINT,
          "last_heard",
          TIMESTAMP);

  private static final List<Column> MEMBER_COLUMNS =
      columns(
          "id",
          BIGINT,
          "role",
          TEXT,
          "term",
          BIGINT,
          "applied",
          BIGINT,
          "committed",
          BIGINT,
          "lag",
          BIGINT,
          "http",
          TEXT,
          "zookeeper",
          TEXT,
          "replication",
          TEXT,
          "health",
          TEXT);

  private static final List<String> PERMISSIONS =
      List.of("read", "write", "create", "delete", "admin");

  private final QuerySource source;
  private final State state;
  private final QueryBudget budget;

  Tables(QuerySource source, QueryBudget budget) {
    this.source = source;
    this.state = source.view().state();
    this.budget = budget;
  }

  Relation find(String name) {
    return switch (name) {
      case "znodes" -> new ZnodesTable();
      case "changes" -> ChangesTable.plain(source, budget);
      case "described_changes" -> ChangesTable.described(source, budget);
      case "keys" -> new KeysTable(source, budget);
      case "acls" -> new AclsTable();
      case "sessions" -> new SessionsTable(source.cluster().contacts());
      case "members" -> new MembersTable(source.cluster().members());
      default ->
          throw QueryException.invalid(
              "unknown table "
                  + name
                  + "; available tables: znodes, changes, keys, acls, sessions,"
                  + " members, described_changes");
    };
  }

  /**
   * Builds a table's column list.
   *
   * @param namesAndTypes alternating column names and types
   */
  static List<Column> columns(Object... namesAndTypes) {
    var columns = new ArrayList<Column>();
    for (int i = 0; i < namesAndTypes.length; i += 2) {
      columns.add(Column.of((String) namesAndTypes[i], (SqlType) namesAndTypes[i + 1]));
    }
    return List.copyOf(columns);
  }

  /**
   * Scans the readable znodes that {@code filters} select, by index if possible and otherwise by a
   * full scan.
   */
  private boolean forEach(
      List<Relation.Filter> filters, PathRanges.IndexResolver resolver, ZnodeTree.Visitor visitor) {
    long mark = budget.mark();
    ZnodeTree.Visitor budgetedVisitor =
        (path, node) -> {
          budget.reset(mark);
          budget.chargeRow();
          return !source.view().mayRead(path, node) || visitor.visit(path, node);
        };
    return PathRanges.of(filters, state, resolver).forEach(budgetedVisitor);
  }

  private final class ZnodesTable implements Relation {
    @Override
    public List<Column> columns() {
      return ZnodeRow.COLUMNS;
    }

    @Override
    public boolean isIndexed(int column) {
      return ZnodeRow.indexOf(column) != null;
    }

    @Override
    public boolean forEach(List<Filter> filters, Sink sink) {
      var row = new ZnodeRow(source, budget);
      return Tables.this.forEach(
          filters, ZnodeRow::indexOf, (path, node) -> sink.accept(row.moveTo(path, node)));
    }
  }

  /** The {@code acls} table: one row per ACL entry of each znode. */
  private final class AclsTable implements Relation {
    @Override
    public List<Column> columns() {
      return ACL_COLUMNS;
    }

    private static @Nullable Index indexOf(int column) {
      return column == 0 ? Index.PATH : null;
    }

    @Override
    public boolean isIndexed(int column) {
      return indexOf(column) != null;
    }

    @Override
    public boolean forEach(List<Filter> filters, Sink sink) {
      return Tables.this.forEach(
          filters, AclsTable::indexOf, (path, node) -> emitEntries(path, node, sink));
    }

    private boolean emitEntries(ZPath path, Znode node, Sink sink) {
      for (Acl.Entry entry : source.view().acl(path, node).entries()) {
        budget.chargeRow();
        var values =
            new Object[] {path.toString(), entry.scheme(), entry.id(), permissions(entry.perms())};
        if (!sink.accept(Row.of(values))) {
          return false;
        }
      }
      return true;
    }
  }

  private static String permissions(int perms) {
    var names = new StringJoiner(",");
    for (int i = 0; i < PERMISSIONS.size(); i++) {
      if ((perms & 1 << i) != 0) {
        names.add(PERMISSIONS.get(i));
      }
    }
    return names.toString();
  }

  private final class SessionsTable implements Relation {
    private final QuerySource.Contacts contacts;

    SessionsTable(QuerySource.Contacts contacts) {
      this.contacts = contacts;
    }

    @Override
    public List<Column> columns() {
      return SESSION_COLUMNS;
    }

    @Override
    public boolean forEach(List<Filter> filters, Sink sink) {
      ZooVector.Cursor<Long, Session> cursor = state.sessions().cursor();
      while (cursor.next()) {
        budget.chargeRow();
        Session session = cursor.value();
        QuerySource.Contact contact = contacts.of(session.id());
        var values =
            new @Nullable Object[] {
              session.id(),
              (long) session.timeoutMs(),
              contact == null ? null : contact.address(),
              contact == null ? null : contact.protocol(),
              (long) state.ephemeralsOf(session.id()).size(),
              contact == null ? null : contact.lastSeen()
            };
        if (!sink.accept(Row.of(values))) {
          return false;
        }
      }
      return true;
    }
  }

  private record MembersTable(List<@Nullable Object[]> rows) implements Relation {
    @Override
    public List<Column> columns() {
      return MEMBER_COLUMNS;
    }

    @Override
    public boolean forEach(List<Filter> filters, Sink sink) {
      for (Object[] values : rows) {
        if (!sink.accept(Row.of(values))) {
          return false;
        }
      }
      return true;
    }
  }
}
