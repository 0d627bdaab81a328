package io.quorate.client.internal.watch;

import io.quorate.client.internal.retry.Response;
import java.util.Optional;

/**
 * The messages of one watch from one member. Only {@link #close} and {@link #requestProgress} are
 * thread-safe.
 */
public interface WatchStream extends AutoCloseable {
  int member();

  /** Waits for the next message. Returns empty on timeout or at the end of the stream. */
  Optional<EventStream.Message> next(long waitMs);

  Optional<String> header(String name);

  /** Whether the member has started to send events. */
  boolean isAccepted();

  boolean hasEnded();

  long idleMs();

  /** Returns the error response if the request for the stream was rejected. */
  Optional<Response> rejection();

  /** Requests an early bookmark. Best effort: a member sends one every 10 s anyway. */
  void requestProgress();

  /** Whether {@link #requestProgress} has ended the stream, so that a resumed one follows. */
  boolean isRestarting();

  @Override
  void close();
}
