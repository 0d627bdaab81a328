package io.quorate.consensus.wal;

import static io.quorate.consensus.wal.RecordFormat.CLOSED;
import static io.quorate.consensus.wal.RecordFormat.END;
import static io.quorate.consensus.wal.RecordFormat.ENTRY;
import static io.quorate.consensus.wal.RecordFormat.RECORD_HEADER_BYTES;
import static io.quorate.consensus.wal.RecordFormat.RESET;
import static io.quorate.consensus.wal.RecordFormat.SEGMENT_HEADER_BYTES;
import static io.quorate.consensus.wal.RecordFormat.TRUNCATE;
import static io.quorate.consensus.wal.RecordFormat.padded;

import io.quorate.storage.encryption.DecryptionException;
import io.quorate.storage.encryption.EncryptionKey;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * An append-only write-ahead log in preallocated segment files.
 *
 * <p>Written records are never overwritten, except with identical bytes. Truncating a suffix of the
 * log is itself a record ({@code TRUNCATE}), as is skipping ahead after a snapshot ({@code RESET}).
 * Each record carries its sequence number and the sequence number of the last record known to be
 * durable when it was written. Recovery uses these to classify an unreadable record. If no later
 * record shows that it was durable, it is a torn tail, which was not acknowledged and is truncated.
 * Otherwise the disk has lost an acknowledged record, and the member fails to start.
 *
 * <p>{@link RecordFormat} defines the format, and {@link LogScanner} reads the segments when the
 * log is opened. Spare segments are either zero-filled or hold records with lower sequence numbers,
 * which cannot be mistaken for new ones.
 *
 * <p>If the disk has a key, entries are encrypted; see {@link SegmentEncryption}.
 *
 * <p>Confined to one thread, except where noted. The methods that use the files are synchronized
 * only against {@link LogReencryptor}.
 */
public final class WriteAheadLog implements Closeable {
  static final int BUFFER_BYTES = 512 * 1024;
  private static final long FIRST_SEGMENT_BYTES = 1 << 20;

  /**
   * Segment and disk space settings.
   *
   * @param segmentBytes the segment size; a larger record gets a segment of its own
   * @param spares the number of preallocated segments to keep ready
   * @param reserveBytes additional disk space to keep free, for one checkpoint
   */
  public record Options(long segmentBytes, int spares, long reserveBytes) {}

  private final Disk disk;
  private final Options options;
  private final LogMetrics metrics;
  private final TailListener tailListener;
  private final SegmentPreallocator preallocator;
  private final @Nullable LogReencryptor reencryptor;
  private final ByteBuffer buffer = ByteBuffer.allocateDirect(BUFFER_BYTES);
  private final RecordFormat format = new RecordFormat();

  /** Never empty, and numbered consecutively. The last is the active one. */
  private final List<Segment> segments = new ArrayList<>();

  private List<LogScanner.RecoveredEntry> recovered = new ArrayList<>();
  private Disk.DiskFile file;

  /** The older segment that was read last, kept open for the next read. */
  private Disk.@Nullable DiskFile readFile;

  private long readSegmentNumber;
  private long fileBytes;

  /** The end of the records in the active segment, with the buffer; at most {@link #fileBytes}. */
  private long position;

  private long nextSequence = 1;

  /** Below {@link #nextSequence}. */
  private long durableSequence;

  private long lastIndex;

  /** Includes the buffer; 0 once every record is durable. */
  private long unsyncedBytes;

  private boolean failed;
  private boolean closed;

  /** The encryption key of the active segment and of the next one; null for plain text. */
  private @Nullable EncryptionKey key;

  /** Notified before a torn tail is truncated, so that it can record the loss durably first. */
  @FunctionalInterface
  public interface TailListener {
    void beforeTruncate(TornTail tail) throws IOException;
  }

