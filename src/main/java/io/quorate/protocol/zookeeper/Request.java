package io.quorate.protocol.zookeeper;

import io.quorate.server.monitoring.AuditLog;
import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A parsed request of the ZooKeeper protocol.
 *
 * <p>An invalid path is represented as null, and reading it finds no znode.
 *
 * <p>The simple names of the records listed in {@link #audit} are published as the audit log's
 * {@code op} values and must not change.
 */
sealed interface Request {

  /**
   * A write, which is replicated through the log.
   *
   * @param op the opcode, which determines the format of the reply
   */
  record Write(int op, Command command) implements Request {}

  /** A multi of writes; {@code ops} holds the opcodes of its operations. */
  record MultiWrite(List<Integer> ops, Command.Multi multi) implements Request {}

  /** A delete of an invalid path. It always fails, but the parent's ACL is checked first. */
  record HopelessDelete(@Nullable ZPath parent) implements Request {}

  /** A request that fails with {@code error} regardless of the state. */
  record Invalid(int error) implements Request {}

  record Exists(@Nullable ZPath path, boolean watch) implements Request {}

  record GetData(@Nullable ZPath path, boolean watch) implements Request {}

  record GetChildren(@Nullable ZPath path, boolean watch, boolean withStat) implements Request {}

  record GetAcl(@Nullable ZPath path) implements Request {}

  /** {@code getAllChildrenNumber}: counts a znode's descendants. */
  record CountBelow(@Nullable ZPath path) implements Request {}

  /**
   * {@code getEphemerals}: lists the session's ephemerals whose paths start with {@code prefix}.
   */
  record Ephemerals(String prefix) implements Request {}

  record WhoAmI() implements Request {}

  /** A multi of reads, each of which succeeds or fails independently. */
  record MultiRead(List<Request> reads) implements Request {}

  record AddWatch(@Nullable ZPath path, boolean recursive) implements Request {}

  record CheckWatches(@Nullable ZPath path, WatchKind kind) implements Request {}

  record RemoveWatches(@Nullable ZPath path, WatchKind kind) implements Request {}

  /**
   * Restores the watches of a client's previous connection; {@code sinceZxid} is the last zxid that
   * the client saw.
   */
  record SetWatches(long sinceZxid, List<PreviousWatch> watches) implements Request {}

  /** A watch from a previous connection. */
  record PreviousWatch(Kind kind, ZPath path) {
    /** The watch lists of a {@code setWatches} request, in wire order. */
    enum Kind {
      DATA,
      EXISTS,
      CHILDREN,
      PERSISTENT,
      RECURSIVE
    }
  }

  record Ping() implements Request {}

  record Sync(String path) implements Request {}

  record CloseSession(Command command) implements Request {}

  /** An unsupported opcode. The connection is closed after the reply. */
  record Unknown() implements Request {}

  /**
   * The watch types of {@code checkWatches} and {@code removeWatches}, in the order of ZooKeeper's
   * {@code WatcherType}.
   */
  enum WatchKind {
    CHILDREN,
    DATA,
    ANY,
    PERSISTENT,
    RECURSIVE
  }

  /**
   * Returns the path of an {@code exists}, {@code getData} or {@code getChildren}; otherwise null.
   */
  default @Nullable ZPath readPath() {
    return switch (this) {
      case Exists exists -> exists.path;
      case GetData get -> get.path;
      case GetChildren get -> get.path;
      default -> null;
    };
  }

  /** Records the outcome of a read in the audit log. */
  default void audit(AuditLog auditLog, List<Identity> caller, long sessionId, int error) {
    // The operations are published names, which stay when a record is renamed.
    record AuditedRead(String operation, @Nullable ZPath path) {}
    AuditedRead read =
        switch (this) {
          case Exists exists -> new AuditedRead("Exists", exists.path);
          case GetData get -> new AuditedRead("GetData", get.path);
          case GetChildren get -> new AuditedRead("GetChildren", get.path);
          case GetAcl get -> new AuditedRead("GetAcl", get.path);
          case CountBelow count -> new AuditedRead("CountBelow", count.path);
          case AddWatch add -> new AuditedRead("AddWatch", add.path);
          case HopelessDelete delete -> new AuditedRead("HopelessDelete", delete.parent);
          default -> null;
        };
    if (read != null && read.path != null) {
      auditLog.logRequest(
          AuditLog.Protocol.ZOOKEEPER,
          caller,
          sessionId,
          read.operation,
          read.path.toString(),
          error == 0 ? "OK" : ErrorCode.nameOf(error));
    }
  }

  /**
   * Whether the request registers, checks or removes watches, which must be atomic with its reply.
   */
  default boolean isWatchRequest() {
    return switch (this) {
      case Exists exists -> exists.watch;
      case GetData get -> get.watch;
      case GetChildren get -> get.watch;
      case AddWatch add -> true;
      case SetWatches set -> true;
      case CheckWatches check -> true;
      case RemoveWatches remove -> true;
      default -> false;
    };
  }
}
