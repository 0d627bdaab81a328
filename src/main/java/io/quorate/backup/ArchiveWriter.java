package io.quorate.backup;

import io.quorate.backup.ArchiveFileName.Kind;
import io.quorate.backup.ArchiveMaintenance.Damage;
import io.quorate.backup.ArchiveMaintenance.Tail;
import io.quorate.backup.ChangesFile.ChangeRecord;
import io.quorate.backup.PendingChanges.Batch;
import io.quorate.server.Clock;
import io.quorate.server.CommittedEntry;
import io.quorate.state.State;
import io.quorate.state.history.History;
import io.quorate.storage.encryption.Encryption;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Appends one member's applied log entries to its archive, and schedules backups and verification
 * jobs.
 *
 * <p>The archive consists of spans. A span starts with a base backup and has no gaps. A new span
 * starts when entries have been dropped or a file of the current span is found corrupt or missing.
 *
 * <p>Not thread-safe. Long-running jobs run on {@code background}.
 */
final class ArchiveWriter {
  private static final Logger LOG = LoggerFactory.getLogger(ArchiveWriter.class);
  private static final long ROLLOVER_BYTES = 64L << 20;
  private static final Duration VERIFY_INTERVAL = Duration.ofMinutes(1);

  /** Initial backoff between backups that keep failing; doubles up to {@code backupInterval}. */
  private static final Duration MIN_BACKOFF = Duration.ofMinutes(1);

  /** How long to wait for log replay to reach the tail of the previous run's archive. */
  private static final Duration RESUME_TIMEOUT = Duration.ofSeconds(30);

  private static final int NO_SPAN = 0;

  private final PendingChanges pending;
  private final ArchiveStore store;
  private final ArchiveMaintenance maintenance;
  private final Encryption encryption;
  private final ArchiveReencryptor reencryptor;
  private final Duration backupInterval;
  private final Clock clock;
  private final ArchiveStatus status;
  private final Executor background;

  /** When this member started applying entries. Without a majority, no entry is applied. */
  private long replayStartMs;

  /** The tail of the previous run's archive, until it is known whether this log continues it. */
  private @Nullable Tail previousTail;

  private int span = NO_SPAN;
  private int newestSpan;

  /** The last durable recovery point of the current span. */
  private @Nullable RecoveryPoint durablePoint;

  private ArchiveStore.@Nullable AppendableFile file;
  private @Nullable ArchiveFileName fileName;
  private boolean hasBackup;
  private @Nullable Job job;
  private long backoffMs = MIN_BACKOFF.toMillis();
  private long lastBackupMs;
  private long nextBackupMs;
  private long nextCheckMs;
  private @Nullable String backupProblem;

  /** The write key at the last flush. The changes file is closed when it differs. */
  private long keyId;

  /** Whether the last re-encryption job left work for another. Written by that job. */
  private volatile boolean reencryptionDue;

  private long nextReencryptionMs;

  /**
   * A background backup, verification or re-encryption job.
   *
   * @param result the damage that a verification found, if any
   */
  private record Job(boolean isBackup, CompletableFuture<Optional<Damage>> result) {}

  ArchiveWriter(
      PendingChanges pending,
      EncryptedArchiveStore store,
      ArchiveMaintenance maintenance,
      ArchiveThrottle throttle,
      Duration backupInterval,
      Clock clock,
      ArchiveStatus status,
      Executor background)
      throws IOException {
    this.pending = pending;
    this.store = store;
    this.maintenance = maintenance;
    this.encryption = store.encryption();
    this.reencryptor = new ArchiveReencryptor(store, status, throttle);
    this.keyId = encryption.writeKeyId();
    this.backupInterval = backupInterval;
    this.clock = clock;
    this.status = status;
    this.background = background;
    replayStartMs = clock.monotonicMs();
    lastBackupMs = replayStartMs - backupInterval.toMillis();
    nextBackupMs = replayStartMs;
    nextReencryptionMs = replayStartMs;
    nextCheckMs = replayStartMs + VERIFY_INTERVAL.toMillis();
    previousTail = maintenance.readTail().orElse(null);
    newestSpan = maintenance.newestSpan();
  }

