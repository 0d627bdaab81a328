package io.quorate.client.internal.retry;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Calls application listeners in order, on a thread that exists only while there are events. A
 * listener that fails or blocks thus stops no other work of the client. Thread-safe.
 */
public final class ListenerQueue {
  private final ConnectionTracker log;
  private final Executor executor;
  private volatile Optional<Thread> runner = Optional.empty();

  public ListenerQueue(String threadName, ConnectionTracker log) {
    this.log = log;
    this.executor =
        new ThreadPoolExecutor(
            0,
            1,
            1,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            Thread.ofPlatform().daemon().name(threadName).factory());
  }

  /** Queues an event for the present listeners. One that is removed meanwhile is not called. */
  public <T> void publish(List<Consumer<T>> listeners, T event) {
    for (Consumer<T> listener : listeners) {
      execute(
          () -> {
            if (listeners.contains(listener)) {
              log.deliver(listener, event);
            }
          });
    }
  }

  /** Runs {@code task} after the events that were published so far. */
  public void execute(Runnable task) {
    executor.execute(
        () -> {
          runner = Optional.of(Thread.currentThread());
          task.run();
        });
  }

  /** Whether the caller is a listener or a task of this queue. */
  public boolean isCurrentThread() {
    return runner.filter(Thread.currentThread()::equals).isPresent();
  }
}
