package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.access.HttpAuthenticator;
import io.quorate.protocol.http.access.SecretMasks;
import io.quorate.protocol.http.connection.LongPoll;
import io.quorate.protocol.http.exchange.ConditionalHeaders;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.LargeResponseLimiter;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.handler.StateReader;
import io.quorate.security.auth.SecretMask;
import io.quorate.server.Coordinator;
import io.quorate.server.history.PinnedStates;
import io.quorate.server.history.ReadView;
import io.quorate.server.monitoring.ActivityTracker;
import io.quorate.state.Precondition.Etags;
import io.quorate.state.State;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import jakarta.servlet.http.HttpServletRequest;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Component;

/**
 * Handles GET and HEAD of a znode in all views, including conditional requests, long polls and
 * pagination.
 */
@Component
final class ZnodeReads {
  private static final Set<String> INCLUDE_VALUES = Set.of("stat", "data", "acl");

  /** The mtime of a response that has no Last-Modified header. */
  private static final long NO_MTIME = -1;

  private final HttpAuthenticator httpAuthenticator;
  private final StateReader stateReader;
  private final PagedListings listings;
  private final LongPoll longPoll;
  private final PinnedStates pinnedStates;
  private final ActivityTracker activity;
  private final SecretMasks masks;

  ZnodeReads(
      HttpAuthenticator httpAuthenticator,
      StateReader stateReader,
      PagedListings listings,
      LongPoll longPoll,
      PinnedStates pinnedStates,
      Coordinator coordinator,
      SecretMasks masks) {
    this.httpAuthenticator = httpAuthenticator;
    this.stateReader = stateReader;
    this.listings = listings;
    this.longPoll = longPoll;
    this.pinnedStates = pinnedStates;
    this.activity = coordinator.activity();
    this.masks = masks;
  }

