package io.quorate.protocol.http.exchange;

import io.quorate.state.tree.Bytes;
import java.nio.ByteBuffer;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;

/**
 * Hashes the parts of a response into an ETag that is the same on every member. Two CRCs with
 * different polynomials give 64 bits at the speed of the CPU's CRC instructions. Not thread-safe.
 */
public final class EtagHash {
  private final CRC32 high = new CRC32();
  private final CRC32C low = new CRC32C();
  private final ByteBuffer number = ByteBuffer.allocate(Long.BYTES);

  public EtagHash add(long value) {
    return update(number.putLong(0, value).array());
  }

  public EtagHash add(boolean value) {
    return add(value ? 1 : 0);
  }

  public EtagHash add(String text) {
    return add(Bytes.utf8(text));
  }

  public EtagHash add(Bytes bytes) {
    return add(bytes.size()).update(bytes.backingArray());
  }

  private EtagHash update(byte[] bytes) {
    high.update(bytes);
    low.update(bytes);
    return this;
  }

  @Override
  public String toString() {
    return Long.toHexString(high.getValue() << 32 | low.getValue());
  }
}