  /**
   * Opens the log, scans all segments and truncates a torn tail.
   *
   * @param background preallocates spare segments
   * @throws CorruptLogException if a record that was durable is unreadable
   */
  public static WriteAheadLog open(
      Disk disk,
      Options options,
      Executor background,
      LogMetrics metrics,
      TailListener tailListener)
      throws IOException {
    return new WriteAheadLog(disk, options, background, metrics, tailListener);
  }

  public static WriteAheadLog open(
      Disk disk, Options options, Executor background, LogMetrics metrics) throws IOException {
    return open(disk, options, background, metrics, tail -> {});
  }

  @SuppressWarnings("NullAway.Init") // recover() or initialize() opens the file
  private WriteAheadLog(
      Disk disk,
      Options options,
      Executor background,
      LogMetrics metrics,
      TailListener tailListener)
      throws IOException {
    FileNames.migrateToAsciiDigits(disk);
    this.disk = disk;
    this.tailListener = tailListener;
    this.options = options;
    this.metrics = metrics;
    this.preallocator =
        new SegmentPreallocator(
            disk, options.segmentBytes(), options.spares(), options.reserveBytes(), background);
    this.key = disk.encryption().writeKey();
    this.reencryptor =
        disk.encryption().hasKeyFile()
            ? new LogReencryptor(this, disk, preallocator, background)
            : null;
    for (String name : disk.list().stream().sorted().toList()) {
      if (name.endsWith(Segment.SUFFIX)) {
        segments.add(Segment.fromFileName(name));
      } else if (name.endsWith(Segment.SUFFIX + ".tmp")) {
        disk.delete(name);
      }
    }
    if (segments.isEmpty()) {
      initialize();
    } else {
      recover();
    }
    preallocator.refill();
    assert checkInvariants();
  }

  /** Asserts the invariants that the fields state. Returns true, for use in an assertion. */
  private boolean checkInvariants() {
    assert activeSegment().number - segments.getFirst().number == segments.size() - 1
        : "a segment is missing before " + activeSegment().fileName();
    assert position <= fileBytes : "position=" + position + ", fileBytes=" + fileBytes;
    assert durableSequence < nextSequence : "an unwritten record counts as durable";
    assert buffer.position() <= unsyncedBytes : "a buffered record counts as synced";
    assert durableSequence < nextSequence - 1 || unsyncedBytes == 0
        : "an unsynced record counts as durable";
    return true;
  }

  /** Visits entries in order. Each payload is read from disk just before its visit. */
  @FunctionalInterface
  public interface Visitor {
    /**
     * Visits one entry.
     *
     * @return whether to continue
     */
    boolean visit(LogRecord entry) throws IOException;
  }

  /**
   * Visits the live entries after {@code index} that were recovered when the log was opened. May be
   * called only once.
   */
  public void visitRecoveredEntries(long index, Visitor visitor) throws IOException {
    List<LogScanner.RecoveredEntry> entries = recovered;
    recovered = new ArrayList<>();
    for (LogScanner.RecoveredEntry entry : entries) {
      if (entry.index() > index
          && !visitor.visit(
              new LogRecord(
                  entry.index(),
                  entry.term(),
                  entry.location(),
                  read(entry.location(), entry.index())))) {
        return;
      }
    }
  }

  /**
   * Returns the index of the last entry, or the index that the log was reset to; 0 if the log is
   * empty.
   */
  public long lastIndex() {
    return lastIndex;
  }

  /**
   * Appends an entry. It is durable after {@link #flush}.
   *
   * @return the entry's location, for {@link #read}
   */
  public synchronized long append(long index, int term, byte[] plaintext) throws IOException {
    if (index != lastIndex + 1) {
      throw new IllegalStateException("index " + index + " does not follow " + lastIndex);
    }
    switchKey();
    byte[] payload = SegmentEncryption.encrypt(key, index, term, plaintext);
    writeMarkerIfNeeded(payload);
    long offset = write(ENTRY, index, term, payload);
    lastIndex = index;
    activeSegment().highestIndex = Math.max(activeSegment().highestIndex, index);
    return activeSegment().location(offset);
  }

