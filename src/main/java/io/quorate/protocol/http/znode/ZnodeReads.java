package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.access.ClearanceGuard;
import io.quorate.protocol.http.access.HttpAuthenticator;
import io.quorate.protocol.http.access.SecretMasks;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.connection.LongPoll;
import io.quorate.protocol.http.exchange.ConditionalHeaders;
import io.quorate.protocol.http.exchange.EtagHash;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.RequestWork;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.handler.StateReader;
import io.quorate.protocol.http.znode.ZnodeSchemas.PastChange;
import io.quorate.security.auth.CallerView;
import io.quorate.security.auth.SecretMask;
import io.quorate.server.Coordinator;
import io.quorate.server.history.PinnedStates;
import io.quorate.server.monitoring.ActivityTracker;
import io.quorate.state.Precondition.Etags;
import io.quorate.state.State;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Component;

/**
 * Handles GET and HEAD of a znode in all views, including conditional requests, long polls and
 * pagination.
 */
@Component
final class ZnodeReads {
  private static final Set<String> INCLUDE_VALUES = Set.of("stat", "data", "acl");

  /** Sizes the work of hashing a tree for {@link RequestWork#compute}. */
  private static final int HASHED_BYTES_PER_ZNODE = 100;

  private static final int MAX_COUNTED_ZNODES = 1_000;

  /** The mtime of a response that has no Last-Modified header. */
  private static final long NO_MTIME = -1;

