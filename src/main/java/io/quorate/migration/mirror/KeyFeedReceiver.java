package io.quorate.migration.mirror;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * Receives a {@link KeyFeed} on the standby. A dedicated thread reads ahead up to a byte limit,
 * beyond which backpressure blocks the source.
 */
final class KeyFeedReceiver implements Source.Stream<KeyFeed.Frame> {
  private static final int READ_AHEAD_BYTES = 1 << 20;

  /** Estimated heap overhead per message, in addition to its size on the wire. */
  private static final int MESSAGE_OVERHEAD_BYTES = 256;

  private final InputStream body;
  private final Queue<KeyFeed.Frame> received = new ConcurrentLinkedQueue<>();
  private final Semaphore readAheadPermits = new Semaphore(READ_AHEAD_BYTES);
  private final Thread reader;
  private volatile @Nullable IOException failure;

  /**
   * @param onArrival called when {@link #poll} has a new frame or an error to deliver
   */
  KeyFeedReceiver(InputStream body, long maxFrameBytes, Runnable onArrival) {
    this.body = body;
    reader =
        Thread.ofVirtual()
            .name("quorate-mirror-keys")
            .start(() -> readLoop(maxFrameBytes, onArrival));
  }

  private void readLoop(long maxFrameBytes, Runnable onArrival) {
    var in = new DataInputStream(new BufferedInputStream(body));
    try {
      while (true) {
        KeyFeed.Frame frame = KeyFeed.read(in, maxFrameBytes);
        readAheadPermits.acquire(permitsFor(frame));
        received.add(frame);
        onArrival.run();
      }
    } catch (EOFException e) {
      failure = new IOException("the source closed the key feed", e);
    } catch (IOException e) {
      failure = new IOException("the source's key feed failed: " + e.getMessage(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    onArrival.run();
  }

  private static int permitsFor(KeyFeed.Frame frame) {
    return Math.min(READ_AHEAD_BYTES, MESSAGE_OVERHEAD_BYTES + frame.sizeBytes());
  }

  @Override
  public KeyFeed.@Nullable Frame poll() throws IOException {
    IOException failed = failure;
    KeyFeed.Frame frame = received.poll();
    if (frame != null) {
      readAheadPermits.release(permitsFor(frame));
    } else if (failed != null) {
      throw failed;
    }
    return frame;
  }

  @Override
  public void close() throws IOException {
    reader.interrupt();
    body.close();
  }
}
