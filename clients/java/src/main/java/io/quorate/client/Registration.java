package io.quorate.client;

import java.lang.System.Logger.Level;
import java.util.Map;
import java.util.Optional;

/**
 * A registered instance of a service. It lives with the client's session, and is registered again
 * after an expiry, until it or its client is closed. Thread-safe.
 */
public final class Registration implements AutoCloseable {
  private final ClusterClient cluster;
  private final EphemeralRegistry ephemerals;
  private final String resource;
  private final String path;
  private final ServiceInstance instance;
  private volatile boolean isEnabled;
  private volatile Optional<Cache> ownZnode = Optional.empty();

  private Registration(
      ClusterClient cluster, EphemeralRegistry ephemerals, String resource, Response response) {
    this.cluster = cluster;
    this.ephemerals = ephemerals;
    this.resource = resource;
    this.path = response.field("path").toString();
    this.instance = ServiceInstance.fromJson(response.json());
    this.isEnabled = instance.enabled();
  }

  static Registration open(
      ClusterClient cluster,
      EphemeralRegistry ephemerals,
      String service,
      ServiceInstance instance) {
    String resource = Service.resource(service, instance.id());
    Registration registration =
        ephemerals.withSession(
            cluster,
            true,
            owner -> {
              var request =
                  Request.of("PUT", resource).headers(owner.headers()).json(instance.toJson());
              var created =
                  new Registration(cluster, ephemerals, resource, cluster.execute(request));
              ephemerals.onRegistered(created.path, created, owner);
              return created;
            });
    registration.followDrains();
    return registration;
  }

  /** Watches the instance's znode, so that an operator's drain outlasts a session expiry. */
  private void followDrains() {
    try {
      Cache cache = Cache.load(cluster, path);
      ownZnode = Optional.of(cache);
      cache.onChange(event -> onData(cache, event.text()));
      cache.find(path).ifPresent(znode -> onData(cache, znode.text()));
    } catch (QuorateException e) {
      cluster.connectionTracker.log(
          Level.WARNING,
          "Cannot watch the instance; a session expiry will undo an operator's drain: path=%s, reason=%s"
              .formatted(path, e.getMessage()));
    }
  }

  private void onData(Cache cache, String data) {
    if (ephemerals.isSuperseded(path, this)) {
      cache.close();
    } else if (data.startsWith("{")
        && Json.object(Json.read(data)).get("enabled") instanceof Boolean enabled) {
      isEnabled = enabled;
    }
  }

  /** Returns the instance with its resolved address, and whether it was last seen enabled. */
  public ServiceInstance instance() {
    return instance.withEnabled(isEnabled);
  }

  /** Hides the instance from discovery while it stays registered. See {@link #setEnabled}. */
  public void drain() {
    setEnabled(false);
  }

  /**
   * Drains the instance, or ends a drain.
   *
   * @throws QuorateException {@code CONFLICT} if another registration has replaced this one, or
   *     {@code NONODE} if it was deregistered
   */
  public void setEnabled(boolean enabled) {
    if (ephemerals.isSuperseded(path, this)) {
      throw QuorateException.notApplied(
          ErrorCode.CONFLICT, "a later registration has replaced " + path);
    }
    isEnabled = enabled;
    var sinceStart = Stopwatch.begin();
    for (int i = 0;
        !ephemerals.withSession(cluster, true, owner -> patch(owner, enabled, sinceStart));
        i++) {
      cluster.sleep(Backoff.exponentialMs(i));
    }
  }

  /** Returns false if the instance has yet to be registered again after an expiry. */
  private boolean patch(Session owner, boolean enabled, Stopwatch sinceStart) {
    var request =
        Request.of("PATCH", resource).headers(owner.headers()).json(Map.of("enabled", enabled));
    if (ephemerals.awaitsRecreation(path) && sinceStart.elapsedMs() < cluster.timeout.toMillis()) {
      request.accept(ErrorCode.NONODE);
    }
    Response response = cluster.execute(request);
    return response.isSuccess() && response.field("enabled") instanceof Boolean;
  }

  /** Never replaces a successor. */
  Request recreation() {
    return Request.of("PUT", resource)
        .headers(Map.of("If-None-Match", "*"))
        .json(instance().toJson());
  }

  /** Deletes the instance if {@code owner} owns it. */
  void deregister(Session owner) {
    var request =
        Request.of("DELETE", resource)
            .headers(owner.headers())
            .accept(ErrorCode.NONODE, ErrorCode.CONFLICT, ErrorCode.SESSIONEXPIRED);
    Response response = cluster.interruptible(false).execute(request);
    if (response.isSuccess()) {
      response.requireNoContent();
    }
  }

  /**
   * Deregisters the instance, unless another registration has replaced it. Idempotent.
   *
   * @throws QuorateException if no member responds; call it again, or close the client
   */
  @Override
  public void close() {
    ownZnode.ifPresent(Cache::close);
    if (!cluster.isClosed() && !ephemerals.isSuperseded(path, this)) {
      ephemerals.beginDeletion(path, false).finish(true);
      ephemerals.currentSession().ifPresent(this::deregister);
    }
  }
}
