package io.quorate.consensus.microraft.store;

import io.quorate.consensus.wal.Disk;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;

/** Buffered stream adapters for a {@link Disk.DiskFile}. */
final class DiskStreams {
  private static final int BUFFER_BYTES = 256 * 1024;

  private DiskStreams() {}

  static final class Output extends OutputStream {
    private final Disk.DiskFile file;
    private final ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
    private long position;

    Output(Disk.DiskFile file) {
      this.file = file;
    }

    /** Returns the number of bytes flushed to the file. */
    long position() {
      return position;
    }

    @Override
    public void write(int b) throws IOException {
      if (!buffer.hasRemaining()) {
        flush();
      }
      buffer.put((byte) b);
    }

    @Override
    public void write(byte[] bytes, int offset, int count) throws IOException {
      if (count > buffer.remaining()) {
        flush();
      }
      if (count > buffer.remaining()) {
        file.write(ByteBuffer.wrap(bytes, offset, count), position);
        position += count;
      } else {
        buffer.put(bytes, offset, count);
      }
    }

    @Override
    public void flush() throws IOException {
      buffer.flip();
      int count = buffer.remaining();
      file.write(buffer, position);
      position += count;
      buffer.clear();
    }

    @Override
    public void close() throws IOException {
      file.close();
    }
  }

  static final class Input extends InputStream {
    private final Disk.DiskFile file;
    private final ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES).flip();
    private long position;

    Input(Disk.DiskFile file, long position) {
      this.file = file;
      this.position = position;
    }

    @Override
    public int read() throws IOException {
      return fill() ? buffer.get() & 0xff : -1;
    }

    @Override
    public int read(byte[] destination, int offset, int count) throws IOException {
      if (count == 0) {
        return 0;
      }
      if (!fill()) {
        return -1;
      }
      int size = Math.min(count, buffer.remaining());
      buffer.get(destination, offset, size);
      return size;
    }

    private boolean fill() throws IOException {
      if (!buffer.hasRemaining()) {
        buffer.clear();
        position += file.read(buffer, position);
        buffer.flip();
      }
      return buffer.hasRemaining();
    }

    @Override
    public void close() throws IOException {
      file.close();
    }
  }
}
