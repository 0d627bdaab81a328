package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.exchange.Json;
import io.quorate.security.auth.SecretMask;
import io.quorate.server.history.PinnedStates;
import io.quorate.server.history.ReadView;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;

/**
 * Streams the differences between two states as JSON, sorted by path, with each znode before and
 * after.
 */
final class DiffDocument extends StreamedDocument {
  private final ZPath root;
  private final List<ZPath> changed;
  private final SecretMask mask;
  private int next = -1;

  /**
   * Creates the document.
   *
   * @param changed the paths that differ, sorted
   */
  DiffDocument(
      PinnedStates states,
      ReadView older,
      ReadView newer,
      ZPath root,
      List<ZPath> changed,
      SecretMask mask) {
    super(states, older, newer);
    this.root = root;
    this.changed = changed;
    this.mask = mask;
  }

  @Override
  boolean writeNext(JsonGenerator json, List<ReadView> views) {
    ReadView older = views.get(0);
    ReadView newer = views.get(1);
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
    json.writePOJO(change(path, older, newer));
    return true;
  }

  private Map<String, Object> change(ZPath path, ReadView older, ReadView newer) {
    Znode before = older.tree().find(path);
    Znode after = newer.tree().find(path);
    var change = new LinkedHashMap<String, Object>();
    change.put("path", path.toString());
    change.put("change", changeKind(before, after));
    if (before != null) {
      change.put("before", describe(older, path, before));
    }
    if (after != null) {
      change.put("after", describe(newer, path, after));
    }
    return change;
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
    if (before.mzxid() != after.mzxid()) {
      return "changed";
    }
    return before.aversion() != after.aversion() ? "acl" : "children";
  }

  private Map<String, Object> describe(ReadView view, ZPath path, Znode node) {
    var document = new LinkedHashMap<String, Object>();
    ZnodeViews.putValue(document, view, path, node, mask);
    document.put("stat", Json.stat(node.stat()));
    return document;
  }
}
