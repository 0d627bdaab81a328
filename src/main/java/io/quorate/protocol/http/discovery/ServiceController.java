package io.quorate.protocol.http.discovery;

import io.quorate.config.MemberConfiguration;
import io.quorate.protocol.http.access.HttpAuthenticator;
import io.quorate.protocol.http.access.SecretMasks;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.ConditionalHeaders;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.QueryParameters;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.RequestWork;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.handler.ViewReader;
import io.quorate.security.auth.CallerView;
import io.quorate.security.auth.SecretMask;
import io.quorate.server.Coordinator;
import io.quorate.server.discovery.DiscoveryTree;
import io.quorate.server.discovery.ServiceCatalog;
import io.quorate.server.discovery.ServiceInstance;
import io.quorate.server.history.ChangedChildren;
import io.quorate.server.history.PinnedStates;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.springframework.stereotype.Controller;

/** Serves service discovery at {@code /services}. */
@Controller
class ServiceController implements ServiceApi {
  private static final String RESOURCE = "/services";
  private static final String HEALTH_RESOURCE = "/service-health";

  /** The heap of a changed child in a list. */
  private static final int PATH_BYTES = 150;

  private final HttpAuthenticator httpAuthenticator;
  private final SecretMasks secretMasks;
  private final ViewReader viewReader;
  private final Registrations registrations;
  private final ServiceWrites writes;
  private final Coordinator coordinator;
  private final PinnedStates pinnedStates;
  private final ZPath base;

  ServiceController(
      HttpAuthenticator httpAuthenticator,
      SecretMasks secretMasks,
      ViewReader viewReader,
      Registrations registrations,
      ServiceWrites writes,
      Coordinator coordinator,
      PinnedStates pinnedStates,
      MemberConfiguration configuration) {
    this.httpAuthenticator = httpAuthenticator;
    this.secretMasks = secretMasks;
    this.viewReader = viewReader;
    this.registrations = registrations;
    this.writes = writes;
    this.coordinator = coordinator;
    this.pinnedStates = pinnedStates;
    this.base = ZPath.of(configuration.services().path());
  }

  @Override
  public Response register(ApiRequest request) {
    return registrations.register(request, znode(request, 2));
  }

  @Override
  public Response reportFailure(ApiRequest request) {
    return registrations.reportFailure(request, znode(request, 3).parent());
  }

  @Override
  public Response update(ApiRequest request) {
    return writes.update(request, znode(request, 2));
  }

  @Override
  public Response deregister(ApiRequest request) {
    return writes.deregister(request, znode(request, 2));
  }

  @Override
  public Response readInstance(ApiRequest request) {
    ZPath path = znode(request, 2);
    return viewReader.read(
        request,
        RequestTarget.of(request),
        path,
        state -> 0,
        state -> instanceView(httpAuthenticator.authenticate(request).view(state), path));
  }

  @Override
  public Response readService(ApiRequest request) {
    ZPath path = znode(request, 1);
    if (RequestTarget.of(request).choice("view", "").equals("health")) {
      return health(request, path);
    }
    Predicate<ServiceInstance> filter = filter(request);
    Optional<Long> since = RequestTarget.of(request).zxid("since");
    HttpCaller caller = httpAuthenticator.authenticate(request);
    Function<State, Optional<List<ZPath>>> changed =
        state ->
            since.flatMap(
                zxid ->
                    ChangedChildren.since(
                        zxid, state, coordinator.accessChangeZxid(), path, caller.identities()));
    return listing(
        request,
        path,
        List.of(),
        state ->
            changed
                .apply(state)
                .map(children -> dataBytes(state, children))
                .orElseGet(() -> dataBytesBelow(state, path)),
        (state, catalog) -> {
          Optional<List<ZPath>> children = changed.apply(state);
          RequestWork.reserve((long) children.map(List::size).orElse(0) * PATH_BYTES);
          return () ->
              children
                  .map(paths -> ServiceDocuments.changes(path, paths, filter))
                  .orElseGet(() -> ServiceDocuments.service(path, filter));
        });
  }

  @Override
  public Response list(ApiRequest request) {
    return switch (RequestTarget.of(request).choice("view", "")) {
      case "prometheus" -> listTargets(request);
      case "health" -> listHealth(request);
      default -> summary(request, List.of(), catalog -> ServiceDocuments.services(catalog, base));
    };
  }

  @Override
  public Response readHealth(ApiRequest request) {
    return health(request, znode(request, HEALTH_RESOURCE, 1));
  }

