package io.quorate.app;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.rolling.RollingFileAppender;
import ch.qos.logback.core.rolling.SizeAndTimeBasedRollingPolicy;
import ch.qos.logback.core.util.FileSize;
import io.quorate.config.AuditConfiguration;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.rules.AuditedRules;
import io.quorate.server.monitoring.AuditLog;
import io.quorate.state.Policies.Policy;
import io.quorate.state.tree.HeapBytes;
import io.quorate.state.tree.Identity;
import io.quorate.storage.encryption.EncryptedLines;
import io.quorate.storage.encryption.Encryption;
import io.quorate.storage.encryption.EncryptionKey;
import io.quorate.storage.files.OwnerOnlyFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.util.RawValue;

/**
 * Writes the audit log as JSON lines to {@code <data-dir>/audit}. Files roll over daily and by
 * size, and the oldest are deleted.
 *
 * <p>A dedicated thread writes each event within 20 ms. Requests never block on it: if the thread
 * falls behind, or the write-ahead log is short of disk space, events are dropped and counted.
 *
 * <p>With encryption at rest, each line is encrypted, and a change of key starts a new file.
 */
final class AuditLogWriter implements AuditLog.Sink, AutoCloseable {
  private static final org.slf4j.Logger LOG = LoggerFactory.getLogger(AuditLogWriter.class);

  /** Both limits hold the events of a setup that is at the limits of policies and rules. */
  private static final int MAX_QUEUED_EVENTS = 32_768;

  private static final long MAX_FILE_BYTES = 64L << 20;

  /** Changes of policies and rules retain both versions, so fewer of them are queued. */
  private static final long MAX_QUEUED_CHANGE_BYTES = 16L << 20;

  /** Events are batched over this interval, so that few requests have to wake the writer thread. */
  private static final long BATCH_INTERVAL_MS = 20;

  private static final long CLOSE_TIMEOUT_MS = 3_000;

  private final Path directory;
  private final AuditConfiguration configuration;
  private final BlockingQueue<TimedEvent> queue = new ArrayBlockingQueue<>(MAX_QUEUED_EVENTS);
  private final AtomicLong dropped = new AtomicLong();
  private final AtomicLong queuedChangeBytes = new AtomicLong();
  private final BooleanSupplier hasDiskSpace;
  private final Logger logger = new LoggerContext().getLogger("audit");
  private final Encryption encryption;
  private final AuditFiles files;
  private final Thread writer;
  private volatile boolean closed;

  /** Set if the audit directory is unusable. */
  private volatile boolean failed;

  /** The active file; {@link #fileKey} detects its replacement. Confined to the writer thread. */
  private @Nullable Path file;

  private @Nullable Object fileKey;

  /** The key of the active file. Confined to the writer thread. */
  private @Nullable EncryptionKey key;

  /** The ID of that key while a file is open, otherwise null. Guarded by {@link #files}. */
  private @Nullable Long openKeyId;

  /** A queued event. Rules are converted first, so that it retains no schema. */
  private record TimedEvent(long timeMs, AuditLog.Event event, @Nullable RulesJson rules) {
    static TimedEvent of(AuditLog.Event event) {
      long nowMs = System.currentTimeMillis();
      if (!(event.change() instanceof AuditLog.RuleChange change)) {
        return new TimedEvent(nowMs, event, null);
      }
      var rules =
          new RulesJson(AuditedRules.toJson(change.before()), AuditedRules.toJson(change.after()));
      return new TimedEvent(nowMs, event.withoutChange(), rules);
    }

    long changeBytes() {
      if (event.change() instanceof AuditLog.PolicyChange change) {
        return heapBytes(change.before()) + heapBytes(change.after());
      }
      return rules == null ? 0 : 2L * (rules.before().length() + rules.after().length());
    }
  }

  private record RulesJson(String before, String after) {}

  /** Lazy holder: creating the mapper would delay startup, so it waits for the first event. */
  private static final class Lazy {
    static final JsonMapper MAPPER = new JsonMapper();
  }