  /**
   * Reads the payload of an appended entry, flushed or not. Its segment must not have been
   * discarded.
   *
   * @throws CorruptLogException if the entry is not readable at that location
   */
  public synchronized byte[] read(long location, long index) throws IOException {
    byte[][] payload = new byte[1][];
    runOrFail(
        () -> payload[0] = payloadAt(location >>> Integer.SIZE, location & 0xffff_ffffL, index));
    return payload[0];
  }

  private byte[] payloadAt(long segmentNumber, long originalOffset, long index) throws IOException {
    Segment segment = segments.get((int) (segmentNumber - segments.get(0).number));
    long offset = segment.currentOffset(originalOffset);
    boolean active = segment == activeSegment();
    if (active) {
      writeBuffer();
    } else if (readSegmentNumber != segmentNumber) {
      closeReadFile();
      readFile = disk.open(segment.fileName());
      readSegmentNumber = segmentNumber;
    }
    Disk.DiskFile source = active || readFile == null ? file : readFile;
    ByteBuffer header = ByteBuffer.allocate(RECORD_HEADER_BYTES);
    source.read(header, offset);
    int bytes = header.getInt(0);
    if (bytes >= RECORD_HEADER_BYTES
        && bytes <= source.size() - offset
        && header.getInt(36) == ENTRY
        && header.getLong(24) == index) {
      byte[] payload = new byte[bytes - RECORD_HEADER_BYTES];
      source.read(ByteBuffer.wrap(payload), offset + RECORD_HEADER_BYTES);
      if (format.crcOf(header, payload) == header.getInt(4)) {
        try {
          return SegmentEncryption.decrypt(segment.key, index, header.getInt(32), payload);
        } catch (DecryptionException e) {
          throw LogScanner.corruptionError(
              disk, segment, offset, "entry " + index + " failed authentication");
        }
      }
    }
    throw LogScanner.corruptionError(disk, segment, offset, "entry " + index + " is unreadable");
  }

  private void closeReadFile() throws IOException {
    if (readFile != null) {
      readFile.close();
      readFile = null;
      readSegmentNumber = 0;
    }
  }

  /** Truncates all entries from {@code index} on. Durable after {@link #flush}. */
  public synchronized void truncateFrom(long index) throws IOException {
    write(TRUNCATE, index, 0, EMPTY_PAYLOAD);
    lastIndex = Math.min(lastIndex, index - 1);
  }

  /**
   * Discards all entries and continues the log after {@code index}. Durable after {@link #flush}.
   */
  public synchronized void reset(long index, int term) throws IOException {
    write(RESET, index, term, EMPTY_PAYLOAD);
    lastIndex = index;
    activeSegment().highestIndex = Math.max(activeSegment().highestIndex, index);
  }

  /** Makes all records durable with one fsync. Does nothing if they already are. */
  public synchronized void flush() throws IOException {
    if (durableSequence == nextSequence - 1) {
      return;
    }
    runOrFail(
        () -> {
          long start = System.nanoTime();
          writeBuffer();
          file.force();
          metrics.recordFsync(System.nanoTime() - start);
          metrics.recordBytesWritten(unsyncedBytes);
          unsyncedBytes = 0;
          durableSequence = nextSequence - 1;
        });
  }

  /**
   * Discards the segments that hold no entry above {@code index}. The active segment is always
   * retained.
   */
  public synchronized void discardUntil(long index) throws IOException {
    runOrFail(
        () -> {
          closeReadFile();
          boolean discarded = false;
          // Discard only a prefix, because segment numbers must stay contiguous.
          while (segments.size() > 1 && segments.get(0).highestIndex <= index) {
            String name = segments.get(0).fileName();
            if (segments.get(0).hasRecordLikeData
                || isStale(segments.get(0))
                || sizeOf(name) != options.segmentBytes()
                || !preallocator.recycle(name)) {
              disk.delete(name);
            }
            segments.remove(0);
            discarded = true;
          }
          if (discarded) {
            disk.syncDirectory();
          }
        });
  }

