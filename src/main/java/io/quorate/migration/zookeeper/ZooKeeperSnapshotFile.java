package io.quorate.migration.zookeeper;

import io.quorate.protocol.zookeeper.jute.JuteWriter;
import io.quorate.state.DiscoveryRoot;
import io.quorate.state.EnsembleDigest;
import io.quorate.state.Session;
import io.quorate.state.State;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.state.tree.ZooVector;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.zip.Adler32;
import java.util.zip.CheckedOutputStream;

/**
 * Writes a snapshot file in ZooKeeper's format. ZooKeeper 3.4 to 3.9 can start from it.
 *
 * <p>Source: ZooKeeper's {@code FileSnap} and {@code SnapStream}.
 */
final class ZooKeeperSnapshotFile {
  /** "ZKSN". */
  static final int MAGIC = 0x5a4b534e;

  static final int VERSION = 2;

  private static final int BUFFER_BYTES = 64 << 10;
  private static final long OPEN_ACL_ID = -1;

  private final CheckedOutputStream checked;
  private final JuteWriter out = new JuteWriter();

  private ZooKeeperSnapshotFile(OutputStream stream) {
    checked = new CheckedOutputStream(stream, new Adler32());
  }

  /** Returns the file name that ZooKeeper expects. */
  static String fileName(State state) {
    return "snapshot." + Long.toHexString(state.zxid());
  }

  static void write(State state, OutputStream stream) throws IOException {
    new ZooKeeperSnapshotFile(stream).write(state);
  }

  private void write(State state) throws IOException {
    out.writeInt(MAGIC).writeInt(VERSION).writeLong(-1);
    out.writeInt(state.sessions().size());
    ZooVector.Cursor<Long, Session> sessions = state.sessions().cursor();
    while (sessions.next()) {
      out.writeLong(sessions.key()).writeInt(sessions.value().timeoutMs());
      drainIfFull();
    }
    Map<Acl, Long> acls = buildAclTable(state);
    out.writeInt(acls.size());
    for (Map.Entry<Acl, Long> entry : acls.entrySet()) {
      out.writeLong(entry.getValue()).writeAcl(entry.getKey());
      drainIfFull();
    }
    try {
      forEachExported(
          state,
          (path, node) ->
              write(path, node, acls.getOrDefault(state.effectiveAcl(path, node), OPEN_ACL_ID)));
    } catch (UncheckedIOException e) {
      throw new IOException(e.getMessage(), e);
    }
    out.writeString("/");
    writeChecksum();
    // Older servers stop reading here.
    out.writeLong(state.zxid())
        .writeInt(EnsembleDigest.VERSION)
        .writeLong(EnsembleDigest.of(state.tree()));
    writeChecksum();
    out.writeLong(state.zxid());
    writeChecksum();
    checked.write(out.drain());
    checked.flush();
  }

  /** Skipping znodes below {@code /zookeeper} does not change the digest. */
  private static void forEachExported(State state, BiConsumer<ZPath, Znode> visitor) {
    boolean skipsDiscovery = DiscoveryRoot.isInternal(state.tree(), state.level());
    state
        .tree()
        .forEach(
            (path, node) -> {
              if (!skipsDiscovery || !path.isWithin(DiscoveryRoot.PATH)) {
                visitor.accept(path, node);
              }
            });
  }

  /** Has effective ACLs, because on ZooKeeper the ACL of a queue does not govern its items. */
  private static Map<Acl, Long> buildAclTable(State state) {
    var acls = new LinkedHashMap<Acl, Long>();
    forEachExported(
        state,
        (path, node) -> {
          Acl acl = state.effectiveAcl(path, node);
          if (!acl.equals(Acl.OPEN)) {
            acls.putIfAbsent(acl, acls.size() + 1L);
          }
        });
    return acls;
  }

  private void write(ZPath path, Znode node, long acl) {
    try {
      out.writeString(path.isRoot() ? "" : path.toString());
      out.writeData(node.data().orElse(null)).writeLong(acl);
      out.writeLong(node.czxid())
          .writeLong(node.mzxid())
          .writeLong(node.ctime())
          .writeLong(node.mtime());
      out.writeInt(node.version()).writeInt(node.childCreations()).writeInt(node.aversion());
      out.writeLong(EnsembleDigest.owner(node.lifetime())).writeLong(node.pzxid());
      drainIfFull();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void drainIfFull() throws IOException {
    if (out.sizeBytes() >= BUFFER_BYTES) {
      checked.write(out.drain());
    }
  }

  /** Writes the checksum of all preceding bytes, earlier checksums included. */
  private void writeChecksum() throws IOException {
    checked.write(out.drain());
    out.writeLong(checked.getChecksum().getValue()).writeString("/");
  }
}