  /** Makes the pending changes durable, and starts a backup or verification if one is due. */
  void flush() throws IOException {
    long now = clock.monotonicMs();
    Batch batch = pending.batch();
    if (batch == null || batch.index() == 0) {
      return; // the member has no state yet
    }
    finishJob(now);
    if (previousTail != null) {
      Boolean continued = continuesArchive(previousTail, batch);
      if (batch.index() == batch.initialPoint().index()) {
        replayStartMs = now;
      }
      if (continued == null && now - replayStartMs < RESUME_TIMEOUT.toMillis()) {
        return;
      }
      if (continued != null && continued) {
        resume(previousTail, now);
      }
      previousTail = null;
    }
    assert (span == NO_SPAN) == (durablePoint == null) : "exactly a span has a durable point";
    if (durablePoint != null && batch.previousIndex() > durablePoint.index()) {
      status.recordGap();
      LOG.warn(
          "Archive fell behind and dropped changes: archive={}, lastArchived={}. A new backup"
              + " starts automatically; recovery to a point inside the gap requires another"
              + " member's archive",
          store,
          Instant.ofEpochMilli(durablePoint.timeMs()));
      endSpan(now);
    }
    if (keyId != encryption.writeKeyId()) {
      keyId = encryption.writeKeyId();
      nextReencryptionMs = now;
      closeFile();
    }
    if (job == null && now >= nextCheckMs && now < nextBackupMs) {
      nextCheckMs = now + VERIFY_INTERVAL.toMillis();
      startJob(false, maintenance::check);
    }
    if (span != NO_SPAN) {
      write(batch);
    } else if (now < nextBackupMs || job != null) {
      pending.discardUpTo(batch.index()); // changes are useless without a base backup
    } else {
      newestSpan++;
      span = newestSpan;
      durablePoint = RecoveryPoint.of(batch.state(), batch.index());
      pending.discardUpTo(batch.index());
    }
    if (span != NO_SPAN && job == null && now >= nextBackupMs) {
      startBackup(batch.state(), now);
    }
    if (span != NO_SPAN && hasBackup) {
      status.markCaughtUp(now);
    }
    if (job == null && encryption.hasKeyFile() && (reencryptionDue || now >= nextReencryptionMs)) {
      startReencryption(batch.state(), now);
    }
  }

  private void startReencryption(State state, long now) {
    reencryptionDue = false;
    nextReencryptionMs = now + VERIFY_INTERVAL.toMillis();
    long targetKeyId = keyId;
    int currentSpan = span;
    long durableIndex = durablePoint == null ? 0 : durablePoint.index();
    ArchiveFileName openFile = file == null ? null : fileName;
    // A new changes file is named after the durable point, and replaces a file of that name.
    Predicate<ArchiveFileName> isInUse =
        name ->
            name.equals(openFile)
                || (!name.isBackup() && name.span() == currentSpan && name.index() >= durableIndex);
    long reservedBytes = BackupService.walReserveBytes(state);
    startJob(
        false,
        () -> {
          reencryptionDue = reencryptor.run(targetKeyId, isInUse, reservedBytes);
          return Optional.empty();
        });
  }

  /**
   * Returns whether this member's log continues the archive. The log of a data directory that was
   * restored from a copy diverges from the archive at some index.
   *
   * @return null if the log has not yet been applied up to the archive's tail
   */
  private static @Nullable Boolean continuesArchive(Tail tail, Batch batch) {
    if (batch.previousIndex() > tail.point().index()) {
      return false;
    }
    if (batch.index() < tail.point().index()) {
      return null;
    }
    ChangeRecord.Change last = tail.lastEntry();
    if (last == null || last.entry().index() <= batch.initialPoint().index()) {
      // No archived entry is replayed, so compare the initial state instead.
      return batch.initialPoint().zxid() == tail.point().zxid()
          && batch.initialPoint().digest().equals(tail.point().digest());
    }
    for (CommittedEntry entry : batch.entries()) {
      if (entry.index() == last.entry().index()) {
        return ChangesFile.checksum(ChangesFile.encodeChange(entry)) == last.checksum();
      }
    }
    return false;
  }

  private void resume(Tail tail, long now) {
    span = tail.span();
    durablePoint = tail.point();
    hasBackup = true;
    Duration age = Duration.between(tail.lastBackupTime(), Instant.ofEpochMilli(clock.wallMs()));
    nextBackupMs =
        now + Math.clamp(backupInterval.minus(age).toMillis(), 0, backupInterval.toMillis());
  }

