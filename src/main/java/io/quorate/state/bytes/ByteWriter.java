package io.quorate.state.bytes;

import io.quorate.state.tree.Bytes;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A growable buffer for encoding binary records. Not thread-safe.
 *
 * <p>Integers are varints as in protocol buffers: 7 bits per byte, least significant first. Signed
 * integers are zigzag-encoded first, so that small values of either sign stay short.
 *
 * <p>A large immutable value that does not fit in the buffer is kept by reference, and copied only
 * into the result.
 */
public final class ByteWriter {
  /**
   * Extra capacity added on growth, so that small fields after a large one do not double the array.
   */
  private static final int SPARE_BYTES = 64;

  private static final int STREAM_BUFFER_BYTES = 4 << 10;

  /** A shorter value is cheaper to copy than to keep by reference. */
  public static final int MIN_REFERENCED_BYTES = 512;

  private byte[] buffer;
  private int size;

  /** Receives the bytes that overflow the buffer; null if the buffer grows instead. */
  private @Nullable Consumer<ByteBuffer> overflow;

  private long flushedBytes;

  private @Nullable Reference lastReference;
  private int referencedBytes;

  /** A value that belongs before the byte at {@code offset} of the buffer. */
  private record Reference(int offset, ByteBuffer value, @Nullable Reference previous) {}

  public ByteWriter(int expectedBytes) {
    this(new byte[Math.max(16, expectedBytes)], 0);
  }

  private ByteWriter(byte[] buffer, int size) {
    this.buffer = buffer;
    this.size = size;
  }

  /**
   * Returns a writer that appends to {@code buffer} after its first {@code size} bytes, which count
   * as written. If the buffer overflows, it holds only a part of the content.
   */
  public static ByteWriter appendingTo(byte[] buffer, int size) {
    return new ByteWriter(buffer, size);
  }

  /**
   * Runs {@code encoder} in constant memory, and passes its output to {@code chunks}. A chunk is
   * valid only during that call.
   *
   * @return the size of the output
   */
  public static long stream(Consumer<ByteWriter> encoder, Consumer<ByteBuffer> chunks) {
    var out = new ByteWriter(STREAM_BUFFER_BYTES);
    out.overflow = chunks;
    encoder.accept(out);
    out.flushTo(chunks);
    return out.flushedBytes;
  }

  public ByteWriter writeByte(int value) {
    ensureCapacity(1);
    buffer[size++] = (byte) value;
    return this;
  }

  /** Writes a varint. Meant for values that are rarely negative: a negative one takes 10 bytes. */
  public ByteWriter writeVarint(long value) {
    if ((value & ~0x7fL) == 0) { // fast path: most values fit into 1 byte
      return writeByte((int) value);
    }
    ensureCapacity(sizeOf(value));
    long rest = value;
    while ((rest & ~0x7fL) != 0) {
      buffer[size++] = (byte) (rest | 0x80);
      rest >>>= 7;
    }
    buffer[size++] = (byte) rest;
    return this;
  }

  /** Writes a zigzag-encoded varint. */
  public ByteWriter writeSigned(long value) {
    return writeVarint(zigzag(value));
  }

  /** Writes 8 bytes, big-endian. Meant for values that use all 64 bits. */
  public ByteWriter writeFixed64(long value) {
    ensureCapacity(8);
    for (int shift = 56; shift >= 0; shift -= 8) {
      buffer[size++] = (byte) (value >>> shift);
    }
    return this;
  }

  /** Writes a string as length-prefixed UTF-8. */
  public ByteWriter writeString(String value) {
    return writeBlock(value.getBytes(StandardCharsets.UTF_8));
  }

  /** Writes a length-prefixed byte array. */
  public ByteWriter writeBlock(byte[] value) {
    writeVarint(value.length);
    return writeRaw(value);
  }

  public ByteWriter writeRaw(byte[] value) {
    return writeRaw(value, 0, value.length);
  }

  /** Writes the remaining bytes of {@code value} without changing its position or limit. */
  public ByteWriter writeRaw(ByteBuffer value) {
    int length = value.remaining();
    if (overflow != null && length > buffer.length) {
      flushTo(overflow);
      overflow.accept(value.duplicate());
      flushedBytes += length;
      return this;
    }
    ensureCapacity(length);
    value.get(value.position(), buffer, size, length);
    size += length;
    return this;
  }

