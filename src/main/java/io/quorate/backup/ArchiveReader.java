package io.quorate.backup;

import io.quorate.backup.ArchiveLocation.MemberSource;
import io.quorate.backup.ChangesFile.ChangeRecord;
import io.quorate.server.LogReplay;
import io.quorate.state.State;
import io.quorate.state.codec.CorruptEntryException;
import io.quorate.state.codec.CorruptSnapshotException;
import io.quorate.storage.encryption.Encryption;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Point-in-time recovery: rebuilds the state at a recovery target by loading the newest backup at
 * or before the target and replaying the changes that follow it.
 *
 * <p>If several members have archives, the one that gets closest to the target is used. If it turns
 * out to be corrupt, the reader falls back to the next best.
 */
public final class ArchiveReader {
  private final RecoveryTarget target;
  private final Consumer<String> warnings;
  private final PriorityQueue<Candidate> candidates = new PriorityQueue<>(Candidate.BEST_FIRST);

  private ArchiveReader(RecoveryTarget target, Consumer<String> warnings) {
    this.target = target;
    this.warnings = warnings;
  }

  /**
   * The recovery target: the last state that exceeds neither {@code zxid} nor {@code timeMs}.
   *
   * @param timeMs log time, in milliseconds since the epoch
   */
  public record RecoveryTarget(long zxid, long timeMs) {
    public static final RecoveryTarget NEWEST = new RecoveryTarget(Long.MAX_VALUE, Long.MAX_VALUE);

    private boolean isBefore(long otherZxid, long otherMs) {
      return otherZxid > zxid || otherMs > timeMs;
    }
  }

  /**
   * A recovered state.
   *
   * @param source the member archive that it was recovered from
   * @param isTruncated whether later changes are missing or corrupt in that archive
   */
  public record RecoveredState(State state, String source, boolean isTruncated) {}

  /**
   * A base backup from which recovery can start, and how far its changes reach.
   *
   * @param reachesTarget whether the changes reach the recovery target
   * @param reachedIndex the log index that the changes reach
   * @param reachedMs the log time that the changes reach
   */
  private record Candidate(
      ArchiveStore source,
      ArchiveFileName backup,
      boolean reachesTarget,
      long reachedIndex,
      long reachedMs) {
    static final Comparator<Candidate> BEST_FIRST =
        Comparator.comparing(Candidate::reachesTarget)
            .thenComparingLong(Candidate::reachedIndex)
            .thenComparingLong(candidate -> candidate.backup.index())
            .reversed();
  }

  /**
   * Recovers the state at {@code target}.
   *
   * @param archive the value of {@code quorate.archive.directory}, or a directory below it
   * @param warnings receives a message for each corrupt file that is encountered
   * @throws IOException with a message for the operator, if no archive there covers the target
   */
  public static RecoveredState recover(
      String archive, RecoveryTarget target, Consumer<String> warnings) throws IOException {
    return recover(archive, target, Encryption.NONE, warnings);
  }

  /**
   * Recovers from an archive that may be encrypted. A missing key is an error, not a reason to fall
   * back to an older state.
   */
  public static RecoveredState recover(
      String archive, RecoveryTarget target, Encryption encryption, Consumer<String> warnings)
      throws IOException {
    try (ArchiveLocation location = parseLocation(archive)) {
      List<ArchiveStore> stores = storesOfSingleCluster(location, encryption, warnings);
      var reader = new ArchiveReader(target, warnings);
      for (ArchiveStore store : stores) {
        reader.addCandidate(store, null);
      }
      if (reader.candidates.isEmpty()) {
        throw new IOException(
            target.equals(RecoveryTarget.NEWEST)
                ? location + " has no intact backup; nothing was written"
                : location
                    + " has no intact backup at or before the recovery target; oldest backup: "
                    + oldestBackupTime(stores));
      }
      return reader.recoverFromBestCandidate();
    }
  }

