package io.quorate.member;

import io.quorate.config.ClusterConfiguration.Finalization;
import io.quorate.consensus.Replicator;
import io.quorate.consensus.microraft.MicroRaftReplicator;
import io.quorate.consensus.microraft.QuorumLossReplicator;
import io.quorate.consensus.microraft.node.ConsensusConfig;
import io.quorate.server.Clock;
import io.quorate.server.Consistency;
import io.quorate.server.QuorateServer;
import io.quorate.server.RestoredState;
import io.quorate.server.cluster.ClusterUpgrade.Build;
import io.quorate.server.monitoring.ServerMetrics;
import io.quorate.state.ClusterSettings;
import io.quorate.state.State;
import io.quorate.state.StateBuilder;
import io.quorate.state.history.History;
import io.quorate.state.tree.ZooVector;
import io.quorate.storage.checkpoint.CheckpointFailedException;
import io.quorate.storage.checkpoint.CheckpointStore;
import io.quorate.storage.encryption.Encryption;
import io.quorate.storage.files.AtomicFiles;
import io.quorate.storage.files.DirectorySync;
import io.quorate.storage.files.OwnerOnlyFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;

/**
 * Creates the data directory of a new single-member cluster from the state of another cluster.
 *
 * <p>The new cluster has its own cluster ID, so members of the old one cannot join it by mistake.
 * Its zxids and revisions start far above those of the old cluster. A client that has seen later
 * writes than the restored state is therefore not rejected as being ahead of the server, and a
 * watch that would miss events is told to resynchronize.
 *
 * <p>The revision counts 100 per millisecond since 2025. At that rate 14 digits last until 2053;
 * the count then slows to 1 per millisecond.
 */
public final class NewClusterDirectory {
  /** Marker file that exists during creation. It contains the remedy for an interrupted run. */
  static final String UNFINISHED = "unfinished";

  private static final long STARTUP_TIMEOUT_SECONDS = 60;

  /** Width of the zxid's counter, the bits below the epoch (ZooKeeper's name for a term). */
  private static final int ZXID_COUNTER_BITS = 32;

  /** Bits per second of a clock-derived zxid. No cluster reaches 2^20 writes per second. */
  private static final int BITS_PER_SECOND = 20;

  /** Exceeds the number of revisions that a cluster can create within the age of a backup. */
  private static final long REVISION_GAP = 1_000_000_000;

  /** Lua's cjson, and so APISIX, rounds a number to 14 digits. */
  private static final long MAX_REVISION = 100_000_000_000_000L - 1;

  /** The time from which a clock-derived revision counts: 2025-01-01T00:00:00Z. */
  private static final long REVISION_EPOCH_MS = 1_735_689_600_000L;

  /** No cluster sustains 100,000 revisions per second from one restore to the next. */
  private static final long REVISIONS_PER_MS = 100;

  /** Reached in 2053. A clock-derived revision then grows by 1 per ms, for 300 more years. */
  private static final long SLOW_REVISIONS_FROM = 90_000_000_000_000L;

  private enum Origin {
    BACKUP,
    SURVIVOR
  }

  private NewClusterDirectory() {}

  /**
   * Creates a data directory for member {@code id} that starts from the state {@code source}.
   *
   * @throws IOException with a user-facing message, if the directory holds data or is not writable
   */
  public static void create(Path dataDir, int id, State source) throws IOException {
    create(dataDir, id, source, Encryption.NONE, OptionalLong.empty());
  }

  /**
   * Like {@link #create(Path, int, State)}, and encrypts the new files.
   *
   * @param revisionBump the number to add to the revision; if empty, it is derived from the clock
   */
  public static void create(
      Path dataDir, int id, State source, Encryption encryption, OptionalLong revisionBump)
      throws IOException {
    initialize(dataDir, id, initialState(source, revisionBump), encryption, Origin.BACKUP);
  }

  /** Like {@link #create}, for a member whose peers the operator has confirmed to be lost. */
  static void createForSurvivor(
      Path dataDir, int id, State source, Encryption encryption, OptionalLong revisionBump)
      throws IOException {
    initialize(dataDir, id, initialState(source, revisionBump), encryption, Origin.SURVIVOR);
  }

