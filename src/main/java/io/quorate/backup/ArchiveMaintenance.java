package io.quorate.backup;

import io.quorate.backup.ChangesFile.ChangeRecord;
import io.quorate.state.State;
import io.quorate.state.codec.CorruptSnapshotException;
import io.quorate.storage.encryption.KeyException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Performs an archive's background jobs: writes backups, periodically re-reads the files to detect
 * corruption, and deletes the files that the {@link RetentionPolicy} does not need. Not
 * thread-safe; jobs run one at a time.
 */
final class ArchiveMaintenance {
  private static final Logger LOG = LoggerFactory.getLogger(ArchiveMaintenance.class);

  private final ArchiveStore store;
  private final String clusterId;
  private final Duration retention;
  private final ArchiveStatus status;
  private final ArchiveThrottle throttle;

  /** The files that are expected to exist. */
  private final TreeSet<ArchiveFileName> knownFiles = new TreeSet<>();

  /** Corrupt files that have already been reported. */
  private final TreeSet<ArchiveFileName> reportedCorrupt = new TreeSet<>();

  private @Nullable ArchiveFileName lastChecked;

  ArchiveMaintenance(
      ArchiveStore store,
      String clusterId,
      Duration retention,
      ArchiveStatus status,
      ArchiveThrottle throttle) {
    this.store = store;
    this.clusterId = clusterId;
    this.retention = retention;
    this.status = status;
    this.throttle = throttle;
  }

  /** Writes a backup and verifies it by reading it back. */
  void writeBackup(ArchiveFileName file, State state) throws IOException {
    applyRetention();
    long freeBytes = store.availableBytes(BackupService.walReserveBytes(state));
    if (freeBytes < BackupService.estimateSize(state)) {
      throw new IOException(
          "it needs about %d MB but only %d MB are free: free up disk space or reduce quorate.archive.keep"
              .formatted(BackupService.estimateSize(state) >> 20, Math.max(0, freeBytes >> 20)));
    }
    store.write(file, out -> BackupFile.write(state, clusterId, throttle.wrap(out)));
    try {
      verifyBackup(file);
    } catch (CorruptSnapshotException e) {
      store.delete(file);
      throw new IOException(
          "the backup failed verification after it was written: " + e.getMessage());
    }
    recordListing(store.list());
  }

  private void applyRetention() throws IOException {
    SortedMap<ArchiveFileName, Long> files = store.list();
    if (files.isEmpty()) {
      return;
    }
    // Use log time, not the wall clock: a forward jump of the local clock would expire every file.
    Instant now = files.lastKey().time();
    for (ArchiveFileName expired : RetentionPolicy.deletableFiles(files.keySet(), now, retention)) {
      knownFiles.remove(expired); // first, because a delete that fails may still take effect
      store.delete(expired);
    }
  }

  /** Records a file listing and updates the status from it. */
  private void recordListing(SortedMap<ArchiveFileName, Long> files) {
    knownFiles.addAll(files.keySet());
    List<ArchiveFileName> backups =
        files.keySet().stream().filter(ArchiveFileName::isBackup).toList();
    status.updateContents(
        files.values().stream().mapToLong(Long::longValue).sum(),
        backups.isEmpty() ? null : backups.getFirst().time(),
        backups.isEmpty() ? null : backups.getLast().time());
  }

  /**
   * Missing or corrupt files found by {@link #check}.
   *
   * @param span the newest affected span
   * @param description a clause for use inside a message
   */
  record Damage(int span, String description) {}

