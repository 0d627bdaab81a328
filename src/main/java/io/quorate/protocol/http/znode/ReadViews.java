package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.exchange.ConditionalHeaders;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Problems;
import io.quorate.protocol.http.exchange.RequestWork;
import io.quorate.security.auth.CallerView;
import io.quorate.server.history.KeptTrees;
import io.quorate.server.history.PinnedStates;
import io.quorate.state.State;
import io.quorate.state.history.PurgedValues;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import org.jspecify.annotations.Nullable;

/** Lookups in a {@link CallerView} that throw an HTTP {@link Problem} on failure. */
final class ReadViews {
  /** The heap of a reconstructed tree, as a multiple of the history that is undone for it. */
  private static final int DECODED_SIZE_FACTOR = 3;

  private ReadViews() {}

  /**
   * Returns the tree as of {@code zxid}, inclusive; fails with 410 if that zxid is older than the
   * retained history.
   */
  private static CallerView at(long zxid, CallerView latest, PinnedStates pinnedStates) {
    State state = latest.state();
    if (zxid > state.zxid()) {
      throw Problem.badArguments(
          Json.hex(zxid) + " is in the future; the current zxid is " + Json.hex(state.zxid()));
    }
    if (zxid < state.zxid() && zxid >= state.history().retainedAfter()) {
      RequestWork.reserveUpTo(DECODED_SIZE_FACTOR * state.history().encodedBytesAfter(zxid));
    }
    return pinnedStates
        .at(zxid, latest)
        .orElseThrow(
            () ->
                Problem.gone("zxid " + Json.hex(zxid) + " is older than the retained history")
                    .with("oldest", Json.hex(state.history().retainedAfter()))
                    .atZxid(state.zxid()));
  }

  /** How much of the tree a read needs. */
  enum Extent {
    ZNODE,
    SUBTREE
  }

  /**
   * Returns a tree in which the znode or subtree at {@code root} is as of {@code zxid}, from the
   * history or else from kept versions. Fails with 410 if a value is not retained or was purged.
   */
  static CallerView at(
      long zxid, CallerView latest, PinnedStates pinnedStates, ZPath root, Extent extent) {
    State state = latest.state();
    if (zxid < state.history().retainedAfter() && state.rules().isInKeepingScope(root)) {
      return fromKeptVersions(zxid, latest, root, extent);
    }
    CallerView view = at(zxid, latest, pinnedStates);
    if (zxid < state.kept().lastPurgeZxid()) {
      requireNotPurged(view, root, view.unfilteredTree().find(root));
      if (extent == Extent.SUBTREE) {
        state
            .tree()
            .diff(
                view.unfilteredTree(),
                (path, before, after) -> {
                  if (path.isWithin(root)) {
                    requireNotPurged(view, path, before);
                  }
                });
      }
    }
    return view;
  }

  private static CallerView fromKeptVersions(
      long zxid, CallerView latest, ZPath root, Extent extent) {
    State state = latest.state();
    KeptTrees.Result result =
        extent == Extent.ZNODE
            ? KeptTrees.znodeAt(state, root, zxid)
            : keptSubtree(state, root, zxid);
    return switch (result) {
      case KeptTrees.Found found -> latest.at(found.tree(), zxid);
      case KeptTrees.Incomplete incomplete ->
          throw Problem.gone(
                  "zxid "
                      + Json.hex(zxid)
                      + " is older than the retained history, and a znode below "
                      + root
                      + " may have been deleted since without kept versions; use a narrower path")
              .with("oldest", Json.hex(state.history().retainedAfter()))
              .atZxid(state.zxid());
      case KeptTrees.Unknown(ZPath path) -> {
        boolean isReadable = latest.find(path) != null;
        throw Problem.gone(
                "zxid "
                    + Json.hex(zxid)
                    + " is older than the retained history, and no version of "
                    + (isReadable || path.equals(root) ? path : "a znode below " + root)
                    + " from that time is kept"
                    + (path.equals(root) ? "" : "; use a narrower path"))
            .with("oldest", Json.hex(state.history().retainedAfter()))
            .atZxid(state.zxid());
      }
    };
  }

  /** Runs {@link KeptTrees#subtreeAt} as work of the request. */
  static KeptTrees.Result keptSubtree(State state, ZPath root, long zxid) {
    RequestWork.reserveUpTo(state.kept().weightBytes());
    return RequestWork.compute(
        state.tree().weightBytes() + state.kept().weightBytes(),
        () -> KeptTrees.subtreeAt(state, root, zxid));
  }

  private static void requireNotPurged(CallerView view, ZPath path, @Nullable Znode node) {
    if (node != null && PurgedValues.isPurged(node)) {
      throw Problem.gone(
              "an operator has purged the value that "
                  + (view.mayRead(path, node) ? path : "a znode")
                  + " had at zxid "
                  + Json.hex(view.zxid())
                  + "; use a later zxid or another path")
          .atZxid(view.state().zxid());
    }
  }

  /**
   * Denies a read that has omitted what the caller may not read and found nothing else, unless the
   * caller may read something at {@code root}. An empty result would claim that nothing is there.
   */
  static void requireAnyReadable(CallerView view, HttpCaller caller, ZPath root, Extent extent) {
    boolean mayRead =
        view.mayReadHistory(root)
            || (extent == Extent.SUBTREE
                && RequestWork.compute(
                    view.unfilteredTree().weightBytes(),
                    () -> view.mayReadBelow(root, path -> true)));
    if (!mayRead) {
      throw readDenied(view, caller, root);
    }
  }

  private static Problem readDenied(CallerView view, HttpCaller caller, ZPath path) {
    return Problems.noAuth("not allowed to read " + path, caller)
        .with("path", path.toString())
        .atZxid(view.zxid());
  }

  /** Returns null if the znode is absent, and throws if it is denied. */
  static @Nullable Znode findOrDeny(CallerView view, HttpCaller caller, ZPath path) {
    Znode node = view.find(path);
    if (node == null && !view.isAbsent(path)) {
      throw readDenied(view, caller, path);
    }
    return node;
  }

  /** Like {@link #findOrDeny}, with a 404 whose ETag lets a long poll wait for the creation. */
  static Znode require(CallerView view, HttpCaller caller, ZPath path) {
    Znode node = findOrDeny(view, caller, path);
    if (node == null) {
      throw ConditionalHeaders.absent(Problems.noNode(path)).atZxid(view.zxid());
    }
    return node;
  }
}