  public ByteWriter writeRaw(byte[] value, int from, int to) {
    ensureCapacity(to - from);
    System.arraycopy(value, from, buffer, size, to - from);
    size += to - from;
    return this;
  }

  /** Like {@link #writeRaw(ByteBuffer)}, for a value that the caller never modifies or moves. */
  public ByteWriter writeImmutable(ByteBuffer value) {
    int length = value.remaining();
    if (length < MIN_REFERENCED_BYTES || length <= buffer.length - size || overflow != null) {
      return writeRaw(value);
    }
    lastReference = new Reference(size, value, lastReference);
    referencedBytes = Math.addExact(referencedBytes, length);
    return this;
  }

  /** Writes length-prefixed bytes, encoding null distinctly from empty. */
  public ByteWriter writeBytes(@Nullable Bytes value) {
    if (value == null) {
      return writeByte(0);
    }
    return writeVarint(value.size() + 1L).writeImmutable(value.buffer());
  }

  /**
   * Like {@link #writeBytes}, for the last field before {@link #finishWithChecksum}. Sizes the
   * buffer exactly, which saves that method a copy.
   */
  public ByteWriter writeLastBytes(@Nullable Bytes value) {
    int extraBytes = value == null ? 1 : sizeOf(value.size() + 1L) + value.size();
    buffer = Arrays.copyOf(buffer, Math.addExact(size, extraBytes + Integer.BYTES));
    return writeBytes(value);
  }

  public ByteWriter writeNullableString(@Nullable String value) {
    return value == null ? writeByte(0) : writeByte(1).writeString(value);
  }

  public int size() {
    return Math.addExact(size, referencedBytes);
  }

  /** Like {@link #size}, but includes the bytes that {@link #stream} has passed on. */
  public long totalBytes() {
    return flushedBytes + size + referencedBytes;
  }

  public byte[] toArray() {
    return copyOf(size());
  }

  /** Returns the written bytes at the start of a new array of {@code length} bytes. */
  private byte[] copyOf(int length) {
    if (lastReference == null) {
      return Arrays.copyOf(buffer, length);
    }
    var out = new byte[length];
    int bufferEnd = size;
    int shift = referencedBytes;
    for (Reference next = lastReference; next != null; next = next.previous) {
      System.arraycopy(buffer, next.offset, out, next.offset + shift, bufferEnd - next.offset);
      ByteBuffer value = next.value;
      shift -= value.remaining();
      value.get(value.position(), out, next.offset + shift, value.remaining());
      bufferEnd = next.offset;
    }
    System.arraycopy(buffer, 0, out, 0, bufferEnd);
    return out;
  }

  /** Returns the encoded size of a value written by {@link #writeVarint}. */
  public static int sizeOf(long number) {
    return (Long.SIZE - Long.numberOfLeadingZeros(number | 1) + 6) / 7;
  }

  /** Returns the encoded size of a value written by {@link #writeSigned}. */
  public static int sizeOfSigned(long value) {
    return sizeOf(zigzag(value));
  }

  private static long zigzag(long value) {
    return value << 1 ^ value >> 63;
  }

  /**
   * Returns the written bytes followed by a 4-byte CRC32C over {@code context} and those bytes. If
   * the buffer has exactly the required size, it is returned without a copy, so the writer must not
   * be used afterwards.
   */
  public byte[] finishWithChecksum(byte[] context) {
    int length = size();
    int end = length + Integer.BYTES;
    byte[] out = buffer.length == end && lastReference == null ? buffer : copyOf(end);
    var crc = new CRC32C();
    crc.update(context);
    crc.update(out, 0, length);
    int checksum = (int) crc.getValue();
    for (int i = 0; i < Integer.BYTES; i++) {
      out[length + i] = (byte) (checksum >>> 24 - 8 * i);
    }
    return out;
  }

  private void flushTo(Consumer<ByteBuffer> chunks) {
    chunks.accept(ByteBuffer.wrap(buffer, 0, size));
    flushedBytes += size;
    size = 0;
  }

  private void ensureCapacity(int extraBytes) {
    if (buffer.length - size < extraBytes) {
      flushOrGrow(extraBytes);
    }
  }

  private void flushOrGrow(int extraBytes) {
    if (overflow != null) {
      flushTo(overflow);
    }
    if (buffer.length - size < extraBytes) {
      int needed = Math.addExact(Math.addExact(size, extraBytes), SPARE_BYTES);
      buffer = Arrays.copyOf(buffer, Math.max(buffer.length * 2, needed));
    }
  }
}
