package io.quorate.consensus.microraft.frame;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The operations that Quorate submits to MicroRaft. Membership changes use MicroRaft's own
 * operation type.
 */
public sealed interface LogOperation {

  /**
   * A state machine payload with the leader's timestamp, encoded once for the write-ahead log and
   * all peers.
   *
   * <p>MicroRaft keeps an entry in memory for as long as it is in the log. To limit heap usage, the
   * bytes of older applied entries are evicted and read back from disk when a lagging peer needs
   * them. Confined to the Raft thread.
   */
  final class Entry implements LogOperation {
    static final int HEADER_BYTES = 9;

    /** The type tag, which is the first byte of the encoding. */
    static final int KIND = 1;

    private final int size;
    private byte @Nullable [] encoded;
    private @Nullable LogReader reader;
    private long index;
    private long location;
    private boolean evicted;

    /** Reads the bytes of an evicted entry back from the write-ahead log. */
    public interface LogReader {
      byte[] read(long location, long index);
    }

    /** Wraps an encoded entry read from the log or received from a peer. */
    Entry(byte[] encoded) {
      this.encoded = encoded;
      this.size = encoded.length;
    }

    /**
     * Encodes a new entry.
     *
     * @param timestampMs the leader's wall clock, in epoch milliseconds
     */
    public Entry(long timestampMs, byte[] payload) {
      this(new byte[HEADER_BYTES + payload.length]);
      byte[] out = encoded();
      out[0] = KIND;
      ByteBuffer.wrap(out).putLong(1, timestampMs);
      System.arraycopy(payload, 0, out, HEADER_BYTES, payload.length);
    }

    /** Records the entry's location in the write-ahead log, which makes it evictable. */
    public void setLocation(LogReader reader, long location, long index) {
      this.reader = reader;
      this.location = location;
      this.index = index;
      if (evicted) {
        encoded = null;
      }
    }

    /** Drops the in-memory bytes as soon as they can be read back from the log. */
    public void evict() {
      evicted = true;
      if (reader != null) {
        encoded = null;
      }
    }

    public int size() {
      return size;
    }

    /** Returns the encoding, reading it from the log if it was evicted. Must not be modified. */
    public byte[] encoded() {
      if (encoded != null) {
        return encoded;
      }
      if (reader == null) {
        throw new IllegalStateException("entry was evicted but has no log location");
      }
      return reader.read(location, index);
    }

    public static long timestampMs(byte[] encoded) {
      return ByteBuffer.wrap(encoded).getLong(1);
    }

    /** Returns the state machine payload as a view, without copying, since it may be large. */
    public static ByteBuffer payload(byte[] encoded) {
      return ByteBuffer.wrap(encoded, HEADER_BYTES, encoded.length - HEADER_BYTES);
    }
  }

  /** The first entry that a leader appends in its term. */
  record NewTerm(int leaderId, long timestampMs) implements LogOperation {}

  /**
   * The MicroRaft query behind a read index, which verifies that no newer leader exists. Never
   * written to the log.
   */
  enum ReadIndexQuery implements LogOperation {
    INSTANCE
  }
}
