package io.quorate.migration.etcd;

import io.quorate.migration.etcd.snapshot.EtcdSnapshot;
import io.quorate.protocol.etcd.client.EtcdEndpoint;
import io.quorate.protocol.etcd.client.EtcdEndpoint.CompactedException;
import io.quorate.protocol.etcd.client.EtcdEndpoint.Event;
import io.quorate.state.EtcdMigration;
import io.quorate.state.EtcdMigration.Change;
import io.quorate.state.Migration;
import io.quorate.state.Migration.DigestCheck;
import io.quorate.state.mvcc.KeySpace;
import io.quorate.state.mvcc.KeyStep;
import io.quorate.state.mvcc.Lease;
import io.quorate.state.mvcc.rows.EtcdHash;
import io.quorate.state.mvcc.rows.RowLayout;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZooVector;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replicates the keys, history, leases and accounts of etcd from one of its members, and compares
 * the result with that member's hash. Not thread-safe.
 */
final class KeyReplicator implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(KeyReplicator.class);
  private static final long POLL_MS = 100;

  /** A watch that delivers none of the revisions that etcd has for this long is replaced. */
  private static final int MAX_IDLE_POLLS = 100;

  private static final int MAX_REVISIONS_PER_POLL = 10_000;
  private static final int MAX_LEASES_PER_STEP = 10_000;

  private final MigrationLog log;
  private final EtcdEndpoint source;
  private final SnapshotDownloader downloader;
  private final StepBatcher batcher;
  private EtcdEndpoint.@Nullable Watch watch;

  /**
   * A guess until a snapshot is read; it is right unless a transaction has written several keys.
   */
  private RowLayout layout = RowLayout.NONE;

  private boolean isLayoutExact;

  /** A revision that etcd had before {@link #followAuthentication} last checked it. */
  private long authCheckedRevision;

  /** The watch does not deliver a revision that etcd has. */
  static final class WatchStalledException extends IOException {
    private static final long serialVersionUID = 1;

    final long revision;

    WatchStalledException(String url, long revision) {
      super(
          "the watch on %s has stalled at revision %d; if a retry stalls too, a new snapshot is loaded"
              .formatted(url, revision));
      this.revision = revision;
    }
  }

  KeyReplicator(MigrationLog log, EtcdEndpoint source, SnapshotDownloader downloader) {
    this.log = log;
    this.source = source;
    this.downloader = downloader;
    batcher = new StepBatcher(log);
  }

  /** Replaces the copy with a snapshot. */
  void copy() throws IOException {
    log.append(new Change.BeginCopy());
    long authVersion = authVersion();
    try (EtcdSnapshot snapshot = downloader.download(source, log)) {
      LOG.info(
          "Copying etcd's snapshot: url={}, revision={}, dataBytes={}",
          source.url(),
          snapshot.revision(),
          snapshot.dataBytes());
      snapshot.warnings().forEach(warning -> LOG.warn("Importing from etcd: {}", warning));
      setAccounts(snapshot, authVersion); // first, because they protect the keys
      snapshot.forEachStep(StepBatcher.BATCH_BYTES, batcher::add);
      batcher.flush();
      layout = snapshot.rowLayout();
      isLayoutExact = true;
    }
    log.append(new Change.EndCopy());
  }

  /**
   * Applies the revisions that have arrived, waiting briefly for the first.
   *
   * @return whether there were any
   * @throws CompactedException if only a new {@link #copy} can continue
   */
  boolean poll(long lastRevision) throws IOException {
    long first = log.keys().revision() + 1;
    if (watch == null) {
      watch = source.watch(first);
    }
    long next = first;
    while (next <= lastRevision && next - first < MAX_REVISIONS_PER_POLL) {
      List<Event> events = watch.nextRevision(next == first ? POLL_MS : 0);
      if (events.isEmpty()) {
        break;
      }
      if (events.getFirst().keyValue().modRevision() != next) {
        throw new CompactedException("etcd's watch did not deliver revision " + next);
      }
      if (next > authCheckedRevision) {
        followAuthentication();
      }
      if (events.size() > RevisionConverter.MAX_SINGLE_DELETES) {
        batcher.flush();
      }
      List<KeyStep> steps = RevisionConverter.convert(events, log.keys());
      isLayoutExact &= steps.size() == 1; // otherwise history is dropped
      batcher.addAll(steps);
      next++;
    }
    batcher.flush();
    return next > first;
  }

  /** Applies all revisions up to one that the source has, and no later ones. */
  void catchUpTo(long revision) throws IOException {
    int idlePolls = 0;
    while (log.keys().revision() < revision) {
      idlePolls = poll(revision) ? 0 : idlePolls + 1;
      if (idlePolls > MAX_IDLE_POLLS) {
        throw new WatchStalledException(source.url(), log.keys().revision() + 1);
      }
    }
  }

  /** Returns etcd's current revision. */
  long sourceRevision() throws IOException {
    long revision = source.revision();
    if (revision < log.keys().revision()) {
      throw new CompactedException(
          "etcd has gone back to revision " + revision + ", as after a restore");
    }
    return revision;
  }

  /**
   * Compacts the copy as far as etcd is compacted, which no event announces.
   *
   * @return whether the copy was compacted
   */
  boolean followCompaction() throws IOException {
    KeySpace keys = log.keys();
    long compacted = Math.max(1, keys.compactRevision());
    long readable = keys.revision();
    if (compacted >= readable || !source.isCompacted(compacted)) {
      return false;
    }
    while (readable - compacted > 1) {
      long middle = compacted + (readable - compacted) / 2;
      if (source.isCompacted(middle)) {
        compacted = middle;
      } else {
        readable = middle;
      }
    }
    compactTo(readable);
    return true;
  }

  private void compactTo(long revision) throws IOException {
    KeySpace keys = log.keys();
    if (revision > keys.compactRevision() && revision <= keys.revision()) {
      layout = layout.afterCompaction(keys, revision);
      batcher.add(new KeyStep.DropHistory(revision - 1));
      batcher.flush();
    }
  }

  /** Compares the hashes at etcd's latest revision, and records a definite result. */
  DigestCheck compare() throws IOException {
    DigestCheck result = compareOnce();
    if (result == DigestCheck.DIFFERENT && !isLayoutExact) {
      refreshFromSnapshot();
      result = compareOnce();
    }
    if (result != DigestCheck.UNKNOWN) {
      log.append(new Change.Compared(result == DigestCheck.EQUAL));
    }
    return result;
  }

  private DigestCheck compareOnce() throws IOException {
    sourceRevision(); // the member then has every revision of the copy
    EtcdEndpoint.Hash expected = source.hash();
    catchUpTo(expected.revision());
    compactTo(expected.compactRevision());
    KeySpace keys = log.keys();
    if (!EtcdHash.isComputable(keys, expected.revision(), expected.compactRevision())) {
      return DigestCheck.UNKNOWN;
    }
    int actual = EtcdHash.of(keys, expected.revision(), expected.compactRevision(), layout);
    return actual == expected.value() ? DigestCheck.EQUAL : DigestCheck.DIFFERENT;
  }

  /**
   * Notices that etcd has enabled authentication, which no event announces. Until the copy has it
   * too, every HTTP client can read its keys. Afterwards, only operators can before the takeover.
   */
  void followAuthentication() throws IOException {
    boolean isNeeded =
        log.stage() == Migration.Stage.FOLLOWING
            && !log.keys().accounts().enabled()
            && log.etcd().authVersion() != EtcdMigration.UNKNOWN_AUTH_VERSION;
    if (!isNeeded) {
      return;
    }
    long revision = source.revision();
    long authVersion = authVersion();
    if (authVersion != log.etcd().authVersion()) {
      try (EtcdSnapshot snapshot = downloader.download(source, log)) {
        setAccounts(snapshot, authVersion);
      }
    }
    authCheckedRevision = revision;
  }

  /** Imports the users and roles again if they may have changed. Only a snapshot has passwords. */
  void refreshAccounts() throws IOException {
    long version = authVersion();
    boolean mayDiffer =
        version == EtcdMigration.UNKNOWN_AUTH_VERSION
            ? source.hasAccounts() || !log.keys().accounts().isUnused()
            : version != log.etcd().authVersion();
    if (mayDiffer) {
      refreshFromSnapshot();
    }
  }

  private void refreshFromSnapshot() throws IOException {
    long authVersion = authVersion();
    try (EtcdSnapshot snapshot = downloader.download(source, log)) {
      setAccounts(snapshot, authVersion);
      catchUpTo(snapshot.revision());
      compactTo(snapshot.compactRevision());
      layout = snapshot.rowLayout();
      isLayoutExact = true;
    }
  }

  /** Read before a snapshot, so that a change during its download is noticed later. */
  long authVersion() throws IOException {
    return source.authVersion().orElse(EtcdMigration.UNKNOWN_AUTH_VERSION);
  }

  private void setAccounts(EtcdSnapshot snapshot, long authVersion) throws IOException {
    var accounts = snapshot.accounts();
    batcher.add(new KeyStep.SetAccounts(accounts.isUnused() ? Bytes.EMPTY : accounts.encoded()));
    batcher.flush();
    log.append(new Change.SetAuthVersion(authVersion));
  }

  /** Removes the leases that have ended, which no event announces. */
  void pruneLeases() throws IOException {
    sourceRevision();
    retainLeases(new HashSet<>(source.leaseIds()));
  }

  /**
   * Imports all leases with their TTLs. Until then, a lease that was granted after the snapshot is
   * only a placeholder.
   */
  void importLeases() throws IOException {
    sourceRevision();
    List<Lease> leases = source.leases(source.leaseIds());
    var ids = new HashSet<Long>();
    var changed = new ArrayList<Lease>();
    ZooVector<Long, Lease> present = log.keys().leases();
    for (Lease lease : leases) {
      ids.add(lease.id());
      if (!lease.equals(present.get(lease.id()))) {
        changed.add(lease);
      }
    }
    for (List<Lease> chunk : chunks(changed)) {
      batcher.add(new KeyStep.PutLeases(chunk));
    }
    retainLeases(ids);
  }

  private void retainLeases(Set<Long> ids) throws IOException {
    var ended = new ArrayList<Long>();
    ZooVector.Cursor<Long, Lease> cursor = log.keys().leases().cursor();
    while (cursor.next()) {
      if (!ids.contains(cursor.key())) {
        ended.add(cursor.key());
      }
    }
    for (List<Long> chunk : chunks(ended)) {
      batcher.add(new KeyStep.RemoveLeases(chunk));
    }
    batcher.flush();
  }

  private static <T> List<List<T>> chunks(List<T> all) {
    var chunks = new ArrayList<List<T>>();
    for (int from = 0; from < all.size(); from += MAX_LEASES_PER_STEP) {
      chunks.add(all.subList(from, Math.min(all.size(), from + MAX_LEASES_PER_STEP)));
    }
    return chunks;
  }

  /** Explains a result of {@link #compare} other than {@link DigestCheck#EQUAL}. */
  String describe(DigestCheck result) throws IOException {
    return result == DigestCheck.DIFFERENT
        ? "the keys here differ from those of "
            + source.url()
            + "; check etcd with etcdctl endpoint hashkv --cluster, then abandon the migration and"
            + " start again"
        : "cannot compare the hashes, because etcd has history that this cluster lacks; run etcdctl"
            + " compaction "
            + log.keys().compactRevision()
            + " once etcd has reached that revision";
  }

  @Override
  public void close() {
    if (watch != null) {
      watch.close();
    }
  }
}
