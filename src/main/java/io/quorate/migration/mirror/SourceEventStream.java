package io.quorate.migration.mirror;

import io.quorate.protocol.http.exchange.Json;
import java.io.IOException;
import java.net.http.WebSocket;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Receives znode events from the source's WebSocket. Messages are requested one at a time, so at
 * most one is in memory and backpressure blocks the source.
 */
final class SourceEventStream implements WebSocket.Listener, Source.Events {
  private final Queue<Object> received = new ConcurrentLinkedQueue<>();
  private final StringBuilder partialMessage = new StringBuilder();
  private final long maxMessageChars;
  private final Runnable onArrival;
  private @Nullable WebSocket socket;

  /** Whether a message has been requested but not yet returned by {@link #poll}. */
  private boolean isRequested;

  /**
   * @param onArrival called when {@link #poll} has a new message or an error to deliver
   */
  SourceEventStream(long maxMessageChars, Runnable onArrival) {
    this.onArrival = onArrival;
    this.maxMessageChars = maxMessageChars;
  }

  void attach(WebSocket webSocket) {
    socket = webSocket;
  }

  private WebSocket socket() {
    if (socket == null) {
      throw new IllegalStateException("the WebSocket is not open");
    }
    return socket;
  }

  @Override
  public void send(Map<String, Object> message) throws IOException {
    try {
      socket().sendText(new String(Json.bytes(message), StandardCharsets.UTF_8), true).join();
    } catch (CompletionException e) {
      throw new IOException("the connection to the source failed", e);
    }
  }

  @Override
  public @Nullable JsonNode poll() throws IOException {
    if (!isRequested) {
      isRequested = true;
      socket().request(1);
    }
    Object next = received.poll();
    if (next instanceof IOException e) {
      throw e;
    }
    if (next == null) {
      return null;
    }
    isRequested = false;
    return Json.parse(String.valueOf(next).getBytes(StandardCharsets.UTF_8));
  }

  // Listener callbacks. They run on the HTTP client's threads, one at a time.

  private void deliver(Object message) {
    received.add(message);
    onArrival.run();
  }

  /** Unlike the default implementation, does not request a message. */
  @Override
  public void onOpen(WebSocket webSocket) {}

  @Override
  public @Nullable CompletionStage<?> onText(WebSocket webSocket, CharSequence part, boolean last) {
    partialMessage.append(part);
    if (partialMessage.length() > maxMessageChars) {
      deliver(new IOException("a znode on the source exceeds this cluster's maximum data size"));
      webSocket.abort();
    } else if (last) {
      deliver(partialMessage.toString());
      partialMessage.setLength(0);
      partialMessage.trimToSize();
    } else {
      webSocket.request(1);
    }
    return null;
  }

  @Override
  public @Nullable CompletionStage<?> onClose(WebSocket webSocket, int status, String reason) {
    deliver(new IOException("the source closed the connection"));
    return null;
  }

  @Override
  public void onError(WebSocket webSocket, Throwable error) {
    deliver(new IOException("the connection to the source failed: " + error, error));
  }

  @Override
  public void close() {
    if (socket != null) {
      socket.abort();
    }
  }
}
