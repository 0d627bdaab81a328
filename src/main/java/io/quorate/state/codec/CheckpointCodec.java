package io.quorate.state.codec;

import io.quorate.state.FormatLevel;
import io.quorate.state.IdempotencyCache;
import io.quorate.state.Migration;
import io.quorate.state.Policies;
import io.quorate.state.Session;
import io.quorate.state.State;
import io.quorate.state.bytes.ByteReader;
import io.quorate.state.bytes.ByteWriter;
import io.quorate.state.bytes.MalformedException;
import io.quorate.state.bytes.ValueCodec;
import io.quorate.state.history.History;
import io.quorate.state.history.HistoryBlocks;
import io.quorate.state.kept.KeptVersions;
import io.quorate.state.rules.RuleCodec;
import io.quorate.state.tree.Digest;
import io.quorate.state.tree.ZnodeTree;
import io.quorate.state.tree.ZooVector;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.Queue;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/**
 * Serializes the replicated state as named, sorted maps of byte strings, either in full or as the
 * difference from an earlier checkpoint. Keys sort as unsigned bytes.
 *
 * <p>Every value ends in a CRC32C of its key and itself. The header holds the entry count of each
 * map and the digest of the tree, so that lost or swapped entries are detected as well.
 */
public final class CheckpointCodec {
  public static final String ZNODES = "znodes";
  public static final String SESSIONS = "sessions";
  public static final String HISTORY = "history";
  public static final String RESULTS = "answers";

  /** The map names, in the order in which {@link #write} writes and {@link #read} reads them. */
  public static final List<String> MAPS = List.of(ZNODES, SESSIONS, HISTORY, RESULTS);

  /**
   * Key prefixes in {@link #ZNODES} for the ZooKeeper snapshot that a {@link Migration} is
   * receiving: its sessions, then its znodes. They cannot collide with the keys of the tree, which
   * are empty or start with a slash.
   */
  static final byte MIGRATION_SESSION_PREFIX = (byte) 0xfe;

  static final byte MIGRATION_ZNODE_PREFIX = (byte) 0xff;

  /**
   * The current checkpoint version, and the first whose header has the state's {@link FormatLevel}.
   * Older checkpoints are at {@link FormatLevel#FIRST}.
   */
  static final int VERSION = 3;

  /** The oldest readable version. It stores each history entry separately. */
  static final int OLDEST_VERSION = 1;

  private CheckpointCodec() {}

  /**
   * The data that a sink already holds, against which an incremental checkpoint is computed. It
   * does not reference the whole state, so that the old history can be garbage-collected: after
   * 100,000 writes it shares nothing with the current one.
   */
  public record Baseline(
      ZnodeTree tree,
      ZooVector<Long, Session> sessions,
      IdempotencyCheckpointCodec.Tables results,
      HistoryTail history,
      ZnodeTree migrationTree,
      ZooVector<Long, Session> migrationSessions,
      KeyCheckpointCodec.KeyBaseline keys,
      KeptVersions kept) {
    public static final Baseline EMPTY =
        new Baseline(
            ZnodeTree.EMPTY,
            ZooVector.empty(Comparator.<Long>naturalOrder()),
            IdempotencyCheckpointCodec.Tables.of(IdempotencyCache.NONE),
            new HistoryTail(0, 0, new TreeMap<>()),
            ZnodeTree.EMPTY,
            ZooVector.empty(Comparator.<Long>naturalOrder()),
            KeyCheckpointCodec.KeyBaseline.EMPTY,
            KeptVersions.NONE);

    /** Returns the baseline of a sink that holds all of {@code state}. */
    public static Baseline of(State state) {
      return with(HistoryTail.of(state.history()), state);
    }

    /**
     * Returns a copy for {@link #writeRest}, which does not need the trees. They may retain much
     * old data.
     */
    public Baseline withoutTrees() {
      return new Baseline(
          ZnodeTree.EMPTY,
          sessions,
          results,
          history,
          ZnodeTree.EMPTY,
          EMPTY.migrationSessions,
          EMPTY.keys,
          new KeptVersions(EMPTY.kept.znodes(), EMPTY.kept.keys(), kept.lastPurgeZxid()));
    }

    private static Baseline with(HistoryTail history, State state) {
      State migrationState = state.migration().pendingSnapshot();
      return new Baseline(
          state.tree(),
          state.sessions(),
          IdempotencyCheckpointCodec.Tables.of(state.idempotencyCache()),
          history,
          migrationState == null ? ZnodeTree.EMPTY : migrationState.tree(),
          migrationState == null ? EMPTY.migrationSessions : migrationState.sessions(),
          KeyCheckpointCodec.KeyBaseline.of(state.keys()),
          state.kept());
    }
  }

