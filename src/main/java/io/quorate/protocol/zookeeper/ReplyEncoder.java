package io.quorate.protocol.zookeeper;

import io.netty.buffer.ByteBuf;
import io.quorate.protocol.zookeeper.jute.JuteWriter;
import io.quorate.protocol.zookeeper.jute.OpCode;
import io.quorate.security.auth.CallerView;
import io.quorate.security.auth.DisclosedPaths;
import io.quorate.state.ErrorCode;
import io.quorate.state.Outcome;
import io.quorate.state.State;
import io.quorate.state.State.OwnedPath;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.Stat;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes reply bodies. Each method returns the error code for the reply header, 0 on success. On
 * an error, the caller discards any bytes already written.
 */
final class ReplyEncoder {
  /**
   * Returned for a read that is too expensive to encode inline and needs an {@link
   * IncrementalReply}.
   */
  static final int NEEDS_INCREMENTAL = Integer.MIN_VALUE;

  /** Maximum number of znodes that an inline read may visit. */
  private static final int MAX_INLINE_NODES = 1_000;

  /** Maximum number of reads in a multi that is encoded inline. */
  private static final int MAX_INLINE_READS = 20;

  /** Maximum size of a reply that is encoded inline. */
  private static final int MAX_INLINE_BYTES = 64 << 10;

  /**
   * Lists the source ensemble's servers during a migration. Curator would connect only to those
   * from then on, so clients are served an empty list, which Curator ignores.
   */
  private static final ZPath CONFIG_PATH = ZPath.of("/zookeeper/config");

  private static final Stat MASKED_STAT = new Stat(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0);

  private ReplyEncoder() {}

  // Writes

  static int encodeWrite(Request.Write write, Outcome outcome, ByteBuf out) {
    return switch (outcome) {
      case Outcome.Rejected rejected -> rejected.code().number();
      case Outcome.Created created -> {
        new JuteWriter(out).writeString(created.path().toString());
        if (write.op() != OpCode.CREATE) {
          new JuteWriter(out).writeStat(created.stat());
        }
        yield 0;
      }
      case Outcome.Updated updated -> {
        new JuteWriter(out).writeStat(updated.stat());
        yield 0;
      }
      default -> 0;
    };
  }

  static int encodeMulti(Request.MultiWrite multi, Outcome outcome, ByteBuf out) {
    switch (outcome) {
      case Outcome.MultiResult several -> {
        for (int i = 0; i < several.results().size(); i++) {
          writeOpResult(multi.ops().get(i), several.results().get(i), out);
        }
      }
      case Outcome.MultiRejected rejected -> {
        for (int i = 0; i < rejected.count(); i++) {
          int error =
              i < rejected.failedIndex()
                  ? 0
                  : i == rejected.failedIndex()
                      ? rejected.rejection().code().number()
                      : ErrorCode.RUNTIMEINCONSISTENCY.number();
          writeErrorResult(error, out);
        }
      }
      case Outcome.Rejected rejected -> {
        for (int i = 0; i < multi.ops().size(); i++) {
          writeErrorResult(
              i == 0 ? rejected.code().number() : ErrorCode.RUNTIMEINCONSISTENCY.number(), out);
        }
      }
      default -> throw new IllegalStateException("unexpected outcome of a multi: " + outcome);
    }
    new JuteWriter(out).writeMultiHeader(OpCode.ERROR, true, -1);
    return 0;
  }

  private static void writeOpResult(int op, Outcome outcome, ByteBuf out) {
    switch (outcome) {
      case Outcome.Created created -> {
        new JuteWriter(out)
            .writeMultiHeader(op == OpCode.CREATE ? OpCode.CREATE : OpCode.CREATE2, false, 0)
            .writeString(created.path().toString());
        if (op != OpCode.CREATE) {
          new JuteWriter(out).writeStat(created.stat());
        }
      }
      case Outcome.Updated updated -> {
        new JuteWriter(out).writeMultiHeader(op, false, 0).writeStat(updated.stat());
      }
      default -> new JuteWriter(out).writeMultiHeader(op, false, 0);
    }
  }

