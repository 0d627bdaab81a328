package io.quorate.client;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The non-blocking view of a {@link Quorate} client, with the same retries, timeouts and errors.
 * Locks, transactions, queues, items, counters, caches and registrations have an {@code async()} of
 * their own. Thread-safe.
 *
 * <p>Each call runs on its own virtual thread, which also runs the future's dependent stages. Calls
 * are therefore unordered: chain those that depend on each other.
 *
 * <p>Cancelling the returned future, or completing it as {@code orTimeout} does, ends the call. A
 * write may still be applied, but a lock, item, cache or registration that arrives too late is
 * released. Cancelling a dependent stage does not reach the call.
 */
public final class AsyncQuorate extends AsyncZnodes {
  private final Quorate client;

  AsyncQuorate(Quorate client) {
    super(client);
    this.client = client;
  }

  /** See {@link Quorate#withTimeout}. */
  public AsyncQuorate withTimeout(Duration timeout) {
    return client.withTimeout(timeout).async();
  }

  /** See {@link Quorate#ping(Duration)}. */
  public CompletableFuture<Void> ping(Duration within) {
    return runner.run(() -> client.ping(within));
  }

  /** See {@link Quorate#lock(String)}. */
  public CompletableFuture<Holding> lock(String path) {
    return runner.acquire(() -> client.lock(path), Holding::release);
  }

  /** See {@link Quorate#lock(String, LockMode)}. */
  public CompletableFuture<Holding> lock(String path, LockMode mode) {
    return runner.acquire(() -> client.lock(path, mode), Holding::release);
  }

  /** See {@link Quorate#tryLock(String)}. */
  public CompletableFuture<Optional<Holding>> tryLock(String path) {
    return runner.acquire(() -> client.tryLock(path), AsyncQuorate::releaseIfPresent);
  }

  /** See {@link Quorate#tryLock(String, LockMode, Duration)}. */
  public CompletableFuture<Optional<Holding>> tryLock(String path, LockMode mode, Duration wait) {
    return runner.acquire(() -> client.tryLock(path, mode, wait), AsyncQuorate::releaseIfPresent);
  }

  /** See {@link Quorate#lockOnce(String, Duration)}. */
  public CompletableFuture<Optional<Holding>> lockOnce(String path, Duration period) {
    return runner.acquire(() -> client.lockOnce(path, period), AsyncQuorate::releaseIfPresent);
  }

  /** See {@link Quorate#lead(String)}. */
  public CompletableFuture<Holding> lead(String path) {
    return runner.acquire(() -> client.lead(path), Holding::release);
  }

  /** See {@link Quorate#lead(String, String, String)}. */
  public CompletableFuture<Holding> lead(String path, String id, String data) {
    return runner.acquire(() -> client.lead(path, id, data), Holding::release);
  }

  /** See {@link Quorate#tryLead(String)}. */
  public CompletableFuture<Optional<Holding>> tryLead(String path) {
    return runner.acquire(() -> client.tryLead(path), AsyncQuorate::releaseIfPresent);
  }

  /** See {@link Quorate#tryLead(String, Duration)}. */
  public CompletableFuture<Optional<Holding>> tryLead(String path, Duration wait) {
    return runner.acquire(() -> client.tryLead(path, wait), AsyncQuorate::releaseIfPresent);
  }

  /** See {@link Quorate#tryLead(String, String, String, Duration)}. */
  public CompletableFuture<Optional<Holding>> tryLead(
      String path, String id, String data, Duration wait) {
    return runner.acquire(
        () -> client.tryLead(path, id, data, wait), AsyncQuorate::releaseIfPresent);
  }

  /** See {@link Quorate#leader(String)}. */
  public CompletableFuture<Optional<Leader>> leader(String path) {
    return runner.supply(() -> client.leader(path));
  }

  /** See {@link Quorate#group(String)}. */
  public CompletableFuture<Group> group(String path) {
    return runner.acquire(() -> client.group(path), Group::close);
  }

  /** See {@link Quorate#service(String)}. */
  public CompletableFuture<Service> service(String name) {
    return runner.acquire(() -> client.service(name), Service::close);
  }

  /** See {@link Quorate#cache(String)}. */
  public CompletableFuture<Cache> cache(String path) {
    return runner.acquire(() -> client.cache(path), Cache::close);
  }

  /** See {@link Quorate#watch(String)}. */
  public CompletableFuture<Watch> watch(String path) {
    return runner.acquire(() -> client.watch(path), Watch::close);
  }

  /** See {@link Quorate#watch(String, Watch.Scope, Watch.Begin)}. */
  public CompletableFuture<Watch> watch(String path, Watch.Scope scope, Watch.Begin begin) {
    return runner.acquire(() -> client.watch(path, scope, begin), Watch::close);
  }

  /** See {@link Quorate#hostAddress()}. */
  public CompletableFuture<String> hostAddress() {
    return runner.supply(client::hostAddress);
  }

  /** See {@link Quorate#register(String, ServiceInstance)}. */
  public CompletableFuture<Registration> register(String service, ServiceInstance instance) {
    return register(service, instance, List.of());
  }

  /** See {@link Quorate#register(String, ServiceInstance, List)}. */
  public CompletableFuture<Registration> register(
      String service, ServiceInstance instance, List<Acl> acl) {
    List<Acl> aclCopy = List.copyOf(acl);
    // An interrupted request could still register the instance, with no handle to close.
    return runner.acquireUninterruptibly(
        () -> client.register(service, instance, aclCopy), Registration::close);
  }

  /** See {@link Quorate#send}. */
  public CompletableFuture<RawResponse> send(
      String method,
      String target,
      Map<String, String> headers,
      byte[] body,
      SendOption... options) {
    Map<String, String> headersCopy = Map.copyOf(headers);
    byte[] bodyCopy = body.clone();
    return runner.acquire(
        () -> client.send(method, target, headersCopy, bodyCopy, options), AsyncQuorate::discard);
  }

  /** See {@link Quorate#queue}. */
  public ItemQueue.Async queue(String path) {
    return client.queue(path).async();
  }

  /** See {@link Quorate#counter}. */
  public Counter.Async counter(String path) {
    return client.counter(path).async();
  }

  /** See {@link Quorate#close}. Cannot be cancelled. */
  public CompletableFuture<Void> close() {
    return runner.runUninterruptibly(client::close);
  }

  static void releaseIfPresent(Optional<Holding> lock) {
    lock.ifPresent(Holding::release);
  }

  private static void discard(RawResponse response) {
    try {
      response.stream().close();
    } catch (IOException e) {
      // The connection is already broken.
    }
  }
}
