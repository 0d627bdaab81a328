package io.quorate.protocol.http.connection;

import java.nio.ByteBuffer;
import org.apache.tomcat.util.net.SocketBufferHandler;

/**
 * The buffers of a plaintext socket. They shrink when it becomes a WebSocket, which has buffers of
 * its own. Tomcat's class can only grow, so this one delegates to an instance that it replaces.
 */
final class ShrinkableBuffers extends SocketBufferHandler {
  private static final int SHRUNK_READ_BYTES = 1_024;
  private static final int SHRUNK_WRITE_BYTES = 256;

  private final int readBytes;
  private final int writeBytes;
  private volatile SocketBufferHandler buffers;

  ShrinkableBuffers(SocketBufferHandler buffers) {
    super(0, 0, false);
    this.buffers = buffers;
    this.readBytes = buffers.getReadBuffer().capacity();
    this.writeBytes = buffers.getWriteBuffer().capacity();
  }

  /** Has no effect unless both buffers are empty. No other thread may be using the socket. */
  void shrink() {
    if (isReadBufferEmpty() && isWriteBufferEmpty()) {
      buffers = new SocketBufferHandler(SHRUNK_READ_BYTES, SHRUNK_WRITE_BYTES, false);
    }
  }

  /** Tomcat calls this before it reuses the buffers for another connection. */
  @Override
  public void reset() {
    if (getReadBuffer().capacity() < readBytes) {
      buffers = new SocketBufferHandler(readBytes, writeBytes, false);
    }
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
    buffers.expand(bytes);
  }

  @Override
  public void free() {
    buffers.free();
  }
}
