package io.quorate.protocol.http.recipe.model;

import io.quorate.protocol.http.exchange.Json;
import io.quorate.state.State;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The member's state between two steps. It interprets the znodes as the manual does, and shares no
 * recipe logic with the server.
 *
 * @param sessions the timeout in milliseconds, by session ID
 */
record Snapshot(
    long zxid,
    long timeMs,
    Map<ZPath, Node> nodes,
    Map<Long, Integer> sessions,
    boolean isKeyCacheSmall) {
  static final ZPath ROOT = ZPath.of("/m");
  static final int PERMITS = 2;

  static Snapshot of(State state, long timeMs) {
    var nodes = new TreeMap<ZPath, Node>();
    state.tree().forEachBelow(ROOT, (path, znode) -> nodes.put(path, new Node(path, znode)));
    var sessions = new TreeMap<Long, Integer>();
    for (var cursor = state.sessions().from(Long.MIN_VALUE); cursor.next(); ) {
      sessions.put(cursor.key(), cursor.value().timeoutMs());
    }
    return new Snapshot(state.zxid(), timeMs, nodes, sessions, state.settings().maxKeys() == 1);
  }

  /** A znode. The test's own names never resemble those of the recipes. */
  record Node(ZPath path, Znode znode) {
    String data() {
      return new String(znode.data().orElse(Bytes.EMPTY).toArray(), StandardCharsets.UTF_8);
    }

    boolean isLockNode() {
      return isNamed("_c_") || isNamed("member-");
    }

    boolean isParty() {
      return isNamed("party");
    }

    boolean isGroupMember() {
      return isNamed("latch-") || isNamed("member-");
    }

    boolean isItemFolder() {
      return namesItemFolder(path);
    }

    boolean isItem() {
      return namesItemFolder(path.parent());
    }

    boolean isIn(String folder) {
      return path.parent().name().equals(folder);
    }

    boolean isContainer() {
      return znode.lifetime().equals(Lifetime.CONTAINER);
    }

    long expiryMs() {
      return znode.lifetime() instanceof Lifetime.Ttl(long ttlMs)
          ? znode.mtime() + ttlMs
          : Long.MAX_VALUE;
    }

    boolean hasExpiredAt(long timeMs) {
      return expiryMs() < timeMs;
    }

    /** The recipe to which this znode belongs, or else its own path. */
    ZPath object() {
      return isLockNode() ? path.parent() : queueOrSelf(path);
    }

    long session() {
      return znode.ephemeralOwner();
    }

    long fencingToken() {
      return znode.czxid();
    }

    String fence() {
      return Json.hex(fencingToken());
    }

    int attempts() {
      return znode.version();
    }

    private boolean isNamed(String part) {
      return path.name().contains(part);
    }

    @Override
    public String toString() {
      return path + "=" + data().replace('\n', ' ');
    }
  }

  private static boolean namesItemFolder(ZPath path) {
    return !path.isRoot() && Set.of("ready", "taken", "delayed").contains(path.name());
  }

  static ZPath queueOrSelf(ZPath path) {
    return namesItemFolder(path) || namesItemFolder(path.parent())
        ? queueOrSelf(path.parent())
        : path;
  }

  Optional<Node> find(ZPath path) {
    return Optional.ofNullable(nodes.get(path));
  }

  /** Returns the matching znodes, oldest first. */
  List<Node> select(Predicate<Node> filter) {
    return nodes.values().stream()
        .filter(filter)
        .sorted(Comparator.comparingLong(Node::fencingToken))
        .toList();
  }

  /** Whether a znode of another snapshot exists in this one, and was not created again. */
  boolean contains(Node node) {
    return find(node.path).filter(own -> own.fencingToken() == node.fencingToken()).isPresent();
  }

  String data(ZPath path) {
    return find(path).map(Node::data).orElse("");
  }

  /** Returns the value of a line {@code name=value} that a recipe has stored. */
  Optional<String> setting(ZPath path, String name) {
    return data(path)
        .lines()
        .filter(line -> line.startsWith(name + "="))
        .map(line -> line.substring(name.length() + 1))
        .findFirst();
  }

  boolean hasRecipeState(ZPath path) {
    return Stream.of("maxItems=", "passed=", "given=").anyMatch(data(path)::contains);
  }

  boolean isQueue(ZPath path) {
    return setting(path, "maxItems").isPresent()
        || !select(node -> node.isItemFolder() && node.object().equals(path)).isEmpty();
  }

  /** Returns empty if the znode has data that is no number. */
  Optional<Long> counter(ZPath path) {
    return Optional.of("0" + data(path)).filter(text -> text.matches("\\d+")).map(Long::valueOf);
  }

  List<Node> items(ZPath queue, String folder) {
    return select(node -> node.path.parent().equals(queue.child(folder)));
  }

  List<Node> lockNodes(ZPath path) {
    return select(node -> node.isLockNode() && node.object().equals(path));
  }

  Optional<Node> lockNode(ZPath path, long session) {
    return lockNodes(path).stream().filter(node -> node.session() == session).findFirst();
  }

  /** Whether a lock node holds its lock, leads its group or may pass its barrier. */
  boolean isGranted(Node node) {
    if (!contains(node) || node.isNamed("member-")) {
      return false;
    }
    if (node.isParty()) {
      return node.fencingToken() <= Long.decode(setting(node.object(), "passed").orElse("0"));
    }
    long rivalsAhead =
        lockNodes(node.object()).stream()
            .filter(
                other -> other.fencingToken() < node.fencingToken() && !other.isNamed("member-"))
            .filter(other -> !(other.isNamed("READ") && node.isNamed("READ")))
            .count();
    return rivalsAhead < (node.isNamed("permit") ? PERMITS : 1);
  }

  /** Whether the ACL withholds anything. The test's ACLs grant everything, or at most create. */
  boolean denies(String user, ZPath path) {
    return !allows(user, path, Acl.READ);
  }

  boolean allows(String user, ZPath path, int permission) {
    return find(path).map(node -> node.znode.acl()).orElse(Acl.OPEN).entries().stream()
        .filter(entry -> entry.scheme().equals("world") || entry.id().startsWith(user + ":"))
        .anyMatch(entry -> (entry.perms() & permission) != 0);
  }
}
