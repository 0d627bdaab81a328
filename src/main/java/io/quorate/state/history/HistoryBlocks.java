package io.quorate.state.history;

import io.quorate.state.bytes.ByteReader;
import io.quorate.state.bytes.ByteWriter;
import io.quorate.state.bytes.MalformedException;
import io.quorate.state.bytes.ValueCodec;
import io.quorate.state.tree.RegionPadding;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The storage of a {@link History}: recyclable blocks of serialized entries, and views of them. */
public final class HistoryBlocks {
  static final int FIRST_BLOCK_BYTES = 64 << 10;

  /**
   * Maximum regular block size. Block sizes double until they reach it. With their array headers, 4
   * blocks fit into the smallest G1 region.
   */
  static final int MAX_BLOCK_BYTES = (256 << 10) - 64;

  /** Size of an entry's header: its length including the header, its zxid and its change count. */
  static final int HEADER_BYTES = Integer.BYTES + Long.BYTES + Integer.BYTES;

  /** High estimate of the heap overhead of a change that is not serialized. */
  private static final long CHANGE_BYTES = 300;

  /** Limit on an oversized block, which holds one entry of many small changes. */
  private static final int MAX_SERIALIZED_BYTES = 4 << 20;

  /** A segment's {@link SubtreeFilter} takes 1/64 of its size. */
  private static final int BYTES_PER_FILTER_BIT = 8;

  private HistoryBlocks() {}

  /** Returns whether an entry of this encoded size is retained as objects instead of bytes. */
  static boolean isLarge(long length, int changeCount) {
    return length > Math.clamp(CHANGE_BYTES * changeCount, MAX_BLOCK_BYTES, MAX_SERIALIZED_BYTES);
  }

  /**
   * A prefix of a block, holding consecutive serialized entries. Two segments with the same first
   * zxid and length have equal bytes, on every member.
   */
  public static final class Segment {
    final Block block;
    final long firstZxid;
    final int entries;
    final int end;

    /**
     * Built by the first search, so that writes do not pay for it. Racing threads each build one.
     */
    private volatile @Nullable SubtreeFilter changedSubtrees;

    Segment(Block block, long firstZxid, int entries, int end) {
      this.block = block;
      this.firstZxid = firstZxid;
      this.entries = entries;
      this.end = end;
    }

    public long firstZxid() {
      return firstZxid;
    }

    /** The number of entries, including leading ones that are already trimmed. */
    public int entries() {
      return entries;
    }

    public int sizeBytes() {
      return end;
    }

    /** See {@link History#heapBytes}. Also valid after the history is retired. */
    public long heapBytes(int regionBytes) {
      return block.footprint.heapBytes(regionBytes);
    }

    /** Writes the segment's bytes. The history must be pinned or not yet retired. */
    public void writeTo(ByteWriter out) {
      HistoryEntry large = block.largeEntry;
      if (large == null) {
        out.writeRaw(ByteBuffer.wrap(block.bytes, 0, end));
      } else {
        HistoryCodec.write(out.writeRaw(block.bytes), large, Long.MAX_VALUE);
      }
    }

    /**
     * Runs {@code action}, which may call {@link #writeTo}, for a history that may have been
     * retired.
     *
     * @return false, without running it, if a newer history has dropped this segment
     */
    public boolean whilePinned(Runnable action) {
      if (!block.pin()) {
        return false;
      }
      try {
        action.run();
        return true;
      } finally {
        block.unpin();
      }
    }

    /**
     * Returns false only if no entry changes {@code root} or a descendant. The history must be
     * pinned or not yet retired.
     */
    boolean mayChange(ZPath root) {
      SubtreeFilter filter = changedSubtrees;
      if (filter == null) {
        filter = new SubtreeFilter(Math.ceilDiv(end, BYTES_PER_FILTER_BIT));
        var znodes = new ValueCodec.ZnodeReader();
        for (int offset : offsets(0)) {
          for (Change change : block.entryAt(offset, block.zxidAt(offset), znodes).changes()) {
            filter.add(change.path());
          }
        }
        changedSubtrees = filter;
      }
      return filter.mayContain(root);
    }

    List<Integer> offsets(int from) {
      var offsets = new ArrayList<Integer>();
      for (int offset = from; offset < end; offset += block.lengthAt(offset)) {
        offsets.add(offset);
      }
      return offsets;
    }
  }

  /** The heap that blocks occupy, including their unused parts. */
  record Footprint(long bytes, RegionPadding padding) {
    static final Footprint NONE = new Footprint(0, RegionPadding.NONE);

    Footprint plus(Footprint other) {
      return new Footprint(bytes + other.bytes, padding.plus(other.padding));
    }

    Footprint minus(Footprint other) {
      return new Footprint(bytes - other.bytes, padding.minus(other.padding));
    }

    long heapBytes(int regionBytes) {
      return bytes + padding.bytes(regionBytes);
    }
  }

  /** A pool of recycled block arrays. Thread-safe. */
  static final class BlockPool {
    /**
     * Closing a long-lived pin frees many blocks at once. The pool keeps 16 MB; the GC takes the
     * rest.
     */
    private static final int MAX_POOLED = 64;

    private final ArrayDeque<byte[]> arrays = new ArrayDeque<>();

