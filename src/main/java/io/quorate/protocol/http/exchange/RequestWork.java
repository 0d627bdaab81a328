package io.quorate.protocol.http.exchange;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.connection.RequestParking;
import io.quorate.server.overload.ClientMemory;
import io.quorate.server.overload.ClientMemory.Kind;
import io.quorate.server.overload.Work;
import io.quorate.server.overload.WorkAdmission;
import io.quorate.server.overload.WorkRejectedException;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Work} of an HTTP request or a call, for code that does not know the request. Bound to
 * the request's thread while its handler runs; the {@link ResponseWriter} charges the response.
 *
 * <p>The static methods throw a {@link Problem}, 429 or 413, so a handler must call them before it
 * submits a write. Outside a handler they reserve nothing.
 */
public final class RequestWork {
  /** A task over less data needs no CPU permit. */
  private static final int LARGE_BYTES = 32 << 10;

  /** Upper bounds count for at most 1/4 of the memory for work. */
  private static final int UPPER_BOUND_DIVISOR = 4;

  private static final ThreadLocal<@Nullable RequestWork> CURRENT = new ThreadLocal<>();

  private final ApiRequest request;
  private final ClientMemory memory;
  private @Nullable Work work;
  private long upperBoundBytes;

  private RequestWork(ApiRequest request, ClientMemory memory) {
    this.request = request;
    this.memory = memory;
  }

  public static RequestWork open(ApiRequest request, ClientMemory memory) {
    var opened = new RequestWork(request, memory);
    CURRENT.set(opened);
    return opened;
  }

  public void close() {
    CURRENT.remove();
    shrinkTo(0);
  }

  /** Reserves memory until the handler returns. Cheap enough to call for each item. */
  public static void reserve(long bytes) {
    if (CURRENT.get() instanceof RequestWork current) {
      current.add(bytes);
    }
  }

  /**
   * Like {@link #reserve}, for memory that may be far smaller, or shared with other requests. It
   * limits how many such requests run at once, but is never too large by itself.
   */
  public static void reserveUpTo(long bytes) {
    if (CURRENT.get() instanceof RequestWork current) {
      long maxBytes = current.memory.work().maxBytes() / UPPER_BOUND_DIVISOR;
      long addedBytes = Math.clamp(maxBytes - current.upperBoundBytes, 0, bytes);
      current.upperBoundBytes += addedBytes;
      current.add(addedBytes);
    }
  }

  /** Returns the work of the current request, for a thread that its handler waits for. */
  public static Work current() {
    return Objects.requireNonNull(CURRENT.get()).work();
  }

  /** Runs a task whose result retains little, and releases what it has reserved. */
  public static <T> T releasing(Supplier<T> task) {
    if (!(CURRENT.get() instanceof RequestWork current)) {
      return task.get();
    }
    long bytes = current.work == null ? 0 : current.work.bytes();
    long upperBoundBytes = current.upperBoundBytes;
    try {
      return task.get();
    } finally {
      current.upperBoundBytes = upperBoundBytes;
      current.shrinkTo(bytes);
    }
  }

  /**
   * Runs {@code task}, under a CPU permit if it is large.
   *
   * @param dataBytes the amount of data that it may visit
   */
  public static <T> T compute(long dataBytes, Supplier<T> task) {
    if (!isLarge(dataBytes)) {
      return task.get();
    }
    try {
      return CURRENT.get() instanceof RequestWork current
          ? current.work().compute(task::get)
          : WorkAdmission.computeUnlessBusy(task::get);
    } catch (WorkRejectedException e) {
      throw Problems.of(e);
    }
  }

  static boolean isLarge(long dataBytes) {
    return dataBytes >= LARGE_BYTES;
  }

  private void add(long bytes) {
    if (bytes >= Work.SMALL_BYTES && memory.usedBytes(Kind.WORK) > work().bytes()) {
      RequestParking.requireMemoryToWait(request);
    }
    try {
      work().reserve(bytes);
    } catch (WorkRejectedException e) {
      throw Problems.of(e);
    }
  }

  private Work work() {
    if (work == null) {
      work = memory.work().open(HttpCaller.client(request));
    }
    return work;
  }

  /** Each check of a long poll starts as new work, whose wait for a CPU is limited. */
  private void shrinkTo(long bytes) {
    if (work != null && bytes == 0) {
      work.close();
      work = null;
    } else if (work != null) {
      work.shrinkTo(bytes);
    }
  }
}
