package io.quorate.client;

import io.quorate.client.internal.retry.Errors;
import io.quorate.client.internal.retry.Request;
import io.quorate.client.internal.session.ClusterClient;
import java.util.List;
import java.util.function.Consumer;

/**
 * A live list of the enabled instances of a service. Reads are served from memory, and an outage
 * keeps the last list. Thread-safe. Holds a {@link Cache} until it or its client is closed.
 */
public final class Service implements AutoCloseable {
  private static final LiveList.Format<ServiceInstance> FORMAT =
      new LiveList.Format<>("instances", "id", Znodes.NAME_ORDER, ServiceInstance::fromJson);

  private final LiveList<ServiceInstance> list;

  Service(ClusterClient cluster, String name) {
    this.list =
        new LiveList<>(cluster, resource(name), FORMAT, first -> first.field("path").toString());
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
    return list.entries();
  }

  /** Returns false while the list cannot follow the cluster. */
  public boolean current() {
    return list.current();
  }

  /**
   * Registers a listener that receives each subsequent list, in order, on a client thread.
   *
   * @return an action that removes the listener
   */
  public Runnable onChange(Consumer<List<ServiceInstance>> listener) {
    return list.onChange(listener);
  }

  /** Stops updating the list, which remains readable. */
  @Override
  public void close() {
    list.close();
  }
}
