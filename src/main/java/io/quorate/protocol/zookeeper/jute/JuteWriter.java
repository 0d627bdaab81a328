package io.quorate.protocol.zookeeper.jute;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Stat;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Writes Jute, ZooKeeper's serialization format, to a buffer. Not thread-safe. */
public final class JuteWriter {
  private static final int NOTIFICATION_XID = -1;
  private static final int SYNC_CONNECTED = 3;
  private static final int ERROR_OFFSET = 16;

  private final ByteBuf out;

  /** Appends to {@code out}, which the caller still owns. */
  public JuteWriter(ByteBuf out) {
    this.out = out;
  }

  /** Writes to a growing heap buffer, for {@link #drain}. */
  public JuteWriter() {
    this(Unpooled.buffer());
  }

  public static byte[] toBytes(Consumer<JuteWriter> content) {
    var writer = new JuteWriter();
    content.accept(writer);
    return writer.drain();
  }

  /**
   * Writes a reply header. {@link #endReply} completes the frame.
   *
   * @return the frame's start index
   */
  public static int beginReply(ByteBuf out, int xid, long zxid) {
    int start = out.writerIndex();
    out.writeInt(0).writeInt(xid).writeLong(zxid).writeInt(0);
    return start;
  }

  /**
   * Completes the frame that starts at {@code start}. If {@code error} is not 0, the body is
   * discarded.
   */
  public static void endReply(ByteBuf out, int start, int error) {
    if (error != 0) {
      out.setInt(start + ERROR_OFFSET, error);
      out.writerIndex(start + ERROR_OFFSET + 4);
    }
    out.setInt(start, out.writerIndex() - start - 4);
  }

  public static void writeEvent(ByteBuf out, int type, String path, long zxid) {
    int start = beginReply(out, NOTIFICATION_XID, zxid);
    new JuteWriter(out).writeInt(type).writeInt(SYNC_CONNECTED).writeString(path);
    endReply(out, start, 0);
  }

  public int sizeBytes() {
    return out.readableBytes();
  }

  /** Returns the buffered bytes and empties the buffer. */
  public byte[] drain() {
    byte[] bytes = ByteBufUtil.getBytes(out);
    out.clear();
    return bytes;
  }

  public JuteWriter writeInt(int value) {
    out.writeInt(value);
    return this;
  }

  public JuteWriter writeLong(long value) {
    out.writeLong(value);
    return this;
  }

  public JuteWriter writeBoolean(boolean value) {
    out.writeBoolean(value);
    return this;
  }

  public JuteWriter writeRaw(byte[] bytes) {
    out.writeBytes(bytes);
    return this;
  }

  public JuteWriter writeBuffer(byte @Nullable [] bytes) {
    return bytes == null ? writeInt(-1) : writeInt(bytes.length).writeRaw(bytes);
  }

  public JuteWriter writeData(@Nullable Bytes data) {
    if (data == null) {
      return writeInt(-1);
    }
    out.writeInt(data.size()).writeBytes(data.buffer());
    return this;
  }

  public JuteWriter writeString(String text) {
    int start = out.writerIndex();
    out.writeInt(0);
    out.setInt(start, ByteBufUtil.writeUtf8(out, text));
    return this;
  }

  public JuteWriter writeStat(Stat stat) {
    out.writeLong(stat.czxid());
    out.writeLong(stat.mzxid());
    out.writeLong(stat.ctime());
    out.writeLong(stat.mtime());
    out.writeInt(stat.version());
    out.writeInt(stat.cversion());
    out.writeInt(stat.aversion());
    out.writeLong(stat.ephemeralOwner());
    out.writeInt(stat.dataLength());
    out.writeInt(stat.numChildren());
    out.writeLong(stat.pzxid());
    return this;
  }

  public JuteWriter writeAcl(Acl acl) {
    writeInt(acl.entries().size());
    for (Acl.Entry entry : acl.entries()) {
      writeInt(entry.perms()).writeString(entry.scheme()).writeString(entry.id());
    }
    return this;
  }

  /**
   * Writes the header that precedes each operation or result of a multi or, with {@code done},
   * terminates them.
   */
  public JuteWriter writeMultiHeader(int type, boolean done, int error) {
    return writeInt(type).writeBoolean(done).writeInt(error);
  }
}
