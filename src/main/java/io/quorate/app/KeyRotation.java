package io.quorate.app;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.quorate.backup.ArchiveStatus;
import io.quorate.consensus.Replicator.DiskHeadroom;
import io.quorate.member.DataDirectoryKeys;
import io.quorate.member.Member;
import io.quorate.storage.encryption.Encryption;
import io.quorate.storage.encryption.EncryptionKey;
import io.quorate.storage.encryption.KeyException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reloads the key file, has the checkpoint and the audit log rewritten under its primary key, and
 * counts the stale files: those under another key or in plain text. The write-ahead log and the
 * archive rewrite their own files. The count comes from the files' headers, not from the writers.
 *
 * <p>Runs on its own thread from {@link #start} to {@link #close}, and only with a key file.
 */
final class KeyRotation implements MeterBinder, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(KeyRotation.class);
  private static final long POLL_INTERVAL_MS = 2_000;
  private static final long RETRY_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(30);
  private static final long REMINDER_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(5);
  private static final long CLOSE_TIMEOUT_MS = 1_000;
  private static final int MAX_LOGGED_FILES = 5;

  /** An ID that no key has. */
  private static final long UNKNOWN_KEY = DataDirectoryKeys.UNKNOWN_KEY;

  private final Encryption encryption;
  private final Path dataDir;
  private final Member member;
  private final AuditLogWriter audit;
  private final Optional<ArchiveStatus> archive;
  private final Thread thread =
      Thread.ofPlatform().name("quorate-encryption").daemon().unstarted(this::run);

  /** Until the first scan, the member does not claim to be free of stale files. */
  private volatile Status status = new Status(UNKNOWN_KEY, 1);

  private volatile String reloadError = "";
  private volatile boolean closed;

  // Confined to the thread.
  private String loggedError = "";
  private long nextCheckpointNanos;
  private long nextAuditNanos;
  private long nextReminderNanos;

  private record Status(long keyId, int staleFiles) {}

  KeyRotation(
      Encryption encryption,
      Path dataDir,
      Member member,
      AuditLogWriter audit,
      Optional<ArchiveStatus> archive) {
    this.encryption = encryption;
    this.dataDir = dataDir;
    this.member = member;
    this.audit = audit;
    this.archive = archive;
  }

  void start() {
    if (encryption.hasKeyFile()) {
      thread.start();
    }
  }

  private void run() {
    while (!closed) {
      try {
        poll();
      } catch (IOException | RuntimeException e) {
        if (!closed && !loggedError.equals(e.toString())) {
          loggedError = e.toString();
          LOG.warn("Re-encryption failed and will be retried: error={}", loggedError);
        }
      }
      try {
        TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL_MS);
      } catch (InterruptedException e) {
        return;
      }
    }
  }

  private void poll() throws IOException {
    Map<String, Long> files = DataDirectoryKeys.scan(dataDir);
    archive.ifPresent(
        present ->
            files.putAll(
                present.keyIds().orElse(Map.of("the archive (not listed yet)", UNKNOWN_KEY))));
    reload(files.containsValue(UNKNOWN_KEY) ? encryption.keyIds() : Set.copyOf(files.values()));
    long keyId = encryption.writeKeyId();
    files.values().removeIf(id -> id == keyId);
    List<String> stale = List.copyOf(files.keySet());
    long now = System.nanoTime();
    publish(new Status(keyId, stale.size()), stale, now);
    if (isAnyIn("checkpoint", stale) && now - nextCheckpointNanos >= 0) {
      nextCheckpointNanos = now + RETRY_INTERVAL_NANOS;
      DiskHeadroom disk = member.replicator().headroom();
      if (disk.freeBytes() - disk.reserveBytes() < member.checkpointStore().sizeBytes()) {
        throw new IOException("no free space for a copy of the checkpoint; free up disk space");
      }
      member.checkpointStore().compact();
    }
    if (isAnyIn("audit", stale) && now - nextAuditNanos >= 0) {
      nextAuditNanos = now + RETRY_INTERVAL_NANOS;
      if (!audit.reencrypt()) {
        nextAuditNanos = now;
      }
    }
  }

  private boolean isAnyIn(String subdirectory, List<String> files) {
    String prefix = dataDir.resolve(subdirectory).toString();
    return files.stream().anyMatch(file -> file.startsWith(prefix));
  }

  private void reload(Set<Long> keysInUse) {
    try {
      if (encryption.reload(keysInUse)) {
        LOG.info("Reloaded the encryption key file: keys={}", encryption.keyIds());
      }
      reloadError = "";
    } catch (KeyException e) {
      if (!reloadError.equals(e.getMessage())) {
        reloadError = String.valueOf(e.getMessage());
        LOG.error("Rejected the encryption key file; the loaded keys stay in use. {}", reloadError);
      }
    }
  }

  private void publish(Status next, List<String> stale, long now) {
    boolean isNewKey = next.keyId != status.keyId;
    if (isNewKey) {
      nextCheckpointNanos = now;
      nextAuditNanos = now;
      nextReminderNanos = now;
    }
    String key = next.keyId == EncryptionKey.PLAIN_TEXT ? "none" : Long.toString(next.keyId);
    if (stale.isEmpty() && (isNewKey || status.staleFiles > 0)) {
      LOG.info("Encryption at rest has no stale files: key={}", key);
    } else if (!stale.isEmpty() && now - nextReminderNanos >= 0) {
      nextReminderNanos = now + REMINDER_INTERVAL_NANOS;
      LOG.info(
          "Encryption at rest has stale files to rewrite: key={}, count={}, first={}",
          key,
          stale.size(),
          stale.subList(0, Math.min(MAX_LOGGED_FILES, stale.size())));
    }
    status = next;
  }

  @Override
  public void bindTo(MeterRegistry registry) {
    if (!encryption.hasKeyFile()) {
      return;
    }
    Gauge.builder("quorate.encryption.key", encryption, Encryption::writeKeyId)
        .description("ID of the key that encrypts new files; 0 while encryption is switched off")
        .register(registry);
    Gauge.builder("quorate.encryption.stale.files", this, KeyRotation::staleFiles)
        .description("Files in the data directory and the archive that are not under that key")
        .register(registry);
    Gauge.builder("quorate.encryption.reload.rejected", this, r -> r.reloadError.isEmpty() ? 0 : 1)
        .description("1 if the key file is unusable or lacks a key that existing files need")
        .register(registry);
  }

  /** Never reports the previous key's count of 0 for a key that has just been loaded. */
  private int staleFiles() {
    Status current = status;
    return Math.max(current.staleFiles, current.keyId == encryption.writeKeyId() ? 0 : 1);
  }

  /** Aborts a rewrite in progress, which leaves the old file intact. */
  @Override
  public void close() {
    closed = true;
    thread.interrupt();
    try {
      thread.join(CLOSE_TIMEOUT_MS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
