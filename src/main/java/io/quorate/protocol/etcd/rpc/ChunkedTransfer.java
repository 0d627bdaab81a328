package io.quorate.protocol.etcd.rpc;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends one large response in chunks. The next chunk is encoded only after the previous one has
 * been written, so a client that stops reading costs one chunk of heap.
 *
 * <p>The unsent data is shared with the store until its revision is compacted. After that, only a
 * stalled client keeps it on the heap, so it is charged to that client's memory budget, and the
 * transfer is aborted if it does not fit.
 *
 * <p>A size limit instead would cancel a watch on a large delete at every resume. The length costs
 * an extra pass. JSON streams bypass Netty's HTTP encoder, because clients parse each HTTP chunk as
 * one message.
 *
 * <p>Confined to the connection's event loop.
 */
final class ChunkedTransfer {
  /** Heap of the chunk in flight and of its copy in the transport. */
  static final long BUFFER_BYTES = 2L * ChunkEncoder.CHUNK_BYTES;

  /** A client is stalled when it reads less than {@link #MIN_PROGRESS_BYTES} in this time. */
  static final int STALL_TIMEOUT_SECONDS = 10;

  /** The timeout once new data needs the heap that the response may be retaining. */
  static final int FULL_HEAP_STALL_TIMEOUT_SECONDS = 3;

  static final int MIN_PROGRESS_BYTES = 4 << 20;

  private static final Logger LOG = LoggerFactory.getLogger(ChunkedTransfer.class);

  /**
   * Receives the events of a transfer. At most one of the last 3 methods is called, and only once.
   */
  interface Listener {
    void onChunk(ChunkEncoder.Chunk chunk);

    void onComplete();

    /** The transfer failed between messages, so an error can still be sent. */
    void onFailure(Throwable failure);

    void onAbort();
  }

  private final ChunkWriter writer;
  private final CallMemory memory;
  private final Executor eventLoop;
  private final Listener listener;

  /** Null once the transfer has ended, so that the stall timer does not retain the response. */
  private LazyResponse.@Nullable Chunked<?> response;

  private @Nullable ChunkEncoder encoder;
  private int stalledSeconds;
  private long progressBytes;
  private long chargedBytes;

  ChunkedTransfer(
      LazyResponse.Chunked<?> response,
      ChunkWriter writer,
      CallMemory memory,
      Executor eventLoop,
      Listener listener) {
    this.response = response;
    this.writer = writer;
    this.memory = memory;
    this.eventLoop = eventLoop;
    this.listener = listener;
  }

  void start() {
    scheduleStallCheck();
    scheduleStep(this::advance);
  }

  /** Discards the unsent data without notifying the listener. */
  void cancel() {
    response = null;
    encoder = null;
    memory.release(chargedBytes);
    chargedBytes = 0;
  }

  /** Defers a step, so that the event loop serves other connections between chunks. */
  private void scheduleStep(Consumer<LazyResponse.Chunked<?>> step) {
    eventLoop.execute(
        () -> {
          try {
            if (response != null) {
              step.accept(response);
            }
          } catch (RuntimeException | LinkageError | StackOverflowError e) {
            LOG.warn("Aborting etcd response: write failed", e);
            abort();
          }
        });
  }

  private void advance(LazyResponse.Chunked<?> current) {
    if (encoder != null && encoder.hasNext()) {
      progressBytes += ChunkEncoder.CHUNK_BYTES;
      if (progressBytes >= MIN_PROGRESS_BYTES) {
        progressBytes = 0;
        stalledSeconds = 0;
      }
      ChunkEncoder.Chunk chunk = encoder.next();
      listener.onChunk(chunk);
      writer
          .write(chunk)
          .onComplete(
              written -> scheduleStep(written.succeeded() ? this::advance : closed -> abort()));
    } else if (current.messages().hasNext()) {
      encoder = null;
      encode(current.messages().next());
    } else {
      cancel();
      listener.onComplete();
    }
  }

  private void encode(LazyMessage message) {
    CompletableFuture.supplyAsync(() -> writer.encode(message), Thread::startVirtualThread)
        .whenComplete(
            (encoded, failure) ->
                scheduleStep(
                    current -> {
                      if (failure != null) {
                        cancel();
                        listener.onFailure(failure);
                      } else {
                        encoder = new ChunkEncoder(encoded);
                        advance(current);
                      }
                    }));
  }

  private void scheduleStallCheck() {
    CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS, Runnable::run)
        .execute(
            () ->
                scheduleStep(
                    current -> {
                      scheduleStallCheck();
                      checkStall();
                    }));
  }

  void checkStall() {
    if (response == null || encoder == null || chargedBytes > 0) {
      return;
    }
    if (++stalledSeconds < FULL_HEAP_STALL_TIMEOUT_SECONDS || !response.source().isCompacted()) {
      return;
    }
    long bytes = response.source().sharedBytes();
    if (stalledSeconds < STALL_TIMEOUT_SECONDS && memory.connection().ledger().fitsInHeap(bytes)) {
      return;
    }
    if (memory.tryAcquireWithHeadroom(bytes)) {
      chargedBytes = bytes;
    } else {
      LOG.warn(
          "Aborting etcd response to a stalled client: its revision is compacted and it exceeds the"
              + " client's memory budget, stalledSeconds={}, bytes={}",
          stalledSeconds,
          bytes);
      abort();
    }
  }

  private void abort() {
    cancel();
    listener.onAbort();
    writer.abort();
  }
}
