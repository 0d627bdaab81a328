package io.quorate.protocol.etcd.client;

import com.google.protobuf.Message;
import io.quorate.protocol.etcd.GrpcMessageDecoder;
import io.quorate.protocol.etcd.client.EtcdEndpoint.ConnectionRefusedException;
import io.quorate.protocol.etcd.client.EtcdEndpoint.ErrorResponseException;
import io.quorate.protocol.etcd.rpc.EtcdException;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.grpc.common.GrpcStatus;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.ConnectException;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A gRPC call with one request, whose responses one thread reads. The stream is paused while the
 * reader is behind, so a snapshot or a watch needs little memory.
 *
 * @param <A> the response type
 */
final class GrpcCall<A extends Message> implements AutoCloseable {
  /** Limit on the HTTP/2 frames, of typically 16 KB, that wait for the reader. */
  private static final int MAX_BUFFERED_FRAMES = 256;

  static final int MAX_MESSAGE_BYTES = 256 << 20;
  private static final int HTTP2_CANCEL = 8;

  private final String url;
  private final GrpcMessageDecoder<A> decoder;
  private final Future<HttpClientRequest> request;
  private final BlockingQueue<Received> received = new LinkedBlockingQueue<>();
  private boolean hasEnded;

  /** A response exceeds the size limit of its call. */
  static final class ResponseTooLargeException extends IOException {
    private static final long serialVersionUID = 1;

    ResponseTooLargeException(String message) {
      super(message);
    }
  }

  private sealed interface Received {}

  private record Frame(Buffer data, HttpClientResponse stream) implements Received {}

  private record End(@Nullable IOException failure) implements Received {}

  /**
   * Sends the request once the stream is open.
   *
   * @param halfClose false for a bidirectional stream, which the server may end on a half-close
   */
  GrpcCall(
      String url,
      Future<HttpClientRequest> request,
      Message message,
      A prototype,
      int maxMessageBytes,
      boolean halfClose) {
    this.url = url;
    this.request = request;
    decoder = new GrpcMessageDecoder<>(prototype, maxMessageBytes);
    request.onComplete(
        opened -> send(opened, GrpcMessageDecoder.frame(message), halfClose), this::onFailure);
  }

  private void send(HttpClientRequest opened, Buffer body, boolean halfClose) {
    opened.exceptionHandler(this::onFailure);
    opened.response().onComplete(this::onResponse, this::onFailure);
    opened.setChunked(true);
    (halfClose ? opened.end(body) : opened.write(body)).onFailure(this::onFailure);
  }

  private void onResponse(HttpClientResponse response) {
    response.pause();
    response.exceptionHandler(this::onFailure);
    response.handler(data -> received.add(new Frame(data, response)));
    response.endHandler(end -> received.add(new End(errorOf(response))));
    response.fetch(MAX_BUFFERED_FRAMES);
  }

  private @Nullable IOException errorOf(HttpClientResponse response) {
    String status = trailer(response, "grpc-status");
    if (status == null) {
      return new IOException(url + " is not a gRPC server: HTTP status " + response.statusCode());
    }
    return status.equals("0")
        ? null
        : new ErrorResponseException(url + " responded: " + trailer(response, "grpc-message"));
  }

  /** A response without messages has its trailers among the headers. */
  private static @Nullable String trailer(HttpClientResponse response, String name) {
    String value = response.getTrailer(name);
    return value != null ? value : response.getHeader(name);
  }

  private void onFailure(Throwable failure) {
    Throwable cause = failure.getCause(); // of a failed TLS handshake, it has the reason
    String reason = String.valueOf((cause == null ? failure : cause).getMessage());
    // Timeouts and unreachable networks are ConnectExceptions too.
    boolean isRefused = failure instanceof ConnectException && reason.contains("refused");
    received.add(
        new End(
            isRefused
                ? new ConnectionRefusedException(url + " refused the connection")
                : new IOException("the connection to " + url + " failed: " + reason, failure)));
  }

  /** Returns the next response; empty after the timeout, or if the call {@link #hasEnded}. */
  Optional<A> poll(long timeoutMs) throws IOException {
    try {
      Optional<A> message = decoder.next();
      while (message.isEmpty() && !hasEnded) {
        switch (received.poll(timeoutMs, TimeUnit.MILLISECONDS)) {
          case null -> {
            return Optional.empty();
          }
          case Frame frame -> {
            frame.stream.fetch(1);
            decoder.append(frame.data);
            message = decoder.next();
          }
          case End end -> {
            hasEnded = true;
            if (end.failure != null) {
              throw end.failure;
            }
          }
        }
      }
      return message;
    } catch (EtcdException e) {
      String message = url + " sent an invalid response: " + e.text();
      throw e.status() == GrpcStatus.RESOURCE_EXHAUSTED
          ? new ResponseTooLargeException(message)
          : new IOException(message, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while waiting for " + url);
    }
  }

  /** Returns the next response; empty if the call has ended without an error. */
  Optional<A> next(long timeoutMs) throws IOException {
    Optional<A> message = poll(timeoutMs);
    if (message.isEmpty() && !hasEnded) {
      throw new IOException(url + " did not respond within " + timeoutMs + " ms");
    }
    return message;
  }

  /** Returns the only response of a unary call. */
  A result(long timeoutMs) throws IOException {
    A result = next(timeoutMs).orElseThrow(() -> new IOException(url + " sent no response"));
    next(timeoutMs); // the status
    return result;
  }

  boolean hasEnded() {
    return hasEnded;
  }

  /** Cancels the call unless it has ended. */
  @Override
  public void close() {
    if (!hasEnded) {
      request.onSuccess(opened -> opened.reset(HTTP2_CANCEL));
    }
  }
}
