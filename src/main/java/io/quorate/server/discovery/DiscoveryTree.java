package io.quorate.server.discovery;

import io.quorate.server.MigrationGate;
import io.quorate.state.Command;
import io.quorate.state.DiscoveryRoot;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * A subtree of {@code /zookeeper/discovery} with one znode per instance, at {@code SERVICE/ID}.
 * {@code SERVICE} is the escaped path of the service.
 *
 * <p>These znodes cannot be below the service, because Curator parses every child as an instance.
 * No ACL grants access to them: a member authorizes a request against the instance's path, and then
 * writes as {@code super}. The parents are containers, so nothing remains when they are unused.
 */
public enum DiscoveryTree {
  DRAINS("drains"),
  FAILURES("failures");

  /** The limit of each subtree, because no quota applies below {@code /zookeeper}. */
  public static final int MAX_BYTES = 16 << 20;

  private static final ZPath ROOT = DiscoveryRoot.PATH;

  /** All data is JSON, so that it satisfies a format rule on the whole tree. */
  private static final Bytes EMPTY_JSON = Bytes.utf8("{}");

  private final String name;

  DiscoveryTree(String name) {
    this.name = name;
  }

  /** Returns the znode below which all changes of both subtrees happen. */
  public static ZPath root() {
    return ROOT;
  }

  /** Returns the znodes below which the drains and failure reports of a service are. */
  public static List<ZPath> subtreesOf(ZPath service) {
    return List.of(DRAINS.ofService(service), FAILURES.ofService(service));
  }

  /** Returns why nothing can be stored here, with the remedy. */
  public static Optional<String> whyUnavailable(State state) {
    if (!MigrationGate.ordersWrites(state)) {
      return Optional.of("a migration from ZooKeeper is in progress; finish it");
    }
    if (state.find(ROOT) != null && !isTrusted(state)) {
      return Optional.of(
          "a client has created " + ROOT + " or changed its ACL; delete it recursively");
    }
    return Optional.empty();
  }

  private static boolean isTrusted(State state) {
    return DiscoveryRoot.isTrusted(state.tree());
  }

  static @Nullable Znode find(State state, ZPath path) {
    return isTrusted(state) ? state.find(path) : null;
  }

  /** Whether this subtree is below {@link #MAX_BYTES}. Visits each of its znodes. */
  public boolean hasCapacity(State state) {
    return usageRatio(state) < 1;
  }

  /** Returns the share of {@link #MAX_BYTES} that this subtree takes. Visits each of its znodes. */
  public double usageRatio(State state) {
    var used = new LongAdder();
    state
        .tree()
        .forEachBelow(
            ROOT.child(name),
            (path, node) -> used.add((long) path.key().length + node.weightBytes()));
    return used.doubleValue() / MAX_BYTES;
  }

  ZPath ofInstance(ZPath instance) {
    return ofService(instance.parent()).child(instance.name());
  }

  private ZPath ofService(ZPath service) {
    return ROOT.child(name).child(service.toString().replace("%", "%25").replace("/", "%2F"));
  }

  /** Returns the paths of the services that have a znode here. */
  List<ZPath> services(State state) {
    return childNames(state, ROOT.child(name)).stream()
        .filter(escaped -> escaped.startsWith("%2F"))
        .map(escaped -> ZPath.of(escaped.replace("%2F", "/").replace("%25", "%")))
        .toList();
  }

  /** Returns the paths of the service's instances that have a znode here. */
  List<ZPath> instances(State state, ZPath service) {
    return childNames(state, ofService(service)).stream().map(service::child).toList();
  }

  static List<String> childNames(State state, ZPath parent) {
    var names = new ArrayList<String>();
    if (find(state, parent) != null) {
      for (var cursor = state.tree().children(parent); cursor.next(); ) {
        names.add(cursor.name());
      }
    }
    return names;
  }

  /** Returns the operations that create or replace a znode, after its missing parents. */
  static List<Command.Op> put(State state, ZPath path, Bytes data, Lifetime lifetime) {
    var operations = new ArrayList<Command.Op>();
    operations.add(put(path, data, lifetime));
    for (ZPath parent = path.parent(); state.find(parent) == null; parent = parent.parent()) {
      operations.addFirst(put(parent, EMPTY_JSON, Lifetime.CONTAINER));
    }
    return operations;
  }

  private static Command.Op put(ZPath path, Bytes data, Lifetime lifetime) {
    return new Command.Put(
        path,
        data,
        null,
        Precondition.NONE,
        DiscoveryRoot.NO_ACCESS,
        lifetime,
        Command.Parents.REQUIRED);
  }

  /** Returns the condition that the znode at {@code path} is still as in {@code state}. */
  public static Command.Condition unchanged(State state, ZPath path) {
    Znode node = state.find(path);
    return new Command.Condition(
        path,
        node == null
            ? Precondition.ABSENT
            : new Precondition.OneOf(List.of(Precondition.Etags.data(node))));
  }
}
