package io.quorate.protocol.http.connection;

import io.quorate.security.tls.TlsConnections;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import javax.net.ssl.SSLEngineResult;
import org.apache.tomcat.util.collections.SynchronizedStack;
import org.apache.tomcat.util.net.NioEndpoint;
import org.apache.tomcat.util.net.SSLSupport;
import org.apache.tomcat.util.net.SecureNioChannel;
import org.jspecify.annotations.Nullable;
import org.springframework.util.StringUtils;

/**
 * Tomcat's TLS channel, without its 4 buffers of 16 KB per connection. Each operation borrows
 * buffers for a whole TLS record, and the connection keeps only the bytes that are left over. Reads
 * accept a destination of any size, so the socket can have {@link ShrinkableBuffers}.
 *
 * <p>Tomcat's buffers would be most of an idle connection's memory. The cost is one more copy of
 * each received byte.
 *
 * <p>Thread-safe: a WebSocket reads and writes concurrently. Nothing blocks under the monitor.
 */
final class TlsChannel extends SecureNioChannel {
  /** Tomcat keeps the names of a ClientHello's cipher suites and versions with the connection. */
  private static final int MAX_OFFERS = 400;

  /** The header ends with the length of the record's body. */
  private static final int RECORD_HEADER_BYTES = 5;

  private static final int POOL_SIZE = 64;
  private static final SynchronizedStack<ByteBuffer> POOL =
      new SynchronizedStack<>(POOL_SIZE, POOL_SIZE);

  private final ShrinkableBuffers buffers;
  private final AdmissionHandler admission;
  private final TlsConnections connections;
  private final int pooledCapacity = netInBuffer.capacity();

  /** Set before the first operation. */
  private volatile @Nullable HttpConnection connection;

  /** Tomcat raises it for a large ClientHello. */
  private int capacity = pooledCapacity;

  /** Decrypted bytes that did not fit into the reader's buffer. */
  private ByteBuffer unread = emptyBuf;

  /** The TLS engine keeps these until the handshake is complete. */
  private int handshakeBytes;

  private volatile boolean isRevoked;

  private interface Operation {
    long run() throws IOException;
  }

  TlsChannel(
      ShrinkableBuffers buffers,
      NioEndpoint endpoint,
      AdmissionHandler admission,
      TlsConnections connections) {
    super(buffers, endpoint);
    this.buffers = buffers;
    this.admission = admission;
    this.connections = connections;
    // Between operations, both hold exactly the bytes that are left over.
    netInBuffer = emptyBuf;
    netOutBuffer = emptyBuf;
  }

  void attach(HttpConnection owner) {
    connection = owner;
  }

  @Override
  public int handshake(boolean read, boolean write) throws IOException {
    HttpConnection owner = connection;
    if (!sniComplete && owner != null && !admission.admitHandshake(owner)) {
      return -1;
    }
    boolean wasComplete = handshakeComplete;
    long result =
        withBuffers(
            () -> {
              int interest = super.handshake(read, true);
              // Tomcat would wait for the poller after each message that it has sent.
              while (interest == SelectionKey.OP_WRITE && !netOutBuffer.hasRemaining()) {
                interest = super.handshake(false, true);
              }
              return interest;
            });
    if (handshakeComplete && !wasComplete) {
      register();
    }
    return isRevoked ? -1 : (int) result;
  }

  private void register() {
    NioEndpoint.NioSocketWrapper socket = socketWrapper;
    connections.add(
        socket,
        sslEngine.getSession(),
        TlsConnections.Peer.CLIENT,
        String.valueOf(socket.getRemoteAddr()),
        () -> {
          isRevoked = true;
          StalledConnections.shutDown(socket);
        });
    if (socket.isClosed()) {
      connections.remove(socket); // the endpoint may have done so too early
    }
  }

  @Override
  protected int processSNI() throws IOException {
    // Tomcat's read then finds the end of input if the client has given up, before any signing.
    sc.read(netInBuffer);
    int interest = super.processSNI();
    capacity = Math.max(netInBuffer.capacity(), netOutBuffer.capacity());
    buffers.shrink();
    return interest == 0 && hasTooManyOffers() ? -1 : interest;
  }

  private boolean hasTooManyOffers() throws IOException {
    SSLSupport hello = getSSLSupport();
    String offers = hello.getRequestedCiphers() + "," + hello.getRequestedProtocols();
    return StringUtils.countOccurrencesOf(offers, ",") >= MAX_OFFERS;
  }

