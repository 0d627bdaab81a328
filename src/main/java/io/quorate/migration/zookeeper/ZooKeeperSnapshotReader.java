package io.quorate.migration.zookeeper;

import io.quorate.protocol.zookeeper.jute.JuteReader;
import io.quorate.protocol.zookeeper.jute.JuteWriter;
import io.quorate.state.EnsembleDigest;
import io.quorate.state.Migration;
import io.quorate.state.Session;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.Stat;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Decodes the sessions and znodes of a ZooKeeper snapshot. Not thread-safe.
 *
 * <p>A snapshot has an ACL table, followed by znodes that refer to it by ID. Snapshots are fuzzy:
 * the table is written before the znodes, so IDs may be missing from it. The transactions that
 * follow the snapshot supply those ACLs.
 */
final class ZooKeeperSnapshotReader {
  /** Minimum size of a batch of znodes, except for the last. */
  private static final int MIN_BATCH_BYTES = 64 << 10;

  static final int STAT_BYTES = 60;

  /** ID of the open ACL, which grants all permissions to everyone. */
  static final long OPEN_ACL_ID = -1;

  /** Placeholder for an ACL that is not known yet; grants nothing. */
  private static final Acl UNKNOWN_ACL = new Acl(List.of());

  private final Set<Long> sessions = new HashSet<>();
  private final Map<Long, Acl> acls = new HashMap<>();
  private final Set<ZPath> pathsWithoutAcl = new HashSet<>();

  /** Receives the messages of a snapshot. */
  interface Sink {
    void put(EnsembleMessage message) throws IOException;
  }

  /** Splits a snapshot into messages, consuming it up to and including the terminating path. */
  static void split(JuteReader in, Sink sink) throws IOException {
    int sessionCount = in.readCount();
    var out = new JuteWriter();
    for (int i = 0; i < sessionCount; i++) {
      out.writeLong(in.readLong()).writeInt(in.readInt());
    }
    sink.put(new EnsembleMessage(EnsembleMessage.Kind.SESSIONS, 0, out.drain()));
    int aclCount = in.readCount();
    for (int i = 0; i < aclCount; i++) {
      out.writeLong(in.readLong()).writeAcl(in.readAcl());
    }
    sink.put(new EnsembleMessage(EnsembleMessage.Kind.ACLS, 0, out.drain()));
    for (String path = in.readString(); !path.equals("/"); path = in.readString()) {
      out.writeString(path)
          .writeBuffer(in.readBuffer())
          .writeLong(in.readLong())
          .writeRaw(in.readBytes(STAT_BYTES));
      if (out.sizeBytes() >= MIN_BATCH_BYTES) {
        sink.put(new EnsembleMessage(EnsembleMessage.Kind.ZNODES, 0, out.drain()));
      }
    }
    sink.put(new EnsembleMessage(EnsembleMessage.Kind.ZNODES, 0, out.drain()));
  }

  List<Session> readSessions(EnsembleMessage message) throws IOException {
    var in = new JuteReader(message.bytes());
    var found = new ArrayList<Session>();
    while (in.remaining() > 0) {
      long id = in.readLong();
      sessions.add(id);
      found.add(new Session(id, TransactionDecoder.passwordHash(id), in.readInt(), 0, 1));
    }
    return found;
  }

  void readAcls(EnsembleMessage message) throws IOException {
    var in = new JuteReader(message.bytes());
    while (in.remaining() > 0) {
      acls.put(in.readLong(), in.readAcl());
    }
  }

  List<Migration.Node> readZnodes(EnsembleMessage message) throws IOException {
    var in = new JuteReader(message.bytes());
    var znodes = new ArrayList<Migration.Node>();
    while (in.remaining() > 0) {
      ZPath path = TransactionDecoder.path(in.readString());
      Bytes data = in.readData();
      long aclId = in.readLong();
      Acl acl = aclId == OPEN_ACL_ID ? Acl.OPEN : acls.getOrDefault(aclId, UNKNOWN_ACL);
      if (acl == UNKNOWN_ACL) {
        pathsWithoutAcl.add(path);
      }
      znodes.add(new Migration.Node(path, readZnode(in, data, acl)));
    }
    return znodes;
  }

  private Znode readZnode(JuteReader in, @org.jspecify.annotations.Nullable Bytes data, Acl acl)
      throws IOException {
    long czxid = in.readLong();
    long mzxid = in.readLong();
    long ctime = in.readLong();
    long mtime = in.readLong();
    int version = in.readInt();
    int childCreations = in.readInt();
    int aversion = in.readInt();
    long owner = in.readLong();
    long pzxid = in.readLong();
    Lifetime lifetime =
        sessions.contains(owner) ? new Lifetime.Ephemeral(owner) : EnsembleDigest.lifetime(owner);
    var stat = new Stat(czxid, mzxid, ctime, mtime, version, 0, aversion, 0, 0, 0, pzxid);
    return Znode.restore(data, null, acl, lifetime, stat, childCreations);
  }

  /**
   * Records that a transaction after the snapshot has set the ACL of these znodes or deleted them.
   */
  void markAclResolved(List<ZPath> paths) {
    if (!pathsWithoutAcl.isEmpty()) {
      paths.forEach(pathsWithoutAcl::remove);
    }
  }

  /** Returns the znodes whose ACL is still unknown. A snapshot that leaves any is unusable. */
  Set<ZPath> pathsWithoutAcl() {
    return pathsWithoutAcl;
  }
}
