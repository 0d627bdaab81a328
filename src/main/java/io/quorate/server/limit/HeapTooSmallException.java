package io.quorate.server.limit;

/** Stops a member that cannot hold the data that the other voters have admitted. */
public final class HeapTooSmallException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  HeapTooSmallException(long heapBytes, long requiredBytes) {
    super(
        "This member's heap is too small for the cluster's data: heap="
            + (heapBytes >> 20)
            + " MB. Restart it with at least -Xmx"
            + (requiredBytes >> 20)
            + "m, or with the heap of the voters",
        null,
        false,
        false);
  }
}
