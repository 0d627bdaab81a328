package io.quorate.state.history;

import io.quorate.state.bytes.ByteReader;
import io.quorate.state.bytes.ByteWriter;
import io.quorate.state.bytes.MalformedException;
import io.quorate.state.bytes.ValueCodec;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.ArrayList;

/**
 * Encodes a {@link HistoryEntry} without its zxid. Checkpoints store this format: never change it.
 */
final class HistoryCodec {
  private static final int BEFORE = 1;
  private static final int AFTER = 2;
  private static final int PARENT = 4;

  private HistoryCodec() {}

  /**
   * Encodes an entry, and stops as soon as the output exceeds {@code maxBytes}. Each created child
   * repeats parts of its parent that may be long, so a short command could otherwise exhaust the
   * heap.
   *
   * @return whether the whole entry was written
   */
  static boolean write(ByteWriter out, HistoryEntry entry, long maxBytes) {
    out.writeSigned(entry.timeMs()).writeVarint(entry.changes().size());
    for (Change change : entry.changes()) {
      Znode before = change.before();
      Znode after = change.after();
      Change.ParentChange parent = change.parent();
      out.writeByte(
          (before == null ? 0 : BEFORE)
              | (after == null ? 0 : AFTER)
              | (parent == null ? 0 : PARENT));
      ValueCodec.write(out, change.path());
      if (before != null) {
        ValueCodec.write(out, before);
      }
      if (after != null) {
        ValueCodec.write(out, after);
      }
      if (parent != null) {
        out.writeSigned(parent.pzxidBefore()).writeSigned(parent.cversionAfter());
        ValueCodec.write(out, parent.acl());
      }
      if (out.totalBytes() > maxBytes) {
        return false;
      }
    }
    ChangedBy changedBy = entry.changedBy();
    if (changedBy != null) { // entries of format level 0 end here
      ValueCodec.write(out, changedBy.identity());
      out.writeFixed64(changedBy.sessionId());
    }
    return out.totalBytes() <= maxBytes;
  }

  static HistoryEntry read(long zxid, ByteReader in, ValueCodec.ZnodeReader znodes)
      throws MalformedException {
    long timeMs = in.readSigned();
    int count = in.readCount();
    var changes = new ArrayList<Change>(count);
    for (int i = 0; i < count; i++) {
      changes.add(readChange(in, znodes));
    }
    ChangedBy changedBy =
        in.isAtEnd() ? null : new ChangedBy(ValueCodec.readIdentity(in), in.readFixed64());
    return new HistoryEntry(zxid, timeMs, changedBy, changes);
  }

  private static Change readChange(ByteReader in, ValueCodec.ZnodeReader znodes)
      throws MalformedException {
    int flags = in.readByte();
    if (flags > (BEFORE | AFTER | PARENT)
        || (flags & (BEFORE | AFTER)) == 0
        || (flags & (BEFORE | PARENT)) == 0) {
      throw new MalformedException("invalid change flags: " + flags);
    }
    ZPath path = ValueCodec.readPath(in);
    Znode before = (flags & BEFORE) == 0 ? null : znodes.read(in);
    Znode after = (flags & AFTER) == 0 ? null : znodes.read(in);
    Change.ParentChange parent =
        (flags & PARENT) == 0
            ? null
            : new Change.ParentChange(
                in.readSigned(), in.readSignedInt(), znodes.readInternedAcl(in));
    return new Change(path, before, after, parent);
  }
}
