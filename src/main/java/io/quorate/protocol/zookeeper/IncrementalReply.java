package io.quorate.protocol.zookeeper;

import io.netty.buffer.ByteBuf;
import io.quorate.protocol.zookeeper.jute.JuteWriter;
import io.quorate.protocol.zookeeper.jute.OpCode;
import io.quorate.security.auth.CallerView;
import io.quorate.security.auth.DisclosedPaths;
import io.quorate.state.State;
import io.quorate.state.State.OwnedPath;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.state.tree.ZnodeTree;
import io.quorate.state.tree.ZooVector;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The reply to an expensive read, encoded in steps of well under 1 ms so that the event loop can
 * serve other clients in between. Not thread-safe.
 *
 * <p>{@link ReplyEncoder#encodeRead} has already tried the request, and has handled missing znodes
 * and permission errors.
 */
final class IncrementalReply {
  /** Number of znodes visited per step. */
  private static final int STEP_NODES = 1_000;

  /** Number of a multi's reads per step. Low because an ACL may have 1,000 entries. */
  private static final int STEP_READS = 20;

  /** A step ends once it has written this many bytes. */
  private static final int STEP_BYTES = 256 << 10;

  private final CallerView view;
  private final long sessionId;
  private final long maxBytes;
  private final ChunkedFrame frame;
  private final Part body;
  private long stepStartBytes;

  /** The result of a step. */
  enum Progress {
    MORE,
    DONE,
    /** The shared memory budget is exhausted; retry later from the start. */
    BUDGET_EXHAUSTED,
    /** The reply exceeds the maximum frame size. */
    TOO_LARGE
  }

  /** A part of a reply that is encoded in steps. */
  private interface Part {
    /** Encodes one more step; returns true when the part is complete. */
    boolean write();
  }

  /**
   * Writes the reply header and prepares the body.
   *
   * @param sessionId the session for {@code getEphemerals}
   * @param maxBytes the maximum frame size
   */
  IncrementalReply(
      Request request,
      CallerView view,
      long sessionId,
      int xid,
      long zxid,
      long maxBytes,
      ChunkedFrame frame) {
    this.view = view;
    this.sessionId = sessionId;
    this.maxBytes = maxBytes;
    this.frame = frame;
    JuteWriter.beginReply(frame.buffer(), xid, zxid);
    this.body = partFor(request);
  }

  Progress step() {
    stepStartBytes = frame.sizeBytes();
    boolean done = body.write();
    if (frame.sizeBytes() > maxBytes) {
      return Progress.TOO_LARGE;
    }
    if (!frame.chargeBudget()) {
      return Progress.BUDGET_EXHAUSTED;
    }
    if (done) {
      frame.finish();
    }
    return done ? Progress.DONE : Progress.MORE;
  }

  private boolean isStepFull() {
    return frame.sizeBytes() - stepStartBytes >= STEP_BYTES;
  }

  /** Returns the state from which the read is served. */
  State state() {
    return view.state();
  }

  /** Returns the frame, which is complete once {@link #step} has returned {@code DONE}. */
  ChunkedFrame frame() {
    return frame;
  }

  private Part partFor(Request request) {
    return switch (request) {
      case Request.GetData get ->
          () -> writeData(DisclosedPaths.find(view, requirePath(get.path())));
      case Request.GetChildren get -> new ChildrenPart(get);
      case Request.CountBelow count -> new DescendantCountPart(requirePath(count.path()));
      case Request.Ephemerals ephemerals -> new EphemeralsPart(ephemerals.prefix());
      case Request.MultiRead reads -> new MultiReadPart(reads.reads());
      default -> throw new IllegalStateException(request + " never needs an incremental reply");
    };
  }

  private static ZPath requirePath(@Nullable ZPath path) {
    if (path == null) {
      throw new IllegalStateException("an invalid path never needs an incremental reply");
    }
    return path;
  }

  private boolean writeData(@Nullable Znode node) {
    if (node != null) {
      frame.writeData(node.data().orElse(null));
      new JuteWriter(frame.buffer()).writeStat(node.stat());
    }
    return true;
  }

  private final class ChildrenPart implements Part {
    private final CallerView.Children children;
    private final @Nullable Znode statNode;

    ChildrenPart(Request.GetChildren get) {
      ZPath path = requirePath(get.path());
      Znode node = DisclosedPaths.find(view, path);
      children = view.children(path, null);
      statNode = get.withStat() ? node : null;
      frame.buffer().writeInt(node == null ? 0 : children.total(node));
    }

    @Override
    public boolean write() {
      for (int i = 0; i < STEP_NODES && !isStepFull(); i++) {
        if (!children.next()) {
          if (statNode != null) {
            new JuteWriter(frame.buffer()).writeStat(statNode.stat());
          }
          return true;
        }
        new JuteWriter(frame.buffer()).writeString(children.name());
      }
      return false;
    }
  }

  private final class DescendantCountPart implements Part {
    private final ZnodeTree.DescendantCursor descendants;
    private int count;

    DescendantCountPart(ZPath root) {
      descendants = view.unfilteredTree().descendants(root);
    }

    @Override
    public boolean write() {
      for (int i = 0; i < 10 * STEP_NODES; i++) {
        if (!descendants.next()) {
          frame.buffer().writeInt(count);
          return true;
        }
        count++;
      }
      return false;
    }
  }

  private final class EphemeralsPart implements Part {
    private final String prefix;
    private final ZooVector.Cursor<OwnedPath, ZPath> paths =
        view.state().ephemerals().from(new OwnedPath(sessionId, ZPath.ROOT));
    private final ByteBuf countBuffer = frame.buffer();
    private final int countIndex = countBuffer.writerIndex();
    private int count;

    EphemeralsPart(String prefix) {
      this.prefix = prefix;
      countBuffer.writeInt(0);
    }

    @Override
    public boolean write() {
      for (int i = 0; i < STEP_NODES && !isStepFull(); i++) {
        if (!paths.next() || paths.key().sessionId() != sessionId) {
          countBuffer.setInt(countIndex, count);
          return true;
        }
        String path = paths.value().toString();
        if (path.startsWith(prefix)) {
          count++;
          new JuteWriter(frame.buffer()).writeString(path);
        }
      }
      return false;
    }
  }

  private final class MultiReadPart implements Part {
    private final List<Request> reads;
    private int next;
    private @Nullable Part current;

    MultiReadPart(List<Request> reads) {
      this.reads = reads;
    }

    @Override
    public boolean write() {
      for (int i = 0; i < STEP_READS && !isStepFull(); i++) {
        Part part = current;
        if (part != null) {
          if (!part.write()) {
            return false;
          }
          current = null;
        } else if (next == reads.size()) {
          new JuteWriter(frame.buffer()).writeMultiHeader(OpCode.ERROR, true, -1);
          return true;
        } else {
          begin(reads.get(next++));
        }
      }
      return false;
    }

    private void begin(Request read) {
      ByteBuf out = frame.buffer();
      int start = out.writerIndex();
      int error = ReplyEncoder.encodeReadInMulti(read, view, sessionId, out);
      if (error == ReplyEncoder.NEEDS_INCREMENTAL) {
        out.writerIndex(start);
        ReplyEncoder.writeReadHeader(read, out);
        current = partFor(read);
      }
    }
  }
}
