package io.quorate.bench;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;

/** Contenders acquire and release one lock. The latency is the wait for it. */
final class LockLoad extends ThreadedLoad {
  /** Without any time in the critical section, a second holder would go unnoticed. */
  private static final long HOLD_NANOS = 50_000;

  private final int contenders;
  private final Connector<LockClient> connector;
  private final List<LockClient> clients = new ArrayList<>();
  private final AtomicBoolean isHeld = new AtomicBoolean();

  LockLoad(int contenders, Connector<LockClient> connector) {
    super(contenders);
    this.contenders = contenders;
    this.connector = connector;
  }

  @Override
  public void connect() throws Exception {
    while (clients.size() < contenders) {
      clients.add(connector.open(clients.size()));
    }
  }

  @Override
  void run(int thread, MeasurementWindow window, LatencyRecorder recorder) throws Exception {
    LockClient client = clients.get(thread);
    for (long start = System.nanoTime(); !window.isOver(start); start = System.nanoTime()) {
      client.acquire();
      if (isHeld.getAndSet(true)) {
        throw new IllegalStateException("2 clients hold the lock");
      }
      recorder.recordSuccess(start, System.nanoTime());
      LockSupport.parkNanos(HOLD_NANOS);
      isHeld.set(false);
      client.release();
    }
  }

  @Override
  public LatencyRecorder.Summary finish() throws Exception {
    var summary = super.finish();
    if (!clients.getFirst().keepsItselfAlive()) {
      close();
    }
    return summary;
  }

  @Override
  public void close() throws Exception {
    while (!clients.isEmpty()) {
      clients.removeLast().close();
    }
  }
}
