package io.quorate.query;

import static io.quorate.query.value.SqlType.BIGINT;
import static io.quorate.query.value.SqlType.BINARY;
import static io.quorate.query.value.SqlType.BOOLEAN;
import static io.quorate.query.value.SqlType.JSON;
import static io.quorate.query.value.SqlType.TEXT;
import static io.quorate.query.value.SqlType.TIMESTAMP;

import io.quorate.query.PathRanges.Index;
import io.quorate.query.value.JsonDocument;
import io.quorate.query.value.SqlValues;
import io.quorate.state.RecipeZnodes;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A reusable row of the {@code znodes} table, positioned on the current znode of a scan. Columns
 * are computed lazily.
 */
final class ZnodeRow implements Relation.Row {
  static final List<Column> COLUMNS =
      Tables.columns(
          "path",
          TEXT,
          "parent",
          TEXT,
          "name",
          TEXT,
          "depth",
          BIGINT,
          "data",
          BINARY,
          "text",
          TEXT,
          "json",
          JSON,
          "size",
          BIGINT,
          "version",
          BIGINT,
          "cversion",
          BIGINT,
          "aversion",
          BIGINT,
          "czxid",
          BIGINT,
          "mzxid",
          BIGINT,
          "pzxid",
          BIGINT,
          "created",
          TIMESTAMP,
          "changed",
          TIMESTAMP,
          "owner",
          BIGINT,
          "children",
          BIGINT,
          "ttl_ms",
          BIGINT,
          "content_type",
          TEXT,
          "secret",
          BOOLEAN);

  private final QuerySource source;
  private final QueryBudget budget;
  private ZPath path = ZPath.ROOT;
  private @Nullable Znode node;

  /** The decoded data, cached because several expressions may read it. */
  private @Nullable String text;

  private boolean isDecoded;

  ZnodeRow(QuerySource source, QueryBudget budget) {
    this.source = source;
    this.budget = budget;
  }

  ZnodeRow moveTo(ZPath nextPath, Znode nextNode) {
    path = nextPath;
    node = nextNode;
    text = null;
    isDecoded = false;
    return this;
  }

  static @Nullable Index indexOf(int column) {
    return switch (COLUMNS.get(column).name()) {
      case "path" -> Index.PATH;
      case "parent" -> Index.PARENT;
      case "owner" -> Index.OWNER;
      default -> null;
    };
  }

  @Override
  public @Nullable Object get(int column) {
    Znode znode = java.util.Objects.requireNonNull(node);
    return switch (column) {
      case 0 -> path.toString();
      case 1 -> path.isRoot() ? null : path.parent().toString();
      case 2 -> path.name();
      case 3 -> (long) path.depth();
      case 4 -> source.view().data(path, znode);
      case 5 -> text(znode);
      case 6 -> json(znode);
      case 7 -> (long) znode.dataLength();
      case 8 -> (long) znode.version();
      case 9 -> (long) znode.cversion();
      case 10 -> (long) znode.aversion();
      case 11 -> znode.czxid();
      case 12 -> znode.mzxid();
      case 13 -> znode.pzxid();
      case 14 -> Instant.ofEpochMilli(znode.ctime());
      case 15 -> Instant.ofEpochMilli(znode.mtime());
      case 16 -> znode.isEphemeral() ? znode.ephemeralOwner() : null;
      case 17 -> (long) znode.numChildren();
      case 18 -> znode.lifetime() instanceof Lifetime.Ttl ttl ? ttl.ttlMs() : null;
      case 19 -> RecipeZnodes.valueType(znode).orElse(null);
      case 20 -> source.view().state().rules().isSecret(path);
      default -> throw new IllegalArgumentException("column " + column);
    };
  }

  private @Nullable String text(Znode znode) {
    if (!isDecoded) {
      text = text(source, path, znode, budget);
      isDecoded = true;
    }
    return text;
  }

  /** Decodes the data of {@code node}. Returns null if the data is absent, masked or not UTF-8. */
  static @Nullable String text(QuerySource source, ZPath path, Znode node, QueryBudget budget) {
    Bytes data = source.view().data(path, node);
    if (data == null) {
      return null;
    }
    budget.chargeTransient(data.size());
    return SqlValues.toText(data);
  }

  private @Nullable Object json(Znode znode) {
    String decoded = text(znode);
    if (decoded == null) {
      return null;
    }
    budget.chargeWork(decoded.length());
    return JsonDocument.parse(decoded);
  }
}