  /**
   * Describes the part of the history that a checkpoint holds: all of it, or a suffix. Entries that
   * were evicted while the checkpoint was written are not needed, because replaying the log after
   * the checkpoint evicts them too.
   *
   * @param retainedAfter see {@link History#retainedAfter}
   * @param segments the size in bytes of each segment of entries, by its first zxid
   */
  public record HistoryTail(long retainedAfter, int entries, SortedMap<Long, Integer> segments) {
    private static HistoryTail of(History history) {
      return of(history.retainedAfter(), history.size(), history.segments());
    }

    private static HistoryTail of(
        long retainedAfter, int entries, List<HistoryBlocks.Segment> segments) {
      var sizes = new TreeMap<Long, Integer>();
      segments.forEach(segment -> sizes.put(segment.firstZxid(), segment.sizeBytes()));
      return new HistoryTail(retainedAfter, entries, sizes);
    }
  }

  /** Receives the entries of a checkpoint. */
  public interface Sink {
    void put(String map, byte[] key, byte[] value);

    /** Puts a large value. A sink that writes to disk must override this to limit its memory. */
    default void putStreamed(String map, byte[] key, StreamedValue value) {
      var out = new ByteWriter(StreamedValue.MIN_BYTES);
      value.writeTo(out::writeRaw);
      put(map, key, out.toArray());
    }

    void remove(String map, byte[] key);

    /**
     * Removes all entries of {@code map}, which is cheaper for a store than removing them
     * individually.
     */
    void clear(String map);
  }

  /** Supplies the entries that were written to a {@link Sink}. */
  @FunctionalInterface
  public interface Source {
    /** Passes every entry of {@code map} to {@code entries}, in key order. */
    void read(String map, BiConsumer<byte[], byte[]> entries);
  }

  /** A {@link Source} that needs no array of the size of its largest value. */
  @FunctionalInterface
  public interface ChunkedSource {
    /**
     * Passes every entry of {@code map}, in key order, to {@code entries} or, in chunks, to {@code
     * largeEntries}.
     */
    void read(
        String map,
        BiConsumer<byte[], byte[]> entries,
        BiConsumer<byte[], Queue<byte[]>> largeEntries);
  }

  /**
   * Encodes the header: the small, frequently changing parts of the state, which every checkpoint
   * writes in full.
   */
  public static SortedMap<String, byte[]> header(State state) {
    return header(state, HistoryTail.of(state.history()));
  }

  /**
   * Encodes the header of a checkpoint that holds {@code history}, as returned by {@link #write}.
   */
  public static SortedMap<String, byte[]> header(State state, HistoryTail history) {
    var header = new TreeMap<String, byte[]>();
    Digest digest = state.tree().digest();
    var settings = new ByteWriter(64);
    PreconditionCodec.write(settings, state.settings());
    put(header, "version", new ByteWriter(16).writeVarint(VERSION));
    put(header, "level", new ByteWriter(16).writeVarint(state.level()));
    put(header, "policies", encodePolicies(state.policies()));
    if (!state.migration().equals(Migration.NONE)) {
      var migration = new ByteWriter(128);
      MigrationCodec.write(migration, state.migration());
      put(header, "migration", migration);
    }
    if (!state.keys().isUnused()) {
      put(header, "keys", KeyCheckpointCodec.encodeHeader(state.keys()));
    }
    if (state.rules().version() != 0) {
      var rules = new ByteWriter(32 + state.rules().sizeBytes());
      RuleCodec.write(rules, state.rules());
      put(header, "rules", rules);
    }
    if (!state.kept().isUnused()) {
      put(header, "kept", KeptCheckpointCodec.encodeHeader(state.kept()));
    }
    put(header, "zxid", new ByteWriter(16).writeSigned(state.zxid()));
    put(header, "timeMs", new ByteWriter(16).writeSigned(state.timeMs()));
    put(header, "term", new ByteWriter(16).writeSigned(state.term()));
    put(header, "settings", settings);
    put(header, "lanes", encodeNextBatches(state.nextBatches()));
    put(header, "heldAfter", new ByteWriter(16).writeSigned(history.retainedAfter()));
    put(
        header,
        "digest",
        new ByteWriter(16).writeFixed64(digest.high()).writeFixed64(digest.low()));
    put(
        header,
        "sizes",
        new ByteWriter(32)
            .writeVarint(state.tree().size())
            .writeVarint(state.sessions().size())
            .writeVarint(history.entries())
            .writeVarint(IdempotencyCheckpointCodec.entryCount(state.idempotencyCache())));
    return header;
  }

  private static void put(SortedMap<String, byte[]> header, String name, ByteWriter value) {
    header.put(name, value.finishWithChecksum(name.getBytes(StandardCharsets.UTF_8)));
  }

