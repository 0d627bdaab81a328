package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Problems;
import io.quorate.protocol.http.exchange.RequestWork;
import io.quorate.security.auth.CallerView;
import io.quorate.server.access.AccessChange;
import io.quorate.server.access.AccessChange.Origin;
import io.quorate.state.Command;
import io.quorate.state.ItemQueue;
import io.quorate.state.Policies;
import io.quorate.state.Precondition;
import io.quorate.state.Readers;
import io.quorate.state.RecipeZnodes;
import io.quorate.state.State;
import io.quorate.state.apply.AclInheritance;
import io.quorate.state.history.EventPosition;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.state.tree.ZnodeTree;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Plans the operations that copy or move a subtree. Not thread-safe. */
final class CopyPlanner {
  static final int MAX_ZNODES = 10_000;

  /** Limit on the total data and ACL size of a copy, which is written as a single log entry. */
  static final long MAX_BYTES = 4 << 20;

  /** The heap of the operations and the origin of one znode, without its paths. */
  private static final int ZNODE_BYTES = 800;

  private static final ZPath SYSTEM_PATH = ZPath.of("/zookeeper");

  private final ZPath from;
  private final ZPath to;
  private final long nowMs;
  private final CallerView source;
  private final RestorePlan.Mode mode;

  /** What the copy of an open znode gets. */
  private final Acl aclForOpen;

  private final SubtreePlanner planner;
  private final List<Command.Op> copyOperations;
  private final List<Command.Op> deletions = new ArrayList<>();
  private final Map<ZPath, Origin> origins = new HashMap<>();
  private final Map<ZPath, ZPath> copyPaths = new LinkedHashMap<>();

  /** The source paths except those of queues and locks, which would outdate every preview. */
  private final List<String> stablePaths = new ArrayList<>();

  private long bytes;

  /**
   * Total ACL size in characters. Source znodes may share an ACL, but the log entry repeats it for
   * each copy.
   */
  private long aclChars;

  private int ephemerals;

  /** Path of one skipped ephemeral znode, for the error message. */
  private String ephemeralPath = "";

  /** Chooses how to create the missing parents of a copy with this ACL and lifetime. */
  interface ParentsChoice {
    Command.Parents of(Acl acl, Lifetime lifetime);
  }

  /**
   * Walks the source subtree and plans its copy.
   *
   * @param source the latest state or an earlier one
   * @throws Problem if {@code caller} may not read the whole subtree, or it is too large for one
   *     transaction
   */
  CopyPlanner(
      CallerView source,
      ZPath from,
      ZPath to,
      RestorePlan.Mode mode,
      HttpCaller caller,
      ParentsChoice parents,
      long nowMs) {
    State state = source.state();
    this.source = source;
    this.mode = mode;
    this.from = from;
    this.to = to;
    this.nowMs = nowMs;
    this.planner = new SubtreePlanner(caller.view(state));
    if (to.isWithin(from)) {
      throw Problem.badArguments("the destination " + to + " is within the source " + from)
          .with("path", to.toString());
    }
    if (from.isWithin(SYSTEM_PATH) || to.isWithin(SYSTEM_PATH)) {
      throw Problem.badArguments(SYSTEM_PATH + " cannot be the source or destination of a copy");
    }
    ZnodeTree tree = source.unfilteredTree();
    Znode root = tree.find(from);
    if (root == null) {
      throw Problems.noNode(from).atZxid(source.zxid());
    }
    // Between equally private folders, an open znode is public on purpose.
    Acl destination = AclInheritance.predict(state, List.of(), to.parent());
    Acl origin =
        isPast()
            ? Optional.ofNullable(tree.find(from.parent())).map(Znode::acl).orElse(Acl.OPEN)
            : AclInheritance.predict(state, List.of(), from.parent());
    aclForOpen = destination.equals(origin) ? Acl.OPEN : destination;
    add(state, caller, from, root, parents);
    tree.forEachBelow(
        from,
        null,
        (path, node) -> {
          add(state, caller, path, node, (acl, lifetime) -> Command.Parents.REQUIRED);
          return true;
        });
    if (mode == RestorePlan.Mode.IN_BATCHES) {
      planner.sortDepthFirst();
    }
    copyOperations = planner.plan().operations();
  }

  private boolean isPast() {
    return source.zxid() < source.state().zxid();
  }