  private static void writeErrorResult(int error, ByteBuf out) {
    new JuteWriter(out).writeMultiHeader(OpCode.ERROR, false, error).writeInt(error);
  }

  // Reads

  /**
   * Encodes the reply to a read, or to another request that needs no write, from {@code view}.
   * Returns {@link #NEEDS_INCREMENTAL} if that is too expensive; the caller then discards the bytes
   * written.
   *
   * @param sessionId the session for {@code getEphemerals}
   */
  static int encodeRead(Request request, CallerView view, long sessionId, ByteBuf out) {
    return switch (request) {
      case Request.Exists exists -> exists(exists, view, out);
      case Request.GetData get -> getData(get.path(), view, out);
      case Request.GetChildren get -> getChildren(get, view, out);
      case Request.GetAcl get -> getAcl(get.path(), view, out);
      case Request.CountBelow count -> countBelow(count.path(), view, out);
      case Request.Ephemerals ephemerals -> ephemerals(ephemerals, view.state(), sessionId, out);
      case Request.WhoAmI whoAmI -> whoAmI(view.identities(), out);
      case Request.MultiRead multiRead -> multiRead(multiRead, view, sessionId, out);
      case Request.HopelessDelete delete -> {
        ZPath parent = delete.parent();
        boolean mayDelete = parent != null && view.find(Acl.DELETE, parent) != null;
        yield mayDelete ? ErrorCode.NONODE.number() : notFound(view, parent);
      }
      case Request.Invalid invalid -> invalid.error();
      case Request.Sync sync -> {
        new JuteWriter(out).writeString(sync.path());
        yield 0;
      }
      case Request.AddWatch add -> {
        out.writeInt(0);
        yield 0;
      }
      case Request.Unknown unknown -> ErrorCode.UNIMPLEMENTED.number();
      default -> 0;
    };
  }

  /** Returns the error for a path at which the client has found no znode. */
  private static int notFound(CallerView view, @Nullable ZPath path) {
    boolean isAbsent = path == null || DisclosedPaths.disclosesAbsence(view, path);
    return (isAbsent ? ErrorCode.NONODE : ErrorCode.NOAUTH).number();
  }

  /** Returns 0 if the znode exists and is readable; otherwise {@code NONODE} or {@code NOAUTH}. */
  static int checkReadable(CallerView view, @Nullable ZPath path) {
    return path != null && DisclosedPaths.find(view, path) != null ? 0 : notFound(view, path);
  }

  private static int exists(Request.Exists exists, CallerView view, ByteBuf out) {
    ZPath path = exists.path();
    if (path != null && DisclosedPaths.find(view, path) instanceof Znode node) {
      new JuteWriter(out).writeStat(node.stat());
    } else if (path != null && !exists.watch() && DisclosedPaths.disclosesExistence(view, path)) {
      new JuteWriter(out).writeStat(MASKED_STAT);
    } else {
      return notFound(view, path);
    }
    return 0;
  }

  private static int getData(@Nullable ZPath path, CallerView view, ByteBuf out) {
    if (path == null || !(DisclosedPaths.find(view, path) instanceof Znode node)) {
      return notFound(view, path);
    }
    if (node.dataLength() > MAX_INLINE_BYTES) {
      return NEEDS_INCREMENTAL;
    }
    boolean listsSourceEnsemble =
        view.state().migration().isServingEnsembleTree() && CONFIG_PATH.equals(path);
    new JuteWriter(out)
        .writeData(listsSourceEnsemble ? Bytes.EMPTY : node.data().orElse(null))
        .writeStat(node.stat());
    return 0;
  }

