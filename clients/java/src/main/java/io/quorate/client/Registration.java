package io.quorate.client;

import io.quorate.client.internal.retry.Backoff;
import io.quorate.client.internal.retry.Errors;
import io.quorate.client.internal.retry.Request;
import io.quorate.client.internal.retry.Response;
import io.quorate.client.internal.session.ClusterClient;
import io.quorate.client.internal.session.Session;
import io.quorate.client.internal.support.Json;
import io.quorate.client.internal.support.Stopwatch;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReentrantLock;

/**
 * An instance of a service, which stays registered until it or its client is closed. It is
 * registered again after a session expiry, and after the exit of another process that has taken its
 * ID. Thread-safe.
 */
public final class Registration implements AutoCloseable {
  /** The member keeps no more. */
  private static final int MAX_OUTPUT_CHARS = 1024;

  /**
   * Each change of the output is a write, and an output with a timestamp changes on every check.
   */
  private static final long MIN_OUTPUT_INTERVAL_MS = 30_000;

  private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(2);

  private final ClusterClient cluster;
  private final EphemeralRegistry ephemerals;
  private final String resource;
  private final List<Acl> acl;

  /**
   * Lets the member distinguish a return of this registration, which keeps a drain, from a restart.
   */
  private final String process = UUID.randomUUID().toString();

  /** Guarded by itself. */
  private final InstanceOwnership ownership = new InstanceOwnership(process);

  private volatile ServiceInstance instance;

  /** Empty until the first registration. */
  private volatile String path = "";

  /** The session of the last registration that was sent, whatever its outcome. */
  private volatile Optional<Session> registrant = Optional.empty();

  private volatile Optional<Cache> ownZnode = Optional.empty();
  private volatile boolean isEnabled;
  private volatile boolean isClosed;

  /** Held during requests, for which a monitor would pin a virtual thread on JDK 21. */
  private final ReentrantLock reportLock = new ReentrantLock();

  /** Guarded by {@link #reportLock}. */
  private boolean isPassing;

  /** The last output that a member accepted since the check last passed. Guarded likewise. */
  private Optional<ReportedOutput> reported = Optional.empty();

  /** The zxid of the last deregistration that a failed check caused. Guarded likewise. */
  private Optional<String> deregistrationZxid = Optional.empty();

  private record ReportedOutput(String text, Stopwatch sinceChange) {}

  /**
   * @param acl empty for the cluster's default ACL
   */
  Registration(
      ClusterClient cluster,
      EphemeralRegistry ephemerals,
      String service,
      ServiceInstance instance,
      List<Acl> acl) {
    this.cluster = cluster;
    this.ephemerals = ephemerals;
    this.resource = Service.resource(service, instance.id());
    this.instance = instance;
    this.isEnabled = instance.enabled();
    this.acl = List.copyOf(acl);
  }

  /** Registers the instance. A standby's promotion is awaited like the end of an outage. */
  Registration open() {
    var sinceStart = Stopwatch.begin();
    for (int failures = 0; ; failures++) {
      try {
        reportPassing();
        return this;
      } catch (QuorateException e) {
        long delayMs = Backoff.exponentialMs(failures);
        if (e.errorCode() != ErrorCode.NOTREADONLY
            || sinceStart.elapsedMs() + delayMs >= cluster.timeout.toMillis()) {
          throw e;
        }
        cluster.sleep(delayMs);
      }
    }
  }

  /**
   * Reports a passed health check. The first call registers the instance, and replaces one with the
   * same ID. After {@link #reportFailing}, the instance is registered again in the background, once
   * its ID is free, and a drain stays in effect. Any other call does nothing.
   *
   * @throws QuorateException if the first registration fails; call it again
   */
  public void reportPassing() {
    report(this::onPassing);
  }

  private void onPassing() {
    reported = Optional.empty();
    if (path.isEmpty()) {
      resolveAddress();
      ephemerals.withSession(cluster, true, this::register);
      isPassing = true;
      if (!tryWatch(Level.WARNING)) {
        Thread.ofPlatform().daemon().name("quorate-registration").start(this::retryWatch);
      }
    } else if (!isPassing) {
      isPassing = true;
      ephemerals.resume(path, this);
    }
  }

  /**
   * Reports a failed health check. The instance is deregistered, and the service's health view
   * shows it with {@code output} until it passes again or the client is closed. Call it after each
   * failed check, because the report expires with the session.
   *
   * <p>If the instance cannot be deleted, the client closes its session instead, and re-creates its
   * other ephemeral znodes.
   *
   * @param output truncated to 1,024 characters; the view shows a change at most every 30 s
   */
  public void reportFailing(String output) {
    report(() -> onFailing(output));
  }

