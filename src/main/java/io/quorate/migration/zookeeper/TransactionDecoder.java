package io.quorate.migration.zookeeper;

import io.quorate.protocol.zookeeper.jute.JuteReader;
import io.quorate.protocol.zookeeper.jute.OpCode;
import io.quorate.security.auth.SessionSecret;
import io.quorate.state.EnsembleDigest;
import io.quorate.state.Migration.Op;
import io.quorate.state.Migration.Txn;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.IllegalPathException;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Decodes committed transactions from ZooKeeper's Jute encoding. */
final class TransactionDecoder {

  /** Size of a transaction digest: an int version and a long value. */
  private static final int DIGEST_BYTES = 12;

  private TransactionDecoder() {}

  static Txn decode(byte[] bytes) throws IOException {
    var in = new JuteReader(bytes);
    long sessionId = in.readLong();
    int cxid = in.readInt();
    long zxid = in.readLong();
    long timeMs = in.readLong();
    int type = in.readInt();
    var ops = new ArrayList<Op>();
    if (type == OpCode.CLOSE_SESSION) {
      ops.add(new Op.CloseSession());
      // Skip the deleted paths, which are the session's ephemerals. Older servers do not list them.
      if (in.remaining() != DIGEST_BYTES && in.remaining() > 0) {
        for (int i = in.readCount(); i > 0; i--) {
          in.readString();
        }
      }
    } else if (type == OpCode.MULTI) {
      for (int i = in.readCount(); i > 0; i--) {
        int opType = in.readInt();
        byte[] body = in.readBuffer();
        ops.add(decodeOp(opType, sessionId, new JuteReader(body == null ? new byte[0] : body)));
      }
    } else {
      ops.add(decodeOp(type, sessionId, in));
    }
    Long digest = null;
    if (in.remaining() >= DIGEST_BYTES && in.readInt() == EnsembleDigest.VERSION) {
      digest = in.readLong();
    }
    return new Txn(zxid, timeMs, sessionId, cxid, ops, digest);
  }

  private static Op decodeOp(int type, long sessionId, JuteReader in) throws IOException {
    return switch (type) {
      case OpCode.CREATE_SESSION -> new Op.OpenSession(passwordHash(sessionId), in.readInt());
      case OpCode.CREATE, OpCode.CREATE2 -> {
        ZPath path = path(in);
        Bytes data = in.readData();
        Acl acl = in.readAcl();
        Lifetime lifetime =
            in.readBoolean() ? new Lifetime.Ephemeral(sessionId) : Lifetime.PERSISTENT;
        yield new Op.Create(path, data, acl, lifetime, in.readInt());
      }
      case OpCode.CREATE_CONTAINER ->
          new Op.Create(path(in), in.readData(), in.readAcl(), Lifetime.CONTAINER, in.readInt());
      case OpCode.CREATE_TTL -> {
        ZPath path = path(in);
        Bytes data = in.readData();
        Acl acl = in.readAcl();
        int parentCreations = in.readInt();
        yield new Op.Create(path, data, acl, ttl(in.readLong()), parentCreations);
      }
      case OpCode.DELETE, OpCode.DELETE_CONTAINER -> new Op.Delete(path(in));
      case OpCode.SET_DATA, OpCode.RECONFIG ->
          new Op.SetData(path(in), in.readData(), in.readInt());
      case OpCode.SET_ACL -> new Op.SetAcl(path(in), in.readAcl(), in.readInt());
      case OpCode.CHECK -> {
        in.readString();
        in.readInt();
        yield new Op.Checked();
      }
      case OpCode.ERROR -> new Op.Failed(in.readInt());
      default -> throw new IOException("the ensemble sent a transaction of unknown type: " + type);
    };
  }

  private static Lifetime ttl(long ttlMs) throws IOException {
    if (ttlMs < 1 || ttlMs > Lifetime.MAX_TTL_MS) {
      throw new IOException("the ensemble sent an invalid TTL of " + ttlMs + " ms");
    }
    return new Lifetime.Ttl(ttlMs);
  }

  private static ZPath path(JuteReader in) throws IOException {
    return path(in.readString());
  }

  /**
   * Parses a path.
   *
   * @param text the path; some records use the empty string for the root
   */
  static ZPath path(String text) throws IOException {
    try {
      return text.isEmpty() ? ZPath.ROOT : ZPath.of(text);
    } catch (IllegalPathException e) {
      throw new IOException(
          "the ensemble has a znode whose path is not valid in Quorate: " + e.getMessage(), e);
    }
  }

  /** Returns the hash of a ZooKeeper session's password. */
  static Bytes passwordHash(long sessionId) {
    return SessionSecret.ofZooKeeper(sessionId).hash();
  }

  /** Returns the paths that a transaction assigns an ACL to or deletes. */
  static List<ZPath> pathsWithResolvedAcl(Txn txn) {
    var paths = new ArrayList<ZPath>();
    for (Op op : txn.ops()) {
      switch (op) {
        case Op.Create create -> paths.add(create.path());
        case Op.SetAcl set -> paths.add(set.path());
        case Op.Delete delete -> paths.add(delete.path());
        default -> {}
      }
    }
    return paths;
  }
}
