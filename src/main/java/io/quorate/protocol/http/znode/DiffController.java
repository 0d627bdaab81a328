package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.access.HttpAuthenticator;
import io.quorate.protocol.http.access.SecretMasks;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.handler.StateReader;
import io.quorate.security.auth.CallerView;
import io.quorate.server.history.PinnedStates;
import io.quorate.state.State;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.state.tree.ZnodeAttribute;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Controller;

/** Serves {@code GET /diff}: the differences in a subtree between two zxids. */
@Controller
class DiffController implements DiffApi {

  private static final int MAX_CHANGES = 100_000;

  /** Estimated heap overhead of a changed path, in addition to 2 bytes per character. */
  private static final int PATH_BYTES = 130;

  private final HttpAuthenticator httpAuthenticator;
  private final StateReader stateReader;
  private final PinnedStates pinnedStates;
  private final SecretMasks masks;

  DiffController(
      HttpAuthenticator httpAuthenticator,
      StateReader stateReader,
      PinnedStates pinnedStates,
      SecretMasks masks) {
    this.httpAuthenticator = httpAuthenticator;
    this.stateReader = stateReader;
    this.pinnedStates = pinnedStates;
    this.masks = masks;
  }

  @Override
  public Response diff(ApiRequest request) {
    RequestTarget target = RequestTarget.of(request);
    String pathParam = target.parameter("path");
    ZPath path = pathParam == null ? ZPath.ROOT : ZPath.of(pathParam);
    long from =
        target
            .zxid("from")
            .orElseThrow(
                () -> Problem.badArguments("\"from\" is required and must be a zxid, e.g. 0x1f"));
    HttpCaller caller = httpAuthenticator.authenticate(request);
    State state = stateReader.state(request, target);
    CallerView latest = caller.view(state).masking(masks.forListing(target, caller));
    return diff(latest, path, from, target.zxid("to").orElse(state.zxid()), caller);
  }

  private Response diff(CallerView latest, ZPath root, long from, long to, HttpCaller caller) {
    if (from > to) {
      throw Problem.badArguments("\"from\" must not be greater than \"to\"");
    }
    CallerView older = ReadViews.at(from, latest, pinnedStates, root, ReadViews.Extent.SUBTREE);
    CallerView newer = ReadViews.at(to, latest, pinnedStates, root, ReadViews.Extent.SUBTREE);
    var totals =
        new Object() {
          int count;
          long bytes;
        };
    forEachChange(
        older,
        newer,
        root,
        path -> {
          totals.count++;
          totals.bytes += PATH_BYTES + 2L * path.toString().length();
          if (totals.count > MAX_CHANGES) {
            throw Problem.tooLarge(
                "more than "
                    + MAX_CHANGES
                    + " znodes differ; use a deeper path or a narrower zxid range",
                MAX_CHANGES);
          }
        });
    if (totals.count == 0) {
      ReadViews.requireAnyReadable(newer, caller, root, ReadViews.Extent.SUBTREE);
    }
    return Response.of(200).zxid(to).stream(
        "application/json",
        totals.bytes,
        () -> {
          var changed = new TreeSet<ZPath>();
          forEachChange(older, newer, root, changed::add);
          return new DiffDocument(pinnedStates, older, newer, root, List.copyOf(changed));
        });
  }

  /**
   * Visits the paths within {@code root} that differ, skipping those that the caller may not read.
   */
  private static void forEachChange(
      CallerView older, CallerView newer, ZPath root, Consumer<ZPath> changed) {
    newer.diff(
        older,
        root,
        (path, before, after) -> {
          if (isChange(before, after)) {
            changed.accept(path);
          }
        });
  }

  /**
   * Compares by stat rather than identity, because a historical tree has its own instances of
   * znodes that changed later. A mirror changes a lifetime without the stat.
   */
  private static boolean isChange(@Nullable Znode before, @Nullable Znode after) {
    return before == null || after == null
        ? before != after
        : !before.stat().equals(after.stat()) || !ZnodeAttribute.LIFETIME.isEqual(before, after);
  }
}
