package io.quorate.protocol.http.discovery;

import io.quorate.config.MemberConfiguration;
import io.quorate.protocol.http.access.HttpAuthenticator;
import io.quorate.protocol.http.access.SecretMasks;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.ConditionalHeaders;
import io.quorate.protocol.http.exchange.EtagHash;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.LargeResponseLimiter;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.QueryParameters;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.handler.ViewReader;
import io.quorate.security.auth.SecretMask;
import io.quorate.server.Coordinator;
import io.quorate.server.discovery.DiscoveryTree;
import io.quorate.server.discovery.ServiceCatalog;
import io.quorate.server.discovery.ServiceInstance;
import io.quorate.server.history.ChangedChildren;
import io.quorate.server.overload.ClientMemoryBudget;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.tree.Bytes;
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

  private final HttpAuthenticator httpAuthenticator;
  private final SecretMasks secretMasks;
  private final ViewReader viewReader;
  private final Registrations registrations;
  private final ServiceWrites writes;
  private final Coordinator coordinator;
  private final ListingMemory listingMemory;
  private final ZPath base;

  ServiceController(
      HttpAuthenticator httpAuthenticator,
      SecretMasks secretMasks,
      ViewReader viewReader,
      Registrations registrations,
      ServiceWrites writes,
      Coordinator coordinator,
      ClientMemoryBudget memoryBudget,
      MemberConfiguration configuration) {
    this.httpAuthenticator = httpAuthenticator;
    this.secretMasks = secretMasks;
    this.viewReader = viewReader;
    this.registrations = registrations;
    this.writes = writes;
    this.coordinator = coordinator;
    this.listingMemory = new ListingMemory(memoryBudget);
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
        request, RequestTarget.of(request), path, state -> 0, state -> instanceView(state, path));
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
        filter,
        state ->
            changed
                .apply(state)
                .map(children -> dataBytes(state, children))
                .orElseGet(() -> dataBytesBelow(state, path)),
        (state, catalog, listed) ->
            changed
                .apply(state)
                .map(children -> ServiceDocuments.changes(catalog, path, children, listed))
                .orElseGet(() -> ServiceDocuments.service(catalog, path, listed)));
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
    return listing(
        request,
        path,
        DiscoveryTree.subtreesOf(path),
        metadataFilter(request),
        (state, catalog, listed) -> ServiceDocuments.health(catalog, path, listed));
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
    return listing(
        request,
        base,
        List.of(),
        filter(request),
        (state, catalog, listed) -> ServiceDocuments.targets(catalog, base, listed));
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

  private static ViewReader.View<?> instanceView(State state, ZPath path) {
    Znode node = state.find(path);
    return node == null
        ? ViewReader.View.of("", ConditionalHeaders.ABSENT_ETAG)
        : ViewReader.View.of(
            ServiceSchemas.Instance.of(
                ServiceCatalog.withDrain(state, path, node, ServiceWrites.decode(path, node))),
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
    /** Returns a document that retains only the instances that {@code listed} accepts. */
    Object build(State state, ServiceCatalog catalog, Predicate<ServiceInstance> listed);
  }

  private Response summary(
      ApiRequest request, List<ZPath> others, Function<ServiceCatalog, Object> builder) {
    return listing(
        request,
        base,
        others,
        instance -> false,
        (state, catalog, listed) -> builder.apply(catalog));
  }

  /**
   * @param others the subtrees outside {@code path} on which the listing depends
   */
  private Response listing(
      ApiRequest request,
      ZPath path,
      List<ZPath> others,
      Predicate<ServiceInstance> filter,
      ListingBuilder builder) {
    ToLongFunction<State> estimatedBytes =
        state ->
            dataBytesBelow(state, path)
                + others.stream().mapToLong(other -> dataBytesBelow(state, other)).sum();
    return listing(request, path, others, filter, estimatedBytes, builder);
  }

  private Response listing(
      ApiRequest request,
      ZPath path,
      List<ZPath> others,
      Predicate<ServiceInstance> filter,
      ToLongFunction<State> estimatedBytes,
      ListingBuilder builder) {
    RequestTarget target = RequestTarget.of(request);
    HttpCaller caller = httpAuthenticator.authenticate(request);
    SecretMask mask = secretMasks.forListing(target, caller);
    return viewReader.read(
        request,
        target,
        path,
        others,
        estimatedBytes,
        state -> {
          var catalog = new ServiceCatalog(state, caller.identities(), mask);
          try (ListingMemory.Reservation memory = listingMemory.newReservation()) {
            return listingView(
                builder.build(state, catalog, memory.reserving(filter)),
                () -> builder.build(state, catalog, filter));
          }
        });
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

  /**
   * A large document is built again when it is sent, so that waiting responses do not retain it.
   */
  private static ViewReader.View<?> listingView(Object document, Supplier<Object> builder) {
    Bytes json = Bytes.wrap(Json.bytes(document));
    String etag = new EtagHash().add(json).toString();
    return LargeResponseLimiter.isLarge(json.size())
        ? new ViewReader.View<>(etag, json.size(), builder)
        : ViewReader.View.of(document, etag);
  }
}
