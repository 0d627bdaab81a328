package io.quorate.client.internal.watch;

import io.quorate.client.internal.retry.CallContext;
import io.quorate.client.internal.retry.ConnectionTracker;
import io.quorate.client.internal.retry.Credentials;
import io.quorate.client.internal.retry.Errors;
import io.quorate.client.internal.retry.Request;
import io.quorate.client.internal.retry.Response;
import io.quorate.client.internal.support.Json;
import io.quorate.client.internal.support.Stopwatch;
import java.net.http.HttpHeaders;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodySubscriber;
import java.net.http.HttpResponse.BodySubscribers;
import java.net.http.HttpResponse.ResponseInfo;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * Parses one HTTP response as a stream of server-sent events (SSE). No further line is read until
 * the previous message has been consumed, so backpressure reaches the member, which decides how to
 * handle a slow consumer.
 *
 * <p>Source: HTML Living Standard §9.2, "Server-sent events".
 */
public final class EventStream implements Flow.Subscriber<String>, WatchStream {
  private static final byte[] EMPTY_BODY = {};
  private static final Message END_OF_STREAM = new Message("", Optional.empty(), "");

  private final ConnectionTracker connectionTracker;
  private final Credentials credentials;
  private final int member;
  private final CompletableFuture<HttpResponse<byte[]>> response;
  private final BlockingQueue<Message> messages = new LinkedBlockingQueue<>();
  private final CompletableFuture<Flow.Subscription> subscription = new CompletableFuture<>();
  private volatile Stopwatch sinceLastActivity = Stopwatch.begin();
  private volatile boolean ended;
  private volatile boolean isAccepted;
  private volatile boolean hasCaughtUp;
  private volatile boolean isRestarting;
  private volatile Optional<HttpHeaders> headers = Optional.empty();

  /** Fields of the partially read message. Confined to the thread that delivers lines. */
  private String event = "";

  private Optional<String> id = Optional.empty();
  private String data = "";

  /**
   * A server-sent event.
   *
   * @param id the position from which to resume after this message
   */
  public record Message(String event, Optional<String> id, String data) {
    /** Whether this is a bookmark after a complete snapshot or transaction. */
    public boolean isBoundary() {
      return !isChange() && id.filter(position -> !position.contains(".")).isPresent();
    }

    public boolean hasFlag(String name) {
      return data.contains('"' + name + '"')
          && Boolean.TRUE.equals(Json.object(Json.read(data)).get(name));
    }

    public boolean isChange() {
      return !event.equals("bookmark") && !event.equals("lagging");
    }
  }

  public EventStream(CallContext context, int member, Request request) {
    connectionTracker = context.connectionTracker();
    credentials = context.credentials();
    this.member = member;
    response =
        context
            .transport()
            .openStream(
                connectionTracker.addresses().get(member), request.toWire(), this::bodySubscriber);
    // A successful response completes before its last lines are delivered, so only onComplete may
    // signal the end of that stream.
    response.whenComplete(
        (httpResponse, failure) -> {
          if (failure != null || httpResponse.statusCode() != 200) {
            messages.add(END_OF_STREAM);
          }
        });
  }

  private BodySubscriber<byte[]> bodySubscriber(ResponseInfo info) {
    headers = Optional.of(info.headers());
    return info.statusCode() == 200
        ? BodySubscribers.fromLineSubscriber(this, end -> EMPTY_BODY, StandardCharsets.UTF_8, "\n")
        : BodySubscribers.ofByteArray();
  }

  @Override
  public void onSubscribe(Flow.Subscription newSubscription) {
    subscription.complete(newSubscription);
    newSubscription.request(1);
  }

  @Override
  public void onNext(String line) {
    sinceLastActivity = Stopwatch.begin();
    if (!isAccepted && (line.startsWith(":") || line.startsWith("event:"))) {
      isAccepted = true;
      credentials.onAccepted();
      connectionTracker.onResponse(member);
    }
    if (line.isEmpty() && !event.isEmpty()) {
      messages.add(new Message(event, id, data));
      event = "";
      id = Optional.empty();
      data = "";
      return;
    }
    int colon = line.indexOf(": ");
    if (colon > 0) {
      String value = line.substring(colon + 2);
      switch (line.substring(0, colon)) {
        case "event" -> event = value;
        case "id" -> id = Optional.of(value);
        case "data" -> data = value;
        default -> {} // members send no other fields
      }
    }
    subscription.join().request(1);
  }

  @Override
  public void onError(Throwable failure) {
    messages.add(END_OF_STREAM);
  }

  @Override
  public void onComplete() {
    messages.add(END_OF_STREAM);
  }

  @Override
  public Optional<String> header(String name) {
    return headers.flatMap(all -> all.firstValue(name));
  }

  @Override
  public int member() {
    return member;
  }

  @Override
  public Optional<Message> next(long waitMs) {
    Message message;
    try {
      message = messages.poll(waitMs, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      throw Errors.interrupted();
    }
    if (message == END_OF_STREAM) {
      ended = true;
    }
    if (message == null || message == END_OF_STREAM) {
      return Optional.empty();
    }
    sinceLastActivity = Stopwatch.begin();
    if (message.isBoundary()) {
      hasCaughtUp = true;
    }
    subscription.join().request(1);
    return Optional.of(message);
  }

  /**
   * The request cannot be changed, but a resumed stream gets a bookmark when it has caught up. A
   * stream that still awaits that bookmark is kept, since each restart would postpone it.
   */
  @Override
  public void requestProgress() {
    if (hasCaughtUp) {
      isRestarting = true;
      close();
    }
  }

  @Override
  public boolean isRestarting() {
    return isRestarting;
  }

  @Override
  public boolean hasEnded() {
    return ended;
  }

  @Override
  public boolean isAccepted() {
    return isAccepted;
  }

  @Override
  public long idleMs() {
    return sinceLastActivity.elapsedMs();
  }

  @Override
  public Optional<Response> rejection() {
    if (!response.isDone() || response.isCompletedExceptionally()) {
      return Optional.empty();
    }
    HttpResponse<byte[]> httpResponse = response.join();
    return httpResponse.statusCode() == 200
        ? Optional.empty()
        : Optional.of(
            new Response(
                httpResponse.statusCode(),
                httpResponse.headers(),
                httpResponse.body(),
                true,
                sinceLastActivity,
                sinceLastActivity));
  }

  @Override
  public void close() {
    response.cancel(true);
    messages.add(END_OF_STREAM);
  }
}