  private void onFailing(String output) {
    isPassing = false;
    ephemerals.suspend(path, this);
    Optional<Session> owner = registrant.filter(session -> !session.isExpired());
    try {
      if (!ephemerals.isSuperseded(path, this)) {
        owner.flatMap(this::deregister).ifPresent(zxid -> deregistrationZxid = Optional.of(zxid));
      }
    } catch (QuorateException e) {
      owner.ifPresent(Session::close);
      owner.ifPresent(Session::markExpired);
    }
    sendFailure(truncate(output));
  }

  private void report(Runnable transition) {
    reportLock.lock();
    try {
      if (isClosed) {
        throw Errors.notApplied(ErrorCode.CLOSED, "the registration is closed");
      }
      transition.run();
    } finally {
      reportLock.unlock();
    }
  }

  private void resolveAddress() {
    if (instance.address().isEmpty()) {
      instance = instance.withAddress(HostAddress.find(cluster));
    }
  }

  private Response register(Session owner) {
    registrant = Optional.of(owner);
    Response response = cluster.execute(put(resource, owner).json(instance().toJson()));
    String registeredPath = response.field("path").toString();
    instance = ServiceInstance.fromJson(response.json());
    isEnabled = instance.enabled();
    path = registeredPath;
    ephemerals.onRegistered(path, this, owner);
    for (String warning : response.headers().allValues("Quorate-Warning")) {
      cluster
          .connectionTracker()
          .log(Level.WARNING, "Registered with a warning: path=" + path + ", warning=" + warning);
    }
    return response;
  }

  /**
   * Best effort: the instance is unlisted even if the report fails. An unchanged report costs no
   * write, and restores one that has expired.
   */
  private void sendFailure(String latestOutput) {
    String output =
        reported
            .filter(last -> last.sinceChange().elapsedMs() < MIN_OUTPUT_INTERVAL_MS)
            .map(ReportedOutput::text)
            .orElse(latestOutput);
    try {
      resolveAddress();
      Map<String, Object> report = instance.toJson();
      report.remove("enabled");
      report.put("registered", !path.isEmpty());
      report.put("output", output);
      Map<String, String> headers =
          deregistrationZxid.map(zxid -> Map.of("Quorate-Deregistration", zxid)).orElse(Map.of());
      ephemerals.withSession(
          cluster,
          true,
          owner ->
              cluster.execute(
                  put(resource + "/failure", owner)
                      .headers(headers)
                      .json(report)
                      .bestEffort()
                      .timeouts(REPORT_TIMEOUT, REPORT_TIMEOUT)));
      if (reported.filter(last -> last.text().equals(output)).isEmpty()) {
        reported = Optional.of(new ReportedOutput(output, cluster.startStopwatch()));
      }
    } catch (QuorateException e) {
      cluster
          .connectionTracker()
          .log(
              Level.DEBUG,
              "Cannot report a failed check: resource=" + resource + ", reason=" + e.getMessage());
    }
  }

  private static String truncate(String output) {
    if (output.length() <= MAX_OUTPUT_CHARS) {
      return output;
    }
    boolean splitsPair = Character.isLowSurrogate(output.charAt(MAX_OUTPUT_CHARS));
    return output.substring(0, MAX_OUTPUT_CHARS - (splitsPair ? 1 : 0));
  }

  private Request put(String target, Session owner) {
    var request =
        Request.of("PUT", target)
            .headers(owner.headers())
            .headers(Map.of("Quorate-Process", process));
    return acl.isEmpty() ? request : request.with("acl", Json.write(Acl.toJson(acl)));
  }

  /** Watches the instance's znode for takeovers and drains. Returns false if a retry may help. */
  private boolean tryWatch(Level failureLevel) {
    Cache cache;
    try {
      cache = Cache.load(cluster.linearizable(), path);
    } catch (QuorateException e) {
      cluster
          .connectionTracker()
          .log(
              cluster.isClosed() ? Level.DEBUG : failureLevel,
              "Cannot watch the instance, so it would not return after a takeover: path=%s, reason=%s"
                  .formatted(path, e.getMessage()));
      return e.errorCode() == ErrorCode.NOAUTH;
    }
    ownZnode = Optional.of(cache);
    synchronized (ownership) {
      cache.onChange(event -> onEvent(cache, event));
      cache
          .find(path)
          .ifPresentOrElse(
              znode -> onData(parse(znode.text())), () -> ephemerals.onVacated(path, this, 0));
    }
    if (isClosed) {
      cache.close();
    }
    return true;
  }

  private void retryWatch() {
    try {
      int failures = 0;
      do {
        cluster.sleep(Backoff.exponentialMs(failures++));
      } while (!isClosed && !tryWatch(Level.DEBUG));
    } catch (QuorateException e) {
      // The client is closed.
    }
  }

