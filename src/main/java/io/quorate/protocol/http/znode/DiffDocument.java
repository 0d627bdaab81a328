package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.StreamedDocument;
import io.quorate.protocol.http.exchange.TextOrBase64;
import io.quorate.protocol.http.znode.ZnodeSchemas.Difference;
import io.quorate.protocol.http.znode.ZnodeSchemas.Side;
import io.quorate.protocol.http.znode.ZnodeSchemas.StatDocument;
import io.quorate.security.auth.CallerView;
import io.quorate.server.history.PinnedStates;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.state.tree.ZnodeAttribute;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;

/**
 * Streams the differences between two states as JSON, sorted by path, with each znode before and
 * after.
 */
final class DiffDocument extends StreamedDocument {
  private final ZPath root;
  private final List<ZPath> changed;

  private int next = -1;

  /**
   * Creates the document.
   *
   * @param changed the paths that differ, sorted
   */
  DiffDocument(
      PinnedStates states, CallerView older, CallerView newer, ZPath root, List<ZPath> changed) {
    super(states, older, newer);
    this.root = root;
    this.changed = changed;
  }

  @Override
  protected boolean writeNext(JsonGenerator json, List<CallerView> views) {
    CallerView older = views.get(0);
    CallerView newer = views.get(1);
    if (next < 0) {
      json.writeStartObject();
      json.writeStringProperty("path", root.toString());
      json.writeStringProperty("from", Json.hex(older.zxid()));
      json.writeStringProperty("to", Json.hex(newer.zxid()));
      json.writeArrayPropertyStart("changes");
      next = 0;
    }
    if (next == changed.size()) {
      json.writeEndArray();
      json.writeEndObject();
      return false;
    }
    ZPath path = changed.get(next++);
    if (!older.isDenied(path) && !newer.isDenied(path)) { // access may have ended meanwhile
      json.writePOJO(change(path, older, newer));
    }
    return true;
  }

  private Difference change(ZPath path, CallerView older, CallerView newer) {
    Znode before = older.find(path);
    Znode after = newer.find(path);
    return new Difference(
        path.toString(),
        changeKind(before, after),
        before == null ? null : describe(older, path, before),
        after == null ? null : describe(newer, path, after));
  }

  private static String changeKind(@Nullable Znode before, @Nullable Znode after) {
    if (before == null) {
      return "created";
    }
    if (after == null) {
      return "deleted";
    }
    if (before.czxid() != after.czxid()) {
      return "recreated";
    }
    if (before.mzxid() != after.mzxid() || !ZnodeAttribute.LIFETIME.isEqual(before, after)) {
      return "changed";
    }
    return before.aversion() != after.aversion() ? "acl" : "children";
  }

  private static Side describe(CallerView view, ZPath path, Znode node) {
    boolean isMasked = view.isMasked(path, node);
    var data = TextOrBase64.of(isMasked ? null : node.data().orElse(null));
    return new Side(
        data.text(), data.base64(), isMasked ? true : null, StatDocument.of(node.stat()));
  }
}
