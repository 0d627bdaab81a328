package io.quorate.bench;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Measures the time from sending a write to each watcher's event. Every watcher must get exactly
 * one event before the next write. One thread serves all watchers, also between the windows.
 */
final class WatchLoad extends ThreadedLoad {
  private static final long MAX_WRITES_PER_SECOND = 100;
  private static final long MAX_EVENTS_PER_SECOND = 5_000;
  private static final long KEEP_ALIVE_NANOS = Duration.ofSeconds(13).toNanos();

  private final int count;
  private final Connector<WatchClient> connector;
  private final List<WatchClient> watchers = new CopyOnWriteArrayList<>();
  private final Selector selector = Selector.open();
  private final FutureTask<Boolean> receiver = new FutureTask<>(this::receive);
  private volatile @Nullable Write current;
  private volatile boolean isClosing;
  private @Nullable WatchClient writer;
  private long writes;
  private long intervalNanos;

  private record Write(
      long number, long sentNanos, LatencyRecorder recorder, CountDownLatch missing) {}

  /** The writer connects to the same member as the first watcher. */
  WatchLoad(int count, Connector<WatchClient> connector) throws IOException {
    super(1);
    this.count = count;
    this.connector = connector;
    Thread.ofPlatform().name("watchers").start(receiver);
  }

  @Override
  public void connect() throws Exception {
    while (watchers.size() < count) {
      WatchClient watcher = connector.open(watchers.size());
      watcher.subscribe();
      watcher.channel.register(selector, watcher);
      watchers.add(watcher);
    }
    await("subscriptions")
        .pollDelay(Duration.ZERO)
        .until(
            () -> receiver.isDone() || watchers.stream().allMatch(watcher -> watcher.isSubscribed));
    rethrowReceiverFailure();
    writer = connector.open(0);
  }

  @Override
  public void endWarmUp() {
    intervalNanos =
        Math.max(
            1_000_000_000L / MAX_WRITES_PER_SECOND, 1_000_000_000L * count / MAX_EVENTS_PER_SECOND);
  }

  @Override
  void run(int thread, MeasurementWindow window, LatencyRecorder recorder) throws Exception {
    WatchClient client = Objects.requireNonNull(writer);
    try {
      for (long due = window.startNanos() - intervalNanos;
          !window.isOver(due);
          due = Math.max(due + intervalNanos, System.nanoTime())) {
        MeasurementWindow.sleepUntil(due);
        var missing = new CountDownLatch(count);
        current = new Write(++writes, System.nanoTime(), recorder, missing);
        client.write();
        if (!missing.await(20, TimeUnit.SECONDS)) {
          rethrowReceiverFailure();
          throw new IOException(missing.getCount() + " watchers had no event after 20 s");
        }
      }
    } finally {
      client.close();
    }
  }

  private void rethrowReceiverFailure() throws Exception {
    if (receiver.isDone()) {
      receiver.get();
    }
  }

  private boolean receive() throws IOException {
    long keepAliveDue = System.nanoTime();
    int next = 0;
    while (!isClosing) {
      selector.select(50);
      for (SelectionKey key : selector.selectedKeys()) {
        receiveFrom((WatchClient) key.attachment());
      }
      selector.selectedKeys().clear();
      for (; keepAliveDue < System.nanoTime(); keepAliveDue += KEEP_ALIVE_NANOS / count) {
        next = (next + 1) % count;
        if (next < watchers.size()) {
          watchers.get(next).keepAlive();
        }
      }
    }
    return true;
  }

  private void receiveFrom(WatchClient watcher) throws IOException {
    long before = watcher.events;
    watcher.receive();
    if (watcher.events > before) {
      Write write = current;
      if (write == null || watcher.events != write.number) {
        throw new IOException("a watcher got more events than there were writes");
      }
      write.recorder.recordSuccess(write.sentNanos, System.nanoTime());
      write.missing.countDown();
    }
  }

  @Override
  public void close() throws Exception {
    isClosing = true;
    try (selector) {
      receiver.get();
    } finally {
      watchers.forEach(WatchClient::close);
    }
  }
}
