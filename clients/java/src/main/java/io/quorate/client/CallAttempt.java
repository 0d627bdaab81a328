package io.quorate.client;

import io.quorate.client.internal.retry.ObservedAttempt;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Consumer;

/**
 * One attempt of a request, as a listener of {@link Quorate#onCall} sees it before it is sent. It
 * exposes neither credentials nor values. Valid only until the listener returns.
 */
public final class CallAttempt {
  private final ObservedAttempt attempt;

  /**
   * The end of an attempt.
   *
   * @param status the HTTP status; empty without a response
   * @param error empty for a success, and for an error response that the call expects, such as the
   *     404 for an absent znode. The call may still succeed with a later attempt
   * @param duration includes the wait of a long poll
   */
  public record Result(OptionalInt status, Optional<QuorateException> error, Duration duration) {}

  CallAttempt(ObservedAttempt attempt) {
    this.attempt = attempt;
  }

  /** Returns the HTTP method. */
  public String method() {
    return attempt.method;
  }

  /** Returns the first segment of the URL, such as {@code znodes}. It suits a metric's label. */
  public String route() {
    return attempt.route();
  }

  /** Returns the path below the route, such as a znode's; empty if there is none. */
  public String path() {
    return attempt.path();
  }

  /** Returns the member's URL, without credentials. */
  public String member() {
    return attempt.member.base();
  }

  /** Returns the number of this attempt within its request, from 1. */
  public int number() {
    return attempt.number;
  }

  /**
   * Adds a header to this attempt, such as {@code traceparent}.
   *
   * @throws IllegalArgumentException if the header is malformed, or is one of the client's own
   */
  public void header(String name, String value) {
    attempt.addHeader(name, value);
  }

  /**
   * Adds a callback that runs exactly once, in the listener's thread, when the attempt ends in any
   * way, including cancellation.
   */
  public void onEnd(Consumer<Result> callback) {
    attempt.onEnd(end -> callback.accept(new Result(end.status(), end.error(), end.duration())));
  }

  @Override
  public String toString() {
    return attempt.toString();
  }
}
