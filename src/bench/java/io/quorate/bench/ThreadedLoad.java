package io.quorate.bench;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** A load whose threads each run a loop until the window ends. */
abstract class ThreadedLoad implements LoadGenerator {
  private static final long GRACE_NANOS = Duration.ofSeconds(30).toNanos();
  private static final long MAX_IDLE_NANOS = Duration.ofSeconds(45).toNanos();

  private final int threads;
  private final List<FutureTask<LatencyRecorder>> tasks = new ArrayList<>();
  private MeasurementWindow window = new MeasurementWindow(0, 0);

  ThreadedLoad(int threads) {
    this.threads = threads;
  }

  /** Returns whether a server may have closed the connections since the last window. */
  boolean hasBeenIdle() {
    return window.isOver(System.nanoTime() - MAX_IDLE_NANOS);
  }

  /** Runs one thread's loop, which must end when it is interrupted. */
  abstract void run(int thread, MeasurementWindow window, LatencyRecorder recorder)
      throws Exception;

  @Override
  public void start(MeasurementWindow window) {
    this.window = window;
    tasks.clear();
    for (int i = 0; i < threads; i++) {
      int thread = i;
      tasks.add(
          new FutureTask<>(
              () -> {
                var recorder = new LatencyRecorder(window);
                run(thread, window, recorder);
                return recorder;
              }));
      Thread.ofPlatform().name("load-" + i).start(tasks.getLast());
    }
  }

  @Override
  public LatencyRecorder.Summary finish() throws Exception {
    var recorders = new ArrayList<LatencyRecorder>();
    try {
      for (var task : tasks) {
        try {
          recorders.add(
              task.get(window.endNanos() + GRACE_NANOS - System.nanoTime(), TimeUnit.NANOSECONDS));
        } catch (TimeoutException e) {
          // Another thread's failure may be the cause.
        }
      }
    } finally {
      tasks.forEach(task -> task.cancel(true));
    }
    if (recorders.size() < threads) {
      throw new TimeoutException("a request had no response 30 s after the window");
    }
    return LatencyRecorder.summarize(recorders, window);
  }
}