    synchronized byte[] take() {
      byte[] array = arrays.poll();
      return array == null ? new byte[MAX_BLOCK_BYTES] : array;
    }

    synchronized void add(byte[] array) {
      if (array.length == MAX_BLOCK_BYTES && arrays.size() < MAX_POOLED) {
        arrays.add(array);
      }
    }

    synchronized int count() {
      return arrays.size();
    }
  }

  /**
   * An append-only buffer of entries. Bytes within a segment are not overwritten until the block is
   * retired and unpinned.
   */
  static final class Block {
    /** Emptied when the block is freed, so that long-lived old states do not retain the memory. */
    byte[] bytes;

    /**
     * The only entry of this block, if it is too large to serialize; {@link #bytes} is then just
     * its header. It shares its data with the trees, so a mass delete copies nothing.
     */
    @Nullable HistoryEntry largeEntry;

    /** Constant once the block is part of a history. */
    Footprint footprint;

    /** A view of {@link #bytes} for entry headers, accessed only at absolute offsets. */
    private ByteBuffer headers;

    // Guarded by this.
    private int used;
    private int pinCount;
    private @Nullable BlockPool retiredTo;

    /** Wraps bytes from a checkpoint as a full block. */
    Block(byte[] bytes) {
      this.bytes = bytes;
      this.headers = ByteBuffer.wrap(bytes);
      this.used = bytes.length;
      this.footprint = new Footprint(bytes.length, RegionPadding.of(bytes.length));
    }

    /**
     * Creates a block that starts with {@code entry}. Returns null if the entry overflows {@code
     * buffer}.
     */
    static @Nullable Block create(HistoryEntry entry, byte[] buffer) {
      ByteWriter body = ByteWriter.appendingTo(buffer, HEADER_BYTES);
      return HistoryCodec.write(body, entry, buffer.length)
          ? withFirstEntry(entry, buffer, body.size())
          : null;
    }

    /** Creates a block whose first entry ends at {@code end}. */
    static Block withFirstEntry(HistoryEntry entry, byte[] bytes, int end) {
      var block = new Block(bytes);
      block.writeHeader(0, entry, end);
      return block;
    }

    /**
     * Creates a block for a {@link #largeEntry}.
     *
     * @param length the entry's encoded size, including its header
     */
    static Block ofLargeEntry(HistoryEntry entry, int length) {
      Block block = withFirstEntry(entry, new byte[HEADER_BYTES], length);
      block.largeEntry = entry;
      RegionPadding padding = RegionPadding.NONE;
      for (Change change : entry.changes()) {
        padding = padding.plus(paddingOf(change.before())).plus(paddingOf(change.after()));
      }
      block.footprint = new Footprint(length + CHANGE_BYTES * entry.changes().size(), padding);
      return block;
    }

    private static RegionPadding paddingOf(@Nullable Znode node) {
      return RegionPadding.of(node == null ? 0 : node.dataLength());
    }

    /**
     * Appends an entry at {@code end}, unless the block is full or another history has already
     * appended there.
     *
     * @return the entry's length, or 0 if it was not written
     */
    synchronized int write(int end, HistoryEntry entry, long estimatedBytes) {
      int from = end + HEADER_BYTES;
      if (retiredTo != null || used != end || bytes.length - from < estimatedBytes) {
        return 0;
      }
      ByteWriter body = ByteWriter.appendingTo(bytes, from);
      if (!HistoryCodec.write(body, entry, bytes.length)) {
        return 0;
      }
      return writeHeader(end, entry, body.size() - end);
    }

    private int writeHeader(int end, HistoryEntry entry, int length) {
      headers.putInt(end, length);
      headers.putLong(end + Integer.BYTES, entry.zxid());
      headers.putInt(end + Integer.BYTES + Long.BYTES, entry.changes().size());
      used = end + length;
      return length;
    }

    synchronized boolean pin() {
      if (retiredTo != null) {
        return false;
      }
      pinCount++;
      return true;
    }

    synchronized void unpin() {
      pinCount--;
      if (pinCount == 0 && retiredTo != null) {
        free(retiredTo);
      }
    }

    synchronized void retire(BlockPool pool) {
      if (retiredTo == null) {
        retiredTo = pool;
        if (pinCount == 0) {
          free(pool);
        }
      }
    }

    private void free(BlockPool pool) {
      pool.add(bytes);
      bytes = new byte[0];
      largeEntry = null;
      headers = ByteBuffer.wrap(bytes);
    }

    int lengthAt(int offset) {
      return headers.getInt(offset);
    }

    long zxidAt(int offset) {
      return headers.getLong(offset + Integer.BYTES);
    }

    int changeCountAt(int offset) {
      return headers.getInt(offset + Integer.BYTES + Long.BYTES);
    }

    HistoryEntry entryAt(int offset, long zxid, ValueCodec.ZnodeReader znodes) {
      if (largeEntry != null) {
        return largeEntry;
      }
      try {
        return HistoryCodec.read(
            zxid, ByteReader.wrap(bytes, offset + HEADER_BYTES, offset + lengthAt(offset)), znodes);
      } catch (MalformedException e) { // external bytes are validated on load
        throw new IllegalStateException(
            "cannot decode the history entry of zxid 0x" + Long.toHexString(zxid), e);
      }
    }
  }
}
