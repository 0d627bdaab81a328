package io.quorate.state.codec;

import io.quorate.state.bytes.ByteWriter;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import java.util.zip.CRC32C;

/**
 * A checkpoint value that can be as large as the data set, such as the record of a mass delete. It
 * is encoded while it is written, to the same bytes as {@link ByteWriter#finishWithChecksum}
 * returns.
 */
public final class StreamedValue {
  /** Smaller values are written and read as one array. */
  static final int MIN_BYTES = 1 << 20;

  private final byte[] key;
  private final Consumer<ByteWriter> encoder;

  private StreamedValue(byte[] key, Consumer<ByteWriter> encoder) {
    this.key = key;
    this.encoder = encoder;
  }

  /**
   * Puts the output of {@code encoder} into {@code sink}, streaming it if it is large.
   *
   * @param estimatedBytes the size of the output, or a high estimate
   * @param bufferBytes the part of it that {@link ByteWriter} will not keep by reference
   */
  static void put(
      CheckpointCodec.Sink sink,
      String map,
      byte[] key,
      long estimatedBytes,
      long bufferBytes,
      Consumer<ByteWriter> encoder) {
    if (estimatedBytes < MIN_BYTES) {
      var out = new ByteWriter((int) bufferBytes + Integer.BYTES);
      encoder.accept(out);
      sink.put(map, key, out.finishWithChecksum(key));
    } else {
      sink.putStreamed(map, key, new StreamedValue(key, encoder));
    }
  }

  /** Passes the value to {@code chunks}. A chunk is valid only during that call. */
  public void writeTo(Consumer<ByteBuffer> chunks) {
    var crc = new CRC32C();
    crc.update(key);
    ByteWriter.stream(
        encoder,
        chunk -> {
          crc.update(chunk.duplicate());
          chunks.accept(chunk);
        });
    chunks.accept(ByteBuffer.allocate(Integer.BYTES).putInt(0, (int) crc.getValue()));
  }

  /** Returns the size, including the checksum. Costs one pass of the encoder. */
  long sizeBytes() {
    return ByteWriter.stream(encoder, chunk -> {}) + Integer.BYTES;
  }
}
