package io.quorate.consensus.transport;

import java.lang.ref.WeakReference;

/**
 * A temporary array that consecutive frames share, because allocating a large array costs several
 * times as much as copying into one. It is weakly referenced, so it needs no memory budget.
 *
 * <p>Not thread-safe.
 */
public final class ReusableArray {
  /** Smaller arrays are not shared, so that heartbeats do not keep a large one in use. */
  private static final int MIN_SHARED_BYTES = 4 << 10;

  private WeakReference<byte[]> last = new WeakReference<>(new byte[0]);

  /** Returns an array of at least {@code minBytes}, with any content. Valid until the next call. */
  public byte[] take(int minBytes) {
    if (minBytes < MIN_SHARED_BYTES) {
      return new byte[minBytes];
    }
    byte[] array = last.get();
    if (array == null || array.length < minBytes) {
      array = new byte[minBytes];
      last = new WeakReference<>(array);
    }
    return array;
  }
}