  private void onEvent(Cache cache, Event event) {
    if (ephemerals.isSuperseded(path, this)) {
      cache.close();
      return;
    }
    long zxid = LogPosition.zxidOf(event.position());
    synchronized (ownership) {
      boolean wasReplaced = ownership.isReplaced();
      switch (event.kind()) {
        case CREATED -> {
          Map<String, Object> data = parse(event.text());
          ownership.onCreated(zxid, data);
          onData(data);
        }
        case CHANGED -> onData(parse(event.text()));
        case DELETED -> {
          ownership.onDeleted(zxid);
          // After a gap in the watch, the cache reports a deletion of unknown cause at a bookmark.
          boolean isAfterGap = !event.position().contains(".");
          if ((wasReplaced || isAfterGap) && cache.find(path).isEmpty()) {
            ephemerals.onVacated(path, this, zxid);
          }
        }
        case CHILDREN -> {}
      }
      if (ownership.isReplaced() && !wasReplaced) {
        cluster
            .connectionTracker()
            .log(
                Level.WARNING,
                "Another registration has replaced the instance; waiting until it ends: path="
                    + path);
      }
    }
  }

  private static Map<String, Object> parse(String text) {
    try {
      return Json.object(Json.read(text));
    } catch (IllegalArgumentException e) {
      return Map.of(); // another format
    }
  }

  /** Keeps the drain of its own znode, for members that do not store drains themselves. */
  private void onData(Map<String, Object> data) {
    ownership.onData(data);
    if (ownership.isOwned() && data.get("enabled") instanceof Boolean enabled) {
      isEnabled = enabled;
    }
  }

  /** Returns the instance with its resolved address, and its last seen or requested status. */
  public ServiceInstance instance() {
    return instance.withEnabled(isEnabled);
  }

  /**
   * Returns whether the instance was registered, drained or not, when the client last heard from
   * the cluster. Sends no request.
   */
  public boolean isRegistered() {
    synchronized (ownership) {
      return !ownership.isReplaced() && ephemerals.isPresent(path, this);
    }
  }

  /** Hides the instance from discovery while it stays registered. See {@link #setEnabled}. */
  public void drain() {
    setEnabled(false);
  }

  /**
   * Drains the instance, or ends a drain. Even if the request fails, a later re-registration sends
   * this value.
   *
   * @throws QuorateException {@code CONFLICT} if another registration has replaced this one, or
   *     {@code NONODE} if it was deregistered
   */
  public void setEnabled(boolean enabled) {
    if (ephemerals.isSuperseded(path, this)) {
      throw Errors.notApplied(ErrorCode.CONFLICT, "a later registration has replaced " + path);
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
  Request recreation(Session owner) {
    registrant = Optional.of(owner);
    return put(resource, owner).headers(Map.of("If-None-Match", "*")).json(instance().toJson());
  }

  /** Deletes the instance if {@code owner} owns it. Returns the zxid of the deletion, if any. */
  Optional<String> deregister(Session owner) {
    var request =
        Request.of("DELETE", resource)
            .headers(owner.headers())
            .accept(ErrorCode.NONODE, ErrorCode.CONFLICT, ErrorCode.SESSIONEXPIRED);
    Response response = cluster.interruptible(false).execute(request);
    if (!response.isSuccess()) {
      return Optional.empty();
    }
    response.requireNoContent();
    return response.headers().firstValue("Quorate-Zxid");
  }

  /**
   * Deregisters the instance, unless another registration has replaced it. Idempotent.
   *
   * @throws QuorateException if no member responds; call it again, or close the client
   */
  @Override
  public void close() {
    isClosed = true;
    ownZnode.ifPresent(Cache::close);
    if (!cluster.isClosed() && !ephemerals.isSuperseded(path, this)) {
      ephemerals.beginDeletion(path, false).finish(true);
      ephemerals.currentSession().ifPresent(this::deregister);
    }
  }

  /** Returns the non-blocking view, as described at {@link AsyncQuorate}. */
  public Async async() {
    return new Async();
  }

  /** The non-blocking view of a {@link Registration}. */
  public final class Async {
    private final AsyncRunner runner = new AsyncRunner(cluster);

    private Async() {}

    /** See {@link Registration#reportPassing()}. */
    public CompletableFuture<Void> reportPassing() {
      return runner.runUninterruptibly(Registration.this::reportPassing);
    }

    /** See {@link Registration#reportFailing(String)}. */
    public CompletableFuture<Void> reportFailing(String output) {
      return runner.runUninterruptibly(() -> Registration.this.reportFailing(output));
    }

    /** See {@link Registration#drain()}. */
    public CompletableFuture<Void> drain() {
      return runner.run(Registration.this::drain);
    }

    /** See {@link Registration#setEnabled(boolean)}. */
    public CompletableFuture<Void> setEnabled(boolean enabled) {
      return runner.run(() -> Registration.this.setEnabled(enabled));
    }

    /** See {@link Registration#close()}. */
    public CompletableFuture<Void> close() {
      return runner.runUninterruptibly(Registration.this::close);
    }
  }
}
