package io.quorate.client.internal.transport;

import java.io.UncheckedIOException;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodySubscriber;
import java.net.http.HttpResponse.BodySubscribers;
import java.net.http.HttpResponse.ResponseInfo;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;

/** Sends an {@link Exchange} as an HTTP request. Single-use. */
final class HttpAttempt {
  private static final int NO_CONTENT = 204;
  private static final long CONNECTION_RETURN_MS = 50;
  private static final byte[] NO_BODY = {};

  private final Endpoint endpoint;
  private final Route route;
  private final Exchange exchange;

  HttpAttempt(Endpoint endpoint, Route route, Exchange exchange) {
    this.endpoint = endpoint;
    this.route = route;
    this.exchange = exchange;
  }

  void start() {
    if (exchange.response.isDone()) {
      return;
    }
    CompletableFuture<HttpResponse<byte[]>> sent =
        route.sendAsync(exchange.request, new RequestBody(), this::subscriberFor);
    exchange.onAbandoned(
        cause -> {
          sent.cancel(true);
          if (cause == Exchange.Abandonment.TIMEOUT) {
            endpoint.onSilence(route);
          }
        });
    if (exchange.response.isCompletedExceptionally()) {
      sent.cancel(true);
    }
    sent.whenComplete(
        (response, failure) -> {
          if (failure == null) { // a proxy's challenge for a tunnel has no body
            byte[] body = Objects.requireNonNullElse(response.body(), NO_BODY);
            complete(
                new WireResponse(response.statusCode(), HeaderLines.of(response.headers()), body));
          } else if (!exchange.response.isDone()) {
            endpoint.onFailure(route, exchange, Failures.unwrap(failure));
          }
        });
  }

  /**
   * The subscriber delivers the response, because the future of {@code sendAsync} completes in the
   * common pool, which the application may keep busy.
   */
  private BodySubscriber<byte[]> subscriberFor(ResponseInfo info) {
    exchange.onProgress();
    int status = info.statusCode();
    HeaderLines headers = HeaderLines.of(info.headers());
    if (status < 300 && exchange.request.kind() == WireRequest.Kind.STREAM) {
      var stream = new StreamedBody(exchange.timeoutMs);
      if (!exchange.complete(new WireResponse(status, headers, NO_BODY, stream))) {
        stream.close();
      }
      return BodySubscribers.fromSubscriber(stream, unused -> NO_BODY);
    }
    var body = new ResponseBody();
    body.getBody().thenAccept(bytes -> onBody(new WireResponse(status, headers, bytes)));
    return body;
  }

  private void onBody(WireResponse response) {
    if (response.status() == NO_CONTENT) {
      // Only this connection is not pooled yet, so the next request would open another one.
      endpoint.executor.schedule(
          () -> complete(response), CONNECTION_RETURN_MS, TimeUnit.MILLISECONDS);
    } else {
      complete(response);
    }
  }

  private void complete(WireResponse response) {
    if (!exchange.response.isDone()) {
      endpoint.onResponse(route, response);
      route
          .misroutingOf(response.status(), response.headers())
          .ifPresentOrElse(exchange::failAtProxy, () -> exchange.complete(response));
    }
  }

  /** Observes the start and the progress of the request. */
  private final class RequestBody implements BodyPublisher {
    private final BodyPublisher bytes = BodyPublishers.ofByteArray(exchange.request.body());
    private volatile boolean isSubscribed;

    /**
     * The request's head contains the length, so it cannot leave before this call. {@code
     * HttpClient} resends a read, and with a system property also a write, which may lack an
     * idempotency key. A body is therefore sent only once.
     */
    @Override
    public long contentLength() {
      if (isSubscribed || !exchange.markSent()) {
        throw new UncheckedIOException("the connection was closed", new ClosedChannelException());
      }
      return bytes.contentLength();
    }

    @Override
    public void subscribe(Flow.Subscriber<? super ByteBuffer> subscriber) {
      isSubscribed = bytes.contentLength() > 0;
      bytes.subscribe(
          new Flow.Subscriber<ByteBuffer>() {
            @Override
            public void onSubscribe(Flow.Subscription subscription) {
              subscriber.onSubscribe(subscription);
            }

            @Override
            public void onNext(ByteBuffer chunk) {
              exchange.onProgress();
              subscriber.onNext(chunk);
            }

            @Override
            public void onError(Throwable failure) {
              subscriber.onError(failure);
            }

            @Override
            public void onComplete() {
              subscriber.onComplete();
            }
          });
    }
  }

  /** Buffers a body, and reports its progress. */
  private final class ResponseBody implements BodySubscriber<byte[]> {
    private final BodySubscriber<byte[]> bytes = BodySubscribers.ofByteArray();

    @Override
    public CompletionStage<byte[]> getBody() {
      return bytes.getBody();
    }

    @Override
    public void onSubscribe(Flow.Subscription subscription) {
      bytes.onSubscribe(subscription);
    }

    @Override
    public void onNext(List<ByteBuffer> chunks) {
      exchange.onProgress();
      bytes.onNext(chunks);
    }

    @Override
    public void onError(Throwable failure) {
      bytes.onError(failure);
    }

    @Override
    public void onComplete() {
      bytes.onComplete();
    }
  }
}
