package io.quorate.consensus.wal;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maintains a pool of spare segments (zero-filled, fsynced files) and monitors free disk space.
 *
 * <p>Free space is checked here, before anything is written to the log. Failing to preallocate a
 * spare is not fatal; it only stops the admission of writes that grow the data.
 *
 * <p>Thread-safe: the pool is guarded by this object's monitor and is refilled in the background.
 */
final class SegmentPreallocator {
  private static final Logger LOG = LoggerFactory.getLogger(SegmentPreallocator.class);
  static final String PREFIX = "spare-";

  private static final int MAX_RECYCLED_PER_SPARE = 8;

  private final Disk disk;
  private final long segmentBytes;
  private final int targetSpares;
  private final long reserveBytes;
  private final Executor background;
  private final Deque<String> spares = new ArrayDeque<>();
  private long nextNumber;
  private boolean filling;
  private boolean closed;
  private boolean lastFillFailed;
  private volatile SpaceStatus spaceStatus;

  /** Whether the log directory was deleted or its volume unmounted while in use. */
  private volatile boolean logMissing;

  /** Whether the previous check found no segment file. Confined to the background task. */
  private boolean missingAtLastCheck;

  /** Space needed by the next checkpoint, which must complete before any log can be discarded. */
  private volatile long checkpointBytes;

  /**
   * Whether appends on a low disk are suspended until a checkpoint allows the log to be compacted.
   */
  private volatile boolean appendsSuspended;

  /** Whether {@link #spares} is non-empty, readable without the lock. */
  private volatile boolean spareReady;

  /**
   * The result of the last disk space check.
   *
   * @param reserveBytes the free space below which writes that grow the data are rejected
   */
  record SpaceStatus(long freeBytes, long reserveBytes, boolean hasReserve) {}

  SegmentPreallocator(
      Disk disk, long segmentBytes, int targetSpares, long reserveBytes, Executor background)
      throws IOException {
    this.disk = disk;
    this.segmentBytes = segmentBytes;
    this.targetSpares = targetSpares;
    this.reserveBytes = reserveBytes;
    this.background = background;
    for (String name : disk.list().stream().sorted().toList()) {
      if (name.startsWith(PREFIX)) {
        if (name.endsWith(".tmp")) {
          disk.delete(name);
        } else {
          spares.add(name);
          nextNumber =
              Math.max(nextNumber, Long.parseLong(name, PREFIX.length(), name.length(), 10) + 1);
        }
      }
    }
    spareReady = !spares.isEmpty();
    spaceStatus = statusFor(disk.usableBytes());
  }

  /**
   * Takes a spare from the pool and starts a refill. Returns its file name, or null if the pool is
   * empty.
   */
  @Nullable String take() {
    @Nullable String name;
    synchronized (this) {
      name = spares.poll();
      spareReady = !spares.isEmpty();
    }
    refill();
    return name;
  }

  /**
   * Offers an obsolete segment for reuse as a spare, and returns whether it was accepted. Each
   * checkpoint frees many segments at once, and about as many are needed before the next one; a
   * recycled file needs no zero-filling.
   */
  synchronized boolean recycle(String segment) throws IOException {
    if (spares.size()
        >= (spaceStatus.hasReserve ? targetSpares * MAX_RECYCLED_PER_SPARE : targetSpares)) {
      return false;
    }
    String name = nextName();
    disk.rename(segment, name);
    spares.add(name);
    spareReady = true;
    return true;
  }

  /**
   * Starts preallocating missing spares and rechecking free space in the background. Does not
   * block.
   */
  void refill() {
    synchronized (this) {
      if (filling || closed || logMissing) {
        return;
      }
      filling = true;
    }
    background.execute(this::fill);
  }

  /** Deletes the spares whose old records are not under key {@code keyId}. */
  synchronized void deleteStaleSpares(long keyId) throws IOException {
    for (String name : List.copyOf(spares)) {
      if (!closed && SegmentEncryption.isStale(disk, name, keyId)) {
        spares.remove(name);
        spareReady = !spares.isEmpty();
        disk.delete(name);
        disk.syncDirectory();
      }
    }
  }

  SpaceStatus spaceStatus() {
    return spaceStatus;
  }

  /**
   * Returns whether the log can accept appends: there is enough free space, or at least one spare
   * is left. Once the last spare is in use on a full disk, a failed write would stop the member and
   * also fail its next start.
   */
  boolean canAppend() {
    return !logMissing && (spaceStatus.hasReserve || (spareReady && !appendsSuspended));
  }

  /** Suspends or resumes appends. The suspension applies only while disk space is low. */
  void setAppendsSuspended(boolean suspended) {
    appendsSuspended = suspended;
  }

