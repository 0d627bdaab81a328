package io.quorate.protocol.http.calls;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.web.socket.BinaryMessage;
import org.springframework.web.socket.WebSocketSession;

/**
 * Sends the records of one socket in their order. Whatever is queued goes as one frame, without a
 * timer. The senders limit the queue. Thread-safe.
 */
final class RecordWriter {
  static final int MAX_FRAME_BYTES = 128 << 10;

  private static final Logger LOG = LoggerFactory.getLogger(RecordWriter.class);

  private final WebSocketSession socket;
  private final Executor executor;
  private final Runnable onFailure;

  // Guarded by this. Invariant: the queue is empty unless a thread is writing or about to.
  private final Queue<Outgoing> queue = new ArrayDeque<>();
  private boolean isWriting;

  /**
   * @param beforeSend runs before the client can have seen the record
   * @param afterSend gets false if the client has certainly not received the record
   */
  record Outgoing(byte[] bytes, Runnable beforeSend, Consumer<Boolean> afterSend) {}

  RecordWriter(WebSocketSession socket, Executor executor, Runnable onFailure) {
    this.socket = socket;
    this.executor = executor;
    this.onFailure = onFailure;
  }

  /** Never blocks. */
  void send(Outgoing record) {
    if (enqueue(record)) {
      executor.execute(this::writeAfterWaitingThreads);
    }
  }

  /** Saves a thread hand-over if the socket is idle. May block. */
  void sendOnThisThread(Outgoing record) {
    if (enqueue(record)) {
      writeFrame();
    }
  }

  synchronized boolean isIdle() {
    return !isWriting;
  }

  /** Returns whether the caller must start writing. */
  private synchronized boolean enqueue(Outgoing record) {
    queue.add(record);
    boolean wasIdle = !isWriting;
    isWriting = true;
    return wasIdle;
  }

  /** The calls that one batch of writes has woken then share a frame. */
  private void writeAfterWaitingThreads() {
    Thread.yield();
    writeFrame();
  }

  private void writeFrame() {
    List<Outgoing> records = takeFrame();
    ByteBuffer frame =
        ByteBuffer.allocate(records.stream().mapToInt(record -> record.bytes.length).sum());
    for (Outgoing record : records) {
      record.beforeSend.run();
      frame.put(record.bytes);
    }
    boolean isSent = trySend(frame.flip());
    records.forEach(record -> record.afterSend.accept(isSent));
    if (continuesWriting()) {
      executor.execute(this::writeAfterWaitingThreads);
    }
  }

  private synchronized List<Outgoing> takeFrame() {
    var records = new ArrayList<Outgoing>();
    int bytes = 0;
    do {
      bytes += queue.element().bytes.length;
      records.add(queue.remove());
    } while (!queue.isEmpty() && bytes + queue.element().bytes.length <= MAX_FRAME_BYTES);
    return records;
  }

  private synchronized boolean continuesWriting() {
    isWriting = !queue.isEmpty();
    return isWriting;
  }

  private boolean trySend(ByteBuffer frame) {
    try {
      socket.sendMessage(new BinaryMessage(frame));
      return true;
    } catch (IOException | RuntimeException e) { // a closed socket throws either
      LOG.debug("WebSocket client disconnected", e);
      onFailure.run();
      return false;
    }
  }
}