  private final HttpAuthenticator httpAuthenticator;
  private final StateReader stateReader;
  private final PagedListings listings;
  private final LongPoll longPoll;
  private final PinnedStates pinnedStates;
  private final ActivityTracker activity;
  private final SecretMasks masks;
  private final Supplier<String> clusterId;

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
    this.clusterId = coordinator::clusterId;
  }

  Response read(ApiRequest request, RequestTarget target) {
    var read = new ReadRequest(request, target);
    Optional<Integer> seconds = read.waitSeconds();
    if (seconds.isEmpty() || read.isDenied(stateReader.state(request, target))) {
      Response response = read.respond(stateReader.state(request, target));
      read.recordActivity();
      return response;
    }
    State state =
        longPoll.awaitState(request, read.path, read.watchDepth(), read::hasChanged, seconds.get());
    stateReader.requireFresh(request, state);
    return read.respondAfterWait(state).header("Preference-Applied", "wait=" + seconds.get());
  }

  /** The parsed query parameters and headers of one read. */
  private final class ReadRequest {
    final ApiRequest request;
    final RequestTarget target;
    final ZPath path;
    final String view;
    final HttpCaller caller;
    final Optional<Long> at;
    final Set<String> include;

    /** The first znode of a page of a tree. */
    final @Nullable ZPath from;

    private final long startNanos = System.nanoTime();

    ReadRequest(ApiRequest request, RequestTarget target) {
      this.request = request;
      this.target = target;
      path = target.znode();
      view = target.choice("view", "data");
      caller = httpAuthenticator.authenticate(request);
      at = target.zxid("at");
      include = parseInclude();
      from = target.parameter("from") instanceof String text ? ZPath.of(text) : null;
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
      // A past state and the snapshot of a paged listing do not change.
      return at.isPresent() || target.parameter("page") != null || from != null
          ? Optional.empty()
          : LongPoll.pollSeconds(request);
    }

    /** A stat counts children, so it depends on one more level than the view shows. */
    int watchDepth() {
      return switch (view) {
        case "data", "text" -> 0;
        case "children" -> include.isEmpty() ? 0 : 2;
        case "tree" -> Math.min(depth(), LongPoll.ANY_DEPTH - 1) + 1;
        default -> 1;
      };
    }

    boolean hasChanged(State state) {
      return isDenied(state) || !ConditionalHeaders.isCached(request, currentEtag(state));
    }

    private String currentEtag(State state) {
      if (view.equals("history")) {
        return historyEtag(history(state));
      }
      CallerView latest = caller.view(state);
      Znode node = latest.findForAcl(path);
      return node == null ? ConditionalHeaders.ABSENT_ETAG : etag(latest, node);
    }

    private String etag(CallerView readView, Znode node) {
      return switch (view) {
        case "acl" -> etags(readView, SecretMask.NONE, Set.of()).acl(path, node);
        case "stat" -> etags(readView, SecretMask.NONE, Set.of("stat")).znode(path, node);
        case "node" ->
            etags(readView, masks.forPlainRead(target, caller), Set.of("stat", "data"))
                .znode(path, node);
        case "tree" -> {
          ViewEtags etags =
              etags(readView, masks.forListing(target, caller), TreeDocument.parts(include));
          long znodes =
              depth() == 0 ? 1 : readView.unfilteredTree().countBelow(path, MAX_COUNTED_ZNODES);
          yield RequestWork.compute(
              znodes * HASHED_BYTES_PER_ZNODE, () -> etags.tree(path, node, depth()));
        }
        case "children" ->
            include.isEmpty()
                ? Etags.listing(node)
                : pageEtag(
                    readView,
                    node,
                    page(readView, node, target.parameter("after"), SecretMask.ALL));
        default -> ViewEtags.data(path, node);
      };
    }

    private String pageEtag(CallerView readView, Znode node, ZnodeViews.Page page) {
      return include.isEmpty()
          ? Etags.listing(node)
          : etags(readView, masks.forListing(target, caller), include).page(path, node, page);
    }

    private ViewEtags etags(CallerView readView, SecretMask mask, Set<String> parts) {
      return new ViewEtags(readView.masking(mask), parts);
    }

    private Collection<PastChange> history(State state) {
      return RequestWork.compute(
          state.history().weightBytes(), () -> VersionHistory.of(state, path, limit(), caller));
    }

    private static String historyEtag(Collection<PastChange> changes) {
      var hash = new EtagHash();
      changes.forEach(change -> hash.add(change.toString()));
      return "h" + hash;
    }

    /**
     * Whether the read will be denied. A denied read never long-polls, because its timing would
     * reveal when the znode changes.
     */
    boolean isDenied(State state) {
      CallerView latest = caller.view(state);
      return switch (view) {
        case "history" -> !latest.mayReadHistory(path);
        case "acl" -> latest.isDenied(path) && latest.findForAcl(path) == null;
        default -> latest.isDenied(path);
      };
    }

    void recordActivity() {
      activity.recordRequest(
          ActivityTracker.Kind.READ,
          path,
          caller.presentedIdentities(),
          System.nanoTime() - startNanos);
    }

    /** Like {@link #respond}, but returns 304 for a znode that still does not exist. */
    Response respondAfterWait(State state) {
      return caller.view(state).isAbsent(path) && !view.equals("history") && !hasChanged(state)
          ? Response.of(304).etag(ConditionalHeaders.ABSENT_ETAG).zxid(state.zxid())
          : respond(state);
    }

    Response respond(State state) {
      ClearanceGuard.requireVisible(state, caller, path);
      String page = target.parameter("page");
      if (page != null && view.equals("children")) {
        return subsequentPage(state, PageToken.parse(page));
      }
      if (view.equals("history")) {
        Collection<PastChange> changes = history(state);
        if (changes.isEmpty()) {
          ReadViews.requireAnyReadable(caller.view(state), caller, path, ReadViews.Extent.ZNODE);
        }
        return conditional(
            Response.of(200).zxid(state.zxid()).etag(historyEtag(changes)).json(changes), NO_MTIME);
      }
      ReadViews.Extent extent =
          view.equals("tree") || view.equals("children")
              ? ReadViews.Extent.SUBTREE
              : ReadViews.Extent.ZNODE;
      CallerView readView =
          at.isPresent()
              ? ReadViews.at(at.get(), caller.view(state), pinnedStates, path, extent)
              : caller.view(state);
      Znode node =
          view.equals("acl") && readView.findForAcl(path) instanceof Znode permitted
              ? permitted
              : ReadViews.require(readView, caller, path);
      if (view.equals("children")) {
        return conditional(firstPage(readView, node), NO_MTIME);
      }
      Response response =
          switch (view) {
            case "stat" -> ZnodeViews.stat(readView, node);
            case "acl" -> ZnodeViews.acl(readView, path, node);
            case "node" ->
                ZnodeViews.node(readView.masking(masks.forPlainRead(target, caller)), path, node);
            case "tree" ->
                ZnodeViews.tree(
                    pinnedStates,
                    readView.masking(listingMask(readView, depth())),
                    path,
                    depth(),
                    from,
                    include);
            case "text" -> ZnodeViews.text(readView, path, requireUnmasked(readView, node));
            default -> ZnodeViews.data(readView, requireUnmasked(readView, node));
          };
      if (from != null) {
        return response; // the ETag of a tree covers all of it
      }
      boolean isValue = view.equals("data") || view.equals("text");
      return conditional(response.etag(etag(readView, node)), isValue ? node.mtime() : NO_MTIME);
    }

    /** Returns {@code node} for a response whose body is the value, which cannot be masked. */
    private Znode requireUnmasked(CallerView readView, Znode node) {
      if (readView.masking(masks.forPlainRead(target, caller)).isMasked(path, node)) {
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
    private SecretMask listingMask(CallerView readView, int depth) {
      boolean isCopy = include.contains("acl") && (view.equals("tree") || include.contains("data"));
      if (isCopy
          && target.parameter(SecretMasks.PARAMETER) == null
          && ZnodeViews.hasSecrets(readView, path, depth)) {
        throw Problem.badArguments(
                "%s contains secrets, which a copy would lose; add reveal=true to include them or reveal=false to mask them"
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

    private Response firstPage(CallerView readView, Znode node) {
      ZnodeViews.Page page =
          page(readView, node, target.parameter("after"), listingMask(readView, 1));
      String token = nextToken(readView, page, () -> listings.open(readView, path));
      return pageResponse(readView, page, token).etag(pageEtag(readView, node, page));
    }

    private ZnodeViews.Page page(
        CallerView readView, Znode node, @Nullable String after, SecretMask mask) {
      return ZnodeViews.page(readView.masking(mask), path, node, after, limit(), include);
    }

    private Response subsequentPage(State state, PageToken token) {
      if (target.parameter("after") != null) {
        throw Problem.badArguments("\"page\" and \"after\" are mutually exclusive");
      }
      Optional<CallerView> pinned = listings.resume(token.listingId(), path, caller);
      CallerView readView = pinned.orElseGet(() -> viewFromHistory(state, token));
      Znode node = ReadViews.require(readView, caller, path);
      String after = token.lastName(readView, path);
      ZnodeViews.Page page = page(readView, node, after, listingMask(readView, 1));
      Supplier<String> listingId =
          () -> pinned.isPresent() ? token.listingId() : listings.open(readView, path);
      return pageResponse(readView, page, nextToken(readView, page, listingId));
    }

    private CallerView viewFromHistory(State state, PageToken token) {
      boolean isRetained =
          token.zxid() >= state.history().retainedAfter() && token.zxid() <= state.zxid();
      if (!isRetained || !token.scope().equals(tokenScope())) {
        throw PageToken.gone();
      }
      return ReadViews.at(
          token.zxid(), caller.view(state), pinnedStates, path, ReadViews.Extent.SUBTREE);
    }

    /** Returns null after the last page, without calling {@code listingId}. */
    private @Nullable String nextToken(
        CallerView readView, ZnodeViews.Page page, Supplier<String> listingId) {
      String lastName = page.lastName();
      if (lastName == null) {
        return null;
      }
      String after = PageToken.abbreviate(lastName, readView, path);
      return new PageToken(listingId.get(), readView.zxid(), tokenScope(), after).format();
    }

    private String tokenScope() {
      return PageToken.scopeOf(clusterId.get(), path);
    }

    private Response pageResponse(
        CallerView readView, ZnodeViews.Page page, @Nullable String token) {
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
