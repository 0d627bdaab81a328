package io.quorate.migration.etcd.snapshot;

import static io.quorate.migration.etcd.snapshot.InvalidSnapshotException.corrupt;

import io.quorate.state.bytes.MalformedException;
import io.quorate.state.bytes.ProtobufMessage;
import io.quorate.state.mvcc.ApplyContext;
import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.mvcc.KeySpace;
import io.quorate.state.mvcc.KeyStep;
import io.quorate.state.mvcc.KeyStepApplier;
import io.quorate.state.mvcc.Lease;
import io.quorate.state.mvcc.RevisionRetention;
import io.quorate.state.mvcc.auth.Accounts;
import io.quorate.state.mvcc.rows.Row;
import io.quorate.state.mvcc.rows.RowLayout;
import io.quorate.state.tree.Bytes;
import io.quorate.storage.encryption.DecryptingChannel;
import io.quorate.storage.encryption.Encryption;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * An open, validated snapshot of etcd 3.4 to 3.7: the output of {@code etcdctl snapshot save}, or a
 * member's {@code member/snap/db}. Values stay in the file until {@link #forEachStep} or {@link
 * #load} reads them, so the file must not change while it is open. Not thread-safe.
 */
public final class EtcdSnapshot implements Closeable {
  private static final int LOAD_CHUNK_BYTES = 1 << 20;

  /** Leaves the revision counter space to grow. */
  private static final long MAX_REVISION = Long.MAX_VALUE / 2;

  private static final RevisionRetention UNLIMITED =
      new RevisionRetention(Long.MAX_VALUE, Long.MAX_VALUE);

  private final SeekableByteChannel file;
  private final BoltReader database;
  private final List<String> warnings = new ArrayList<>();
  private final List<String> alarms = new ArrayList<>();
  private final List<Lease> leases = new ArrayList<>();
  private final AccountsReader accounts;
  private final RowLayout rowLayout;
  private final long revision;
  private final long firstRevision;
  private final long keyCount;
  private final long currentBytes;
  private final long dataBytes;
  private final long maxRevisionBytes;
  private long compactRevision;

  /** Receives the steps that rebuild a snapshot's key space. */
  @FunctionalInterface
  public interface StepConsumer {
    void accept(KeyStep step) throws IOException;
  }

  private EtcdSnapshot(SeekableByteChannel file) throws IOException {
    this.file = file;
    database = new BoltReader(file);
    if (!database.hasBucket(Buckets.KEY) || !database.hasBucket(Buckets.META)) {
      throw new InvalidSnapshotException(
          "the file is a bbolt database without etcd's buckets \"key\" and \"meta\"; take a"
              + " snapshot with etcdctl snapshot save");
    }
    database.forEach(Buckets.META, this::readCompactionMark);
    database.forEach(Buckets.ALARM, this::readAlarm);
    database.forEach(Buckets.LEASE, this::readLease);
    accounts = new AccountsReader(database, warnings::add);
    var rows = new RowValidator(compactRevision);
    database.forEach(Buckets.KEY, entry -> rows.accept(decodeRow(entry.key(), entry.value())));
    revision = rows.revision();
    if (revision > MAX_REVISION) {
      throw corrupt("revision " + revision + " is out of range");
    }
    rowLayout = rows.layout();
    keyCount = rows.keyCount();
    currentBytes = rows.currentBytes();
    dataBytes = rows.dataBytes();
    maxRevisionBytes = rows.maxRevisionBytes();
    firstRevision = Math.max(compactRevision, rows.lastRepeatedKeyRevision() + 1);
    if (rows.lastRepeatedKeyRevision() != 0) {
      warnings.add(
          "Revision %d changes one key twice, so the history up to it is treated as compacted"
              .formatted(rows.lastRepeatedKeyRevision()));
    }
  }

  /**
   * Opens a snapshot, and validates its checksum and all of its data.
   *
   * @throws InvalidSnapshotException if the file is corrupt or exceeds a limit
   */
  public static EtcdSnapshot open(Path path) throws IOException {
    return open(path, Encryption.NONE);
  }

  /** Like {@link #open(Path)}, for a file that this member may have encrypted. */
  public static EtcdSnapshot open(Path path, Encryption encryption) throws IOException {
    SeekableByteChannel file = DecryptingChannel.open(path, encryption);
    try {
      return new EtcdSnapshot(file);
    } catch (IOException | RuntimeException e) {
      file.close();
      throw e;
    }
  }

  /** Returns whether {@code path} is a readable, regular file in etcd's format, sound or not. */
  public static boolean isEtcdFormat(Path path) {
    if (!Files.isRegularFile(path)) {
      return false;
    }
    try (FileChannel file = FileChannel.open(path)) {
      return BoltReader.hasMagic(file);
    } catch (IOException e) {
      return false; // the caller reports the error when it reads the file in its own format
    }
  }

  /**
   * Verifies the checksum of a file that {@link EtcdSnapshotWriter} wrote, without reading its
   * keys.
   *
   * @return the users whose passwords could not be exported
   */
  public static List<String> verifyExport(Path path) throws IOException {
    try (FileChannel file = FileChannel.open(path)) {
      var database = new BoltReader(file);
      if (!database.hasTrailer()) {
        throw corrupt("its SHA-256 is missing");
      }
      return AccountsReader.usersWithUnmatchablePassword(database);
    }
  }