  /** Returns the total size of the segments, excluding spares. */
  public synchronized long sizeBytes() throws IOException {
    long total = 0;
    for (Segment segment : segments) {
      total += sizeOf(segment.fileName());
    }
    return total;
  }

  public long freeBytes() {
    return preallocator.spaceStatus().freeBytes();
  }

  /** Returns the free space below which writes that grow the data are rejected. */
  public long reserveBytes() {
    return preallocator.spaceStatus().reserveBytes();
  }

  /** Returns whether, at the last check, there was space for all spares and the reserve. */
  public boolean hasReserve() {
    return preallocator.spaceStatus().hasReserve();
  }

  /**
   * Returns whether any entry at all may be appended; see {@link SegmentPreallocator#canAppend}.
   */
  public boolean canAppend() {
    return preallocator.canAppend();
  }

  public boolean isLogMissing() {
    return preallocator.isLogMissing();
  }

  /** Keeps {@code bytes} free for the next checkpoint, in addition to the reserve. Thread-safe. */
  public void reserveForCheckpoint(long bytes) {
    preallocator.reserveForCheckpoint(bytes);
  }

  /** Suspends or resumes appends for as long as disk space is low. Thread-safe. */
  public void setAppendsSuspended(boolean suspended) {
    preallocator.setAppendsSuspended(suspended);
  }

  /**
   * Rechecks free space, preallocates missing spares and re-encrypts one stale segment, all in the
   * background. To be called every second.
   */
  public void checkDiskSpace() {
    preallocator.refill();
    if (reencryptor != null) {
      reencryptor.scheduleStep();
    }
  }

  /**
   * Flushes and appends a {@code CLOSED} record, which marks all earlier records as durable so that
   * later corruption is not mistaken for a torn tail.
   */
  @Override
  public synchronized void close() throws IOException {
    closed = true;
    preallocator.close();
    try {
      if (!failed) {
        flush();
        if (position + RECORD_HEADER_BYTES + RECORD_HEADER_BYTES <= fileBytes) {
          write(CLOSED, lastIndex, 0, EMPTY_PAYLOAD);
          flush();
        }
      }
    } finally {
      closeReadFile();
      file.close();
    }
  }

  private static final byte[] EMPTY_PAYLOAD = new byte[0];

  private Segment activeSegment() {
    return segments.get(segments.size() - 1);
  }

  private long sizeOf(String name) throws IOException {
    try (Disk.DiskFile f = disk.open(name)) {
      return f.size();
    }
  }

  // ---- encryption keys

  /**
   * Continues in a new segment if the active one is not under the current write key.
   *
   * @return false if the log is closed or has failed
   */
  synchronized boolean switchKey() throws IOException {
    if (closed || failed) {
      return false;
    }
    EncryptionKey writeKey = disk.encryption().writeKey();
    if (EncryptionKey.idOf(writeKey) != EncryptionKey.idOf(key)) {
      key = writeKey;
      runOrFail(() -> roll(0));
    }
    return true;
  }

  synchronized @Nullable EncryptionKey key() {
    return key;
  }

  private boolean isStale(Segment segment) {
    return EncryptionKey.idOf(segment.key) != EncryptionKey.idOf(key);
  }

  /** Prefers the newest, because a checkpoint may soon discard the older ones. */
  synchronized @Nullable Segment newestStaleSegment() {
    return segments.reversed().stream().filter(this::isStale).findFirst().orElse(null);
  }

  synchronized boolean contains(Segment segment) {
    return segments.contains(segment);
  }

