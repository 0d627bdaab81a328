package io.quorate.client;

import io.quorate.client.internal.retry.Request;
import io.quorate.client.internal.retry.Response;
import io.quorate.client.internal.session.ClusterClient;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** A distributed 64-bit counter with atomic updates. The initial value is 0. Thread-safe. */
public final class Counter {
  private final ClusterClient cluster;
  private final String path;
  private final Optional<Holding> holder;

  Counter(ClusterClient cluster, String path, Optional<Holding> holder) {
    this.holder = holder;
    this.cluster = cluster;
    this.path = path;
  }

  /** Returns the current value, or 0 if the counter does not exist. */
  public long get() {
    Response response = cluster.execute(request("GET").accept(ErrorCode.NONODE));
    return response.hasError(ErrorCode.NONODE) ? 0 : value(response);
  }

  /**
   * Atomically adds {@code amount}. Retries after a lost response do not add it twice.
   *
   * @return the new value
   */
  public long add(long amount) {
    return value(
        cluster.execute(
            request("POST").fencedBy(holder.map(Holding::asFence)).json(Map.of("add", amount))));
  }

  /** Sets the value. */
  public void set(long value) {
    value(
        cluster.execute(
            request("PUT").fencedBy(holder.map(Holding::asFence)).json(Map.of("value", value))));
  }

  private Request request(String method) {
    return Request.of(method, "/counters").with("path", path);
  }

  private static long value(Response response) {
    return response.longField("value");
  }

  /** Returns the non-blocking view, as described at {@link AsyncQuorate}. */
  public Async async() {
    return new Async();
  }

  /** The non-blocking view of a {@link Counter}. */
  public final class Async {
    private final AsyncRunner runner = new AsyncRunner(cluster);

    private Async() {}

    /** See {@link Counter#get()}. */
    public CompletableFuture<Long> get() {
      return runner.supply(Counter.this::get);
    }

    /** See {@link Counter#add(long)}. */
    public CompletableFuture<Long> add(long amount) {
      return runner.supply(() -> Counter.this.add(amount));
    }

    /** See {@link Counter#set(long)}. */
    public CompletableFuture<Void> set(long value) {
      return runner.run(() -> Counter.this.set(value));
    }
  }
}
