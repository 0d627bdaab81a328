package io.quorate.consensus.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decodes the frames of an incoming peer connection. A frame is a 4-byte length followed by either
 * a 4-byte CRC32C and the payload, or the payload encrypted by a {@link FrameCipher}.
 *
 * <p>A frame is accumulated directly in the array that is passed on. Netty's decoder would
 * accumulate it in direct memory, which is zeroed on allocation and is reallocated and copied each
 * time it grows.
 */
final class FrameReader extends ChannelInboundHandlerAdapter {
  private static final Logger LOG = LoggerFactory.getLogger(FrameReader.class);

  /** Maximum frame size. */
  private static final int MAX_FRAME_BYTES = 256 << 20;

  /**
   * Limit on the initial allocation. The buffer of a larger frame grows only as its bytes arrive.
   */
  private static final int MAX_INITIAL_BUFFER_BYTES = 1 << 20;

  private static final int LENGTH_BYTES = 4;
  private static final int CRC_BYTES = 4;
  private static final byte[] EMPTY = {};

  private final @Nullable FrameCipher cipher;
  private final Consumer<ByteBuffer> onFrame;
  private final Consumer<String> reject;
  private final byte[] header;
  private final ReusableArray bodyArray = new ReusableArray();
  private int headerBytesRead;
  private byte[] body = EMPTY;
  private int bodyLength;
  private int bodyBytesRead;

  /**
   * Creates the reader for one connection.
   *
   * @param cipher decrypts the frames; null if they carry a checksum instead
   * @param onFrame called with each frame, which is valid only during the call
   * @param reject closes the connection, given the reason
   */
  FrameReader(@Nullable FrameCipher cipher, Consumer<ByteBuffer> onFrame, Consumer<String> reject) {
    this.cipher = cipher;
    this.onFrame = onFrame;
    this.reject = reject;
    header = new byte[cipher == null ? LENGTH_BYTES + CRC_BYTES : LENGTH_BYTES];
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) throws Exception {
    ByteBuf in = (ByteBuf) message;
    try {
      while (in.isReadable()) {
        read(in);
      }
    } finally {
      in.release();
    }
  }

  private void read(ByteBuf in) throws GeneralSecurityException {
    if (headerBytesRead < header.length) {
      int bytes = Math.min(header.length - headerBytesRead, in.readableBytes());
      in.readBytes(header, headerBytesRead, bytes);
      headerBytesRead += bytes;
      if (headerBytesRead < header.length) {
        return;
      }
      startFrame();
    }
    int bytes = Math.min(bodyLength - bodyBytesRead, in.readableBytes());
    if (bodyBytesRead + bytes > body.length) {
      long newCapacity = Math.max(2L * body.length, bodyBytesRead + bytes);
      body = Arrays.copyOf(body, (int) Math.min(newCapacity, bodyLength));
    }
    in.readBytes(body, bodyBytesRead, bytes);
    bodyBytesRead += bytes;
    if (bodyBytesRead == bodyLength) {
      finishFrame();
    }
  }

  private void startFrame() throws GeneralSecurityException {
    long length = (long) ByteBuffer.wrap(header).getInt() - (header.length - LENGTH_BYTES);
    if (length < 0 || length > MAX_FRAME_BYTES) {
      throw new GeneralSecurityException("length out of range: " + length + " bytes");
    }
    bodyLength = (int) length;
    bodyBytesRead = 0;
    body = bodyArray.take(Math.min(bodyLength, MAX_INITIAL_BUFFER_BYTES));
  }

  private void finishFrame() throws GeneralSecurityException {
    byte[] frame = body;
    body = EMPTY;
    headerBytesRead = 0;
    onFrame.accept(
        cipher == null
            ? verifyChecksum(frame)
            : ByteBuffer.wrap(cipher.decrypt(frame, bodyLength)));
  }

  private ByteBuffer verifyChecksum(byte[] frame) throws GeneralSecurityException {
    CRC32C actual = new CRC32C();
    actual.update(frame, 0, bodyLength);
    if ((int) actual.getValue() != ByteBuffer.wrap(header).getInt(LENGTH_BYTES)) {
      throw new GeneralSecurityException("checksum mismatch");
    }
    return ByteBuffer.wrap(frame, 0, bodyLength);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (cause instanceof IOException) {
      LOG.info("Incoming peer connection failed: error={}", cause.getMessage());
      context.close();
    } else {
      reject.accept("invalid frame: " + cause.getMessage());
    }
  }
}