  private Response health(ApiRequest request, ZPath path) {
    Predicate<ServiceInstance> filter = metadataFilter(request);
    return listing(
        request,
        path,
        DiscoveryTree.subtreesOf(path),
        (state, catalog) -> () -> ServiceDocuments.health(path, filter));
  }

  @Override
  public Response listHealth(ApiRequest request) {
    return summary(
        request,
        List.of(DiscoveryTree.root()),
        catalog -> ServiceDocuments.healthSummaries(catalog, base));
  }

  @Override
  public Response listTargets(ApiRequest request) {
    Predicate<ServiceInstance> filter = filter(request);
    return listing(
        request, base, List.of(), (state, catalog) -> () -> ServiceDocuments.targets(base, filter));
  }

  private ZPath znode(ApiRequest request, int depth) {
    return znode(request, RESOURCE, depth);
  }

  /** Spring's path variables are not used, because they end at a semicolon. */
  private ZPath znode(ApiRequest request, String resource, int depth) {
    ZPath relative = RequestTarget.of(request).znode(resource);
    if (relative.depth() != depth) {
      throw Problem.badArguments("a service name or instance ID must not contain \"/\"");
    }
    return ZPath.of(base.toString() + relative);
  }

  private static ViewReader.View<?> instanceView(CallerView view, ZPath path) {
    Znode node = view.find(path);
    return node == null
        ? ViewReader.View.of("", ConditionalHeaders.ABSENT_ETAG)
        : ViewReader.View.of(
            ServiceSchemas.Instance.of(
                ServiceCatalog.withDrain(
                    view.state(), path, node, ServiceWrites.decode(path, node))),
            Precondition.Etags.data(node));
  }

  private static Predicate<ServiceInstance> filter(ApiRequest request) {
    Predicate<ServiceInstance> matches = metadataFilter(request);
    return RequestTarget.of(request).flag("all") ? matches : matches.and(ServiceInstance::enabled);
  }

  private static Predicate<ServiceInstance> metadataFilter(ApiRequest request) {
    Predicate<ServiceInstance> filter = instance -> true;
    for (String entry : QueryParameters.values(request.getQueryString(), "metadata")) {
      String[] pair = entry.split("=", 2);
      if (pair.length != 2) {
        throw Problem.badArguments(
            "\"metadata\" must be KEY=VALUE, as in metadata=zone=a, not \"" + entry + "\"");
      }
      filter = filter.and(instance -> pair[1].equals(instance.metadata().get(pair[0])));
    }
    return filter;
  }

  private interface ListingBuilder {
    /** Returns the source of the listings, which must retain neither argument. */
    Supplier<ServiceListing> prepare(State state, ServiceCatalog catalog);
  }

  private Response summary(
      ApiRequest request, List<ZPath> others, Function<ServiceCatalog, Object> builder) {
    return listing(
        request,
        base,
        others,
        (state, catalog) -> {
          Object document = builder.apply(catalog);
          return () ->
              (json, unused) -> {
                json.writePOJO(document);
                return false;
              };
        });
  }

  /**
   * @param others the subtrees outside {@code path} on which the listing depends
   */
  private Response listing(
      ApiRequest request, ZPath path, List<ZPath> others, ListingBuilder builder) {
    ToLongFunction<State> estimatedBytes =
        state ->
            dataBytesBelow(state, path)
                + others.stream().mapToLong(other -> dataBytesBelow(state, other)).sum();
    return listing(request, path, others, estimatedBytes, builder);
  }

  private Response listing(
      ApiRequest request,
      ZPath path,
      List<ZPath> others,
      ToLongFunction<State> estimatedBytes,
      ListingBuilder builder) {
    RequestTarget target = RequestTarget.of(request);
    HttpCaller caller = httpAuthenticator.authenticate(request);
    SecretMask mask = secretMasks.forListing(target, caller);
    Function<State, ServiceCatalog> catalogs =
        state -> new ServiceCatalog(state, caller.identities(), mask);
    return viewReader.readListing(
        request,
        target,
        path,
        others,
        state -> path.equals(base) && catalogs.apply(state).serviceAfter(base, null) != null,
        estimatedBytes,
        state ->
            new ListingRepresentation(
                state, catalogs, builder.prepare(state, catalogs.apply(state)), pinnedStates));
  }

  private static long dataBytes(State state, List<ZPath> paths) {
    return paths.stream()
        .mapToLong(path -> state.find(path) instanceof Znode node ? node.weightBytes() : 0)
        .sum();
  }

  private static long dataBytesBelow(State state, ZPath path) {
    var bytes = new LongAdder();
    state.tree().forEachBelow(path, (descendant, node) -> bytes.add(node.weightBytes()));
    return bytes.sum();
  }
}
