package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.exchange.ConditionalHeaders;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Problems;
import io.quorate.protocol.http.exchange.RequestWork;
import io.quorate.server.history.KeptTrees;
import io.quorate.server.history.PathPermissions;
import io.quorate.server.history.PinnedStates;
import io.quorate.server.history.ReadView;
import io.quorate.state.State;
import io.quorate.state.history.PurgedValues;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import org.jspecify.annotations.Nullable;

/** Lookups in a {@link ReadView} that throw an HTTP {@link Problem} on failure. */
final class ReadViews {
  /** The heap of a reconstructed tree, as a multiple of the history that is undone for it. */
  private static final int DECODED_SIZE_FACTOR = 3;

  private ReadViews() {}

  /**
   * Returns the tree as of {@code zxid}, inclusive; fails with 410 if that zxid is older than the
   * retained history.
   */
  static ReadView at(long zxid, State state, PinnedStates pinnedStates) {
    if (zxid > state.zxid()) {
      throw Problem.badArguments(
          Json.hex(zxid) + " is in the future; the current zxid is " + Json.hex(state.zxid()));
    }
    if (zxid < state.zxid() && zxid >= state.history().retainedAfter()) {
      RequestWork.reserveUpTo(DECODED_SIZE_FACTOR * state.history().encodedBytesAfter(zxid));
    }
    return pinnedStates
        .at(zxid, state)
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
  static ReadView at(
      long zxid,
      State state,
      PinnedStates pinnedStates,
      ZPath root,
      Extent extent,
      HttpCaller caller) {
    if (zxid < state.history().retainedAfter() && state.rules().isInKeepingScope(root)) {
      return fromKeptVersions(zxid, state, root, extent, caller);
    }
    ReadView view = at(zxid, state, pinnedStates);
    if (zxid < state.kept().lastPurgeZxid()) {
      requireNotPurged(view, root, view.tree().find(root), caller);
      if (extent == Extent.SUBTREE) {
        state
            .tree()
            .diff(
                view.tree(),
                (path, before, after) -> {
                  if (path.isWithin(root)) {
                    requireNotPurged(view, path, before, caller);
                  }
                });
      }
    }
    return view;
  }

  private static ReadView fromKeptVersions(
      long zxid, State state, ZPath root, Extent extent, HttpCaller caller) {
    KeptTrees.Result result =
        extent == Extent.ZNODE
            ? KeptTrees.znodeAt(state, root, zxid)
            : keptSubtree(state, root, zxid);
    return switch (result) {
      case KeptTrees.Found found -> new ReadView(found.tree(), zxid, state);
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
        boolean isReadable =
            state.find(path) != null && state.isAllowedAt(Acl.READ, caller.identities(), path);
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

  private static void requireNotPurged(
      ReadView view, ZPath path, @Nullable Znode node, HttpCaller caller) {
    if (node != null && PurgedValues.isPurged(node)) {
      throw Problem.gone(
              "an operator has purged the value that "
                  + (view.canRead(caller.identities(), path, node) ? path : "a znode")
                  + " had at zxid "
                  + Json.hex(view.zxid())
                  + "; use a later zxid or another path")
          .atZxid(view.currentState().zxid());
    }
  }

  static void requireRead(ReadView view, HttpCaller caller, ZPath path, Znode node) {
    if (!view.canRead(caller.identities(), path, node)) {
      throw readDenied(view, caller, path);
    }
  }

  /**
   * Denies a read that has omitted what the caller may not read and found nothing else, unless the
   * caller may read something at {@code root}. An empty result would claim that nothing is there.
   */
  static void requireAnyReadable(ReadView view, HttpCaller caller, ZPath root, Extent extent) {
    var permissions = new PathPermissions(view.currentState(), caller.identities());
    boolean mayRead =
        permissions.mayRead(root)
            || (extent == Extent.SUBTREE
                && RequestWork.compute(
                    view.tree().weightBytes(), () -> permissions.mayReadBelow(view, root)));
    if (!mayRead) {
      throw readDenied(view, caller, root);
    }
  }

  private static Problem readDenied(ReadView view, HttpCaller caller, ZPath path) {
    return Problems.noAuth("not allowed to read " + path, caller)
        .with("path", path.toString())
        .atZxid(view.zxid());
  }

  /**
   * Returns the znode, or fails with 404 and the ETag with which a long poll can wait for its
   * creation.
   */
  static Znode require(ReadView view, ZPath path) {
    Znode node = view.tree().find(path);
    if (node == null) {
      throw ConditionalHeaders.absent(Problems.noNode(path)).atZxid(view.zxid());
    }
    return node;
  }
}
