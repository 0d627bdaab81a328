package io.quorate.state;

import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * An entry in a {@link WaitQueue}: an ephemeral sequential znode whose name encodes whether it
 * holds or awaits a lock, a permit, leadership or a barrier.
 *
 * <p>Lock nodes sort by lock path, then section, then mode, then arrival.
 *
 * <p>Source of the names: Curator 5.9, {@code StandardLockInternalsDriver}, {@code
 * InterProcessReadWriteLock}, {@code LeaderLatch}; kazoo 2.11, {@code Lock}, {@code ReadLock}.
 *
 * @param lockPath the parent znode
 * @param fencingToken the zxid that created the znode
 * @param sequence the name's sequence number, which breaks ties within one zxid. When Curator
 *     downgrades a write lock, the read node reuses the number of the write node.
 */
public record LockNode(
    ZPath lockPath, Section section, Mode mode, long fencingToken, long sequence, String name)
    implements Comparable<LockNode> {
  private static final int SEQUENCE_DIGITS = 10;

  /** Marks the nodes of kazoo's {@code Lock}, {@code WriteLock} and {@code Election} alike. */
  private static final String KAZOO_WRITER_MARKER = "__lock__";

  private static final String KAZOO_READER_MARKER = "__rlock__";

  /** Maximum number of permits of a semaphore or parties of a barrier. */
  public static final int MAX_LIMIT = 10_000;

  /**
   * A part of a wait queue's index. The index is the same at all format levels, but a level below
   * {@link FormatLevel#FOREIGN_READERS} reads only {@link #COMMON}.
   */
  public enum Section {
    COMMON,
    KAZOO_READERS,
    /** A second entry for every reader, sorted by sequence number instead of arrival. */
    READERS_BY_SEQUENCE
  }

  /** The type of a lock node. Kinds of the same {@link Family} can share a wait queue. */
  public enum Kind {
    /** An exclusive lock, held by the first lock node. */
    LOCK("lock-", Family.MUTEX),
    /** The read side of a read-write lock, held if no {@link #WRITE} node precedes it. */
    READ("__READ__", Family.READ_WRITE),
    /** The write side of a read-write lock, held if no read or write node precedes it. */
    WRITE("__WRIT__", Family.READ_WRITE),
    /** A semaphore permit. With n permits, the first n lock nodes hold one each. */
    PERMIT("permit", Family.SEMAPHORE),
    /** A group member that is a leader candidate. The first one is the leader. */
    LATCH("latch-", Family.GROUP),
    /** A member of a group that never leads. */
    MEMBER("member-", Family.GROUP),
    /** A party at a barrier. */
    PARTY("party", Family.BARRIER);

    private final String marker;
    private final Family family;

    Kind(String text, Family family) {
      this.marker = text;
      this.family = family;
    }

    /** Whether znode names of this kind include a limit. */
    public boolean hasLimit() {
      return this == PERMIT || this == PARTY;
    }
  }

  /** A set of compatible kinds. A wait queue serves one family at a time. */
  public enum Family {
    MUTEX,
    READ_WRITE,
    SEMAPHORE,
    GROUP,
    BARRIER
  }

  /**
   * A lock mode: a kind and its limit.
   *
   * @param limit permits of a semaphore or parties of a barrier, 1 to {@link #MAX_LIMIT}; 1 for all
   *     other kinds
   */
  public record Mode(Kind kind, int limit) implements Comparable<Mode> {
    public static final Mode LOCK = new Mode(Kind.LOCK, 1);
    public static final Mode READ = new Mode(Kind.READ, 1);
    public static final Mode WRITE = new Mode(Kind.WRITE, 1);
    public static final Mode LATCH = new Mode(Kind.LATCH, 1);
    public static final Mode MEMBER = new Mode(Kind.MEMBER, 1);

    public Mode {
      if (limit < 1 || limit > MAX_LIMIT || limit > 1 && !kind.hasLimit()) {
        throw new IllegalArgumentException(kind + " has no limit of " + limit);
      }
    }

    public Family family() {
      return kind.family;
    }

    /** Whether this is the mode of an exclusive lock or of a side of a read-write lock. */
    boolean isReaderOrWriter() {
      return family() == Family.MUTEX || family() == Family.READ_WRITE;
    }

    /** Whether lock nodes of both modes may share a wait queue. */
    boolean isCompatibleWith(Mode other) {
      return family() == other.family() && limit == other.limit;
    }

    /**
     * Returns the name prefix of a session's lock node, which the 10-digit sequence number follows.
     */
    public String prefix(long sessionId) {
      return switch (kind) {
        case MEMBER -> kind.marker;
        case PERMIT, PARTY -> sessionPrefix(sessionId) + kind.marker + limit + "-";
        case LOCK, READ, WRITE, LATCH -> sessionPrefix(sessionId) + kind.marker;
      };
    }

    @Override
    public int compareTo(Mode other) {
      int byKind = kind.compareTo(other.kind);
      return byKind != 0 ? byKind : Integer.compare(limit, other.limit);
    }
  }

  /** Returns Curator's protection prefix, with the session ID instead of a random UUID. */
  static String sessionPrefix(long sessionId) {
    return "_c_" + new UUID(0, sessionId) + "-";
  }

  /** Whether the name starts with a {@link #sessionPrefix}, which no random UUID does. */
  public static boolean hasSessionPrefix(ZPath path) {
    String text = path.toString();
    return text.startsWith("_c_00000000-0000-0000-", text.lastIndexOf('/') + 1);
  }

  /**
   * Parses the ephemeral znode at {@code path}; null unless its name is that of a lock node at
   * every format level.
   */
  public static @Nullable LockNode of(ZPath path, long fencingToken) {
    return of(path, fencingToken, FormatLevel.FIRST);
  }

  /** Parses the ephemeral znode at {@code path}; null if it is no lock node at {@code level}. */
  public static @Nullable LockNode of(ZPath path, long fencingToken, int level) {
    String name = path.name();
    int end = name.length() - SEQUENCE_DIGITS;
    if (end <= 0) {
      return null;
    }
    long sequence = 0;
    for (int i = end; i < name.length(); i++) {
      char c = name.charAt(i);
      if (c < '0' || c > '9') {
        return null;
      }
      sequence = sequence * 10 + c - '0';
    }
    if (level >= FormatLevel.FOREIGN_READERS && endsWith(name, end, KAZOO_READER_MARKER)) {
      return new LockNode(
          path.parent(), Section.KAZOO_READERS, Mode.READ, fencingToken, sequence, name);
    }
    Mode mode = parseMode(name, end);
    return mode == null
        ? null
        : new LockNode(path.parent(), Section.COMMON, mode, fencingToken, sequence, name);
  }

  private static @Nullable Mode parseMode(String name, int end) {
    char last = name.charAt(end - 1);
    if (last == '_') {
      return endsWith(name, end, KAZOO_WRITER_MARKER)
          ? Mode.LOCK
          : endsWith(name, end, Kind.READ.marker)
              ? Mode.READ
              : endsWith(name, end, Kind.WRITE.marker) ? Mode.WRITE : null;
    }
    if (last != '-') {
      return null;
    }
    if (endsWith(name, end, Kind.LOCK.marker)) {
      return Mode.LOCK;
    }
    if (endsWith(name, end, Kind.LATCH.marker)) {
      return Mode.LATCH;
    }
    if (end == Kind.MEMBER.marker.length() && name.startsWith(Kind.MEMBER.marker)) {
      return Mode.MEMBER;
    }
    return parseModeWithLimit(name, end - 1);
  }

  private static boolean endsWith(String name, int end, String text) {
    return name.startsWith(text, end - text.length());
  }

  private static @Nullable Mode parseModeWithLimit(String name, int end) {
    int limit = 0;
    int power = 1;
    int start = end;
    while (start > 0 && power <= MAX_LIMIT && Character.isDigit(name.charAt(start - 1))) {
      limit += power * (name.charAt(--start) - '0');
      power *= 10;
    }
    if (limit < 1 || limit > MAX_LIMIT) {
      return null;
    }
    return endsWith(name, start, Kind.PERMIT.marker)
        ? new Mode(Kind.PERMIT, limit)
        : endsWith(name, start, Kind.PARTY.marker) ? new Mode(Kind.PARTY, limit) : null;
  }

  /**
   * Like {@link #of}, for a znode known to come from {@link Command.Enter} or {@link Command.Meet}.
   *
   * @param fencingToken the znode's czxid
   */
  public static LockNode at(ZPath path, long fencingToken) {
    LockNode lockNode = of(path, fencingToken);
    if (lockNode == null) {
      throw new IllegalArgumentException(path + " is not a lock node");
    }
    return lockNode;
  }

  /** Whether this node arrived before {@code other}, a node of any mode in the same wait queue. */
  boolean isBefore(LockNode other) {
    return fencingToken != other.fencingToken
        ? fencingToken < other.fencingToken
        : sequence < other.sequence;
  }

  /**
   * Like {@link #isBefore}, but a reader also precedes every writer with a larger sequence number.
   * The order of writers stays that of their fencing tokens.
   */
  boolean precedes(LockNode other) {
    if (isReader() == other.isReader()) {
      return isBefore(other) || (!other.isBefore(this) && name.compareTo(other.name) < 0);
    }
    return isReader() ? isBefore(other) || sequence < other.sequence : !other.precedes(this);
  }

  boolean isReader() {
    return mode.kind == Kind.READ;
  }

  boolean isKazooWriter() {
    return endsWith(name, name.length() - SEQUENCE_DIGITS, KAZOO_WRITER_MARKER);
  }

  /** Returns a reader's entry in {@link Section#READERS_BY_SEQUENCE}. */
  LockNode bySequence() {
    return new LockNode(lockPath, Section.READERS_BY_SEQUENCE, mode, fencingToken, sequence, name);
  }

  /**
   * Whether the ephemeral znode at {@code path}, in the same wait queue, blocks this lock node. For
   * a semaphore, whether it counts against the permits ahead of this node.
   *
   * @param czxid the czxid of that znode
   */
  public boolean isBlockedBy(ZPath path, long czxid) {
    LockNode other = of(path, czxid, FormatLevel.NEWEST);
    if (other == null) {
      return false;
    }
    return mode.isReaderOrWriter() && other.mode.isReaderOrWriter()
        ? waitsFor(other)
        : other.mode.isCompatibleWith(mode) && other.isBefore(this);
  }

  /** Whether this reader or writer waits for {@code other}, another reader or writer. */
  boolean waitsFor(LockNode other) {
    boolean isDowngradeOfOther = isReader() && sequence == other.sequence;
    boolean bothRead = isReader() && other.isReader();
    return !isDowngradeOfOther && !bothRead && other.precedes(this);
  }

  public ZPath path() {
    return lockPath.child(name);
  }

  /** Returns null unless an ephemeral lock node is at {@code path}. */
  public static @Nullable LockNode findEphemeral(State state, ZPath path) {
    return state.find(path) instanceof Znode node && node.isEphemeral()
        ? of(path, node.czxid(), state.level())
        : null;
  }

  /** Returns null once this lock node is deleted, even if another znode has its path. */
  public @Nullable Znode znodeIn(State state) {
    return state.find(path()) instanceof Znode node && node.czxid() == fencingToken ? node : null;
  }

  @Override
  public int compareTo(LockNode other) {
    int order = lockPath.compareTo(other.lockPath);
    if (order == 0) {
      order = section.compareTo(other.section);
    }
    if (order == 0) {
      order = mode.compareTo(other.mode);
    }
    if (order == 0 && section == Section.READERS_BY_SEQUENCE) {
      order = Long.compare(sequence, other.sequence);
    }
    if (order == 0) {
      order = Long.compare(fencingToken, other.fencingToken);
    }
    if (order == 0) {
      order = Long.compare(sequence, other.sequence);
    }
    return order != 0 ? order : name.compareTo(other.name);
  }
}
