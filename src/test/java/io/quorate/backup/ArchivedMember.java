package io.quorate.backup;

import io.quorate.server.Clock;
import io.quorate.server.CommittedEntry;
import io.quorate.server.LogReplay;
import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.codec.CorruptEntryException;
import io.quorate.state.codec.EntryCodec;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Digest;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.storage.encryption.Encryption;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Queue;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A fake member whose log and states are archived one flush at a time, on the test's thread and
 * clock. Records the tree digest after each zxid.
 */
final class ArchivedMember implements AutoCloseable {
  static final Duration BACKUP_INTERVAL = Duration.ofHours(1);
  static final Duration RETENTION = Duration.ofDays(30);
  private static final long START_MS = 1_796_000_000_000L;

  final TestClock clock = new TestClock();
  final ArchiveStatus status = new ArchiveStatus(clock);
  final NavigableMap<Long, Digest> digests = new TreeMap<>();
  final NavigableMap<Long, Long> zxidsByTime = new TreeMap<>();
  final String archive;
  private final int id;
  private final Path dataDir;
  private final ArchiveLocation location;
  private final long pendingBytes;
  private final List<CommittedEntry> log = new ArrayList<>();
  private final List<State> states = new ArrayList<>();
  private int flushedEntries;

  /** If not null, background tasks are queued here instead of being run. */
  @Nullable Queue<Runnable> deferredTasks;

  /** Takes effect at the next restart. */
  Encryption encryption = Encryption.NONE;

  private State perWriteState = State.initial(ClusterSettings.DEFAULT);
  private PendingChanges pending;
  private EncryptedArchiveStore store;
  private ArchiveWriter writer;

  static final class TestClock implements Clock {
    long nowMs = START_MS;

    /** Skew of the wall clock. Log entries carry the leader's time and are not affected. */
    long skewMs;

    @Override
    public long wallMs() {
      return nowMs + skewMs;
    }

    @Override
    public long monotonicMs() {
      return nowMs;
    }
  }

  /** Archives to a directory below {@code dir}. */
  ArchivedMember(Path dir, long pendingBytes) throws IOException {
    this(Files.createDirectories(dir.resolve("archive")).toString(), dir, pendingBytes);
  }

  /**
   * @param archive the archive location, in the format of {@code quorate.archive.directory}
   * @param dataDir an existing directory
   */
  ArchivedMember(String archive, Path dataDir, long pendingBytes) throws IOException {
    this(ArchiveLocation.of(archive), dataDir, pendingBytes, 1);
  }

  ArchivedMember(ArchiveLocation location, Path dataDir, long pendingBytes, int id)
      throws IOException {
    this.archive = location.toString();
    this.id = id;
    this.dataDir = dataDir;
    this.location = location;
    this.pendingBytes = pendingBytes;
    states.add(perWriteState);
    startArchiving(0);
  }

  /** Restarts the member from a checkpoint that covers the first {@code entries} log entries. */
  void restart(int entries) throws IOException {
    close();
    open(entries);
  }

  /**
   * Drops all but the first {@code entries} entries, like using an older copy of the data
   * directory.
   */
  void truncateLog(int entries) {
    log.subList(entries, log.size()).clear();
    states.subList(entries + 1, states.size()).clear();
    perWriteState = states.getLast();
  }

  /** Restarts without a quorum, so no entry after the checkpoint is known to be committed. */
  void restartWithoutQuorum(int entries) throws IOException {
    close();
    startArchiving(entries);
  }

  /** Applies the log after the first {@code entries} entries, as when the quorum returns. */
  void catchUp(int entries) {
    for (int i = entries; i < log.size(); i++) {
      pending.onApplied(log.get(i), states.get(i + 1));
    }
  }

  private void open(int entries) throws IOException {
    startArchiving(entries);
    catchUp(entries);
  }

  private void startArchiving(int entries) throws IOException {
    pending = new PendingChanges(pendingBytes);
    pending.onStateReplaced(states.get(entries), entries);
    store = new EncryptedArchiveStore(location.open("a-cluster", id, dataDir), encryption);
    var maintenance =
        new ArchiveMaintenance(store, "a-cluster", RETENTION, status, new ArchiveThrottle());
    writer =
        new ArchiveWriter(
            pending,
            store,
            maintenance,
            new ArchiveThrottle(),
            BACKUP_INTERVAL,
            clock,
            status,
            this::runInBackground);
  }

  private void runInBackground(Runnable task) {
    if (deferredTasks == null) {
      task.run();
    } else {
      deferredTasks.add(task);
    }
  }

  /** Appends and applies one log entry with a write for each value. */
  void write(String path, String... values) throws CorruptEntryException {
    var submissions = new ArrayList<byte[]>();
    for (String value : values) {
      byte[] submission =
          EntryCodec.encodeSubmission(
              Submission.of(
                  Submission.Author.ANYONE,
                  new Command.Put(
                      ZPath.of(path),
                      Bytes.utf8(value),
                      null,
                      Precondition.NONE,
                      Acl.OPEN,
                      Lifetime.PERSISTENT,
                      Command.Parents.CREATED)));
      submissions.add(submission);
      var replay = new LogReplay(perWriteState);
      replay.apply(
          new CommittedEntry.Entry(
              0, clock.nowMs, ByteBuffer.wrap(EntryCodec.encodeUnsequenced(List.of(submission)))),
          Long.MAX_VALUE);
      perWriteState = replay.state();
      digests.put(perWriteState.zxid(), perWriteState.tree().digest());
    }
    zxidsByTime.put(clock.nowMs, perWriteState.zxid());
    var entry =
        new CommittedEntry.Entry(
            log.size() + 1,
            clock.nowMs,
            ByteBuffer.wrap(EntryCodec.encodeUnsequenced(submissions)));
    var replay = new LogReplay(states.getLast());
    replay.apply(entry, Long.MAX_VALUE);
    log.add(entry);
    states.add(replay.state());
    pending.onApplied(entry, replay.state());
  }

  void flush() throws IOException {
    writer.flush();
    flushedEntries = log.size();
  }

  /** Flushes twice, so that the second flush sees the result of any work that the first started. */
  void flushTwice() throws IOException {
    flush();
    flush();
  }

  /** Closes the current changes file, as {@link Archive} does after a failed flush. */
  void closeChangesFile() throws IOException {
    writer.closeFile();
  }

  /** Returns the number of log entries at the last successful flush. */
  int flushedEntries() {
    return flushedEntries;
  }

  State state() {
    return states.getLast();
  }

  Path directory() {
    return Path.of(archive, "a-cluster", "member-" + id);
  }

  State restore(ArchiveReader.RecoveryTarget target) throws IOException {
    return ArchiveReader.recover(archive, target, encryption, note -> {}).state();
  }

  @Override
  public void close() throws IOException {
    writer.closeFile();
    store.close();
  }
}