  /**
   * Returns whether the log files are missing. Writes to the open files would still succeed but
   * persist nothing.
   */
  boolean isLogMissing() {
    return logMissing;
  }

  /**
   * Sets the estimated size of the next checkpoint, which is kept free in addition to the reserve.
   */
  void reserveForCheckpoint(long bytes) {
    checkpointBytes = bytes;
  }

  synchronized void close() {
    closed = true;
  }

  private void fill() {
    boolean missingBefore = missingAtLastCheck;
    missingAtLastCheck = hasNoSegments();
    if (missingAtLastCheck && missingBefore) { // one miss is normal while the log is reinitialized
      LOG.error(
          "Write-ahead log files are missing: directory={}. The directory was deleted or moved, or"
              + " its volume was unmounted. This member persists nothing and rejects writes, but"
              + " still serves reads. Unless another member still has its data directory, run"
              + " `quorate backup FILE` before stopping any member: the data exists only in memory",
          disk.describe(""));
      logMissing = true;
      spaceStatus =
          new SpaceStatus(0, reserveBytes, false); // triggers leadership transfer, fails health
    }
    if (missingAtLastCheck) {
      synchronized (this) {
        filling = false;
      }
      return;
    }
    while (true) {
      String name;
      synchronized (this) {
        if (closed || spares.size() >= targetSpares) {
          filling = false;
          lastFillFailed = false;
          break;
        }
        name = nextName();
      }
      try {
        if (disk.usableBytes() < segmentBytes + checkpointBytes) {
          throw new IOException("the remaining space is reserved for the next checkpoint");
        }
        createSpare(name);
        synchronized (this) {
          spares.add(name);
          spareReady = true;
        }
      } catch (IOException noSpace) {
        synchronized (this) {
          filling = false;
          if (!lastFillFailed && !closed) {
            LOG.warn(
                "Not enough disk space to preallocate a write-ahead log segment: bytes={}, file={},"
                    + " error={}",
                segmentBytes,
                disk.describe(name),
                noSpace.toString());
          }
          lastFillFailed = true;
        }
        break;
      }
    }
    updateSpaceStatus();
  }

  private boolean hasNoSegments() {
    try {
      return disk.list().stream().noneMatch(name -> name.endsWith(Segment.SUFFIX));
    } catch (NoSuchFileException e) {
      return true;
    } catch (IOException e) {
      return false; // a different disk error, which the next write will surface
    }
  }

  /** Deletes the spares in excess of the target count, to free disk space. */
  private void deleteExcessSpares() {
    synchronized (this) {
      while (spares.size() > targetSpares && !closed) {
        try {
          disk.delete(spares.removeLast());
        } catch (IOException ignored) {
          break;
        }
      }
    }
  }

  private void updateSpaceStatus() {
    SpaceStatus current = checkSpace();
    if (!current.hasReserve) {
      deleteExcessSpares();
      current = checkSpace();
    }
    SpaceStatus previous = spaceStatus;
    spaceStatus = current;
    if (previous.hasReserve() != current.hasReserve()) {
      LOG.warn(
          "{}: directory={}, freeBytes={}, reserveBytes={}",
          current.hasReserve()
              ? "Disk space recovered; accepting writes that grow data"
              : "Disk space is low; rejecting writes that grow data",
          disk.describe(""),
          current.freeBytes(),
          current.reserveBytes());
    }
  }

  private SpaceStatus checkSpace() {
    long free;
    try {
      free = disk.usableBytes();
    } catch (IOException unknown) {
      free = 0;
    }
    return statusFor(free);
  }

  private synchronized SpaceStatus statusFor(long free) {
    // A spare that was just taken is being replaced; that alone does not mean that space is low.
    long requiredBytes = reserveBytes + checkpointBytes + missingSpares() * segmentBytes;
    return new SpaceStatus(free, requiredBytes, !lastFillFailed && free >= requiredBytes);
  }

  private void createSpare(String name) throws IOException {
    String tempName = name + ".tmp";
    try {
      disk.createZeroFilled(tempName, segmentBytes);
      disk.rename(tempName, name);
      disk.syncDirectory();
    } catch (IOException failure) {
      try {
        disk.delete(tempName);
      } catch (IOException deleteFailure) {
        failure.addSuppressed(deleteFailure);
      }
      throw failure;
    }
  }

  private synchronized String nextName() {
    return PREFIX + String.format(Locale.ROOT, "%08d", nextNumber++);
  }

  private synchronized long missingSpares() {
    return Math.max(0, targetSpares - spares.size());
  }
}
