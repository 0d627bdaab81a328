package io.quorate.client;

import io.quorate.client.internal.retry.Backoff;
import io.quorate.client.internal.retry.Errors;
import io.quorate.client.internal.retry.ListenerQueue;
import io.quorate.client.internal.retry.Request;
import io.quorate.client.internal.retry.Response;
import io.quorate.client.internal.session.ClusterClient;
import io.quorate.client.internal.support.Json;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * A live list of the enabled instances of a service. Reads are served from memory, and an outage
 * keeps the last list. Thread-safe. Holds a {@link Cache} until it or its client is closed.
 */
public final class Service implements AutoCloseable {
  private final ClusterClient cluster;
  private final String resource;

  /** Only signals changes: the member interprets the znodes, which have several formats. */
  private final Cache znodes;

  private final ListenerQueue refreshQueue;
  private final ListenerQueue listenerQueue;
  private final List<Consumer<List<ServiceInstance>>> listeners = new CopyOnWriteArrayList<>();
  private final AtomicBoolean isRefreshQueued = new AtomicBoolean();
  private volatile List<ServiceInstance> instances;
  private volatile boolean isFailing;
  private volatile boolean closed;

  Service(ClusterClient cluster, String name) {
    this.cluster = cluster;
    this.resource = resource(name);
    this.refreshQueue = new ListenerQueue("quorate-service", cluster.connectionTracker());
    this.listenerQueue =
        new ListenerQueue("quorate-service-listeners", cluster.connectionTracker());
    Response response = cluster.execute(Request.of("GET", resource));
    this.instances = instancesOf(response);
    this.znodes = Cache.load(cluster.linearizable(), response.field("path").toString());
    znodes.onChange(event -> queueRefresh());
    queueRefresh(); // for changes before the cache was loaded
  }

  /** Returns the URL path of a service or an instance. */
  static String resource(String... names) {
    var resource = new StringBuilder("/services");
    for (String name : names) {
      if (name.contains("/") || List.of("", ".", "..").contains(name)) {
        throw Errors.notApplied(
            ErrorCode.BADARGUMENTS,
            "a service name or instance ID must be one znode name, not \"" + name + '"');
      }
      resource.append('/').append(Request.encode(name));
    }
    return resource.toString();
  }

  /** Returns the enabled instances, sorted by ID. */
  public List<ServiceInstance> instances() {
    return instances;
  }

  /** Returns false while the list cannot follow the cluster. */
  public boolean current() {
    return znodes.current() && !isFailing;
  }

  /**
   * Registers a listener that receives each subsequent list, in order, on a client thread.
   *
   * @return an action that removes the listener
   */
  public Runnable onChange(Consumer<List<ServiceInstance>> listener) {
    listeners.add(listener);
    return () -> listeners.remove(listener);
  }

  private void queueRefresh() {
    if (!isRefreshQueued.getAndSet(true)) {
      refreshQueue.execute(this::refresh);
    }
  }

  private void refresh() {
    isRefreshQueued.set(false);
    try {
      for (int failures = 0; !closed && !tryRefresh(); failures++) {
        cluster.sleep(Backoff.exponentialMs(failures));
      }
    } catch (QuorateException e) {
      // The client is closed.
    }
  }

  private boolean tryRefresh() {
    try {
      List<ServiceInstance> latest = instancesOf(cluster.execute(Request.of("GET", resource)));
      isFailing = false;
      if (!latest.equals(instances)) {
        instances = latest;
        listenerQueue.publish(listeners, latest);
      }
    } catch (QuorateException e) {
      if (!isFailing && !cluster.isClosed()) {
        cluster
            .connectionTracker()
            .log(
                Level.WARNING,
                "Cannot list instances; retrying: resource="
                    + resource
                    + ", reason="
                    + e.getMessage());
      }
      isFailing = true;
    }
    return !isFailing;
  }

  private static List<ServiceInstance> instancesOf(Response response) {
    return Json.objects(response.field("instances")).stream()
        .map(ServiceInstance::fromJson)
        .toList();
  }

  /** Stops updating the list, which remains readable. */
  @Override
  public void close() {
    closed = true;
    listeners.clear();
    znodes.close();
  }
}
