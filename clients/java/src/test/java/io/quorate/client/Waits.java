package io.quorate.client;

import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** Waits for conditions and for calls on other threads. */
public final class Waits {
  public static final long LIMIT_SECONDS = 60;

  private Waits() {}

  public static void until(BooleanSupplier condition) throws InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(LIMIT_SECONDS);
    while (!condition.getAsBoolean()) {
      assertTrue(System.nanoTime() < deadline, "the condition did not come true");
      Thread.sleep(10);
    }
  }

  /** Cancelling the result interrupts the call. */
  public static <T> Future<T> start(Callable<T> call) {
    var task = new FutureTask<>(call);
    Thread.startVirtualThread(task);
    return task;
  }

  public static <T> T result(Future<T> call) throws Exception {
    return call.get(LIMIT_SECONDS, TimeUnit.SECONDS);
  }

  static QuorateException failure(Future<?> call) {
    Throwable cause = assertThrows(ExecutionException.class, () -> result(call)).getCause();
    return assertInstanceOf(QuorateException.class, cause);
  }
}