  private static int getChildren(Request.GetChildren get, CallerView view, ByteBuf out) {
    ZPath path = get.path();
    if (path == null || !(DisclosedPaths.find(view, path) instanceof Znode node)) {
      return notFound(view, path);
    }
    if (node.numChildren() > MAX_INLINE_NODES) {
      return NEEDS_INCREMENTAL;
    }
    int start = out.writerIndex();
    CallerView.Children children = view.children(path, null);
    out.writeInt(children.total(node));
    while (children.next()) {
      new JuteWriter(out).writeString(children.name());
      if (out.writerIndex() - start > MAX_INLINE_BYTES) {
        return NEEDS_INCREMENTAL;
      }
    }
    if (get.withStat()) {
      new JuteWriter(out).writeStat(node.stat());
    }
    return 0;
  }

  private static int getAcl(@Nullable ZPath path, CallerView view, ByteBuf out) {
    if (path == null) {
      return notFound(view, path);
    }
    Znode node =
        DisclosedPaths.find(view, path) instanceof Znode readable
            ? readable
            : view.findForAcl(path);
    if (node == null) {
      return notFound(view, path);
    }
    new JuteWriter(out).writeAcl(view.acl(path, node)).writeStat(node.stat());
    return 0;
  }

  private static int countBelow(@Nullable ZPath path, CallerView view, ByteBuf out) {
    int error = checkReadable(view, path);
    if (error == 0 && path != null) {
      int count = view.unfilteredTree().countBelow(path, MAX_INLINE_NODES);
      if (count == MAX_INLINE_NODES) {
        return NEEDS_INCREMENTAL;
      }
      out.writeInt(count);
    }
    return error;
  }

  private static int ephemerals(
      Request.Ephemerals ephemerals, State state, long sessionId, ByteBuf out) {
    int start = out.writerIndex();
    out.writeInt(0);
    int count = 0;
    int visited = 0;
    var paths = state.ephemerals().from(new OwnedPath(sessionId, ZPath.ROOT));
    while (paths.next() && paths.key().sessionId() == sessionId) {
      String path = paths.value().toString();
      if (path.startsWith(ephemerals.prefix())) {
        count++;
        new JuteWriter(out).writeString(path);
      }
      if (++visited == MAX_INLINE_NODES || out.writerIndex() - start > MAX_INLINE_BYTES) {
        return NEEDS_INCREMENTAL;
      }
    }
    out.setInt(start, count);
    return 0;
  }

  private static int whoAmI(List<Identity> identities, ByteBuf out) {
    out.writeInt(identities.size());
    for (Identity identity : identities) {
      int colon = identity.id().indexOf(':');
      new JuteWriter(out).writeString(identity.scheme());
      // Report only the user name of a digest identity, not the hash.
      new JuteWriter(out)
          .writeString(
              identity.scheme().equals("digest") && colon >= 0
                  ? identity.id().substring(0, colon)
                  : identity.id());
    }
    return 0;
  }

  private static int multiRead(
      Request.MultiRead multiRead, CallerView view, long sessionId, ByteBuf out) {
    if (multiRead.reads().size() > MAX_INLINE_READS) {
      return NEEDS_INCREMENTAL;
    }
    int start = out.writerIndex();
    for (Request read : multiRead.reads()) {
      if (encodeReadInMulti(read, view, sessionId, out) == NEEDS_INCREMENTAL
          || out.writerIndex() - start > MAX_INLINE_BYTES) {
        return NEEDS_INCREMENTAL;
      }
    }
    new JuteWriter(out).writeMultiHeader(OpCode.ERROR, true, -1);
    return 0;
  }

  /** Encodes one read of a multi with its header. A failed read becomes an error result. */
  static int encodeReadInMulti(Request read, CallerView view, long sessionId, ByteBuf out) {
    int start = out.writerIndex();
    writeReadHeader(read, out);
    int error = encodeRead(read, view, sessionId, out);
    if (error != 0 && error != NEEDS_INCREMENTAL) {
      out.writerIndex(start);
      writeErrorResult(error, out);
    }
    return error;
  }

  static void writeReadHeader(Request read, ByteBuf out) {
    new JuteWriter(out)
        .writeMultiHeader(
            read instanceof Request.GetData ? OpCode.GET_DATA : OpCode.GET_CHILDREN, false, 0);
  }
}
