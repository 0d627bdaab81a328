package io.quorate.client.internal.retry;

import io.quorate.client.internal.transport.Address;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/** The application's listeners for the attempts of a client. Thread-safe. */
public final class CallListeners {
  private final ConnectionTracker log;
  private final List<Entry> entries = new CopyOnWriteArrayList<>();

  private record Entry(Consumer<ObservedAttempt> listener, UnaryOperator<Runnable> propagator) {}

  public CallListeners(ConnectionTracker log) {
    this.log = log;
  }

  /** Returns an action that removes the listener. */
  public Runnable add(Consumer<ObservedAttempt> listener, UnaryOperator<Runnable> propagator) {
    var entry = new Entry(listener, propagator);
    entries.add(entry);
    return () -> entries.remove(entry);
  }

  /** Calls the listeners. Returns empty if there are none. */
  Optional<ObservedAttempt> begin(Request request, Address member) {
    if (entries.isEmpty()) {
      return Optional.empty();
    }
    var attempt = new ObservedAttempt(request, member);
    entries.forEach(entry -> log.deliver(entry.listener(), attempt));
    return Optional.of(attempt);
  }

  /**
   * Returns a task that runs {@code calls} exactly once, with the current thread's context, in any
   * thread. A propagator that fails only loses its context.
   */
  public Runnable inCallerContext(Runnable calls) {
    Runnable task = calls;
    for (Entry entry : entries) {
      task = propagate(entry.propagator(), task);
    }
    return task;
  }

  private Runnable propagate(UnaryOperator<Runnable> propagator, Runnable task) {
    var once = new FutureTask<>(task, true);
    var wrapped = new AtomicReference<Runnable>(once);
    log.<Runnable>deliver(inner -> wrapped.set(propagator.apply(inner)), once);
    return () -> {
      log.deliver(Runnable::run, wrapped.get());
      once.run(); // does nothing if it has run
    };
  }
}