  /**
   * @param hasDiskSpace whether free disk space exceeds the reserve of the write-ahead log
   */
  AuditLogWriter(
      Path dataDir,
      AuditConfiguration configuration,
      BooleanSupplier hasDiskSpace,
      Encryption encryption) {
    this.directory = dataDir.resolve("audit");
    this.encryption = encryption;
    this.files = new AuditFiles(directory);
    this.configuration = configuration;
    this.hasDiskSpace = hasDiskSpace;
    writer = Thread.ofPlatform().name("quorate-audit").daemon().unstarted(this::writeLoop);
  }

  @Override
  public void add(AuditLog.Event event) {
    TimedEvent timed = TimedEvent.of(event);
    long changeBytes = timed.changeBytes();
    boolean exceedsChangeLimit =
        changeBytes > 0 && queuedChangeBytes.addAndGet(changeBytes) > MAX_QUEUED_CHANGE_BYTES;
    if (exceedsChangeLimit || !canWrite() || !queue.offer(timed)) {
      queuedChangeBytes.addAndGet(-changeBytes);
      dropped.incrementAndGet();
    } else if (writer.getState() == Thread.State.NEW) {
      startWriter();
    }
  }

  private boolean canWrite() {
    return !failed && hasDiskSpace.getAsBoolean();
  }

  private static long heapBytes(@Nullable Policy policy) {
    return policy == null ? 0 : policy.path().toString().length() + HeapBytes.of(policy.grants());
  }

  /** Starts the thread on the first event, because most members never write one. */
  private synchronized void startWriter() {
    if (writer.getState() == Thread.State.NEW) {
      writer.start();
    }
  }

  /** Number of events that were dropped. */
  long droppedCount() {
    return dropped.get();
  }

  /**
   * Rewrites the files that are not under the write key. The key file must not be reloaded during
   * this call.
   *
   * @return false if the active file has not been closed yet; call again shortly
   */
  boolean reencrypt() throws IOException {
    if (!hasDiskSpace.getAsBoolean()) {
      throw new IOException("no free space to rewrite the audit log; free up disk space");
    }
    synchronized (files) {
      if (openKeyId != null && openKeyId != encryption.writeKeyId()) {
        return false;
      }
    }
    files.reencrypt(encryption);
    return true;
  }