  /**
   * Like {@link #create}, but keeps the revisions and the history of the keys, so that the clients
   * of a stopped etcd cluster can resume their watches.
   */
  public static void createKeepingRevisions(
      Path dataDir, int id, State source, Encryption encryption) throws IOException {
    initialize(
        dataDir,
        id,
        initialState(source, Clock.SYSTEM.wallMs()).withKeys(source.keys()),
        encryption,
        Origin.BACKUP);
  }

  private static void initialize(
      Path dataDir, int id, State initial, Encryption encryption, Origin origin)
      throws IOException {
    requireNoData(dataDir);
    if (isOfUnjoinedMember(dataDir)) {
      StandaloneDirectory.setAside(dataDir); // fails while that member runs
    }
    Files.createDirectories(dataDir);
    try {
      markUnfinished(dataDir, "Delete " + dataDir + " and restore the backup again.");
      bootstrap(dataDir, id, initial, encryption);
      if (origin == Origin.BACKUP) {
        MicroRaftReplicator.markRestored(dataDir, id);
      }
    } catch (FileSystemException e) {
      throw e;
    } catch (IOException | CheckpointFailedException e) {
      throw new IOException(
          "%s is incomplete; delete it before you try again: %s".formatted(dataDir, e.getMessage()),
          e);
    }
    Files.delete(dataDir.resolve(UNFINISHED));
    DirectorySync.force(dataDir);
  }

