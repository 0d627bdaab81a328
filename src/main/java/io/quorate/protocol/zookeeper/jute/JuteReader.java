package io.quorate.protocol.zookeeper.jute;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufInputStream;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import java.io.ByteArrayInputStream;
import java.io.DataInput;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.ProtocolException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads Jute, ZooKeeper's serialization format. Not thread-safe.
 *
 * <p>Lengths are not trusted: memory is allocated only for bytes that have arrived. Truncated input
 * causes an {@link EOFException}, and invalid input a {@link ProtocolException}.
 */
public final class JuteReader {
  /** Above the request size limit, because a transaction can hold the data of many requests. */
  private static final int MAX_BYTES = 256 << 20;

  /** Smaller buffers are allocated without calling {@code available}, which can be a syscall. */
  private static final int MAX_UNCHECKED_BYTES = 8 << 10;

  /**
   * Estimated heap overhead of a string and the objects built from it, excluding its characters.
   */
  private static final int STRING_OVERHEAD_BYTES = 100;

  private final InputStream stream;
  private final DataInput in;
  private long heapBytes;

  /** Reads one frame, and never blocks. */
  public JuteReader(ByteBuf frame) {
    this(new ByteBufInputStream(frame));
  }

  public JuteReader(byte[] bytes) {
    this(new ByteArrayInputStream(bytes));
  }

  /** Reads from a stream, which should be buffered if it is a socket or a file. */
  public JuteReader(InputStream stream) {
    this.stream = stream;
    this.in = stream instanceof DataInput data ? data : new DataInputStream(stream);
  }

  /** Returns the number of unread bytes of a frame or an array. */
  public int remaining() throws IOException {
    return stream.available();
  }

  /**
   * Returns the estimated heap size of everything read so far. A list of short paths takes 10 times
   * its size in the frame.
   */
  public long heapBytes() {
    return heapBytes;
  }

  public int readInt() throws IOException {
    return in.readInt();
  }

  public long readLong() throws IOException {
    return in.readLong();
  }

  public boolean readBoolean() throws IOException {
    return in.readBoolean();
  }

  public byte[] readBytes(int size) throws IOException {
    if (size < 0 || size > MAX_BYTES) {
      throw new ProtocolException("invalid length in ZooKeeper data: " + size + " bytes");
    }
    byte[] bytes;
    int readSize;
    if (size <= MAX_UNCHECKED_BYTES || size <= stream.available()) {
      bytes = new byte[size];
      readSize = stream.readNBytes(bytes, 0, size);
    } else {
      bytes = stream.readNBytes(size); // grows as bytes arrive, at the cost of a copy
      readSize = bytes.length;
    }
    if (readSize < size) {
      throw new EOFException("unexpected end of ZooKeeper data");
    }
    heapBytes += size;
    return bytes;
  }

  /** Reads a buffer; null if the sender wrote null, which differs from empty. */
  public byte @Nullable [] readBuffer() throws IOException {
    int size = readInt();
    return size == -1 ? null : readBytes(size);
  }

  public @Nullable Bytes readData() throws IOException {
    byte[] bytes = readBuffer();
    return bytes == null ? null : Bytes.wrap(bytes);
  }

  public @Nullable String readNullableString() throws IOException {
    byte[] bytes = readBuffer();
    if (bytes == null) {
      return null;
    }
    heapBytes += STRING_OVERHEAD_BYTES;
    return new String(bytes, StandardCharsets.UTF_8);
  }

  /** Reads a string; empty for null. */
  public String readString() throws IOException {
    String text = readNullableString();
    return text == null ? "" : text;
  }

  /** Reads a string that must not be null. ZooKeeper also fails such a request with an error. */
  public String readRequiredString() throws IOException {
    String text = readNullableString();
    if (text == null) {
      throw new ProtocolException("required string is null");
    }
    return text;
  }

  /** Reads the element count of a vector; -1 for null. It must not size an allocation. */
  public int readCount() throws IOException {
    int count = readInt();
    if (count < -1) {
      throw new ProtocolException("invalid element count in ZooKeeper data: " + count);
    }
    return count;
  }

  /** Reads an ACL without validating it. An entry with a null scheme yields an empty ACL. */
  public @Nullable Acl readNullableAcl() throws IOException {
    int count = readCount();
    if (count == -1) {
      return null;
    }
    var entries = new ArrayList<Acl.Entry>();
    for (int i = 0; i < count; i++) {
      int perms = readInt();
      String scheme = readNullableString();
      String id = readString(); // null in an "auth" entry
      if (scheme != null) {
        entries.add(new Acl.Entry(perms, scheme, id));
      }
    }
    return new Acl(entries.size() == count ? entries : List.of());
  }

  /** Reads a stored ACL; empty for null, and the shared instance for {@link Acl#OPEN}. */
  public Acl readAcl() throws IOException {
    Acl acl = readNullableAcl();
    return acl == null ? new Acl(List.of()) : acl.equals(Acl.OPEN) ? Acl.OPEN : acl;
  }
}
