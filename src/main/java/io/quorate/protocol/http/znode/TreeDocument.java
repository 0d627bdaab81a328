package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.StreamedDocument;
import io.quorate.protocol.http.znode.ZnodeSchemas.Child;
import io.quorate.security.auth.CallerView;
import io.quorate.server.history.PinnedStates;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.util.NameTransformer;

/**
 * Streams a subtree as nested JSON objects. A znode that the caller may not read appears with the
 * code {@code NOAUTH} and without data or children. Even {@code super} gets the children of an
 * ordinary client, so that an export has no internal state.
 *
 * <p>A page is the same document without the znodes that precede its first one, except for the
 * ancestors of that. It ends after {@link ZnodeViews#MAX_TREE_ZNODES}.
 */
final class TreeDocument extends StreamedDocument {
  private final ZPath root;
  private final int depth;
  private final @Nullable ZPath from;
  private final Set<String> include;

  /** Stack of the znodes whose children are being written, deepest first. */
  private final ArrayDeque<Frame> stack = new ArrayDeque<>();

  /** Writes the fields of a {@link Child} into an object that stays open for its children. */
  private @Nullable ValueSerializer<Object> fieldWriter;

  private int znodeCount;
  private ZPath lastPath;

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
   * @param from the first znode of a page, at or below {@code root}; null for the whole subtree
   * @param include with {@code acl}, adds the fields needed to recreate the znodes elsewhere
   */
  TreeDocument(
      PinnedStates states,
      CallerView view,
      ZPath root,
      int depth,
      @Nullable ZPath from,
      Set<String> include) {
    super(states, view);
    this.root = root;
    this.depth = depth;
    this.from = from;
    this.lastPath = root;
    this.include = parts(include);
  }

  /** Returns the parts of each znode that the document shows. */
  static Set<String> parts(Set<String> include) {
    return include.contains("acl") ? Set.of("data", "stat", "acl") : Set.of("data", "stat");
  }

  @Override
  protected boolean writeNext(JsonGenerator json, List<CallerView> views) {
    CallerView view = views.get(0);
    if (znodeCount == 0) {
      json.writeStartObject();
      json.writeStringProperty("path", root.toString());
      json.writeStringProperty("zxid", Json.hex(view.zxid()));
      writeNode(json, view, root, view.find(root), depth);
      return !stack.isEmpty();
    }
    Frame parent = stack.element();
    CallerView.Children children = view.childrenToTransfer(parent.path, parent.lastChild);
    boolean isFull = from != null && znodeCount >= ZnodeViews.MAX_TREE_ZNODES;
    ZPath resumed = parent.lastChild == null ? childTowardsFrom(parent.path) : null;
    if (resumed != null) {
      parent.lastChild = resumed.name();
      if (!view.isAbsent(resumed) && !children.omits(resumed.name())) {
        json.writeStartObject();
        writeNode(json, view, resumed, view.find(resumed), parent.depth - 1);
      }
    } else if (!isFull && children.next()) {
      parent.lastChild = children.name();
      json.writeStartObject();
      writeNode(json, view, parent.path.child(children.name()), children.node(), parent.depth - 1);
    } else {
      json.writeEndArray();
      stack.pop();
      if (isFull && stack.isEmpty()) {
        json.writeStringProperty("next", lastPath.toString());
      }
      json.writeEndObject();
    }
    return !stack.isEmpty();
  }

  /** Returns the child of {@code parent} that is or contains the first znode of the page. */
  private @Nullable ZPath childTowardsFrom(ZPath parent) {
    if (from == null || from.equals(parent) || !from.isWithin(parent)) {
      return null;
    }
    String text = from.toString();
    int end = text.indexOf('/', parent.toString().length() + 1);
    return end < 0 ? from : ZPath.of(text.substring(0, end));
  }

  private void writeNode(
      JsonGenerator json, CallerView view, ZPath path, @Nullable Znode node, int remainingDepth) {
    znodeCount++;
    lastPath = path;
    var context = (SerializationContext) json.objectWriteContext();
    if (fieldWriter == null) {
      fieldWriter =
          context.findValueSerializer(Child.class).unwrappingSerializer(NameTransformer.NOP);
    }
    Child child = ZnodeViews.describe(view, path, node, include, 1);
    fieldWriter.serialize(child, json, context);
    if (remainingDepth > 0 && child.code() == null) {
      json.writeArrayPropertyStart("children");
      stack.push(new Frame(path, remainingDepth));
    } else {
      json.writeEndObject();
    }
  }
}