  private void add(State state, HttpCaller caller, ZPath path, Znode node, ParentsChoice parents) {
    if (!source.mayRead(path, node)) {
      // Omit the znode's path: its name may be as confidential as its data.
      throw Problems.noAuth("not allowed to read all znodes below " + from, caller)
          .atZxid(state.zxid());
    }
    if (node.isEphemeral()) {
      ephemerals++;
      ephemeralPath = path.toString();
      return;
    }
    bytes += node.data().map(data -> (long) data.size()).orElse(0L);
    // The copy of an item may be outside any queue.
    Acl original = RecipeZnodes.effectiveAcl(source.unfilteredTree(), path, node, state.level());
    Acl acl = original.equals(Acl.OPEN) ? aclForOpen : original;
    aclChars += acl == Acl.OPEN ? 0 : acl.chars();
    if (mode == RestorePlan.Mode.ATOMIC && bytes + aclChars > MAX_BYTES) {
      throw tooLarge((MAX_BYTES >> 20) + " MB of data and ACLs", MAX_BYTES);
    }
    int maxZnodes =
        mode == RestorePlan.Mode.ATOMIC ? MAX_ZNODES : RestorePlan.MAX_CHANGES_IN_BATCHES;
    if (planner.differenceCount() == maxZnodes) {
      throw tooLarge(maxZnodes + " znodes", maxZnodes);
    }
    ZPath copy = ZPath.of(to + path.toString().substring(from.toString().length()));
    RequestWork.reserve(ZNODE_BYTES + 2L * (path.toString().length() + copy.toString().length()));
    Lifetime lifetime = ItemQueue.lifetimeOfCopy(path, node, nowMs);
    planner.add(
        ZnodeDifference.toCreate(
            copy, node.withAcl(acl).withLifetime(lifetime), parents.of(acl, lifetime)));
    Readers readers =
        isPast()
            ? Readers.ofRetained(
                state, state.history(), path, node, EventPosition.after(source.zxid()))
            : Readers.ofCurrent(state, path, node);
    origins.put(copy, new Origin(readers, state.rules().isSecret(path), false));
    copyPaths.put(path, copy);
    if (!ItemQueue.isItem(path) && !RecipeZnodes.isRecipeContainer(node)) {
      stablePaths.add(path.toString());
    }
    deletions.add(
        new Command.Delete(path, new Precondition.OneOf(List.of(Precondition.Etags.copied(node)))));
  }

  private Problem tooLarge(String amount, long limit) {
    String batches =
        mode == RestorePlan.Mode.ATOMIC ? ", or for a copy send \"inBatches\":true" : "";
    return Problem.tooLarge(
        "the subtree has more than " + amount + "; copy smaller subtrees separately" + batches,
        limit);
  }

  AccessChange.OfZnodes copy() {
    return new AccessChange.OfZnodes(from, copyOperations, origins);
  }

  /**
   * Returns the copy operations followed by deletes, each conditional on the source znode being
   * unchanged since it was read.
   */
  AccessChange.OfZnodes move() {
    if (ephemerals > 0) {
      throw new Problem(
              409,
              "EPHEMERAL",
              ephemeralPath
                  + " is ephemeral and cannot be moved, because its session would lose it; nothing"
                  + " was moved")
          .with("path", ephemeralPath);
    }
    var operations = new ArrayList<>(copyOperations);
    operations.addAll(deletions.reversed());
    // Only a deletion exposes old values, so these are at the source.
    return new AccessChange.OfZnodes(from, operations, origins, copyPaths);
  }

  /** Covers which znodes are copied. A value that has changed is not lost, so it is left out. */
  String etag() {
    return PreviewGuard.etagOf(stablePaths.stream());
  }

  ZPath from() {
    return from;
  }

  ZPath to() {
    return to;
  }

  int znodes() {
    return planner.differenceCount();
  }

  long bytes() {
    return bytes;
  }

  int ephemerals() {
    return ephemerals;
  }

  /**
   * Returns the paths of the policies that apply to a source znode but not to its copy, except
   * those that are hidden from {@code caller}.
   */
  static List<String> policiesLeftBehind(State state, ZPath from, ZPath to, HttpCaller caller) {
    Policies.Policy destinationPolicy = state.policies().nearest(to);
    var paths = new ArrayList<String>();
    for (Policies.Policy policy : state.policies().all()) {
      boolean appliesToSource =
          policy.equals(state.policies().nearest(from))
              || (policy.path().isWithin(from) && caller.view(state).maySeeGrants(policy.path()));
      if (appliesToSource && !policy.equals(destinationPolicy)) {
        paths.add(policy.path().toString());
      }
    }
    return paths;
  }
}
