package io.quorate.member;

import io.quorate.consensus.microraft.QuorumLossReplicator;
import io.quorate.server.Clock;
import io.quorate.server.QuorateServer;
import io.quorate.server.RestoredState;
import io.quorate.server.monitoring.ServerMetrics;
import io.quorate.state.ClusterSettings;
import io.quorate.state.State;
import io.quorate.state.codec.CorruptCheckpointException;
import io.quorate.storage.checkpoint.CheckpointStore;
import io.quorate.storage.encryption.Encryption;
import io.quorate.storage.files.DirectorySync;
import io.quorate.storage.files.OwnerOnlyFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Recovers from the permanent loss of a majority by turning one surviving member's data into a new
 * single-member cluster, in the same data directory. The old files are kept in a subdirectory.
 */
public final class QuorumLossRecovery {
  private static final String RECOVERED_DIR = "recovered";
  static final String BACKUP_DIR = "before-recovery";
  private static final Duration REPLAY_TIMEOUT = Duration.ofHours(1);

  private final Path dataDir;
  private final Encryption encryption;
  private final OptionalLong revisionBump;

  public QuorumLossRecovery(Path dataDir) {
    this(dataDir, Encryption.NONE, OptionalLong.empty());
  }

  /**
   * @param encryption reads the old files and encrypts the new ones
   * @param revisionBump the number to add to the revision; if empty, it is derived from the clock
   */
  public QuorumLossRecovery(Path dataDir, Encryption encryption, OptionalLong revisionBump) {
    this.revisionBump = revisionBump;
    this.encryption = encryption;
    this.dataDir = dataDir;
  }

  /**
   * Runs the recovery.
   *
   * @param confirm receives a description of the data in the directory and decides whether to
   *     proceed
   * @return a user-facing summary of the result
   * @throws IOException with a user-facing message, if the directory cannot be used or {@code
   *     confirm} declines
   */
  public String run(Predicate<String> confirm) throws IOException {
    for (String name : List.of(RECOVERED_DIR, BACKUP_DIR)) {
      if (Files.exists(dataDir.resolve(name))) {
        throw new IOException(
            dataDir.resolve(name) + " remains from an earlier recovery; move it elsewhere first");
      }
    }
    DataDirectoryKeys.requireKeys(dataDir, encryption);
    QuorumLossReplicator survivor = QuorumLossReplicator.open(dataDir, encryption);
    int id = survivor.id();
    State state = replayLog(survivor);
    String summary =
        "Member %d holds %d znodes, with all writes up to zxid 0x%x at %s."
            .formatted(id, state.tree().size(), state.zxid(), Instant.ofEpochMilli(state.timeMs()));
    if (!confirm.test(
        summary
            + " Writes that were acknowledged later without this member are lost. If a majority of"
            + " the old members can still be started, start them instead. Confirm on one"
            + " member only, the one with the highest zxid, and never start the others with their"
            + " old data: otherwise 2 clusters may accept writes.")) {
      throw new IOException("nothing was changed");
    }
    NewClusterDirectory.createForSurvivor(
        dataDir.resolve(RECOVERED_DIR), id, state, encryption, revisionBump);
    swapDirectories();
    return summary
        + " It is now a new single-member cluster: start it, then start the other members with"
        + " empty data directories. The old files are in "
        + dataDir.resolve(BACKUP_DIR);
  }

  /** Replays the surviving member's entire log on top of its checkpoint. */
  private State replayLog(QuorumLossReplicator survivor) throws IOException {
    var failure = new AtomicReference<Throwable>();
    try (CheckpointStore store = Member.openStore(dataDir, encryption);
        var server =
            new QuorateServer(
                new QuorateServer.Options(
                    survivor.id(),
                    Clock.SYSTEM.wallMs(),
                    ClusterSettings.DEFAULT,
                    REPLAY_TIMEOUT,
                    REPLAY_TIMEOUT,
                    Clock.SYSTEM,
                    ServerMetrics.NONE,
                    Optional.empty(),
                    reason -> {},
                    failure::set),
                survivor,
                store,
                RestoredState.load(store))) {
      server.skipConsistencyChecks(); // the operator chose this member's state
      server.start();
      return server.whenReplayed().get(REPLAY_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    } catch (CorruptCheckpointException | ExecutionException | TimeoutException e) {
      Throwable cause = failure.get() == null ? e : failure.get();
      throw new IOException("cannot replay the log: " + cause.getMessage(), cause);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }

  /** Moves all files of the old cluster aside before moving in any file of the new one. */
  private void swapDirectories() throws IOException {
    Path backupDir = dataDir.resolve(BACKUP_DIR);
    Path recoveredDir = dataDir.resolve(RECOVERED_DIR);
    NewClusterDirectory.markUnfinished(
        dataDir,
        "Move everything from %s back to %s, delete %s and this file, and recover again."
            .formatted(backupDir, dataDir, recoveredDir));
    Files.createDirectory(backupDir);
    move(
        dataDir,
        backupDir,
        List.of(
            BACKUP_DIR,
            RECOVERED_DIR,
            NewClusterDirectory.UNFINISHED,
            OwnerOnlyFiles.LOST_AND_FOUND));
    move(recoveredDir, dataDir, List.of());
    Files.delete(recoveredDir);
    DirectorySync.force(dataDir);
    Files.delete(dataDir.resolve(NewClusterDirectory.UNFINISHED));
    DirectorySync.force(dataDir);
  }

  private static void move(Path from, Path to, List<String> excluded) throws IOException {
    List<Path> files;
    try (Stream<Path> entries = Files.list(from)) {
      files = entries.filter(file -> !excluded.contains(file.getFileName().toString())).toList();
    }
    for (Path file : files) {
      Files.move(file, to.resolve(file.getFileName()));
    }
  }
}
