package io.quorate.server.watch;

import io.quorate.state.State;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * A reference to the latest state that can be released, so that a snapshot can be loaded into the
 * heap that the state occupied. Readers then wait as in a GC pause; they never see a partial state.
 *
 * <p>Thread-safe, with a single writer.
 */
public final class StateHolder {
  private volatile @Nullable State state;
  private volatile CompletableFuture<Boolean> replaced = CompletableFuture.completedFuture(true);

  public StateHolder(State state) {
    this.state = state;
  }

  /**
   * Returns the state, waiting for the next one if it is released.
   *
   * @throws java.util.concurrent.CompletionException if the next one cannot be loaded
   */
  public State get() {
    State current = state;
    while (current == null) {
      replaced.join();
      current = state;
    }
    return current;
  }

  /** Returns the state, or null if it is released. */
  public @Nullable State peek() {
    return state;
  }

  public void set(State next) {
    boolean wasReleased = state == null;
    state = next;
    if (wasReleased) {
      replaced.complete(true);
    }
  }

  /**
   * Drops the state until the next {@link #set}.
   *
   * @param load if it fails, so do the readers
   */
  public void release(CompletionStage<?> load) {
    var next = new CompletableFuture<Boolean>();
    load.whenComplete(
        (loaded, failure) -> {
          if (failure != null) {
            next.completeExceptionally(failure);
          }
        });
    replaced = next;
    state = null;
  }
}
