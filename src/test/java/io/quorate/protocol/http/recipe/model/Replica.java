package io.quorate.protocol.http.recipe.model;

import static io.quorate.protocol.http.recipe.model.Violation.expect;

import io.quorate.state.history.EventPosition;
import io.quorate.state.tree.ZPath;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** A cache that follows a watch by the rules of the manual's "Building a cache". */
final class Replica {
  /** The kinds of watch. */
  enum View {
    ZNODE("0", "data"),
    CHILDREN("1", "data"),
    SUBTREE("*", "data"),
    MIRROR("*", "node");

    private final String depth;
    private final String include;

    View(String depth, String include) {
      this.depth = depth;
      this.include = include;
    }
  }

  record Value(int version, String data) {}

  final String credentials;
  private final int port;
  private final ZPath root;
  private final View view;
  private final WatchFeed.Transport transport;
  private final Map<ZPath, Value> values = new HashMap<>();
  private final List<JsonNode> uncommitted = new ArrayList<>();
  private @Nullable WatchFeed feed;
  private @Nullable EventPosition position;

  /** The last complete transaction; -1 until the snapshot is complete. */
  private long committedZxid = -1;

  /** Whether the last snapshot was denied, which says that nothing is readable. */
  private boolean isDenied;

  Replica(int port, String credentials, ZPath root, View view, WatchFeed.Transport transport) {
    this.port = port;
    this.credentials = credentials;
    this.root = root;
    this.view = view;
    this.transport = transport;
  }

  boolean covers(ZPath path) {
    return switch (view) {
      case ZNODE -> path.equals(root);
      case CHILDREN -> path.equals(root) || path.parent().equals(root);
      case SUBTREE, MIRROR -> path.isWithin(root);
    };
  }

  boolean holds(Map<ZPath, Value> expected) {
    return (committedZxid >= 0 || isDenied) && uncommitted.isEmpty() && values.equals(expected);
  }

  /** Connects if necessary, and consumes the messages that have arrived. */
  void poll() {
    if (feed == null) {
      var parameters =
          new HashMap<>(
              Map.of("path", root.toString(), "depth", view.depth, "include", view.include));
      parameters.putAll(
          position == null ? Map.of("initial", "snapshot") : Map.of("since", position.toString()));
      feed = transport.open(port, credentials, parameters);
    }
    while (feed != null && feed.poll() instanceof JsonNode message) {
      isDenied = position == null && message.path("code").asString("").equals("NOAUTH");
      if (message.has("reload") || isDenied) {
        disconnect();
        values.clear();
        uncommitted.clear();
        position = null;
        committedZxid = -1;
      } else {
        consume(message);
      }
    }
  }

  private void consume(JsonNode message) {
    expect(message.has("pos"), "a watch continues", this, message);
    EventPosition next = EventPosition.parse(message.path("pos").asString()).orElseThrow();
    String kind = message.path("event").asString("bookmark");
    boolean isBookmark = kind.equals("bookmark");
    int order = position == null ? 1 : next.compareTo(position);
    expect(order > 0 || (order == 0 && isBookmark), "positions increase", this, message);
    expect(
        !kind.equals("acl") || view == View.MIRROR, "acl events need include=node", this, message);
    position = next;
    if (!isBookmark && !kind.equals("children")) {
      expect(next.zxid() > committedZxid, "a transaction is not split", this, message);
      uncommitted.add(message);
    }
    if (isBookmark
        ? next.n() == EventPosition.END_OF_ZXID
        : !message.has("more") && !message.has("initial")) {
      uncommitted.forEach(this::apply);
      uncommitted.clear();
      committedZxid = next.zxid();
    }
  }

  private void apply(JsonNode event) {
    ZPath path = ZPath.of(event.path("path").asString());
    expect(covers(path), "events are within the watch", this, event);
    if (event.path("event").asString().equals("deleted")) {
      values.remove(path);
    } else if (!path.equals(Snapshot.ROOT)) {
      values.put(path, new Value(event.path("version").asInt(), event.path("data").asString("")));
    }
  }

  /** The next {@link #poll} resumes from the last position. */
  void disconnect() {
    if (feed != null) {
      feed.close();
      feed = null;
    }
  }

  @Override
  public String toString() {
    return "the %s watch of %s on %s over %s".formatted(view, credentials, root, transport);
  }
}