  private static ArchiveLocation parseLocation(String archive) throws IOException {
    try {
      return ArchiveLocation.of(archive);
    } catch (IllegalArgumentException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  private static String oldestBackupTime(List<ArchiveStore> stores) throws IOException {
    var times = new ArrayList<Instant>();
    for (ArchiveStore store : stores) {
      store.list().keySet().stream()
          .filter(ArchiveFileName::isBackup)
          .findFirst()
          .ifPresent(file -> times.add(file.time()));
    }
    return times.stream().sorted().findFirst().map(time -> time.toString()).orElse("none");
  }

  private static List<ArchiveStore> storesOfSingleCluster(
      ArchiveLocation location, Encryption encryption, Consumer<String> warnings)
      throws IOException {
    List<MemberSource> sources = location.sources();
    if (sources.isEmpty()) {
      throw new IOException(location + " contains no archive");
    }
    var clusters = new TreeMap<String, List<ArchiveStore>>();
    for (MemberSource source : sources) {
      clusters
          .computeIfAbsent(source.cluster(), cluster -> new ArrayList<>())
          .add(new EncryptedArchiveStore(source.store(), encryption));
    }
    if (clusters.size() > 1) {
      String newestFirst =
          clusters.entrySet().stream()
              .map(
                  cluster ->
                      Map.entry(cluster.getKey(), lastChangeMs(cluster.getValue(), warnings)))
              .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
              .map(
                  cluster ->
                      cluster.getKey()
                          + ", up to "
                          + (cluster.getValue() < 0
                              ? "an unknown time"
                              : Instant.ofEpochMilli(cluster.getValue())))
              .collect(Collectors.joining("\n  "));
      throw new IOException(
          location
              + " contains the archives of several clusters (a restored cluster starts a new"
              + " archive). Specify one of these:\n"
              + "  "
              + newestFirst);
    }
    return clusters.firstEntry().getValue();
  }

  /** Returns the log time that a cluster's archives reach, or -1 if none of them is readable. */
  private static long lastChangeMs(List<ArchiveStore> stores, Consumer<String> warnings) {
    var reader = new ArchiveReader(RecoveryTarget.NEWEST, warnings);
    for (ArchiveStore store : stores) {
      try {
        reader.addCandidate(store, null);
      } catch (IOException e) {
        // The key of an earlier cluster may have been retired.
        warnings.accept(store + " cannot be read: " + e.getMessage());
      }
    }
    return reader.candidates.stream().mapToLong(Candidate::reachedMs).max().orElse(-1);
  }

  /** Adds the newest backup in {@code source} that is at or before the target as a candidate. */
  private void addCandidate(ArchiveStore source, @Nullable ArchiveFileName olderThan)
      throws IOException {
    List<ArchiveFileName> backups =
        source.list().keySet().stream()
            .filter(ArchiveFileName::isBackup)
            .filter(file -> olderThan == null || file.compareTo(olderThan) < 0)
            .toList();
    for (ArchiveFileName backup : backups.reversed()) {
      try (InputStream in = source.read(backup)) {
        BackupFile.Origin origin = BackupFile.readOrigin(in);
        if (!target.isBefore(origin.zxid(), origin.timeMs())) {
          candidates.add(evaluate(source, backup, origin.timeMs()));
          return;
        }
      } catch (CorruptSnapshotException e) {
        warnings.accept(nameOf(source, backup) + " is corrupt: " + e.getMessage());
      }
    }
  }

  private static String nameOf(ArchiveStore source, ArchiveFileName file) {
    return source + "/" + file.name();
  }

  private Candidate evaluate(ArchiveStore source, ArchiveFileName backup, long backupMs)
      throws IOException {
    var scan =
        new Object() {
          long reached = backup.index();
          long reachedMs = backupMs;
          boolean reachesTarget;
        };
    scanChanges(
        source,
        backup,
        item -> {
          switch (item) {
            case ChangeRecord.Change change -> {
              scan.reachesTarget = change.entry().timestampMs() > target.timeMs;
              if (!scan.reachesTarget) {
                scan.reached = change.entry().index();
                scan.reachedMs = Math.max(scan.reachedMs, change.entry().timestampMs());
              }
            }
            case ChangeRecord.SyncPoint reached ->
                scan.reachesTarget = reached.point().zxid() >= target.zxid;
          }
          return !scan.reachesTarget;
        });
    return new Candidate(
        source,
        backup,
        scan.reachesTarget,
        scan.reachesTarget ? Long.MAX_VALUE : scan.reached,
        scan.reachedMs);
  }

  private RecoveredState recoverFromBestCandidate() throws IOException {
    while (true) {
      Candidate best = candidates.poll();
      if (best == null) {
        throw new IOException(
            "no intact backup exists at or before the recovery target; nothing was written");
      }
      try {
        return recoverFrom(best);
      } catch (CorruptSnapshotException e) {
        warnings.accept(
            "%s cannot be used: %s. Trying an older backup or another member's archive"
                .formatted(nameOf(best.source, best.backup), e.getMessage()));
        addCandidate(best.source, best.backup);
      }
    }
  }

  private RecoveredState recoverFrom(Candidate candidate) throws IOException {
    State baseState;
    try (InputStream in = candidate.source.read(candidate.backup)) {
      baseState = BackupFile.read(in).state();
    }
    var replay = new LogReplay(baseState);
    boolean isTruncated =
        scanChanges(candidate.source, candidate.backup, item -> apply(item, replay));
    return new RecoveredState(replay.state(), candidate.source.toString(), isTruncated);
  }

  /** Replays one record. Returns false once the target has been reached. */
  private boolean apply(ChangeRecord item, LogReplay replay) throws CorruptSnapshotException {
    switch (item) {
      case ChangeRecord.Change change -> {
        if (change.entry().timestampMs() > target.timeMs || replay.state().zxid() >= target.zxid) {
          return false;
        }
        try {
          replay.apply(change.entry(), target.zxid);
        } catch (CorruptEntryException e) {
          throw new CorruptSnapshotException(String.valueOf(e.getMessage()));
        }
      }
      case ChangeRecord.SyncPoint reached -> {
        RecoveryPoint point = reached.point();
        if (point.zxid() <= target.zxid
            && !point.equals(RecoveryPoint.of(replay.state(), point.index()))) {
          throw new CorruptSnapshotException(
              "the replayed state at zxid 0x%x differs from the state that the member recorded"
                  .formatted(point.zxid()));
        }
      }
    }
    return true;
  }

  /** Receives the records that follow a backup, and returns whether to continue. */
  private interface Visitor {
    boolean visit(ChangeRecord item) throws IOException;
  }

  /**
   * Passes the records that follow {@code backup} to {@code visitor}, in log order.
   *
   * @return whether the scan stopped at a gap
   */
  private static boolean scanChanges(ArchiveStore store, ArchiveFileName backup, Visitor visitor)
      throws IOException {
    long index = backup.index();
    boolean isTruncated = false;
    for (ArchiveFileName file : changesAfter(backup, store)) {
      try (ChangesFile.Reader reader = tryOpen(store, file)) {
        isTruncated = reader == null;
        if (reader == null) {
          continue; // the next file's start index reveals whether changes were lost
        }
        if (reader.startPoint().index() > index) {
          return true;
        }
        for (ChangeRecord item = reader.next(); item != null; item = reader.next()) {
          long itemIndex =
              switch (item) {
                case ChangeRecord.Change change -> change.entry().index();
                case ChangeRecord.SyncPoint reached -> reached.point().index();
              };
          // After a failed write, the next file repeats the records not known to be durable.
          boolean isDuplicate =
              item instanceof ChangeRecord.Change ? itemIndex <= index : itemIndex < index;
          if (!isDuplicate) {
            if (!visitor.visit(item)) {
              return false;
            }
            index = itemIndex;
          }
        }
      }
    }
    return isTruncated;
  }

  /**
   * Returns null if the file's header is incomplete, as after a power failure or on a full disk.
   */
  private static ChangesFile.@Nullable Reader tryOpen(ArchiveStore store, ArchiveFileName file)
      throws IOException {
    try {
      return new ChangesFile.Reader(store.read(file));
    } catch (CorruptSnapshotException e) {
      return null;
    }
  }

  private static List<ArchiveFileName> changesAfter(ArchiveFileName backup, ArchiveStore store)
      throws IOException {
    List<ArchiveFileName> changesFiles =
        store.list().keySet().stream()
            .filter(file -> !file.isBackup() && file.span() == backup.span())
            .toList();
    int first = 0;
    while (first + 1 < changesFiles.size()
        && changesFiles.get(first + 1).index() <= backup.index()) {
      first++;
    }
    return changesFiles.subList(Math.min(first, changesFiles.size()), changesFiles.size());
  }
}
