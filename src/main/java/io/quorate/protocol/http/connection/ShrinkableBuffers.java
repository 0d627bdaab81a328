package io.quorate.protocol.http.connection;

import java.nio.ByteBuffer;
import org.apache.tomcat.util.net.SocketBufferHandler;
import org.jspecify.annotations.Nullable;

/**
 * The buffers of a socket. They are small, except during a request or a large write. Tomcat's class
 * can only grow, so this one delegates to an instance that it replaces.
 */
final class ShrinkableBuffers extends SocketBufferHandler {
  static final int IDLE_READ_BYTES = 1_024;
  static final int IDLE_WRITE_BYTES = 512;
  private static final int FULL_BYTES = 8_192;

  private final SocketBufferHandler idle;
  private volatile SocketBufferHandler buffers;

  ShrinkableBuffers(SocketBufferHandler idle) {
    super(0, 0, false);
    this.idle = idle;
    this.buffers = idle;
  }

  /**
   * Moves the buffered bytes to full-size buffers. The caller must hold the socket's lock.
   *
   * @param spare a result of {@link #shrink} to reuse
   */
  void grow(@Nullable SocketBufferHandler spare) {
    if (buffers != idle) {
      return;
    }
    SocketBufferHandler full =
        spare != null ? spare : new SocketBufferHandler(FULL_BYTES, FULL_BYTES, false);
    full.reset();
    idle.configureReadBufferForRead();
    idle.configureWriteBufferForRead();
    full.getReadBuffer().put(idle.getReadBuffer());
    full.getWriteBuffer().put(idle.getWriteBuffer());
    idle.reset();
    buffers = full;
  }

  /**
   * Has no effect unless both buffers are empty. The caller must hold the socket's lock.
   *
   * @return the full-size buffers, if they were released
   */
  @Nullable SocketBufferHandler shrink() {
    SocketBufferHandler full = buffers;
    if (full == idle || !isReadBufferEmpty() || !isWriteBufferEmpty()) {
      return null;
    }
    buffers = idle;
    return full;
  }

  @Override
  public void reset() {
    buffers.reset();
  }

  @Override
  public void configureReadBufferForWrite() {
    buffers.configureReadBufferForWrite();
  }

  @Override
  public void configureReadBufferForRead() {
    buffers.configureReadBufferForRead();
  }

  @Override
  public ByteBuffer getReadBuffer() {
    return buffers.getReadBuffer();
  }

  @Override
  public boolean isReadBufferEmpty() {
    return buffers.isReadBufferEmpty();
  }

  @Override
  public void unReadReadBuffer(ByteBuffer returned) {
    buffers.unReadReadBuffer(returned);
  }

  @Override
  public void configureWriteBufferForWrite() {
    buffers.configureWriteBufferForWrite();
  }

  @Override
  public void configureWriteBufferForRead() {
    buffers.configureWriteBufferForRead();
  }

  @Override
  public boolean isWriteBufferWritable() {
    return buffers.isWriteBufferWritable();
  }

  @Override
  public ByteBuffer getWriteBuffer() {
    return buffers.getWriteBuffer();
  }

  @Override
  public boolean isWriteBufferEmpty() {
    return buffers.isWriteBufferEmpty();
  }

  @Override
  public void expand(int bytes) {
    grow(null);
    buffers.expand(bytes);
  }

  @Override
  public void free() {
    buffers.free();
  }
}
