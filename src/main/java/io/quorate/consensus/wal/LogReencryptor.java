package io.quorate.consensus.wal;

import io.quorate.storage.encryption.EncryptionKey;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves the write-ahead log to the current write key in the background: seals the active segment,
 * deletes stale spares, and rewrites one stale segment per step. It needs neither a checkpoint nor
 * a quorum, so it also completes on an idle or partitioned member.
 */
final class LogReencryptor {
  private static final Logger LOG = LoggerFactory.getLogger(LogReencryptor.class);

  private final WriteAheadLog log;
  private final Disk disk;
  private final SegmentPreallocator preallocator;
  private final Executor background;
  private final AtomicBoolean scheduled = new AtomicBoolean();

  // Confined to the background task.
  private long sparesKeyId = -1;
  private String loggedError = "";

  LogReencryptor(
      WriteAheadLog log, Disk disk, SegmentPreallocator preallocator, Executor background) {
    this.log = log;
    this.disk = disk;
    this.preallocator = preallocator;
    this.background = background;
  }

  /** Schedules one step, unless disk space is low. Does not block. */
  void scheduleStep() {
    if (preallocator.spaceStatus().hasReserve() && scheduled.compareAndSet(false, true)) {
      background.execute(this::step);
    }
  }

  private void step() {
    try {
      if (!log.switchKey()) {
        return;
      }
      EncryptionKey key = log.key();
      long keyId = EncryptionKey.idOf(key);
      if (sparesKeyId != keyId) {
        preallocator.deleteStaleSpares(keyId);
        sparesKeyId = keyId;
      }
      Segment stale = log.newestStaleSegment();
      if (stale != null) {
        rewrite(stale, key);
      }
    } catch (IOException e) {
      if (!loggedError.equals(e.toString())) {
        loggedError = e.toString();
        LOG.warn(
            "Re-encrypting the write-ahead log failed and will be retried: error={}", loggedError);
      }
    } finally {
      scheduled.set(false);
    }
  }

  private void rewrite(Segment segment, @Nullable EncryptionKey key) throws IOException {
    String tempName = segment.fileName() + ".tmp";
    try {
      log.replace(segment, SegmentRewriter.copy(disk, segment, tempName, key));
    } catch (IOException e) {
      if (log.contains(segment)) { // otherwise it was discarded in the meantime
        throw e;
      }
    } finally {
      disk.delete(tempName);
    }
  }
}
