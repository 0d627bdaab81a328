package io.quorate.server.kv;

import io.quorate.server.NotAppliedException;
import io.quorate.server.NotAppliedException.Reason;
import io.quorate.server.env.Environment;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs password hashing on a few platform threads, round-robin by client. A burst of logins is
 * queued instead of rejected, and a client that brute-forces passwords delays others by only one
 * hash at a time.
 *
 * <p>Thread-safe. The threads exist only while there is work.
 */
final class PasswordQueue {
  static final int MAX_WAITING = 10_000;
  static final int MAX_WAITING_PER_CLIENT = 2_000;

  private final int maxThreads;
  private final Executor pool;

  // Guarded by this.
  private final LinkedHashMap<String, Queue<Runnable>> byClient = new LinkedHashMap<>();
  private int waiting;
  private int threads;

  PasswordQueue(Environment environment, int maxThreads) {
    this.pool = environment.newPool("quorate-passwords", maxThreads, 0);
    this.maxThreads = maxThreads;
  }

  /**
   * Queues a task.
   *
   * @param abandoned whether the client has disconnected, in which case the task is skipped
   * @return the task's result; fails with {@link NotAppliedException} if the queue is full
   */
  synchronized <T> CompletableFuture<T> submit(
      String client, BooleanSupplier abandoned, Supplier<T> task) {
    Queue<Runnable> clientQueue = byClient.get(client);
    if (waiting >= MAX_WAITING
        || clientQueue != null && clientQueue.size() >= MAX_WAITING_PER_CLIENT) {
      return CompletableFuture.failedFuture(
          new NotAppliedException(
              Reason.OVERLOADED,
              "too many logins are waiting (at most "
                  + MAX_WAITING
                  + " per member, "
                  + MAX_WAITING_PER_CLIENT
                  + " per client); try again"));
    }
    waiting++;
    CompletableFuture<T> result =
        CompletableFuture.supplyAsync(
            () -> {
              if (abandoned.getAsBoolean()) {
                throw new NotAppliedException(Reason.OVERLOADED, "the client has disconnected");
              }
              return task.get();
            },
            byClient.computeIfAbsent(client, name -> new ArrayDeque<>())::add);
    if (threads < maxThreads) {
      threads++;
      pool.execute(this::drain);
    }
    return result;
  }

  private void drain() {
    for (Runnable task = next(); task != null; task = next()) {
      task.run();
    }
  }

  private synchronized @Nullable Runnable next() {
    Map.Entry<String, Queue<Runnable>> first = byClient.pollFirstEntry();
    if (first == null) {
      threads--;
      return null;
    }
    waiting--;
    Runnable task = first.getValue().remove();
    if (!first.getValue().isEmpty()) {
      byClient.put(first.getKey(), first.getValue());
    }
    return task;
  }
}
