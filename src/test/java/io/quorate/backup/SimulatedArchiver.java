package io.quorate.backup;

import io.quorate.server.AppliedEntryListener;
import io.quorate.server.Clock;
import io.quorate.storage.encryption.Encryption;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.Queue;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** The real archiving of one simulated process. It has steps where {@link Archive} has threads. */
final class SimulatedArchiver {
  static final String CLUSTER = "a-cluster";

  final int member;
  final ArchiveStatus status;
  final Encryption encryption;
  final BooleanSupplier isAlive;
  private final Settings settings;
  private final Clock clock;
  private final PendingChanges pending;
  private final Queue<Runnable> jobs = new ArrayDeque<>();
  private @Nullable ArchiveWriter writer;

  /** What all members of a run share. */
  record Settings(
      SimulatedStorage storage,
      SyncLedger ledger,
      long pendingBytes,
      Duration backupInterval,
      Duration retention) {}

  SimulatedArchiver(
      int member, Settings settings, Encryption encryption, Clock clock, BooleanSupplier isAlive) {
    this.member = member;
    this.settings = settings;
    this.encryption = encryption;
    this.clock = clock;
    this.isAlive = isAlive;
    status = new ArchiveStatus(clock);
    pending = new PendingChanges(settings.pendingBytes);
  }

  AppliedEntryListener listener() {
    return pending;
  }

  String folder() {
    return CLUSTER + "/member-" + member + "/";
  }

  /** Returns the log index up to which the archive is complete, or -1 if it is not caught up. */
  long flush() {
    try {
      if (writer == null) {
        writer = open();
      }
      writer.flush();
      return pending.batch() != null && writer.isCaughtUp() ? appliedIndex() : -1;
    } catch (IOException e) {
      closeFile();
      return -1;
    }
  }

  private ArchiveWriter open() throws IOException {
    ArchiveStore raw = settings.storage.open(CLUSTER, member, Path.of("simulated"));
    var store =
        new EncryptedArchiveStore(
            settings.ledger.observe(raw, folder(), this::appliedIndex), encryption);
    var throttle = new ArchiveThrottle();
    throttle.disable();
    var maintenance = new ArchiveMaintenance(store, CLUSTER, settings.retention, status, throttle);
    return new ArchiveWriter(
        pending, store, maintenance, throttle, settings.backupInterval, clock, status, jobs::add);
  }

  private long appliedIndex() {
    return Objects.requireNonNull(pending.batch()).index();
  }

  /** A member that has applied nothing since it started, such as a removed one, cannot resume. */
  boolean hasAppliedEntries() {
    PendingChanges.Batch batch = pending.batch();
    return batch != null && batch.index() > batch.initialPoint().index();
  }

  private void closeFile() {
    try {
      if (writer != null) {
        writer.closeFile();
      }
    } catch (IOException e) {
      throw new AssertionError("no simulated store fails to close a file", e);
    }
  }

  /** Runs the backup, verification or re-encryption that is waiting, if any. */
  void runJob() {
    if (!jobs.isEmpty()) {
      jobs.remove().run();
    }
  }
}
