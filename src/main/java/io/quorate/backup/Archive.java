package io.quorate.backup;

import io.quorate.config.BucketUrl;
import io.quorate.server.AppliedEntryListener;
import io.quorate.server.Clock;
import io.quorate.storage.encryption.Encryption;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Continuous archiving for point-in-time recovery: writes periodic backups, and all log entries
 * between them, to a directory or an S3 bucket with a lag of at most 1 s.
 *
 * <p>The member never blocks on the archive. If the location fails, the member keeps serving while
 * the archive logs the error and retries. Runs on its own threads from {@link #start} to {@link
 * #close}.
 */
public final class Archive implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Archive.class);
  private static final long FLUSH_INTERVAL_MS = 400;
  private static final long RETRY_INTERVAL_MS = 2_000;

  /** Time limit for {@link #close}, chosen so that the member's whole shutdown stays under 10 s. */
  private static final long CLOSE_TIMEOUT_MS = 2_500;

  /** Pending changes may use 1/32 of the heap, within the two limits below. */
  private static final int HEAP_DIVISOR = 32;

  private static final long MIN_PENDING_BYTES = 4L << 20;
  private static final long MAX_PENDING_BYTES = 64L << 20;

  private final Options options;
  private final Supplier<String> clusterId;
  private final Clock clock;
  private final ArchiveStatus status;
  private final ArchiveLocation location;
  private final PendingChanges pending =
      new PendingChanges(
          Math.clamp(
              Runtime.getRuntime().maxMemory() / HEAP_DIVISOR,
              MIN_PENDING_BYTES,
              MAX_PENDING_BYTES));
  private final ArchiveThrottle throttle = new ArchiveThrottle();
  private final CountDownLatch stopped = new CountDownLatch(1);
  private final ExecutorService background =
      Executors.newSingleThreadExecutor(
          task -> Thread.ofPlatform().name("quorate-backup").daemon().unstarted(task));
  private final Thread thread =
      Thread.ofPlatform().name("quorate-archive").daemon().unstarted(this::run);

  // Confined to the archive thread.
  private @Nullable ArchiveWriter writer;
  private @Nullable String loggedProblem;

  /** Whether all changes were archived at shutdown. */
  private volatile boolean drained;

  /**
   * The archive's configuration.
   *
   * @param location a directory or a {@link BucketUrl}; must exist, and may be shared by several
   *     members
   * @param backupInterval the time between two backups
   * @param retention how far back point-in-time recovery is possible
   * @param dataDir the member's data directory
   * @param encryption the keys for the archive's files
   */
  public record Options(
      String location,
      Duration backupInterval,
      Duration retention,
      Path dataDir,
      int member,
      Encryption encryption) {}

  /**
   * @param clusterId supplies an empty string until the member has joined a cluster
   */
  public Archive(Options options, Supplier<String> clusterId, Clock clock) {
    this.options = options;
    this.clusterId = clusterId;
    this.clock = clock;
    this.status = new ArchiveStatus(clock);
    this.location = ArchiveLocation.of(options.location());
  }

  public void start() {
    thread.start();
  }

  /** Returns the listener that feeds applied log entries to this archive. */
  public AppliedEntryListener entryListener() {
    return pending;
  }

  public ArchiveStatus status() {
    return status;
  }

  private void run() {
    try {
      while (stopped.getCount() > 0) {
        if (tryFlush()) {
          pending.await(FLUSH_INTERVAL_MS);
        } else {
          stopped.await(RETRY_INTERVAL_MS, TimeUnit.MILLISECONDS);
        }
      }
      drain();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Writes the pending changes and returns whether the write succeeded. */
  private boolean tryFlush() {
    try {
      if (writer == null) {
        String cluster = clusterId.get();
        if (cluster.isEmpty()) {
          return true;
        }
        writer = open(cluster);
      }
      writer.flush();
      status.problem(writer.backupProblem());
      if (loggedProblem != null) {
        LOG.info("Archiving resumed: location={}", location);
        loggedProblem = null;
      }
      return true;
    } catch (IOException | RuntimeException e) {
      String problem =
          "Cannot write to the archive: "
              + describe(e)
              + ". The member keeps serving without it. Archiving resumes automatically once the"
              + " cause is fixed";
      status.problem(problem);
      if (!problem.equals(loggedProblem) && !background.isShutdown()) {
        LOG.warn(problem, e instanceof IOException ? null : e);
        loggedProblem = problem;
      }
      closeFile();
      return false;
    }
  }

  private ArchiveWriter open(String cluster) throws IOException {
    var store =
        new EncryptedArchiveStore(
            location.open(cluster, options.member(), options.dataDir()), options.encryption());
    try {
      var maintenance =
          new ArchiveMaintenance(store, cluster, options.retention(), status, throttle);
      return new ArchiveWriter(
          pending,
          store,
          maintenance,
          throttle,
          options.backupInterval(),
          clock,
          status,
          background);
    } catch (IOException | RuntimeException e) {
      store.close();
      throw e;
    }
  }

  private void closeFile() {
    try {
      if (writer != null) {
        writer.closeFile();
      }
    } catch (IOException e) {
      LOG.debug("Failed to close the changes file after a write error", e);
    }
  }

  /** Describes an I/O failure as a clause for use inside a message. */
  static String describe(Exception failure) {
    return switch (failure) {
      case AccessDeniedException denied -> denied.getFile() + " is not writable";
      case NoSuchFileException missing -> missing.getFile() + " does not exist";
      case FileSystemException file when file.getReason() != null ->
          file.getFile() + ": " + file.getReason();
      default -> String.valueOf(failure.getMessage());
    };
  }

  /** Writes the remaining changes after the member has stopped applying entries. */
  private void drain() throws InterruptedException {
    long deadline = clock.monotonicMs() + CLOSE_TIMEOUT_MS - FLUSH_INTERVAL_MS;
    boolean succeeded = tryFlush();
    while (writer != null && !writer.isCaughtUp() && clock.monotonicMs() < deadline) {
      TimeUnit.MILLISECONDS.sleep(20);
      succeeded = tryFlush();
    }
    drained = succeeded && (writer == null || writer.isCaughtUp());
    closeFile();
  }

  /** Flushes the pending changes and stops archiving. Call it after the member has stopped. */
  @Override
  public void close() {
    stopped.countDown();
    throttle.disable();
    pending.wake();
    try {
      thread.join(CLOSE_TIMEOUT_MS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    if (!drained && thread.getState() != Thread.State.NEW) {
      LOG.warn(
          "Shut down before the latest changes were archived; they remain in the data directory");
    }
    background.shutdownNow();
    try {
      location.close();
    } catch (IOException e) {
      LOG.debug("Failed to close the archive location", e);
    }
  }
}
