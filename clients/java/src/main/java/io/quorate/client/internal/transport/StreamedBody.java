package io.quorate.client.internal.transport;

import java.io.IOException;
import java.io.InputStream;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * A response body with a timeout for each read, which the JDK's own stream lacks. Like a socket's
 * stream, it ignores interrupts. One thread may read, and any thread may close it.
 */
final class StreamedBody extends InputStream implements Flow.Subscriber<List<ByteBuffer>> {
  private final long readTimeoutMs;
  private final CompletableFuture<Flow.Subscription> subscription = new CompletableFuture<>();

  /** At most 1 element is requested ahead. An empty one ends the body. */
  private final BlockingQueue<Optional<List<ByteBuffer>>> arrivals = new LinkedBlockingQueue<>();

  private volatile Optional<Throwable> failure = Optional.empty();

  // Confined to the reader.
  private final Queue<ByteBuffer> chunks = new ArrayDeque<>();
  private boolean hasEnded;

  StreamedBody(long readTimeoutMs) {
    this.readTimeoutMs = readTimeoutMs;
  }

  @Override
  public int read() throws IOException {
    return fill() ? chunks.element().get() & 0xff : -1;
  }

  @Override
  public int read(byte[] bytes, int offset, int length) throws IOException {
    Objects.checkFromIndexSize(offset, length, bytes.length);
    if (length == 0) {
      return 0;
    }
    if (!fill()) {
      return -1;
    }
    int count = Math.min(length, chunks.element().remaining());
    chunks.element().get(bytes, offset, count);
    return count;
  }

  /** Waits until the first chunk has a byte. Returns false at the end of the body. */
  private boolean fill() throws IOException {
    while (!hasEnded && (chunks.isEmpty() || !chunks.element().hasRemaining())) {
      if (chunks.poll() == null) {
        Optional<List<ByteBuffer>> next = awaitArrival();
        hasEnded = next.isEmpty();
        next.ifPresent(chunks::addAll);
        subscription.thenAccept(source -> source.request(1));
      }
    }
    if (hasEnded && failure.isPresent()) {
      throw new IOException(Failures.reason(failure.get()), failure.get());
    }
    return !hasEnded;
  }

  private Optional<List<ByteBuffer>> awaitArrival() throws SocketTimeoutException {
    Optional<List<ByteBuffer>> next;
    try {
      next = arrivals.poll(readTimeoutMs, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      try {
        return awaitArrival();
      } finally {
        Thread.currentThread().interrupt();
      }
    }
    if (next == null) {
      throw new SocketTimeoutException("no data within " + readTimeoutMs + " ms");
    }
    return next;
  }

  @Override
  public void close() {
    subscription.thenAccept(Flow.Subscription::cancel);
    onError(new IOException("the stream is closed"));
  }

  @Override
  public void onSubscribe(Flow.Subscription source) {
    source.request(1);
    subscription.complete(source);
  }

  @Override
  public void onNext(List<ByteBuffer> arrived) {
    arrivals.add(Optional.of(arrived));
  }

  @Override
  public void onError(Throwable cause) {
    failure = Optional.of(cause);
    onComplete();
  }

  @Override
  public void onComplete() {
    arrivals.add(Optional.empty());
  }
}