  /** Durably writes the {@link #UNFINISHED} marker, with the remedy for an interrupted run. */
  static void markUnfinished(Path dataDir, String remedy) throws IOException {
    Path tempFile = dataDir.resolve(UNFINISHED + ".new"); // never an empty marker on a full disk
    AtomicFiles.replace(
        dataDir.resolve(UNFINISHED), tempFile, remedy.getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Throws, with a user-facing message, unless the directory is missing, is empty or belongs to a
   * member that has never joined a cluster.
   */
  public static void requireNoData(Path dataDir) throws IOException {
    if (Files.exists(dataDir) && !isOfUnjoinedMember(dataDir)) {
      try (Stream<Path> entries = Files.list(dataDir)) {
        Optional<Path> existing =
            entries.filter(entry -> !entry.endsWith(OwnerOnlyFiles.LOST_AND_FOUND)).findAny();
        if (existing.isPresent()) {
          throw new IOException(
              dataDir
                  + " holds data already ("
                  + existing.get().getFileName()
                  + "); nothing was written. Specify an empty directory");
        }
      }
    }
  }

  /**
   * A member that starts without data writes its identity while it waits for a cluster. The
   * identity alone proves nothing, because it may replace a lost one next to real data.
   */
  private static boolean isOfUnjoinedMember(Path dataDir) throws IOException {
    return QuorumLossReplicator.hasUnjoinedIdentity(dataDir)
        && !MicroRaftReplicator.hasTerm(dataDir)
        && !DataDirectoryKeys.hasCheckpoint(dataDir)
        && remedy(dataDir).isEmpty();
  }

  /** Returns the remedy if the directory has an {@link #UNFINISHED} marker, otherwise empty. */
  public static Optional<String> remedy(Path dataDir) {
    Path marker = dataDir.resolve(UNFINISHED);
    if (!Files.exists(marker)) {
      return Optional.empty();
    }
    try {
      return Optional.of(Files.readString(marker));
    } catch (IOException e) {
      return Optional.of("See " + marker);
    }
  }

  /**
   * Returns {@code source} without the parts that belong to the old cluster's log. Sessions are
   * kept.
   *
   * <p>The first zxid and revision are derived from the wall clock, which no cluster's counters can
   * overtake. They therefore also exceed those of every earlier restore of the same backup. A fixed
   * gap is only the fallback for a clock that is behind the backup.
   */
  static State initialState(State source, long wallMs) {
    return initialState(source, wallMs, revisionAfterLoss(source.keys().revision(), wallMs));
  }

  private static State initialState(State source, OptionalLong revisionBump) throws IOException {
    if (revisionBump.isEmpty()) {
      return initialState(source, Clock.SYSTEM.wallMs());
    }
    if (!source.hasKeySpace()) {
      throw new IOException(
          "this data is from before etcd keys were supported and has no revision; omit --bump-revision");
    }
    return initialState(
        source, Clock.SYSTEM.wallMs(), source.keys().revision() + revisionBump.getAsLong());
  }

  private static State initialState(State source, long wallMs, long revision) {
    long zxid = zxidAfterLoss(source.zxid(), wallMs);
    var parts = new StateBuilder(source);
    parts.zxid = zxid;
    parts.term = 0;
    if (!source.settings().isClosed()) { // leaves it to the new members' configuration
      parts.settings = source.settings().withAccess(ClusterSettings.Access.UNSET);
    }
    parts.nextBatches = ZooVector.empty(Comparator.<Integer>naturalOrder());
    parts.history = History.startingAfter(zxid);
    parts.keys = source.keysForRestoredCluster(revision, zxid);
    parts.migration = source.migration().forRestoredCluster();
    return parts.assemble(source.tree());
  }

  /** Returns a zxid above any that a lost cluster may have assigned after {@code known}. */
  public static long zxidAfterLoss(long known, long wallMs) {
    long clockValue = counterFromClock(wallMs);
    return clockValue > known
        ? clockValue
        : ((known >>> ZXID_COUNTER_BITS) + 1) << ZXID_COUNTER_BITS;
  }

  /**
   * Returns a revision above any that a lost cluster may have assigned after {@code known}. A later
   * call returns a higher one. It has at most 14 digits, unless {@code known} is near that limit or
   * above it.
   */
  public static long revisionAfterLoss(long known, long wallMs) {
    long elapsedMs = Math.max(0, wallMs - REVISION_EPOCH_MS);
    long clockValue =
        known > MAX_REVISION
            ? counterFromClock(wallMs) // the scale on which earlier releases restored
            : Math.min(elapsedMs * REVISIONS_PER_MS, SLOW_REVISIONS_FROM + elapsedMs);
    return clockValue > known ? clockValue : known + REVISION_GAP + elapsedMs;
  }

  private static long counterFromClock(long wallMs) {
    return (wallMs << BITS_PER_SECOND) / 1000;
  }

  /** Runs a member until it serves a linearizable read, which initializes the directory. */
  private static void bootstrap(Path dataDir, int id, State initial, Encryption encryption)
      throws IOException {
    var failure = new AtomicReference<Throwable>();
    var clock = Clock.SYSTEM;
    Replicator replicator =
        MicroRaftReplicator.open(
            ConsensusConfig.builder(id, dataDir)
                .clockMs(clock::wallMs)
                .fatalHandler(failure::set)
                .build(),
            encryption);
    try (CheckpointStore store = Member.openStore(dataDir, encryption)) {
      store.disableThrottling();
      RestoredState restored = RestoredState.bootstrap(store, initial);
      try (var server =
          new QuorateServer(
              new QuorateServer.Options(
                  id,
                  BootCounter.next(dataDir, clock.wallMs()),
                  initial.settings(),
                  Duration.ofSeconds(STARTUP_TIMEOUT_SECONDS),
                  Duration.ofSeconds(STARTUP_TIMEOUT_SECONDS),
                  clock,
                  ServerMetrics.NONE,
                  Optional.empty(),
                  reason -> {},
                  failure::set),
              replicator,
              store,
              restored)) {
        server.setRevisionRetention(initial.keys().retention()); // the default could compact
        // Levels above the minimum are left to the configuration of the directory's member.
        server.cluster().upgrade().configure(Build.ofVersion(""), Finalization.MANUAL);
        if (initial.settings().equals(ClusterSettings.DEFAULT)) { // an import has no settings
          server.skipSettingsBootstrap();
        }
        server.start();
        server
            .coordinator()
            .read(Consistency.LINEARIZABLE)
            .get(STARTUP_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        awaitInitialCheckpoint(replicator, store);
      }
    } catch (ExecutionException | TimeoutException e) {
      throw new IOException("the new member did not respond: " + e.getMessage(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
    Throwable fatalError = failure.get();
    if (fatalError != null) {
      throw new IOException("the new member failed: " + fatalError.getMessage(), fatalError);
    }
  }

  /**
   * Waits for a checkpoint that covers the first log entries. Otherwise members that join later
   * would receive only those entries, without the restored state.
   */
  private static void awaitInitialCheckpoint(Replicator replicator, CheckpointStore store)
      throws InterruptedException, TimeoutException {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(STARTUP_TIMEOUT_SECONDS);
    replicator.requestCheckpoint();
    while (store.latest().filter(meta -> meta.index() > 0).isEmpty()) {
      if (System.nanoTime() > deadline) {
        throw new TimeoutException(
            "no checkpoint was written in " + STARTUP_TIMEOUT_SECONDS + " s");
      }
      TimeUnit.MILLISECONDS.sleep(20);
    }
  }
}
