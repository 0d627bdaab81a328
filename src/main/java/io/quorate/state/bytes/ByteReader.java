package io.quorate.state.bytes;

import io.quorate.state.tree.Bytes;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Queue;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Decodes the output of a {@link ByteWriter}. Every length is checked against the remaining input
 * before memory is allocated, so a corrupt length cannot cause a large allocation. Not thread-safe.
 */
public final class ByteReader {
  private byte[] buffer;
  private int end;
  private int position;

  /** The input after {@link #buffer}; null if the input is a single array. */
  private @Nullable Queue<byte[]> chunks;

  /** The number of payload bytes in {@link #chunks}. */
  private long queuedBytes;

  private ByteReader(byte[] buffer, int end) {
    this.buffer = buffer;
    this.end = end;
  }

  /**
   * Returns a reader over [{@code from}, {@code end}) of {@code buffer}, which must not be modified
   * afterwards.
   */
  public static ByteReader wrap(byte[] buffer, int from, int end) {
    var reader = new ByteReader(buffer, end);
    reader.position = from;
    return reader;
  }

  /**
   * Verifies the checksum appended by {@link ByteWriter#finishWithChecksum} with the same context,
   * and returns a reader over the payload.
   */
  public static ByteReader verifyChecksum(byte[] context, byte[] checksummed)
      throws MalformedException {
    return verifyChecksum(context, checksummed, 0, checksummed.length);
  }

  /**
   * Like {@link #verifyChecksum(byte[], byte[])}, for the range [{@code from}, {@code to}) of
   * {@code buffer}.
   */
  public static ByteReader verifyChecksum(byte[] context, byte[] buffer, int from, int to)
      throws MalformedException {
    int end = to - Integer.BYTES;
    if (end < from) {
      throw new MalformedException("too short for a checksum: " + (to - from) + " bytes");
    }
    var crc = new CRC32C();
    crc.update(context);
    crc.update(buffer, from, end - from);
    int stored = 0;
    for (int i = end; i < to; i++) {
      stored = stored << 8 | buffer[i] & 0xff;
    }
    if (stored != (int) crc.getValue()) {
      throw new MalformedException("checksum mismatch over " + (end - from) + " bytes");
    }
    return wrap(buffer, from, end);
  }

  /**
   * Like {@link #verifyChecksum(byte[], byte[])}, for input in chunks. The reader removes each
   * chunk as it reaches it, so the input and the decoded values are never both in memory in full.
   */
  public static ByteReader verifyChecksum(byte[] context, Queue<byte[]> chunks)
      throws MalformedException {
    long payloadBytes = chunks.stream().mapToLong(chunk -> chunk.length).sum() - Integer.BYTES;
    var crc = new CRC32C();
    crc.update(context);
    int stored = 0;
    long unchecked = payloadBytes;
    for (byte[] chunk : chunks) {
      int length = Math.clamp(unchecked, 0, chunk.length);
      crc.update(chunk, 0, length);
      unchecked -= length;
      for (int i = length; i < chunk.length; i++) {
        stored = stored << 8 | chunk[i] & 0xff;
      }
    }
    if (payloadBytes < 0 || stored != (int) crc.getValue()) {
      throw new MalformedException("checksum mismatch over " + payloadBytes + " bytes");
    }
    var reader = new ByteReader(new byte[0], 0);
    reader.chunks = chunks;
    reader.queuedBytes = payloadBytes;
    return reader;
  }

  public int readByte() throws MalformedException {
    requireRemaining(1);
    return buffer[position++] & 0xff;
  }

  public boolean readBoolean() throws MalformedException {
    int value = readByte();
    if (value > 1) {
      throw new MalformedException("invalid boolean: " + value);
    }
    return value == 1;
  }

  public long readVarint() throws MalformedException {
    long value = 0;
    for (int shift = 0; shift < 64; shift += 7) {
      byte next = (byte) readByte();
      value |= (next & 0x7fL) << shift;
      if (next >= 0) {
        return value;
      }
    }
    throw new MalformedException("a number without end at byte " + position);
  }

  public long readSigned() throws MalformedException {
    long value = readVarint();
    return value >>> 1 ^ -(value & 1);
  }

  public int readSignedInt() throws MalformedException {
    return toIntExact(readSigned());
  }

  /** Reads a varint that must be a non-negative int. */
  public int readNonNegativeInt() throws MalformedException {
    int value = toIntExact(readVarint());
    if (value < 0) {
      throw new MalformedException("negative: " + value);
    }
    return value;
  }

  private static int toIntExact(long value) throws MalformedException {
    if (value != (int) value) {
      throw new MalformedException("out of range: " + value);
    }
    return (int) value;
  }

  public long readFixed64() throws MalformedException {
    requireRemaining(8);
    long value = 0;
    for (int i = 0; i < 8; i++) {
      value = value << 8 | buffer[position++] & 0xff;
    }
    return value;
  }

  /**
   * Reads an element count. Each element takes at least 1 byte, so the count must not exceed the
   * remaining input.
   */
  public int readCount() throws MalformedException {
    int count = readNonNegativeInt();
    requireRemaining(count);
    return count;
  }

  public String readString() throws MalformedException {
    int size = readCount();
    var text = new String(buffer, position, size, StandardCharsets.UTF_8);
    position += size;
    return text;
  }

  public byte[] readBlock() throws MalformedException {
    return readRaw(readCount());
  }

  public @Nullable Bytes readBytes() throws MalformedException {
    int sizePlusOne = readNonNegativeInt();
    return sizePlusOne == 0 ? null : Bytes.wrap(readRaw(sizePlusOne - 1));
  }

  public @Nullable String readNullableString() throws MalformedException {
    return readBoolean() ? readString() : null;
  }

  /** Returns a reader over the next length-prefixed block, and advances this reader past it. */
  public ByteReader readSlice() throws MalformedException {
    int size = readCount();
    ByteReader slice = wrap(buffer, position, position + size);
    position += size;
    return slice;
  }

  /** Reads all remaining bytes. */
  public byte[] readRemaining() throws MalformedException {
    return readRaw(toIntExact(remainingBytes()));
  }

  public long remainingBytes() {
    return queuedBytes + end - position;
  }

  public boolean isAtEnd() {
    return remainingBytes() == 0;
  }

  public void expectEnd() throws MalformedException {
    if (!isAtEnd()) {
      throw new MalformedException(remainingBytes() + " unexpected trailing bytes");
    }
  }

  public byte[] readRaw(int size) throws MalformedException {
    requireRemaining(size);
    byte[] out = Arrays.copyOfRange(buffer, position, position + size);
    position += size;
    return out;
  }

  private void requireRemaining(int bytes) throws MalformedException {
    if (end - position < bytes) {
      refill(bytes);
    }
  }

  /** Joins chunks to the unread part of the buffer until it has at least {@code bytes}. */
  private void refill(int bytes) throws MalformedException {
    if (chunks == null || remainingBytes() < bytes) {
      throw new MalformedException((bytes - remainingBytes()) + " bytes are missing");
    }
    int length = end - position;
    for (Iterator<byte[]> next = chunks.iterator(); length < bytes; ) {
      length += next.next().length;
    }
    ByteBuffer joined = ByteBuffer.allocate(length).put(buffer, position, end - position);
    while (joined.hasRemaining()) {
      joined.put(chunks.remove());
    }
    long remaining = remainingBytes();
    buffer = joined.array();
    position = 0;
    end = (int) Math.min(length, remaining);
    queuedBytes = remaining - end;
  }
}