  private static ByteWriter encodePolicies(Policies policies) {
    var out = new ByteWriter(64).writeVarint(policies.all().size());
    for (Policies.Policy policy : policies.all()) {
      ValueCodec.write(out, policy.path());
      ValueCodec.write(out, policy.grants());
    }
    return out;
  }

  private static ByteWriter encodeNextBatches(ZooVector<Integer, State.NextBatch> nextBatches) {
    var out = new ByteWriter(16 * nextBatches.size()).writeVarint(nextBatches.size());
    ZooVector.Cursor<Integer, State.NextBatch> cursor = nextBatches.cursor();
    while (cursor.next()) {
      out.writeSigned(cursor.key())
          .writeSigned(cursor.value().boot())
          .writeSigned(cursor.value().next());
    }
    return out;
  }

  /**
   * Writes an incremental checkpoint: puts and removes the differences in {@code sink}, map by map,
   * in key order. Only the history is written newest first, stopping at the first segment whose
   * block has been recycled by a newer history.
   *
   * <p>If one state was derived from the other, the cost is proportional to their difference.
   *
   * @param since the data that the sink holds before the call
   * @return the data that the sink holds afterwards
   */
  public static Baseline write(State state, Baseline since, Sink sink) {
    writeTrees(state, since, sink);
    return writeRest(state, since, sink);
  }

  /**
   * The second and final phase of {@link #write}, after {@link #writeTrees}: sessions, history and
   * idempotency cache.
   */
  public static Baseline writeRest(State state, Baseline since, Sink sink) {
    writeSessions(state, since, sink);
    SortedMap<Long, Integer> segments = since.history().segments();
    if (state.kept().lastPurgeZxid() != since.kept().lastPurgeZxid() && !segments.isEmpty()) {
      sink.clear(HISTORY); // a purge changes segments, possibly without changing their size
      segments = new TreeMap<>();
    }
    HistoryTail history = writeHistory(state, segments, sink);
    writeResults(state, since, sink);
    return Baseline.with(history, state);
  }

  /**
   * Writes all of {@code state}, map by map, in key order. Its history must be pinned or not yet
   * retired, so that no block is recycled.
   */
  public static void writeFull(State state, Sink sink) {
    writeTrees(state, Baseline.EMPTY, sink);
    writeSessions(state, Baseline.EMPTY, sink);
    for (HistoryBlocks.Segment segment : state.history().segments()) {
      put(segment, sink);
    }
    writeResults(state, Baseline.EMPTY, sink);
  }

  /**
   * The first phase of {@link #write}: the znode tree, the key space, the kept versions and a
   * migration's snapshot.
   */
  public static void writeTrees(State state, Baseline since, Sink sink) {
    writeTree(state.tree(), since.tree(), false, sink);
    Baseline current = Baseline.with(since.history(), state);
    KeyCheckpointCodec.write(current.keys, state.keys(), since.keys, sink);
    KeptCheckpointCodec.write(state.kept(), since.kept, sink);
    current.migrationSessions.diff(
        since.migrationSessions,
        (id, before, after) -> {
          byte[] key = withPrefix(MIGRATION_SESSION_PREFIX, encodeKey(id));
          if (after == null) {
            sink.remove(ZNODES, key);
          } else {
            var value = new ByteWriter(64);
            write(value, after);
            sink.put(ZNODES, key, value.finishWithChecksum(key));
          }
        });
    writeTree(current.migrationTree, since.migrationTree, true, sink);
  }

  private static byte[] withPrefix(byte prefix, byte[] key) {
    var prefixed = new byte[key.length + 1];
    prefixed[0] = prefix;
    System.arraycopy(key, 0, prefixed, 1, key.length);
    return prefixed;
  }

  private static void writeTree(ZnodeTree tree, ZnodeTree since, boolean isMigration, Sink sink) {
    tree.diff(
        since,
        (path, before, after) -> {
          byte[] key = isMigration ? withPrefix(MIGRATION_ZNODE_PREFIX, path.key()) : path.key();
          if (after == null) {
            sink.remove(ZNODES, key);
          } else {
            sink.put(ZNODES, key, ValueCodec.encodeWithChecksum(after, key));
          }
        });
  }

  private static void writeSessions(State state, Baseline since, Sink sink) {
    writeDiff(SESSIONS, state.sessions(), since.sessions(), CheckpointCodec::write, sink);
  }

  private static void writeResults(State state, Baseline since, Sink sink) {
    IdempotencyCheckpointCodec.write(state.idempotencyCache(), since.results(), sink);
  }