  Response read(HttpServletRequest request, RequestTarget target) {
    var read = new ReadRequest(request, target);
    Optional<Integer> seconds = read.waitSeconds();
    if (seconds.isEmpty() || read.isDenied(stateReader.state(request, target))) {
      Response response = read.respond(stateReader.state(request, target));
      read.recordActivity();
      return response;
    }
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds.get());
    State state = longPoll.awaitState(read.path, read::hasChanged, read.signal(), deadline);
    return read.respondAfterWait(state).header("Preference-Applied", "wait=" + seconds.get());
  }

  /** The parsed query parameters and headers of one read. */
  private final class ReadRequest {
    final HttpServletRequest request;
    final RequestTarget target;
    final ZPath path;
    final String view;
    final HttpCaller caller;
    final Optional<Long> at;
    final Set<String> include;
    private final long startNanos = System.nanoTime();

    ReadRequest(HttpServletRequest request, RequestTarget target) {
      this.request = request;
      this.target = target;
      path = target.znode();
      view = target.choice("view", "data");
      caller = httpAuthenticator.authenticate(request);
      at = target.zxid("at");
      include = parseInclude();
      if (at.isPresent() && target.parameter("page") != null) {
        throw Problem.badArguments("\"at\" and \"page\" are mutually exclusive");
      }
    }

    private Set<String> parseInclude() {
      String value = target.parameter("include");
      var include = new LinkedHashSet<String>();
      for (String part : value == null ? new String[0] : value.split(",")) {
        if (!INCLUDE_VALUES.contains(part)) {
          throw Problem.badArguments(
              "\"include\" must be a comma-separated list of stat, data and acl, not \""
                  + value
                  + "\"");
        }
        include.add(part);
      }
      return include;
    }

    /** Returns the long-poll timeout in seconds; empty if the request is served immediately. */
    Optional<Integer> waitSeconds() {
      return etagFunction() != null && ConditionalHeaders.hasHeader(request, "If-None-Match")
          ? LongPoll.requestedWaitSeconds(request)
          : Optional.empty();
    }

    LongPoll.Signal signal() {
      return view.equals("acl") ? LongPoll.Signal.ANY_CHANGE : LongPoll.Signal.EVENT;
    }

    private @Nullable Function<Znode, String> etagFunction() {
      boolean page = target.parameter("page") != null;
      return at.isPresent()
          ? null
          : switch (view) {
            case "data", "text" -> Etags::data;
            case "acl" -> Etags::acl;
            case "children" -> include.isEmpty() && !page ? Etags::children : null;
            default -> null;
          };
    }

    boolean hasChanged(State state) {
      Function<Znode, String> etagOf = etagFunction();
      Znode node = state.find(path);
      String current = node == null || etagOf == null ? ReadViews.ABSENT_ETAG : etagOf.apply(node);
      return !ConditionalHeaders.isCached(request, current);
    }

    /**
     * Whether the read will be denied. A denied read never long-polls, because its timing would
     * reveal when the znode changes.
     */
    boolean isDenied(State state) {
      Znode node = state.find(path);
      return node != null && !state.isAllowed(Acl.READ, caller.identities(), path, node);
    }

    void recordActivity() {
      activity.recordRequest(
          ActivityTracker.Kind.READ, path, caller.identities(), System.nanoTime() - startNanos);
    }

    /** Like {@link #respond}, but returns 304 for a znode that still does not exist. */
    Response respondAfterWait(State state) {
      return state.find(path) == null && !hasChanged(state)
          ? Response.of(304).etag(ReadViews.ABSENT_ETAG).zxid(state.zxid())
          : respond(state);
    }

    Response respond(State state) {
      String page = target.parameter("page");
      if (page != null && view.equals("children")) {
        return subsequentPage(page);
      }
      if (view.equals("history")) {
        return LargeResponseLimiter.runLimited(
            state.history().weightBytes(), () -> VersionHistory.of(state, path, limit(), caller));
      }
      ReadViews.Extent extent =
          view.equals("tree") || view.equals("children")
              ? ReadViews.Extent.SUBTREE
              : ReadViews.Extent.ZNODE;
      ReadView readView =
          at.isPresent()
              ? ReadViews.at(at.get(), state, pinnedStates, path, extent, caller)
              : ReadView.of(state);
      Znode node = ReadViews.require(readView, path);
      boolean isAdmin =
          view.equals("acl") && readView.isPermitted(Acl.ADMIN, caller.identities(), path, node);
      if (!isAdmin) {
        ReadViews.requireRead(readView, caller, path, node);
      }
      return switch (view) {
        case "stat" -> ZnodeViews.stat(readView, node);
        case "acl" -> conditional(ZnodeViews.acl(readView, node, isAdmin), NO_MTIME);
        case "node" -> ZnodeViews.node(readView, path, node, masks.forPlainRead(target, caller));
        case "tree" ->
            ZnodeViews.tree(
                pinnedStates,
                readView,
                path,
                depth(),
                include,
                caller,
                listingMask(readView, depth()));
        case "children" -> conditional(firstPage(readView, node), NO_MTIME);
        case "text" ->
            conditional(
                ZnodeViews.text(readView, path, requireUnmasked(readView, node)), node.mtime());
        default ->
            conditional(ZnodeViews.data(readView, requireUnmasked(readView, node)), node.mtime());
      };
    }

    /** Returns {@code node} for a response whose body is the value, which cannot be masked. */
    private Znode requireUnmasked(ReadView readView, Znode node) {
      if (masks.forPlainRead(target, caller).hides(readView.currentState(), path, node)) {
        throw Problem.badArguments(
                path + " is secret, and a raw value cannot be masked; use view=node")
            .with("secret", true);
      }
      return node;
    }

    /**
     * Returns the mask for a listing of {@code depth} levels. Clients request values together with
     * ACLs in order to copy them, and one that does not know of masking would copy secrets as empty
     * values. Such a request must therefore choose explicitly.
     */
    private SecretMask listingMask(ReadView readView, int depth) {
      boolean isCopy = include.contains("acl") && (view.equals("tree") || include.contains("data"));
      if (isCopy
          && target.parameter(SecretMasks.PARAMETER) == null
          && ZnodeViews.hasSecrets(readView, path, depth, caller)) {
        throw Problem.badArguments(
                "%s contains secrets, which a copy would lose; add reveal=true to include them or reveal=false to mask them, or upgrade the CLI"
                    .formatted(path))
            .with("secret", true);
      }
      return masks.forListing(target, caller);
    }

    private int depth() {
      return target.number("depth").orElse(Integer.MAX_VALUE);
    }

    /**
     * Evaluates the conditional headers and turns {@code response} into a 304 if the client already
     * has this version.
     *
     * @param mtimeMs the response's Last-Modified time, or {@link #NO_MTIME}
     */
    private Response conditional(Response response, long mtimeMs) {
      String header = response.headers().get("ETag");
      if (header == null) {
        return response;
      }
      String etag = header.substring(1, header.length() - 1);
      ConditionalHeaders.requireMatch(request, etag);
      boolean hasMtime = mtimeMs != NO_MTIME;
      if (hasMtime) {
        ConditionalHeaders.requireUnmodified(request, mtimeMs);
      }
      if (!ConditionalHeaders.isCached(request, etag)
          && !(hasMtime && ConditionalHeaders.isUnmodified(request, mtimeMs))) {
        return response;
      }
      Response unchanged = Response.of(304);
      response
          .headers()
          .forEach(
              (name, value) -> {
                if (!name.equals("Link")) {
                  unchanged.header(name, value);
                }
              });
      return unchanged;
    }

    private Response firstPage(ReadView readView, Znode node) {
      String after = target.parameter("after");
      ZnodeViews.Page page =
          ZnodeViews.page(
              readView, path, node, after, limit(), include, caller, listingMask(readView, 1));
      String token =
          page.lastName() == null
              ? null
              : PagedListings.token(listings.open(readView, path), page.lastName());
      Response response = pageResponse(readView, page, token);
      Function<Znode, String> etagOf = etagFunction();
      return etagOf == null ? response : response.etag(etagOf.apply(node));
    }

    private Response subsequentPage(String token) {
      if (target.parameter("after") != null) {
        throw Problem.badArguments("\"page\" and \"after\" are mutually exclusive");
      }
      PagedListings.Cursor cursor = listings.resume(token, path);
      ReadView readView = cursor.view();
      Znode node = ReadViews.require(readView, path);
      ReadViews.requireRead(readView, caller, path, node);
      ZnodeViews.Page page =
          ZnodeViews.page(
              readView,
              path,
              node,
              cursor.after(),
              limit(),
              include,
              caller,
              listingMask(readView, 1));
      return pageResponse(
          readView,
          page,
          page.lastName() == null ? null : PagedListings.token(cursor.id(), page.lastName()));
    }

    private Response pageResponse(ReadView readView, ZnodeViews.Page page, @Nullable String token) {
      Response response = Response.of(200).zxid(readView.zxid());
      if (token != null) {
        response.uriHeader("Link", "<" + nextPageUrl(token) + ">; rel=\"next\"");
      }
      return response.json(page.bytes(), () -> page.document().apply(token));
    }

    private String nextPageUrl(String token) {
      var link = new StringBuilder(RequestTarget.location(path)).append("?view=children");
      for (String name : Arrays.asList("limit", "include", "consistency", SecretMasks.PARAMETER)) {
        String value = target.parameter(name);
        if (value != null) {
          link.append('&').append(name).append('=').append(RequestTarget.encode(value));
        }
      }
      return link.append("&page=").append(token).toString();
    }

    private int limit() {
      return Math.min(
          ZnodeViews.MAX_PAGE_SIZE, target.number("limit").orElse(ZnodeViews.DEFAULT_PAGE_SIZE));
    }
  }
}