  /**
   * Applies the retention policy, checks that all remaining files still exist, and verifies the
   * next file in round-robin order.
   *
   * @return the damage found, or empty if there is none
   */
  Optional<Damage> check() throws IOException {
    applyRetention();
    SortedMap<ArchiveFileName, Long> files = store.list();
    List<ArchiveFileName> missing =
        knownFiles.stream().filter(file -> !files.containsKey(file)).toList();
    if (!missing.isEmpty()) {
      missing.forEach(knownFiles::remove);
      ArchiveFileName last = missing.getLast();
      return Optional.of(
          new Damage(
              last.span(),
              missing.size() == 1
                  ? last.name() + " is missing"
                  : missing.size() + " files are missing, the newest being " + last.name()));
    }
    recordListing(files);
    if (files.isEmpty()) {
      return Optional.empty();
    }
    ArchiveFileName next =
        lastChecked == null || knownFiles.higher(lastChecked) == null
            ? knownFiles.first()
            : knownFiles.higher(lastChecked);
    lastChecked = next;
    try {
      if (next.isBackup()) {
        verifyBackup(next);
      } else {
        verifyChanges(next);
      }
      return Optional.empty();
    } catch (KeyException e) {
      return reportedCorrupt.add(next)
          ? Optional.of(
              new Damage(
                  next.span(),
                  next.name() + " needs an encryption key that is not in the key file"))
          : Optional.empty();
    } catch (CorruptSnapshotException e) {
      if (!reportedCorrupt.add(next)) {
        return Optional.empty();
      }
      return Optional.of(new Damage(next.span(), next.name() + " is corrupt: " + e.getMessage()));
    }
  }

  private void verifyBackup(ArchiveFileName file) throws IOException {
    try (InputStream in = store.read(file)) {
      BackupFile.verify(throttle.wrap(in));
    }
  }

  /**
   * Verifies that a changes file reaches the index at which the next one in its span starts. The
   * last one may end at any index, but not with damage.
   */
  private void verifyChanges(ArchiveFileName file) throws IOException {
    ArchiveFileName next = knownFiles.higher(file);
    while (next != null && next.isBackup()) {
      next = knownFiles.higher(next);
    }
    boolean isLast = next == null || next.span() != file.span();
    long requiredIndex = next == null || isLast ? Long.MAX_VALUE : next.index();
    long reached = file.index();
    try (var reader = new ChangesFile.Reader(throttle.wrap(store.read(file)))) {
      for (ChangeRecord item = reader.next(); item != null; item = reader.next()) {
        if (item instanceof ChangeRecord.SyncPoint point) {
          reached = point.point().index();
        }
        if (reached >= requiredIndex) {
          return;
        }
      }
    }
    if (!isLast) {
      throw new CorruptSnapshotException(
          "it ends at log index %d, but the next file starts at %d"
              .formatted(reached, requiredIndex));
    }
  }

  /**
   * The end of the archive as the previous run of this member left it.
   *
   * @param span the newest span
   * @param point the last durable recovery point
   * @param lastEntry the last entry before {@code point}, or null if the file that contains the
   *     point has no such entry
   * @param lastBackupTime the time of the newest backup in the span
   */
  record Tail(
      int span,
      RecoveryPoint point,
      ChangeRecord.@Nullable Change lastEntry,
      Instant lastBackupTime) {}

  /** Reads the tail of the existing archive. Returns empty if there is no span to resume. */
  Optional<Tail> readTail() throws IOException {
    recordListing(store.list());
    if (knownFiles.isEmpty()) {
      return Optional.empty();
    }
    int span = knownFiles.last().span();
    ArchiveFileName backup = null;
    ArchiveFileName changes = null;
    for (ArchiveFileName file : knownFiles) {
      if (file.span() == span && file.isBackup()) {
        backup = file;
      } else if (file.span() == span) {
        changes = file;
      }
    }
    if (backup == null || changes == null) {
      return Optional.empty();
    }
    try (var reader = new ChangesFile.Reader(store.read(changes))) {
      RecoveryPoint point = null;
      ChangeRecord.Change last = null;
      ChangeRecord.Change newest = null;
      for (ChangeRecord item = reader.next(); item != null; item = reader.next()) {
        switch (item) {
          case ChangeRecord.Change change -> newest = change;
          case ChangeRecord.SyncPoint reached -> {
            point = reached.point();
            last = newest;
          }
        }
      }
      if (point == null) {
        throw new CorruptSnapshotException("it has no header");
      }
      return Optional.of(new Tail(span, point, last, backup.time()));
    } catch (KeyException e) {
      LOG.warn("Cannot resume the archive; a new backup starts automatically. {}", e.getMessage());
      return Optional.empty();
    } catch (CorruptSnapshotException | NoSuchFileException | FileNotFoundException e) {
      LOG.warn(
          "Cannot resume the archive because its newest changes file is corrupt or missing:"
              + " file={}",
          changes.name());
      return Optional.empty();
    }
  }

  int newestSpan() {
    return knownFiles.isEmpty() ? 0 : knownFiles.last().span();
  }
}