  /** Replaces a sealed segment with its copy, unless it has been discarded in the meantime. */
  synchronized void replace(Segment segment, SegmentRewriter.Copy copy) throws IOException {
    if (!closed && !failed && contains(segment)) {
      closeReadFile();
      disk.rename(copy.fileName(), segment.fileName());
      segment.onReplaced(copy);
      disk.syncDirectory();
    }
  }

  // ---- writing

  /** Appends a record and returns its offset in the active segment. */
  private long write(int kind, long index, int term, byte[] payload) throws IOException {
    runOrFail(
        () -> {
          int length = Math.addExact(RECORD_HEADER_BYTES, payload.length);
          // Every segment reserves space for its END record.
          if (position + padded(length) + RECORD_HEADER_BYTES > fileBytes) {
            roll(padded(length));
          }
          put(kind, index, term, payload, length);
          assert position + RECORD_HEADER_BYTES <= fileBytes : "no space for the END record";
        });
    return position - padded(RECORD_HEADER_BYTES + payload.length);
  }

  /** Writes the {@link PayloadMarker} of the next record, in the same segment. */
  private void writeMarkerIfNeeded(byte[] payload) throws IOException {
    int totalBytes = PayloadMarker.RECORD_BYTES + padded(RECORD_HEADER_BYTES + payload.length);
    if (position + totalBytes + RECORD_HEADER_BYTES > fileBytes) {
      runOrFail(() -> roll(totalBytes));
    }
    PayloadMarker unmarked = PayloadMarker.of(payload, position, nextSequence);
    if (!unmarked.isNeeded()) {
      return;
    }
    var marker = PayloadMarker.of(payload, position + PayloadMarker.RECORD_BYTES, nextSequence + 1);
    write(TRUNCATE, lastIndex + 1, 0, marker.encode());
    if (unmarked.recordLikeBytes() > 0) {
      // The payload must not reach the disk without its marker, or stay in a recycled segment.
      activeSegment().hasRecordLikeData = true;
      flush();
    }
  }

  private void put(int kind, long index, int term, byte[] payload, int length) throws IOException {
    int padded = padded(length);
    if (padded > buffer.remaining()) {
      writeBuffer();
    }
    ByteBuffer out = padded <= buffer.remaining() ? buffer : ByteBuffer.allocate(padded);
    format.put(out, nextSequence, durableSequence, index, term, kind, payload);
    if (out != buffer) {
      file.write(out.flip(), position);
    }
    position += padded;
    nextSequence++;
    unsyncedBytes += padded;
  }

  /** Writes the buffer to the file. */
  private void writeBuffer() throws IOException {
    if (buffer.position() > 0) {
      buffer.flip();
      long start = position - buffer.remaining();
      file.write(buffer, start);
      buffer.clear();
    }
  }

  /** Seals the active segment and continues in a new one. */
  private void roll(int neededBytes) throws IOException {
    put(END, lastIndex, 0, EMPTY_PAYLOAD, RECORD_HEADER_BYTES);
    writeBuffer();
    file.force();
    durableSequence = nextSequence - 1;
    unsyncedBytes = 0;
    file.close();
    openNextSegment(neededBytes);
  }

  private void openNextSegment(int neededBytes) throws IOException {
    Segment next = new Segment(activeSegment().number + 1);
    next.highestIndex = lastIndex;
    long minBytes = neededBytes + SEGMENT_HEADER_BYTES + RECORD_HEADER_BYTES;
    long sizeBytes = Math.max(options.segmentBytes(), minBytes);
    @Nullable String spare = sizeBytes > options.segmentBytes() ? null : preallocator.take();
    // A spare can be from before the segment size was raised.
    if (spare != null
        && (sizeOf(spare) < minBytes
            || (reencryptor != null
                && SegmentEncryption.isStale(disk, spare, EncryptionKey.idOf(key))))) {
      disk.delete(spare);
      spare = null;
    }
    String sourceName = spare;
    if (sourceName == null) {
      sourceName = next.fileName() + ".tmp";
      disk.createZeroFilled(sourceName, sizeBytes);
    }
    metrics.recordSegmentOpened(spare == null);
    activateSegment(next, sourceName);
  }

