package io.quorate.bench;

import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLEngineResult.Status;
import org.jspecify.annotations.Nullable;

/**
 * A connection with optional TLS, for clients that serve many connections from one selector. It
 * blocks until it is registered. Not thread-safe.
 */
final class ClientChannel implements Closeable {
  private static final int MAX_RECORD_BYTES = 17 * 1024;
  private static final int READ_TIMEOUT_MS = 60_000;
  private static final ThreadLocal<ByteBuffer> OUTBOUND =
      ThreadLocal.withInitial(() -> ByteBuffer.allocate(2 * MAX_RECORD_BYTES));

  private final SocketChannel channel;
  private final @Nullable SSLEngine engine;
  private final ByteBuffer inbound;

  /** Connects, and completes the TLS handshake if there is an engine. */
  ClientChannel(String host, int port, @Nullable SSLEngine engine) throws IOException {
    this.engine = engine;
    inbound = ByteBuffer.allocate(engine == null ? 0 : MAX_RECORD_BYTES);
    channel = SocketChannel.open(new InetSocketAddress(host, port));
    try {
      channel.socket().setTcpNoDelay(true);
      channel.socket().setSoTimeout(READ_TIMEOUT_MS);
      if (engine != null) {
        handshake(engine);
      }
    } catch (IOException e) {
      channel.close();
      throw e;
    }
  }

  private void handshake(SSLEngine engine) throws IOException {
    engine.beginHandshake();
    while (engine.getHandshakeStatus() != HandshakeStatus.NOT_HANDSHAKING) {
      if (engine.getHandshakeStatus() == HandshakeStatus.NEED_TASK) {
        engine.getDelegatedTask().run();
      } else if (engine.getHandshakeStatus() == HandshakeStatus.NEED_WRAP) {
        write(ByteBuffer.allocate(0));
      } else if (!decryptRecord(engine, OUTBOUND.get().clear())) {
        fill(inbound);
      }
    }
  }

  private void fill(ByteBuffer buffer) throws IOException {
    int count;
    if (channel.isBlocking()) {
      var in = channel.socket().getInputStream(); // unlike the channel, it applies the timeout
      count = in.read(buffer.array(), buffer.position(), buffer.remaining());
      buffer.position(buffer.position() + Math.max(0, count));
    } else {
      count = channel.read(buffer);
    }
    if (count < 0) {
      throw new EOFException("the server closed the connection");
    }
  }

  void register(Selector selector, Object attachment) throws IOException {
    channel.configureBlocking(false).register(selector, SelectionKey.OP_READ, attachment);
  }

  /** Writes all bytes. It spins if they exceed the socket's send buffer. */
  void write(ByteBuffer source) throws IOException {
    do {
      ByteBuffer bytes = source;
      if (engine != null) {
        bytes = OUTBOUND.get().clear();
        Status status = engine.wrap(source, bytes).getStatus();
        if (status != Status.OK && source.hasRemaining()) {
          throw new IOException("TLS write failed: " + status);
        }
        bytes.flip();
      }
      while (bytes.hasRemaining()) {
        channel.write(bytes);
      }
    } while (source.hasRemaining());
  }

  /** Appends the bytes that have arrived, if any. With TLS, all of them must fit. */
  void read(ByteBuffer target) throws IOException {
    fill(engine == null ? target : inbound);
    while (engine != null && inbound.position() > 0 && decryptRecord(engine, target)) {
      // The selector does not report records that are already buffered.
    }
  }

  /** Returns false if no complete record is buffered. */
  private boolean decryptRecord(SSLEngine engine, ByteBuffer target) throws IOException {
    var result = engine.unwrap(inbound.flip(), target);
    inbound.compact();
    if (result.getStatus() == Status.CLOSED || result.getStatus() == Status.BUFFER_OVERFLOW) {
      throw new IOException("TLS read failed: " + result.getStatus());
    }
    return result.bytesConsumed() > 0;
  }

  @Override
  public void close() {
    try (channel) {
      if (engine != null) {
        engine.closeOutbound();
        write(ByteBuffer.allocate(0));
      }
    } catch (IOException e) {
      // The server has closed the connection first.
    }
  }
}
