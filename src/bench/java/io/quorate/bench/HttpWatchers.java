package io.quorate.bench;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Opens many HTTP watches, each a streaming response on its own connection, and reads them all on
 * one thread.
 */
public final class HttpWatchers implements AutoCloseable {
  private static final int MAX_CONCURRENT_CONNECTS = 30;

  private final Selector selector = Selector.open();
  private final byte[] request;
  private final byte[] openedMarker;
  private final byte[] eventMarker;
  private final int count;
  private final Thread thread;
  private volatile boolean stopping;
  private volatile CountDownLatch watchesRegistered;
  private volatile CountDownLatch notified = new CountDownLatch(0);
  private volatile long latestNotificationNanos;

  /**
   * Opens the watches and waits until all are registered.
   *
   * @param request the complete HTTP request that opens a stream
   * @param openedMarker text in the response that shows the watch is registered
   * @param eventMarker text that occurs once per event
   */
  public HttpWatchers(
      Transport transport,
      List<Integer> ports,
      int count,
      String request,
      String openedMarker,
      String eventMarker)
      throws IOException, InterruptedException {
    this.count = count;
    this.request = request.getBytes(StandardCharsets.UTF_8);
    this.openedMarker = openedMarker.getBytes(StandardCharsets.UTF_8);
    this.eventMarker = eventMarker.getBytes(StandardCharsets.UTF_8);
    this.watchesRegistered = new CountDownLatch(count);
    this.thread = Thread.ofPlatform().name("watch-streams").start(this::run);
    for (int i = 0; i < count; i++) {
      while (watchesRegistered.getCount() > 0
          && i - (count - watchesRegistered.getCount()) >= MAX_CONCURRENT_CONNECTS) {
        Thread.sleep(1);
        if (!thread.isAlive()) {
          throw new IllegalStateException("a watch stream was closed by its server");
        }
      }
      var channel = transport.channel(ports.get(i % ports.size()));
      channel.write(ByteBuffer.wrap(this.request));
      channel.register(selector, new MarkerScanner(channel));
      selector.wakeup();
    }
    if (!watchesRegistered.await(120, TimeUnit.SECONDS)) {
      long missing = watchesRegistered.getCount();
      close();
      throw new IllegalStateException(missing + " watch streams did not open within 120 s");
    }
  }

  /** Resets the notification count. Call it before the write whose event is awaited. */
  public void expectEvent() {
    notified = new CountDownLatch(count);
  }

  /**
   * Waits until every watcher is notified and returns the {@link System#nanoTime()} of the last
   * notification.
   */
  public long awaitNotified() throws InterruptedException {
    if (!notified.await(60, TimeUnit.SECONDS)) {
      throw new IllegalStateException(
          notified.getCount() + " watchers were not notified within 60 s");
    }
    return latestNotificationNanos;
  }

  private void run() {
    var in = ByteBuffer.allocate(64 * 1024);
    try {
      while (!stopping) {
        selector.select(20);
        for (SelectionKey key : selector.selectedKeys()) {
          var scanner = (MarkerScanner) key.attachment();
          scanner.channel.read(in.clear());
          for (int i = 0; i < in.position(); i++) {
            scanner.onByte(in.get(i));
          }
        }
        selector.selectedKeys().clear();
      }
    } catch (IOException e) {
      System.err.println("Watch stream failed: " + e.getMessage());
    }
  }

  @Override
  public void close() throws IOException, InterruptedException {
    stopping = true;
    selector.wakeup();
    thread.join();
    for (SelectionKey key : selector.keys()) {
      ((MarkerScanner) key.attachment()).channel.close();
    }
    selector.close();
  }

  /** Scans one response for the markers, including those split across reads. */
  private final class MarkerScanner {
    private final ClientChannel channel;
    private boolean isOpen;
    private int matched;

    MarkerScanner(ClientChannel channel) {
      this.channel = channel;
    }

    void onByte(byte next) {
      byte[] marker = isOpen ? eventMarker : openedMarker;
      // A marker's first byte occurs in it only once, so a mismatch needs no backtracking.
      matched = next == marker[matched] ? matched + 1 : next == marker[0] ? 1 : 0;
      if (matched == marker.length) {
        matched = 0;
        if (isOpen) {
          latestNotificationNanos = System.nanoTime();
          notified.countDown();
        } else {
          isOpen = true;
          watchesRegistered.countDown();
        }
      }
    }
  }
}
