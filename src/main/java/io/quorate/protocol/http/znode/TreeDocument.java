package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.security.auth.SecretMask;
import io.quorate.server.history.PinnedStates;
import io.quorate.server.history.ReadView;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.state.tree.ZnodeTree;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;

/**
 * Streams a subtree as nested JSON objects. A znode that the caller may not read appears with the
 * code {@code NOAUTH} and without data or children.
 */
final class TreeDocument extends StreamedDocument {
  private final ZPath root;
  private final int depth;
  private final Set<String> include;
  private final HttpCaller caller;
  private final SecretMask mask;

  /** Stack of the znodes whose children are being written, deepest first. */
  private final ArrayDeque<Frame> stack = new ArrayDeque<>();

  private boolean started;

  private static final class Frame {
    final ZPath path;
    final int depth;
    @Nullable String lastChild;

    Frame(ZPath path, int depth) {
      this.path = path;
      this.depth = depth;
    }
  }

  /**
   * Creates the document.
   *
   * @param depth number of levels below {@code root} to include
   * @param include with {@code acl}, adds the fields needed to recreate the znodes elsewhere
   */
  TreeDocument(
      PinnedStates states,
      ReadView view,
      ZPath root,
      int depth,
      Set<String> include,
      HttpCaller caller,
      SecretMask mask) {
    super(states, view);
    this.root = root;
    this.depth = depth;
    this.include = include;
    this.caller = caller;
    this.mask = mask;
  }

  @Override
  boolean writeNext(JsonGenerator json, List<ReadView> views) {
    ReadView view = views.get(0);
    if (!started) {
      started = true;
      json.writeStartObject();
      json.writeStringProperty("path", root.toString());
      json.writeStringProperty("zxid", Json.hex(view.zxid()));
      writeNode(json, view, root, ReadViews.require(view, root), depth);
      return !stack.isEmpty();
    }
    Frame parent = stack.element();
    ZnodeTree.ChildCursor children =
        parent.lastChild == null
            ? view.tree().children(parent.path)
            : view.tree().childrenAfter(parent.path, parent.lastChild);
    if (children.next()) {
      parent.lastChild = children.name();
      json.writeStartObject();
      ZPath path = parent.path.child(children.name());
      writeNode(json, view, path, children.node(), parent.depth - 1);
    } else {
      json.writeEndArray();
      json.writeEndObject();
      stack.pop();
    }
    return !stack.isEmpty();
  }

  private void writeNode(
      JsonGenerator json, ReadView view, ZPath path, Znode node, int remainingDepth) {
    json.writeStringProperty("name", path.name());
    if (!view.canRead(caller.identities(), path, node)) {
      json.writeStringProperty("code", "NOAUTH");
      json.writeEndObject();
      return;
    }
    var content = new LinkedHashMap<String, Object>();
    ZnodeViews.putData(content, view, path, node, mask);
    content.forEach(
        (name, value) -> {
          if (value instanceof Boolean flag) {
            json.writeBooleanProperty(name, flag);
          } else {
            json.writeStringProperty(name, (String) value);
          }
        });
    json.writePOJOProperty("stat", Json.stat(node.stat()));
    if (include.contains("acl")) {
      json.writePOJOProperty("acl", ZnodeViews.visibleAcl(view, path, node, caller));
      if (node.childCreations() > 0) {
        json.writeNumberProperty("sequence", node.childCreations());
      }
      switch (node.lifetime()) {
        case Lifetime.Container container -> json.writeStringProperty("mode", "container");
        case Lifetime.Ttl ttl -> json.writeStringProperty("ttl", ttl.ttlMs() + "ms");
        case Lifetime.Persistent persistent -> {}
        case Lifetime.Ephemeral ephemeral -> {}
      }
    }
    if (remainingDepth > 0) {
      json.writeArrayPropertyStart("children");
      stack.push(new Frame(path, remainingDepth));
    } else {
      json.writeEndObject();
    }
  }
}