  static Row decodeRow(Bytes position, Bytes value) throws InvalidSnapshotException {
    try {
      return Row.decode(position, value);
    } catch (MalformedException e) {
      throw corrupt("a row of bucket key is invalid (" + e.getMessage() + ")");
    }
  }

  /** A scheduled compaction counts: etcd has acknowledged it, and may have removed rows. */
  private void readCompactionMark(BoltReader.Entry entry) throws IOException {
    if (entry.key().equals(Buckets.SCHEDULED_COMPACTION)
        || entry.key().equals(Buckets.FINISHED_COMPACTION)) {
      try {
        compactRevision = Math.max(compactRevision, Row.decodeRevision(entry.value().buffer()));
      } catch (MalformedException e) {
        throw corrupt("the compact revision is invalid");
      }
    }
  }

  private void readAlarm(BoltReader.Entry entry) throws IOException {
    long type = parse(entry.key(), "alarm").number(2);
    String name = type == 1 ? "NOSPACE" : type == 2 ? "CORRUPT" : "type " + type;
    if (!alarms.contains(name)) {
      alarms.add(name);
    }
  }

  private void readLease(BoltReader.Entry entry) throws IOException {
    ProtobufMessage fields = parse(entry.value(), "lease");
    long id = fields.number(1);
    long ttl = Math.max(Lease.MIN_TTL_SECONDS, fields.number(2));
    long remaining = fields.number(3);
    if (id == 0 || !entry.key().equals(Buckets.encode(id)) || ttl > Lease.MAX_TTL_SECONDS) {
      throw corrupt("lease %x is invalid".formatted(id));
    }
    leases.add(new Lease(id, ttl, remaining > 0 ? Math.min(remaining, ttl) : ttl));
  }

  static ProtobufMessage parse(Bytes message, String bucket) throws IOException {
    try {
      return ProtobufMessage.parse(message, bucket);
    } catch (MalformedException e) {
      throw corrupt("an entry of bucket " + bucket + " is invalid (" + e.getMessage() + ")");
    }
  }

  public long revision() {
    return revision;
  }

  /** Returns etcd's compact revision; 0 if it has never compacted. */
  public long compactRevision() {
    return compactRevision;
  }

  /** Returns whether the file ends with a SHA-256, which {@link #open} has verified. */
  public boolean hasChecksum() {
    return database.hasTrailer();
  }

  /** Returns what cannot be imported exactly, as sentences for the operator. */
  public List<String> warnings() {
    return List.copyOf(warnings);
  }

  /** Returns the names of the active alarms, such as {@code NOSPACE}. They are not imported. */
  public List<String> alarms() {
    return List.copyOf(alarms);
  }

  public List<Lease> leases() {
    return List.copyOf(leases);
  }

  /** Returns the users and roles, with a new token secret. */
  public Accounts accounts() {
    return accounts.accounts();
  }

  /** Returns the auth revision in etcd's numbering. */
  public long authRevision() {
    return accounts.authRevision();
  }

  public RowLayout rowLayout() {
    return rowLayout;
  }

  /** Returns the oldest revision whose events are imported. */
  long firstRevision() {
    return firstRevision;
  }

  long keyCount() {
    return keyCount;
  }

  /** Returns the size of the keys and values at the newest revision. */
  long currentBytes() {
    return currentBytes;
  }

  /** Returns the size of all keys and values, including old versions. */
  public long dataBytes() {
    return dataBytes;
  }

  /** Returns the size of the keys and values of the largest {@link KeyStep.Revision}. */
  public long maxRevisionBytes() {
    return maxRevisionBytes;
  }

  /**
   * Produces the steps that replace the keys and accounts of a key space with those of the
   * snapshot, add its leases, and replay its history.
   *
   * @param chunkBytes the target size of a step; a key, a revision or the accounts may exceed it
   */
  public void forEachStep(int chunkBytes, StepConsumer consumer) throws IOException {
    new StepProducer(database, firstRevision, chunkBytes, consumer).produce(leases, revision);
    consumer.accept(
        new KeyStep.SetAccounts(accounts().isUnused() ? Bytes.EMPTY : accounts().encoded()));
  }

  /** Loads the key space with all of its history. Its retention is unlimited. */
  public KeySpace load() throws IOException {
    return load(UNLIMITED);
  }

  /** Loads the key space, and never holds more history than {@code retention} allows. */
  KeySpace load(RevisionRetention retention) throws IOException {
    KeySpace empty = KeySpace.EMPTY.apply(new KeyCommand.SetRetention(retention)).after();
    var applier = new KeyStepApplier(empty, ApplyContext.WITHOUT_ZXID);
    boolean isUncompacted = compactRevision == 0 && firstRevision == 1;
    forEachStep(
        LOAD_CHUNK_BYTES,
        step -> {
          // An empty key space has revision 1 already; loading it would count as a compaction.
          boolean createsFirstRevision =
              step instanceof KeyStep.Loaded
                  || step instanceof KeyStep.Revision first && first.revision() == 1;
          try {
            if (!(isUncompacted && createsFirstRevision)) {
              applier.apply(step);
            }
          } catch (KeyStepApplier.MismatchException e) {
            throw corrupt(String.valueOf(e.getMessage()));
          }
        });
    return applier.keys();
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