  private void initialize() throws IOException {
    Segment first = new Segment(1);
    String sourceName = first.fileName() + ".tmp";
    // The first segment is small, so that starting with an empty directory is fast.
    disk.createZeroFilled(sourceName, Math.min(FIRST_SEGMENT_BYTES, options.segmentBytes()));
    activateSegment(first, sourceName);
  }

  private void activateSegment(Segment segment, String sourceName) throws IOException {
    disk.rename(sourceName, segment.fileName());
    file = disk.openToAppend(segment.fileName());
    segment.key = key;
    file.write(format.segmentHeader(nextSequence, lastIndex, EncryptionKey.idOf(key)), 0);
    file.force();
    disk.syncDirectory();
    fileBytes = file.size();
    position = SEGMENT_HEADER_BYTES;
    segments.add(segment);
  }

  private interface IoAction {
    void run() throws IOException;
  }

  /**
   * Runs an I/O action. After a failed write or fsync the file's content is unknown, so all later
   * actions fail too.
   */
  private void runOrFail(IoAction action) throws IOException {
    if (failed) {
      throw new IOException(
          "the write-ahead log has failed before and accepts no further operations");
    }
    try {
      action.run();
      assert checkInvariants();
    } catch (IOException | RuntimeException | Error e) {
      failed = true;
      throw e;
    }
  }

  // ---- recovery

  private void recover() throws IOException {
    // A killed process may have renamed a segment or the term file only in the page cache.
    disk.syncDirectory();
    var scanner = new LogScanner(disk, format);
    LogScanner.SegmentState state = scanner.read(segments);
    recovered = scanner.entries();
    nextSequence = scanner.nextSequence();
    lastIndex = scanner.lastIndex();
    position = scanner.position();
    if (state == LogScanner.SegmentState.UNINITIALIZED) {
      // The segment header never became durable, so the segment holds no durable records.
      Segment newest = segments.removeLast();
      String sourceName = newest.fileName();
      if (reencryptor != null) { // it may be a recycled file with records under another key
        sourceName += ".tmp";
        disk.createZeroFilled(sourceName, options.segmentBytes());
      }
      activateSegment(newest, sourceName);
    } else {
      key = activeSegment().key;
      resume(activeSegment(), scanner, state == LogScanner.SegmentState.SEALED);
    }
  }

  /**
   * Resumes appending after the last valid record, first zeroing any stale bytes that follow it.
   */
  private void resume(Segment segment, LogScanner scanner, boolean sealed) throws IOException {
    ByteBuffer bytes = scanner.bytes();
    file = disk.openToAppend(segment.fileName());
    fileBytes = bytes.limit();
    int from = (int) position;
    TornTail torn =
        sealed
            ? null
            : new TailScanner(format, bytes, nextSequence, lastIndex)
                .findTornTail(disk.describe(segment.fileName()), from, scanner.marker());
    if (torn != null) {
      tailListener.beforeTruncate(torn);
    }
    int to = bytes.limit();
    while (to > from && bytes.get(to - 1) == 0) {
      to--;
    }
    if (to > from) {
      // A torn record left in place could align with the next record written and be mistaken for
      // its successor.
      file.write(ByteBuffer.allocate(to - from), from);
    }
    // The recovered records may exist only in the page cache. Sync before treating them as durable.
    file.force();
    durableSequence = nextSequence - 1;
    if (sealed) {
      file.close();
      openNextSegment(0);
    } else if (scanner.marker().isNeeded()) {
      write(TRUNCATE, lastIndex + 1, 0, EMPTY_PAYLOAD); // cancels the marker
      flush();
    }
  }
}
