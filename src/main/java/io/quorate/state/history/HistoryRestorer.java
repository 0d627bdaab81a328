package io.quorate.state.history;

import io.quorate.state.bytes.ByteReader;
import io.quorate.state.bytes.ByteWriter;
import io.quorate.state.bytes.MalformedException;
import io.quorate.state.bytes.ValueCodec;
import io.quorate.state.history.HistoryBlocks.Block;
import io.quorate.state.history.HistoryBlocks.BlockPool;
import io.quorate.state.history.HistoryBlocks.Segment;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Rebuilds a {@link History} from a checkpoint, oldest entries first. Not thread-safe. */
public final class HistoryRestorer {
  private final ValueCodec.ZnodeReader znodes = new ValueCodec.ZnodeReader();
  private final List<Segment> segments = new ArrayList<>();
  private final long retainedAfter;
  private ByteWriter pending = new ByteWriter(HistoryBlocks.FIRST_BLOCK_BYTES);
  private long pendingFirstZxid;
  private int startOffset;
  private long lastZxid;
  private int size;
  private long changeCount;
  private long weightBytes;
  private HistoryBlocks.Footprint footprint = HistoryBlocks.Footprint.NONE;
  private Tombstones tombstones = Tombstones.NONE;

  public HistoryRestorer(long retainedAfter) {
    this.retainedAfter = retainedAfter;
    this.lastZxid = -1;
  }

  /** Adds the rest of {@code in} as a segment written by {@link Segment#writeTo}. */
  public void addSegment(long firstZxid, ByteReader in) throws MalformedException {
    long segmentBytes = in.remainingBytes();
    if (segmentBytes <= HistoryBlocks.MAX_BLOCK_BYTES) {
      add(firstZxid, in.readRemaining());
      return;
    }
    var header = new Block(in.readRaw(HistoryBlocks.HEADER_BYTES));
    int length = header.lengthAt(0);
    if (length != segmentBytes || !HistoryBlocks.isLarge(length, header.changeCountAt(0))) {
      byte[] body = in.readRemaining();
      add(
          firstZxid,
          ByteBuffer.allocate(header.bytes.length + body.length)
              .put(header.bytes)
              .put(body)
              .array());
      return;
    }
    HistoryEntry entry = HistoryCodec.read(header.zxidAt(0), in, znodes);
    count(entry, header, 0, firstZxid);
    add(new Segment(Block.ofLargeEntry(entry, length), firstZxid, 1, length));
  }

  /** Adds one entry in the version 1 format, which has no header. */
  public void addLegacyEntry(long zxid, ByteReader in) throws MalformedException {
    byte[] bytes = in.readRemaining();
    HistoryEntry entry = HistoryCodec.read(zxid, ByteReader.wrap(bytes, 0, bytes.length), znodes);
    var buffer = new byte[HistoryBlocks.HEADER_BYTES + bytes.length];
    System.arraycopy(bytes, 0, buffer, HistoryBlocks.HEADER_BYTES, bytes.length);
    Block block = Block.withFirstEntry(entry, buffer, buffer.length);
    if (pending.size() + block.bytes.length > HistoryBlocks.MAX_BLOCK_BYTES) {
      flushPending();
    }
    if (pending.size() == 0) {
      pendingFirstZxid = zxid;
    }
    pending.writeRaw(block.bytes);
  }

  private void flushPending() throws MalformedException {
    if (pending.size() > 0) {
      add(pendingFirstZxid, pending.toArray());
      pending = new ByteWriter(HistoryBlocks.FIRST_BLOCK_BYTES);
    }
  }

  private void add(long firstZxid, byte[] bytes) throws MalformedException {
    var block = new Block(bytes);

    int entries = 0;
    int offset = 0;
    while (offset < bytes.length) {
      int length = bytes.length - offset < HistoryBlocks.HEADER_BYTES ? 0 : block.lengthAt(offset);
      if (length < HistoryBlocks.HEADER_BYTES || length > bytes.length - offset) {
        throw new MalformedException("no entry at byte " + offset + " of " + bytes.length);
      }
      long zxid = block.zxidAt(offset);
      ByteReader in = ByteReader.wrap(bytes, offset + HistoryBlocks.HEADER_BYTES, offset + length);
      HistoryEntry entry = HistoryCodec.read(zxid, in, znodes);
      in.expectEnd();
      count(entry, block, offset, firstZxid);
      offset += length;
      entries++;
    }
    add(new Segment(block, firstZxid, entries, bytes.length));
  }

  /** Validates an entry against its header at {@code offset}, and adds it to the totals. */
  private void count(HistoryEntry entry, Block block, int offset, long firstZxid)
      throws MalformedException {
    long zxid = entry.zxid();
    if ((offset == 0 && zxid != firstZxid)
        || zxid <= lastZxid
        || entry.changes().size() != block.changeCountAt(offset)) {
      throw new MalformedException(
          "history entry does not belong here (out of order, or wrong header): zxid " + zxid);
    }
    lastZxid = zxid;
    if (zxid > retainedAfter) {
      size++;
      changeCount += entry.changes().size();
      weightBytes += block.lengthAt(offset);
      tombstones = tombstones.with(entry);
    } else if (segments.isEmpty()) {
      startOffset = offset + block.lengthAt(offset);
    }
  }

  private void add(Segment segment) throws MalformedException {
    if (lastZxid <= retainedAfter || segment.entries == 0) {
      throw new MalformedException(
          "history segment has no retained entries: first zxid " + segment.firstZxid);
    }
    segments.add(segment);
    footprint = footprint.plus(segment.block.footprint);
  }

  public History build() throws MalformedException {
    flushPending();
    if (segments.isEmpty()) {
      return History.startingAfter(retainedAfter);
    }
    Segment last = segments.removeLast();
    return new History(
        segments.toArray(Segment[]::new),
        last,
        startOffset,
        retainedAfter,
        size,
        changeCount,
        weightBytes,
        footprint,
        tombstones,
        new BlockPool());
  }
}