  private void writeLoop() {
    RollingFileAppender<ILoggingEvent> appender = null;
    boolean startsBatch = false;
    try {
      while (!closed || !queue.isEmpty()) {
        TimedEvent queued = queue.poll(100, TimeUnit.MILLISECONDS);
        if (appender != null && EncryptionKey.idOf(key) != encryption.writeKeyId()) {
          closeAppender(appender);
          appender = null;
        }
        if (queued != null) {
          queuedChangeBytes.addAndGet(-queued.changeBytes());
          if (startsBatch
              && appender != null
              && wasRotatedExternally(appender)) { // checked once per batch
            closeAppender(appender);
            appender = null;
          }
          appender = appender == null ? openAppender() : appender;
          String text = EncryptedLines.encrypt(Lazy.MAPPER.writeValueAsString(toJson(queued)), key);
          var loggingEvent = new LoggingEvent("", logger, Level.INFO, text, null, null);
          loggingEvent.setMDCPropertyMap(Map.of());
          appender.doAppend(loggingEvent);
          startsBatch = queue.isEmpty();
          if (startsBatch) {
            appender.getOutputStream().flush();
            TimeUnit.MILLISECONDS.sleep(BATCH_INTERVAL_MS);
          }
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (IOException e) {
      LOG.error("Audit log disabled because its directory is unusable: directory={}", directory, e);
      failed = true;
    } finally {
      closeAppender(appender);
    }
  }

  private void closeAppender(@Nullable RollingFileAppender<ILoggingEvent> appender) {
    if (appender != null) {
      appender.stop();
    }
    synchronized (files) {
      openKeyId = null;
    }
  }

  /** Called for the first event, by which time this member has locked the data directory. */
  private RollingFileAppender<ILoggingEvent> openAppender() throws IOException {
    OwnerOnlyFiles.ensureDirectory(directory);
    synchronized (files) {
      key = encryption.writeKey();
      openKeyId = EncryptionKey.idOf(key);
    }
    files.prepareToAppend(EncryptionKey.idOf(key));
    LoggerContext context = logger.getLoggerContext();
    var encoder = new PatternLayoutEncoder();
    encoder.setContext(context);
    encoder.setPattern("%msg%n");
    encoder.start();
    var appender = new RollingFileAppender<ILoggingEvent>();
    var policy = new SizeAndTimeBasedRollingPolicy<ILoggingEvent>();
    policy.setContext(context);
    policy.setParent(appender);
    policy.setFileNamePattern(directory + "/audit-%d{yyyy-MM-dd,UTC}.%i.jsonl");
    long totalBytes = files.sizeLimit(configuration, directory.toFile().getTotalSpace());
    // Old files are deleted only at a rollover, so a file must be a small part of the total.
    policy.setMaxFileSize(new FileSize(Math.min(MAX_FILE_BYTES, totalBytes / 8)));
    policy.setMaxHistory(configuration.days());
    policy.setTotalSizeCap(new FileSize(totalBytes));
    policy.setCleanHistoryOnStart(true);
    policy.start();
    appender.setContext(context);
    appender.setRollingPolicy(policy);
    appender.setEncoder(encoder);
    appender.setImmediateFlush(false);
    appender.start();
    if (!appender.isStarted()) {
      throw new IOException(appender.getFile() + " cannot be written");
    }
    file = Path.of(appender.getFile());
    fileKey = fileKeyOf(file);
    return appender;
  }

  /** Whether another process, such as logrotate, has moved or deleted the active file. */
  private boolean wasRotatedExternally(RollingFileAppender<ILoggingEvent> appender)
      throws IOException {
    Path active = Path.of(appender.getFile());
    if (!Files.exists(active)) {
      return true;
    }
    if (!active.equals(file)) { // rolled over: a new day, or a full file
      file = active;
      fileKey = fileKeyOf(active);
    }
    return !Objects.equals(fileKeyOf(active), fileKey);
  }

  private static @Nullable Object fileKeyOf(Path file) throws IOException {
    return Files.readAttributes(file, BasicFileAttributes.class).fileKey();
  }

  private static Map<String, @Nullable Object> toJson(TimedEvent queued) {
    AuditLog.Event event = queued.event;
    String address = "";
    List<String> identities = new ArrayList<>();
    for (Identity identity : event.identities()) {
      if (identity.scheme().equals("ip")) {
        address = identity.id();
      } else if (!identity.scheme().equals(Identity.AUTH_REVISION)) {
        identities.add(displayName(identity));
      }
    }
    var fields = new LinkedHashMap<String, @Nullable Object>();
    fields.put("time", Instant.ofEpochMilli(queued.timeMs).toString());
    fields.put("identities", identities);
    fields.put("address", address);
    fields.put("session", event.session() == 0 ? null : hex(event.session()));
    fields.put("door", event.protocol().name().toLowerCase(Locale.ROOT));
    fields.put("operation", event.operation());
    fields.put("path", event.path());
    fields.put("zxid", event.zxid() == 0 ? null : hex(event.zxid()));
    fields.put("outcome", event.outcome());
    if (event.change() instanceof AuditLog.PolicyChange change) {
      fields.put("oldGrants", grants(change.before()));
      fields.put("newGrants", grants(change.after()));
    }
    if (queued.rules instanceof RulesJson rules) {
      fields.put("oldRules", new RawValue(rules.before()));
      fields.put("newRules", new RawValue(rules.after()));
    }
    return fields;
  }

  /** Formats the grants as {@code quorate policy} takes them, but without password hashes. */
  private static List<String> grants(@Nullable Policy policy) {
    return policy == null
        ? List.of()
        : policy.grants().entries().stream()
            .map(
                grant ->
                    displayName(new Identity(grant.scheme(), grant.id()))
                        + ":"
                        + String.join(",", Json.permissions(grant.perms())))
            .toList();
  }

  /** Formats an identity without its password hash. */
  private static String displayName(Identity identity) {
    String id = identity.id();
    int colon = identity.scheme().equals("digest") ? id.indexOf(':') : -1;
    return identity.scheme() + ":" + (colon < 0 ? id : id.substring(0, colon));
  }

  private static String hex(long number) {
    return "0x" + Long.toHexString(number);
  }

  /** Waits up to 3 s for the queued events to be written. */
  @Override
  public void close() {
    closed = true;
    try {
      writer.join(CLOSE_TIMEOUT_MS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