  @Override
  protected SSLEngineResult handshakeUnwrap(boolean read) throws IOException {
    if (read && sc.read(netInBuffer) < 0) {
      throw new EOFException("the client disconnected during the TLS handshake");
    }
    int received = netInBuffer.position();
    SSLEngineResult result = super.handshakeUnwrap(false);
    handshakeBytes += received - netInBuffer.position();
    return result;
  }

  @Override
  public synchronized int read(ByteBuffer destination) throws IOException {
    if (!unread.hasRemaining()) {
      return (int) withBuffers(() -> decryptTo(destination));
    }
    int count = transfer(unread, destination);
    if (!unread.hasRemaining()) {
      unread = emptyBuf;
      chargeLeftovers();
    }
    return count;
  }

  @Override
  public long read(ByteBuffer[] destinations, int offset, int length) throws IOException {
    long total = 0;
    for (int i = offset; i < offset + length; i++) {
      int count = destinations[i].hasRemaining() ? read(destinations[i]) : 0;
      if (count < 0) {
        return total > 0 ? total : -1;
      }
      total += count;
      if (destinations[i].hasRemaining()) {
        break;
      }
    }
    return total;
  }

  private int decryptTo(ByteBuffer destination) throws IOException {
    ByteBuffer decrypted = borrow();
    try {
      if (super.read(decrypted) < 0) {
        return -1;
      }
      int count = transfer(decrypted.flip(), destination);
      unread = copyOf(decrypted);
      return count;
    } finally {
      release(decrypted);
    }
  }

  @Override
  public int write(ByteBuffer source) throws IOException {
    return (int) withBuffers(() -> super.write(source));
  }

  @Override
  public long write(ByteBuffer[] sources, int offset, int length) throws IOException {
    return withBuffers(() -> super.write(sources, offset, length));
  }

  @Override
  public synchronized int getOutboundRemaining() {
    return super.getOutboundRemaining();
  }

  @Override
  public synchronized boolean flushOutbound() throws IOException {
    return super.flushOutbound();
  }

  @Override
  public void close() throws IOException {
    withBuffers(
        () -> {
          try {
            super.close();
            return 0;
          } finally {
            netOutBuffer.limit(0); // Tomcat may have cleared it, which exposes its previous use
          }
        });
  }

  private synchronized long withBuffers(Operation operation) throws IOException {
    ByteBuffer in = borrow();
    ByteBuffer out = borrow();
    netInBuffer = in.put(netInBuffer);
    netOutBuffer = out.put(netOutBuffer).flip();
    long result;
    try {
      result = operation.run();
      netInBuffer = copyOf(netInBuffer.flip());
      netOutBuffer = copyOf(netOutBuffer);
    } catch (IOException | RuntimeException | Error e) {
      // The buffers' positions are undefined, and may cover another connection's bytes.
      netInBuffer = emptyBuf;
      netOutBuffer = emptyBuf;
      throw e;
    } finally {
      release(in);
      release(out);
    }
    chargeLeftovers();
    return result;
  }

  private void chargeLeftovers() throws IOException {
    int bytes =
        netInBuffer.capacity() + netOutBuffer.capacity() + (handshakeComplete ? 0 : handshakeBytes);
    HttpConnection owner = connection;
    int complete = handshakeComplete ? completeRecordBytes() : 0;
    if (owner != null && !owner.tryKeepTlsBytes(bytes - complete, unread.capacity() + complete)) {
      admission.onTlsRecordRejected(owner);
      throw new IOException("the limit on incomplete TLS records is reached");
    }
  }

  /** A busy member reads the first request together with the end of the handshake. */
  private int completeRecordBytes() {
    int bytes = 0;
    while (bytes + RECORD_HEADER_BYTES <= netInBuffer.limit()) {
      int body = bytes + RECORD_HEADER_BYTES;
      int end = body + Short.toUnsignedInt(netInBuffer.getShort(body - Short.BYTES));
      if (end > netInBuffer.limit()) {
        break;
      }
      bytes = end;
    }
    return bytes;
  }

  private ByteBuffer borrow() {
    ByteBuffer pooled = capacity == pooledCapacity ? POOL.pop() : null;
    return pooled == null ? ByteBuffer.allocate(capacity) : pooled.clear();
  }

  private void release(ByteBuffer buffer) {
    if (buffer.capacity() == pooledCapacity) {
      POOL.push(buffer);
    }
  }

  private static ByteBuffer copyOf(ByteBuffer bytes) {
    return bytes.hasRemaining()
        ? ByteBuffer.allocate(bytes.remaining()).put(bytes).flip()
        : emptyBuf;
  }

  private static int transfer(ByteBuffer source, ByteBuffer destination) {
    int count = Math.min(source.remaining(), destination.remaining());
    destination.put(source.array(), source.position(), count);
    source.position(source.position() + count);
    return count;
  }
}
