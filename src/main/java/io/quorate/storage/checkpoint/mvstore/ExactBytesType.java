package io.quorate.storage.checkpoint.mvstore;

import java.nio.ByteBuffer;
import org.h2.mvstore.WriteBuffer;
import org.h2.mvstore.type.BasicDataType;
import org.h2.mvstore.type.ByteArrayDataType;

/**
 * MVStore's byte array type, in the same format, but with exact memory accounting.
 *
 * <p>By default, MVStore counts a key or value with a moving average of sampled sizes. Large values
 * that follow small ones then neither split their page nor count as unsaved, and a single flush can
 * exhaust the heap.
 */
final class ExactBytesType extends BasicDataType<byte[]> {
  static final ExactBytesType INSTANCE = new ExactBytesType();

  private static final ByteArrayDataType FORMAT = ByteArrayDataType.INSTANCE;

  private ExactBytesType() {}

  @Override
  public boolean isMemoryEstimationAllowed() {
    return false;
  }

  @Override
  public int getMemory(byte[] bytes) {
    return FORMAT.getMemory(bytes);
  }

  @Override
  public int compare(byte[] first, byte[] second) {
    return FORMAT.compare(first, second);
  }

  @Override
  public void write(WriteBuffer buffer, byte[] bytes) {
    FORMAT.write(buffer, bytes);
  }

  @Override
  public byte[] read(ByteBuffer buffer) {
    return FORMAT.read(buffer);
  }

  @Override
  public byte[][] createStorage(int size) {
    return FORMAT.createStorage(size);
  }
}