  static <V> void writeDiff(
      String map,
      ZooVector<Long, V> current,
      ZooVector<Long, V> previous,
      BiConsumer<ByteWriter, V> writer,
      Sink sink) {
    current.diff(
        previous,
        (number, before, after) -> {
          byte[] key = encodeKey(number);
          if (after == null) {
            sink.remove(map, key);
          } else {
            var value = new ByteWriter(128);
            writer.accept(value, after);
            sink.put(map, key, value.finishWithChecksum(key));
          }
        });
  }

  /**
   * Writes the history. Segments only grow at the end and are only evicted from the start, so two
   * segments with the same first zxid and size are equal.
   */
  private static HistoryTail writeHistory(
      State state, SortedMap<Long, Integer> previous, Sink sink) {
    List<HistoryBlocks.Segment> segments = state.history().segments();
    var evicted = new TreeMap<Long, Integer>(previous);
    segments.forEach(segment -> evicted.remove(segment.firstZxid()));
    if (!evicted.isEmpty() && evicted.size() == previous.size()) {
      sink.clear(HISTORY);
    } else {
      evicted.keySet().forEach(zxid -> sink.remove(HISTORY, encodeKey(zxid)));
    }
    int first = segments.size();
    while (first > 0 && tryPut(segments.get(first - 1), previous, sink)) {
      first--;
    }
    if (first == 0) {
      return HistoryTail.of(state.history());
    }
    for (HistoryBlocks.Segment omitted : segments.subList(0, first)) {
      if (previous.containsKey(omitted.firstZxid())) {
        sink.remove(HISTORY, encodeKey(omitted.firstZxid()));
      }
    }
    List<HistoryBlocks.Segment> written = segments.subList(first, segments.size());
    return HistoryTail.of(
        written.isEmpty() ? state.zxid() : written.getFirst().firstZxid() - 1,
        written.stream().mapToInt(HistoryBlocks.Segment::entries).sum(),
        written);
  }

  /**
   * Writes a segment unless the sink already has it. Returns false if it is missing and its block
   * has been recycled.
   */
  private static boolean tryPut(
      HistoryBlocks.Segment segment, SortedMap<Long, Integer> previous, Sink sink) {
    Integer size = previous.get(segment.firstZxid());
    if (size != null && size == segment.sizeBytes()) {
      return true;
    }
    return segment.whilePinned(() -> put(segment, sink));
  }

  private static void put(HistoryBlocks.Segment segment, Sink sink) {
    StreamedValue.put(
        sink,
        HISTORY,
        encodeKey(segment.firstZxid()),
        segment.sizeBytes(),
        segment.sizeBytes(),
        segment::writeTo);
  }

  /**
   * Returns whether the checkpoint with this {@code header} can be updated incrementally. An older
   * version is readable, but must be rewritten in full.
   */
  public static boolean isCurrent(SortedMap<String, byte[]> header)
      throws CorruptCheckpointException {
    try {
      return new CheckpointReader(header, (map, entries, large) -> {}).readVersion()
          > OLDEST_VERSION;
    } catch (MalformedException e) {
      throw new CorruptCheckpointException("Checkpoint: " + e.getMessage());
    }
  }

  /** Returns {@link State#timeMs} of the checkpoint with this {@code header}. */
  public static long timeMs(SortedMap<String, byte[]> header) throws CorruptCheckpointException {
    try {
      return new CheckpointReader(header, (map, entries, large) -> {}).readTimeMs();
    } catch (MalformedException e) {
      throw new CorruptCheckpointException("Checkpoint: " + e.getMessage());
    }
  }

  /** Encodes a number as 8 bytes whose unsigned order matches the signed numeric order. */
  private static byte[] encodeKey(long number) {
    return new ByteWriter(8).writeFixed64(number ^ Long.MIN_VALUE).toArray();
  }

  static void write(ByteWriter out, Session session) {
    out.writeBytes(session.passwordHash())
        .writeSigned(session.timeoutMs())
        .writeSigned(session.member())
        .writeSigned(session.generation());
  }

  /**
   * Restores the state from a checkpoint.
   *
   * @throws CorruptCheckpointException if data is missing or corrupt, or the version is not
   *     supported
   */
  public static State read(SortedMap<String, byte[]> header, Source source)
      throws CorruptCheckpointException {
    return readChunked(header, (map, entries, large) -> source.read(map, entries));
  }

  /** Like {@link #read}, with little more heap than the state itself takes. */
  public static State readChunked(SortedMap<String, byte[]> header, ChunkedSource source)
      throws CorruptCheckpointException {
    return new CheckpointReader(header, source).readState();
  }

  static Session readSession(long id, ByteReader in) throws MalformedException {
    return new Session(
        id,
        ValueCodec.readRequiredBytes(in),
        in.readSignedInt(),
        in.readSignedInt(),
        in.readSigned());
  }
}
