package io.quorate.state;

import io.quorate.state.LockNode.Section;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.state.tree.ZooVector;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The lock nodes under one znode in arrival order, which form a lock, semaphore, group or barrier.
 * An immutable view of a single state.
 *
 * <p>A query about one lock node searches the index, or counts a range of it by {@link
 * ZooVector#count}. Only {@link #holders} and {@link #lockNodes} visit each lock node, and {@link
 * #countAhead} does if readers are involved.
 *
 * <p>Lock nodes are ordered by fencing token, and readers also by sequence number, because
 * Curator's downgrade reuses that of its write node.
 */
public final class WaitQueue {
  /**
   * Maximum number of modes examined per queue: those of one family, plus a few incompatible ones.
   */
  private static final int MAX_MODES = 8;

  private static final Comparator<LockNode> ARRIVAL_ORDER =
      Comparator.comparingLong(LockNode::fencingToken)
          .thenComparingLong(LockNode::sequence)
          .thenComparing(LockNode::name);

  /** The adjacent index entries of one section and mode. */
  private record Lane(Section section, LockNode.Mode mode) {
    static final Lane FIRST = common(LockNode.Mode.LOCK);
    static final Lane READERS_BY_SEQUENCE =
        new Lane(Section.READERS_BY_SEQUENCE, LockNode.Mode.READ);

    static Lane common(LockNode.Mode mode) {
      return new Lane(Section.COMMON, mode);
    }

    static Lane of(LockNode lockNode) {
      return new Lane(lockNode.section(), lockNode.mode());
    }

    LockNode lowerBound(ZPath path, long fencingToken) {
      return new LockNode(path, section, mode, fencingToken, Long.MIN_VALUE, "");
    }

    /** Returns the key that the arrival of {@code other} has in this lane. Names break ties. */
    LockNode positionOf(LockNode other, String name) {
      return new LockNode(
          other.lockPath(), section, mode, other.fencingToken(), other.sequence(), name);
    }

    LockNode upperBound(ZPath path) {
      return new LockNode(path, section, mode, Long.MAX_VALUE, Long.MAX_VALUE, "");
    }
  }

  private static final List<Lane> RIVALS_OF_READER =
      List.of(Lane.common(LockNode.Mode.LOCK), Lane.common(LockNode.Mode.WRITE));

  private static final List<Lane> RIVALS_OF_WRITER =
      List.of(
          Lane.common(LockNode.Mode.LOCK),
          Lane.common(LockNode.Mode.WRITE),
          Lane.common(LockNode.Mode.READ),
          Lane.READERS_BY_SEQUENCE);

  private final ZooVector<LockNode, ZPath> index;
  private final ZPath path;
  private final @Nullable Znode lockZnode;
  private final boolean honorsForeignReaders;

  /**
   * Creates the view of the queue at {@code path}.
   *
   * @param lockZnode the znode at {@code path}, or null if it does not exist
   */
  public WaitQueue(
      ZooVector<LockNode, ZPath> index, ZPath path, @Nullable Znode lockZnode, int level) {
    this.index = index;
    this.path = path;
    this.lockZnode = lockZnode;
    this.honorsForeignReaders = level >= FormatLevel.FOREIGN_READERS;
  }

  public static WaitQueue of(State state, ZPath path) {
    return new WaitQueue(state.lockNodes(), path, state.find(path), state.level());
  }

  /** Adds an ephemeral znode to the index of all wait queues, if it is a lock node. */
  public static ZooVector<LockNode, ZPath> addToIndex(
      ZooVector<LockNode, ZPath> index, ZPath path, Znode ephemeral) {
    LockNode lockNode = LockNode.of(path, ephemeral.czxid(), FormatLevel.NEWEST);
    if (lockNode == null) {
      return index;
    }
    ZooVector<LockNode, ZPath> added = index.put(lockNode, path);
    return lockNode.isReader() ? added.put(lockNode.bySequence(), path) : added;
  }

  /** Reverts {@link #addToIndex}. */
  public static ZooVector<LockNode, ZPath> removeFromIndex(
      ZooVector<LockNode, ZPath> index, ZPath path, Znode ephemeral) {
    LockNode lockNode = LockNode.of(path, ephemeral.czxid(), FormatLevel.NEWEST);
    if (lockNode == null) {
      return index;
    }
    ZooVector<LockNode, ZPath> removed = index.remove(lockNode);
    return lockNode.isReader() ? removed.remove(lockNode.bySequence()) : removed;
  }

  /** Returns up to {@code limit} paths below {@code root} that have lock nodes, sorted. */
  public static List<ZPath> findBelow(State state, ZPath root, int limit) {
    return findBelow(state, root, path -> true, limit);
  }

  /** Only the paths that {@code filter} accepts are returned, and count towards the limit. */
  public static List<ZPath> findBelow(State state, ZPath root, Predicate<ZPath> filter, int limit) {
    var lockPaths = new ArrayList<ZPath>();
    // No znode name sorts before a space.
    LockNode from = Lane.FIRST.lowerBound(root.child(" "), Long.MIN_VALUE);
    while (lockPaths.size() < limit) {
      ZooVector.Cursor<LockNode, ZPath> cursor = state.lockNodes().from(from);
      if (!cursor.next() || !cursor.key().lockPath().isWithin(root)) {
        break;
      }
      ZPath lockPath = cursor.key().lockPath();
      boolean isLock =
          cursor.key().section() == Section.COMMON || state.level() >= FormatLevel.FOREIGN_READERS;
      if (isLock && filter.test(lockPath)) {
        lockPaths.add(lockPath);
      }
      from = Lane.READERS_BY_SEQUENCE.upperBound(lockPath);
    }
    return lockPaths;
  }

  /** Returns the lock node with this fencing token, if it is still in the queue. */
  public Optional<LockNode> find(long fencingToken) {
    for (Lane lane : lanes()) {
      ZooVector.Cursor<LockNode, ZPath> cursor = index.from(lane.lowerBound(path, fencingToken));
      if (cursor.next()
          && matches(cursor.key(), lane)
          && cursor.key().fencingToken() == fencingToken) {
        return Optional.of(cursor.key());
      }
    }
    return Optional.empty();
  }

  /** Whether the queue has a lock node of {@code family}. */
  public boolean serves(LockNode.Family family) {
    return lanes().stream().anyMatch(lane -> lane.mode.family() == family);
  }

  /**
   * Whether {@code lockNode}, which must be in this queue, holds its lock, permit or leadership.
   */
  public boolean isHolder(LockNode lockNode) {
    return lockNode.mode().kind() != LockNode.Kind.MEMBER && isGranted(lockNode);
  }

  /** Whether {@code lockNode}, which must be in this queue, has nothing left to wait for. */
  public boolean isGranted(LockNode lockNode) {
    if (ordersAsReadWriteLock(lockNode.mode())) {
      return firstRivals(lockNode.mode()).stream().noneMatch(lockNode::waitsFor);
    }
    return switch (lockNode.mode().kind()) {
      case LOCK, LATCH -> lockNode.equals(first(lockNode.mode()));
      case READ -> isBefore(lockNode, first(LockNode.Mode.WRITE));
      case WRITE ->
          lockNode.equals(first(LockNode.Mode.WRITE))
              && isBefore(lockNode, first(LockNode.Mode.READ));
      case PERMIT -> countBefore(lockNode) < lockNode.mode().limit();
      case MEMBER -> true;
      case PARTY -> lockNode.fencingToken() <= releasedUpTo();
    };
  }

  /**
   * Whether {@code mode} competes with all readers and writers, across families. kazoo's writer has
   * the name of an exclusive lock, and its reader shares a path with either family.
   */
  private boolean ordersAsReadWriteLock(LockNode.Mode mode) {
    return honorsForeignReaders && mode.isReaderOrWriter();
  }

  /** Returns the first node of each lane that excludes a reader or writer of {@code mode}. */
  private List<LockNode> firstRivals(LockNode.Mode mode) {
    var rivals = new ArrayList<LockNode>(2);
    for (Lane lane : mode.equals(LockNode.Mode.READ) ? RIVALS_OF_READER : RIVALS_OF_WRITER) {
      LockNode first = first(lane);
      if (first != null) {
        rivals.add(first);
      }
    }
    return rivals;
  }

  /** Returns the highest fencing token that may pass the barrier. */
  private long releasedUpTo() {
    return lockZnode == null ? 0 : BarrierState.releasedUpTo(lockZnode);
  }

  public List<LockNode> holders() {
    var holders = new ArrayList<LockNode>();
    for (Lane lane : lanes()) {
      ZooVector.Cursor<LockNode, ZPath> cursor = cursorAt(lane);
      boolean isSemaphore = lane.mode.kind() == LockNode.Kind.PERMIT;
      for (int rank = 0; cursor.next() && matches(cursor.key(), lane); rank++) {
        if (isSemaphore ? rank < lane.mode.limit() : isHolder(cursor.key())) {
          holders.add(cursor.key());
        } else if (!cursor.key().isReader()) {
          break; // only a downgrade puts a holder behind a waiter
        }
      }
    }
    return holders;
  }

  /** Counts the parties that are waiting at the barrier. */
  public int countWaitingParties(LockNode.Mode mode) {
    return countFrom(mode, releasedUpTo() + 1);
  }

  /** Counts the lock nodes of {@code mode} with at least this fencing token. */
  private int countFrom(LockNode.Mode mode, long fencingToken) {
    return index.count(lowerBound(mode, fencingToken), Lane.common(mode).upperBound(path));
  }

  /** Counts the lock nodes before {@code lockNode} in its lane. */
  private int countBefore(LockNode lockNode) {
    return index.count(Lane.of(lockNode).lowerBound(path, Long.MIN_VALUE), lockNode);
  }

  private static boolean isBefore(LockNode lockNode, @Nullable LockNode other) {
    return other == null || lockNode.isBefore(other);
  }

  /** Whether a new lock node of {@code mode} would be granted immediately. */
  public boolean isAvailable(LockNode.Mode mode) {
    if (ordersAsReadWriteLock(mode)) {
      return firstRivals(mode).isEmpty();
    }
    return switch (mode.kind()) {
      case LOCK, LATCH -> first(mode) == null;
      case READ -> first(LockNode.Mode.WRITE) == null;
      case WRITE -> first(LockNode.Mode.WRITE) == null && first(LockNode.Mode.READ) == null;
      case PERMIT -> countFrom(mode, Long.MIN_VALUE) < mode.limit();
      case MEMBER, PARTY -> true;
    };
  }

  /** Returns a mode in this queue that is incompatible with {@code mode}, or null. */
  public LockNode.@Nullable Mode conflictingMode(LockNode.Mode mode) {
    for (Lane lane : lanes()) {
      if (conflicts(lane, mode)) {
        return lane.mode;
      }
    }
    return null;
  }

  private boolean conflicts(Lane lane, LockNode.Mode mode) {
    if (lane.section == Section.KAZOO_READERS) {
      return mode.family() == LockNode.Family.SEMAPHORE;
    }
    boolean joinsKazooWriters =
        ordersAsReadWriteLock(mode)
            && mode.family() == LockNode.Family.READ_WRITE
            && lane.mode.equals(LockNode.Mode.LOCK)
            && startsWithKazooWriters(lane);
    return !joinsKazooWriters && !mode.isCompatibleWith(lane.mode);
  }

  /** Limits the scan. That is safe, because a request waits for the nodes beyond it as well. */
  private boolean startsWithKazooWriters(Lane lane) {
    ZooVector.Cursor<LockNode, ZPath> cursor = cursorAt(lane);
    for (int i = 0; i < LockNode.MAX_LIMIT && cursor.next() && matches(cursor.key(), lane); i++) {
      if (!cursor.key().isKazooWriter()) {
        return false;
      }
    }
    return true;
  }

  /** Returns the first lock node of {@code mode}, or null. Ignores kazoo's readers. */
  public @Nullable LockNode first(LockNode.Mode mode) {
    return first(Lane.common(mode));
  }

  private @Nullable LockNode first(Lane lane) {
    ZooVector.Cursor<LockNode, ZPath> cursor = cursorAt(lane);
    return cursor.next() && matches(cursor.key(), lane) ? cursor.key() : null;
  }

  /** Returns the first leader candidate with a larger fencing token, or null. */
  public @Nullable LockNode candidateAfter(long fencingToken) {
    ZooVector.Cursor<LockNode, ZPath> cursor =
        index.from(lowerBound(LockNode.Mode.LATCH, fencingToken + 1));
    return cursor.next() && matches(cursor.key(), Lane.common(LockNode.Mode.LATCH))
        ? cursor.key()
        : null;
  }

  /** Returns the fencing token of the party that trips the barrier; -1 if too few have arrived. */
  public long trippingToken(LockNode.Mode mode) {
    if (countWaitingParties(mode) < mode.limit()) {
      return -1;
    }
    ZooVector.Cursor<LockNode, ZPath> cursor = index.from(lowerBound(mode, releasedUpTo() + 1));
    for (int i = 0; i < mode.limit(); i++) {
      cursor.next();
    }
    return cursor.key().fencingToken();
  }

  private boolean matches(LockNode lockNode, Lane lane) {
    return lockNode.section() == lane.section
        && lockNode.mode().equals(lane.mode)
        && lockNode.lockPath().equals(path);
  }

  private LockNode lowerBound(LockNode.Mode mode, long fencingToken) {
    return Lane.common(mode).lowerBound(path, fencingToken);
  }

  private ZooVector.Cursor<LockNode, ZPath> cursorAt(Lane lane) {
    return index.from(lane.lowerBound(path, Long.MIN_VALUE));
  }

  /** Returns the non-empty lanes that together contain each lock node once. */
  private List<Lane> lanes() {
    Section lastSection = honorsForeignReaders ? Section.KAZOO_READERS : Section.COMMON;
    var lanes = new ArrayList<Lane>(2);
    LockNode from = Lane.FIRST.lowerBound(path, Long.MIN_VALUE);
    while (lanes.size() < MAX_MODES) {
      ZooVector.Cursor<LockNode, ZPath> cursor = index.from(from);
      if (!cursor.next()
          || !cursor.key().lockPath().equals(path)
          || cursor.key().section().compareTo(lastSection) > 0) {
        break;
      }
      Lane lane = Lane.of(cursor.key());
      lanes.add(lane);
      from = lane.upperBound(path);
    }
    return lanes;
  }

  /** Returns up to {@code limit} lock nodes of any mode, in arrival order. */
  public List<LockNode> lockNodes(int limit) {
    var lockNodes = new ArrayList<LockNode>();
    for (Lane lane : lanes()) {
      ZooVector.Cursor<LockNode, ZPath> cursor = cursorAt(lane);
      for (int i = 0; i < limit && cursor.next() && matches(cursor.key(), lane); i++) {
        lockNodes.add(cursor.key());
      }
    }
    lockNodes.sort(ARRIVAL_ORDER);
    return lockNodes.size() > limit ? lockNodes.subList(0, limit) : lockNodes;
  }

  /** Counts the competing lock nodes that precede {@code lockNode}. */
  public int countAhead(LockNode lockNode) {
    int ahead = 0;
    for (Lane lane : lanes()) {
      boolean isReadWrite = ordersAsReadWriteLock(lockNode.mode()) && lane.mode.isReaderOrWriter();
      if (isReadWrite) {
        ahead += countPreceding(lane, lockNode);
      } else if (lane.mode.isCompatibleWith(lockNode.mode())) {
        ahead += countBefore(lane.positionOf(lockNode, ""));
      }
    }
    return ahead;
  }

  /** Counts the readers or writers in {@code lane} that precede a reader or writer. */
  private int countPreceding(Lane lane, LockNode lockNode) {
    if (!lockNode.isReader() && !lane.mode.equals(LockNode.Mode.READ)) {
      return countBefore(lane.positionOf(lockNode, lockNode.name()));
    }
    int count = 0;
    ZooVector.Cursor<LockNode, ZPath> cursor = cursorAt(lane);
    while (cursor.next() && matches(cursor.key(), lane)) {
      if (cursor.key().precedes(lockNode)) {
        count++;
      } else if (!cursor.key().isReader()) {
        break;
      }
    }
    return count;
  }

  /**
   * Returns the lock node that {@code session} created by {@link Command.Enter}, if it still
   * exists.
   */
  public static Optional<LockNode> findBySession(State state, ZPath lockPath, long session) {
    ZPath nodePath = findBySession(state.ephemerals(), lockPath, session, state.level());
    Znode node = nodePath == null ? null : state.find(nodePath);
    return nodePath == null || node == null
        ? Optional.empty()
        : Optional.ofNullable(LockNode.of(nodePath, node.czxid()));
  }

  public static @Nullable ZPath findBySession(
      ZooVector<State.OwnedPath, ZPath> ephemerals, ZPath lockPath, long session, int level) {
    for (String prefix :
        List.of(LockNode.sessionPrefix(session), LockNode.Mode.MEMBER.prefix(session))) {
      ZPath start = lockPath.child(prefix);
      ZooVector.Cursor<State.OwnedPath, ZPath> cursor =
          ephemerals.from(new State.OwnedPath(session, start));
      while (cursor.next()
          && cursor.key().sessionId() == session
          && cursor.value().toString().startsWith(start.toString())) {
        String found = cursor.value().toString();
        int slash = found.indexOf('/', start.toString().length());
        if (slash < 0) {
          return cursor.value();
        }
        if (level < FormatLevel.NESTED_LOCK_NODES) {
          break;
        }
        // Skips the subtree of this child: '0' is the character after '/'.
        cursor =
            ephemerals.from(
                new State.OwnedPath(session, ZPath.of(found.substring(0, slash) + '0')));
      }
    }
    return null;
  }
}
