package io.quorate.protocol.http.handler;

import static io.quorate.protocol.http.connection.RequestThread.await;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.connection.ParkedRequest;
import io.quorate.protocol.http.connection.RequestParking;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.security.auth.CallerView;
import io.quorate.server.Consistency;
import io.quorate.server.Coordinator;
import io.quorate.server.cluster.ClusterAdmin;
import io.quorate.state.State;
import io.quorate.state.tree.ZPath;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import org.springframework.stereotype.Component;

/** Obtains the state that a read is served from, at the requested consistency level. */
@Component
public final class StateReader {
  public static final String STALENESS = "Quorate-Staleness-Ms";
  private static final String MAX_STALENESS = "Quorate-Max-Staleness";
  private static final String REPORT_STALENESS_ATTRIBUTE =
      StateReader.class.getName() + ".tellsStaleness";

  /** The staleness that was compared with the limit. A later measurement could exceed the limit. */
  private static final String CHECKED_STALENESS_ATTRIBUTE =
      StateReader.class.getName() + ".checkedStaleness";

  private final Coordinator coordinator;
  private final SessionTokens sessionTokens;
  private final BooleanSupplier isObserver;

  StateReader(Coordinator coordinator, ClusterAdmin cluster, SessionTokens sessionTokens) {
    this.coordinator = coordinator;
    this.sessionTokens = sessionTokens;
    this.isObserver = cluster::isObserver;
  }

  /**
   * Waits for a state that meets the request's consistency level, and keeps the request's session
   * alive.
   */
  public State state(ApiRequest request, RequestTarget target) {
    Consistency consistency = consistency(request, target);
    if (!(consistency instanceof Consistency.Linearizable)) {
      request.setAttribute(REPORT_STALENESS_ATTRIBUTE, true);
    }
    if (ParkedRequest.isResumed(request)) {
      return await(coordinator.read(Consistency.LOCAL));
    }
    sessionTokens.sessionOf(request);
    if (consistency instanceof Consistency.Session(long minZxid)
        && minZxid > coordinator.state().zxid()) {
      RequestParking.requireMemoryToWait(request);
    }
    return requireFresh(request, await(coordinator.read(consistency)));
  }

  /**
   * Returns the latest state for a request that has passed {@link #state}, without another wait.
   * Its limit on staleness applies again.
   */
  public State latestState(ApiRequest request, RequestTarget target) {
    return consistency(request, target) instanceof Consistency.Linearizable
        ? await(coordinator.read(Consistency.LOCAL))
        : state(request, target);
  }

  private static Consistency consistency(ApiRequest request, RequestTarget target) {
    String header = request.getHeader("Quorate-Min-Zxid");
    long minZxid = header == null ? 0 : RequestTarget.zxid("Quorate-Min-Zxid", header.trim());
    return switch (target.choice("consistency", "linearizable")) {
      case "session" -> new Consistency.Session(minZxid);
      case "local" -> header == null ? Consistency.LOCAL : new Consistency.Session(minZxid);
      default -> Consistency.LINEARIZABLE;
    };
  }

  /** Returns {@code state} if it meets the request's limit on staleness. Call after each wait. */
  public State requireFresh(ApiRequest request, State state) {
    boolean mayBeStale = request.getAttribute(REPORT_STALENESS_ATTRIBUTE) != null;
    String limit = mayBeStale ? request.getHeader(MAX_STALENESS) : null;
    if (limit == null) {
      return state;
    }
    long maxStalenessMs = RequestTarget.duration(MAX_STALENESS, limit.trim()).toMillis();
    OptionalLong staleness = coordinator.stalenessMs(state.zxid());
    request.setAttribute(CHECKED_STALENESS_ATTRIBUTE, staleness);
    if (staleness.isEmpty() || staleness.getAsLong() > maxStalenessMs) {
      throw new Problem(
              503,
              "STALE",
              (staleness.isEmpty()
                      ? "the staleness of this member's data is unknown"
                      : "this member's data may be " + staleness.getAsLong() + " ms stale")
                  + "; try another member, or retry when this one is in contact with the leader")
          .header("Retry-After", "1")
          .atZxid(state.zxid());
    }
    return state;
  }

  /** Performs a linearizable read: the state reflects every write acknowledged before the call. */
  public State linearizableState() {
    return await(coordinator.read(Consistency.LINEARIZABLE));
  }

  /** Performs a linearizable read; empty unless the caller may see the grants at {@code path}. */
  public Optional<CallerView> viewIfGrantsVisible(HttpCaller caller, ZPath path) {
    return Optional.of(caller.view(linearizableState())).filter(view -> view.maySeeGrants(path));
  }

  /** Adds the staleness header if the response may be stale. */
  Response withStaleness(ApiRequest request, Response response) {
    if (response.zxid() >= 0
        && (isObserver.getAsBoolean()
            || request.getAttribute(REPORT_STALENESS_ATTRIBUTE) != null)) {
      OptionalLong staleness =
          request.getAttribute(CHECKED_STALENESS_ATTRIBUTE) instanceof OptionalLong checked
              ? checked
              : coordinator.stalenessMs(response.zxid());
      staleness.ifPresent(ms -> response.header(STALENESS, Long.toString(ms)));
    }
    return response;
  }
}