  private void write(Batch batch) throws IOException {
    RecoveryPoint startPoint = Objects.requireNonNull(durablePoint);
    if (batch.index() <= startPoint.index()) {
      return;
    }
    if (store.availableBytes(BackupService.walReserveBytes(batch.state())) <= 0) {
      throw new IOException(
          "its disk has no free space beyond the reserve for the member's data directory: free up"
              + " disk space or reduce quorate.archive.keep");
    }
    if (file == null) {
      fileName = ArchiveFileName.of(span, startPoint, Kind.CHANGES);
      file = store.createAppendable(fileName);
      file.append(ChangesFile.encodeHeader(startPoint));
    }
    for (CommittedEntry entry : batch.entries()) {
      if (entry.index() > startPoint.index()) {
        file.append(ChangesFile.encodeChange(entry));
      }
    }
    RecoveryPoint point = RecoveryPoint.of(batch.state(), batch.index());
    file.append(ChangesFile.encodeSyncPoint(point));
    file.force();
    durablePoint = point;
    pending.discardUpTo(point.index());
    if (file.sizeBytes() >= ROLLOVER_BYTES) {
      closeFile();
    }
  }

  private void startBackup(State state, long now) throws IOException {
    closeFile();
    ArchiveFileName backup =
        ArchiveFileName.of(span, Objects.requireNonNull(durablePoint), Kind.BACKUP);
    lastBackupMs = now;
    nextBackupMs = now + backupInterval.toMillis();
    // Drop the history now; the job retains the old tree only until the backup is written.
    State stateWithoutHistory = state.withHistory(History.startingAfter(state.zxid()));
    startJob(
        true,
        () -> {
          maintenance.writeBackup(backup, stateWithoutHistory);
          return Optional.empty();
        });
  }

  /** The body of a {@link Job}. */
  private interface Task {
    Optional<Damage> run() throws IOException;
  }

  private void startJob(boolean isBackup, Task task) {
    job =
        new Job(
            isBackup,
            CompletableFuture.supplyAsync(
                () -> {
                  try {
                    return task.run();
                  } catch (IOException e) {
                    throw new CompletionException(e);
                  }
                },
                background));
  }

  private void finishJob(long now) throws IOException {
    if (job == null || !job.result.isDone()) {
      return;
    }
    Job done = job;
    job = null;
    try {
      Optional<Damage> damage = done.result.join();
      if (done.isBackup) {
        backoffMs = hasBackup ? MIN_BACKOFF.toMillis() : backoffMs;
        hasBackup = span != NO_SPAN; // the span may have ended while the job ran
        backupProblem = null;
      } else if (damage.isPresent()) {
        boolean isCurrentSpan = damage.get().span() == span;
        status.recordDamagedFile();
        LOG.error(
            "Archive verification failed: archive={}, problem={}.{} Point-in-time recovery that"
                + " needs this file requires another member's archive. Find out what modifies or"
                + " deletes files there",
            store,
            damage.get().description(),
            isCurrentSpan ? " A new backup starts automatically." : "");
        if (isCurrentSpan) {
          endSpan(now);
        }
      }
    } catch (CompletionException e) {
      if (!(e.getCause() instanceof IOException failure)) {
        throw e;
      }
      if (!done.isBackup) {
        throw failure;
      }
      backupProblem = "Failed to write a backup: " + Archive.describe(failure);
      LOG.warn("{}. The backup is retried automatically", backupProblem);
      if (hasBackup) {
        backOff(now);
      } else {
        endSpan(now);
      }
    }
  }

  /** Returns why the latest backup failed, or null if it succeeded. */
  @Nullable String backupProblem() {
    return backupProblem;
  }

  /** Ends the current span. The next backup starts a new one. */
  private void endSpan(long now) throws IOException {
    closeFile();
    span = NO_SPAN;
    durablePoint = null;
    hasBackup = false;
    backOff(now);
  }

  private void backOff(long now) {
    nextBackupMs = Math.max(now, lastBackupMs + backoffMs);
    backoffMs = Math.min(2 * backoffMs, backupInterval.toMillis());
  }

  /**
   * Closes the current changes file. After a failure, changes that were not made durable are
   * written again to a new file.
   */
  void closeFile() throws IOException {
    ArchiveStore.AppendableFile closed = file;
    file = null;
    if (closed != null) {
      closed.close();
    }
  }

  /** Returns whether everything that this member has applied is recoverable from the archive. */
  boolean isCaughtUp() {
    Batch batch = pending.batch();
    return batch == null
        || (hasBackup && Objects.requireNonNull(durablePoint).index() >= batch.index());
  }
}
