package io.quorate.cli.process;

import java.lang.ref.Reference;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;

/** Arguments for {@link Libc}. Their addresses are valid until this is closed. Not thread-safe. */
final class NativeMemory implements AutoCloseable {
  /** Exceeds every opaque structure in use, in glibc and in musl. */
  private static final int STRUCTURE_BYTES = 1_024;

  private final List<ByteBuffer> buffers = new ArrayList<>();

  /** Returns zeroed memory for one structure or result. */
  ByteBuffer structure() {
    return allocate(STRUCTURE_BYTES);
  }

  /** Returns the address of a {@code sigset_t}. */
  long signalSet(long mask) {
    return Libc.address(structure().putLong(0, mask));
  }

  long string(byte[] bytes) {
    return Libc.address(allocate(bytes.length + 1).put(0, bytes));
  }

  /** Returns the address of a null-terminated array of strings. */
  long strings(List<byte[]> strings) {
    ByteBuffer pointers = allocate((strings.size() + 1) * Long.BYTES);
    strings.forEach(bytes -> pointers.putLong(string(bytes)));
    return Libc.address(pointers.rewind());
  }

  private ByteBuffer allocate(int sizeBytes) {
    buffers.add(ByteBuffer.allocateDirect(sizeBytes).order(ByteOrder.nativeOrder()));
    return buffers.getLast();
  }

  @Override
  public void close() {
    Reference.reachabilityFence(buffers);
  }
}
