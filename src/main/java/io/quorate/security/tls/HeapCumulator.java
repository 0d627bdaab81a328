package io.quorate.security.tls;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.codec.ByteToMessageDecoder;

/**
 * Collects a TLS handler's input on the heap. The native AES-GCM would copy a direct buffer into an
 * array that it never releases, which is 16 KB per connection.
 */
public enum HeapCumulator implements ByteToMessageDecoder.Cumulator {
  INSTANCE;

  @Override
  public ByteBuf cumulate(ByteBufAllocator allocator, ByteBuf cumulation, ByteBuf input) {
    try {
      if (cumulation.isReadable() && cumulation.hasArray()) {
        return cumulation.writeBytes(input);
      }
      ByteBuf joined = allocator.heapBuffer(cumulation.readableBytes() + input.readableBytes());
      joined.writeBytes(cumulation).writeBytes(input);
      cumulation.release();
      return joined;
    } finally {
      input.release();
    }
  }
}
