package io.quorate.migration.zookeeper;

import io.quorate.protocol.zookeeper.jute.JuteReader;
import io.quorate.protocol.zookeeper.jute.JuteWriter;
import io.quorate.state.Migration;
import io.quorate.state.Migration.DigestCheck;
import io.quorate.state.Migration.Step;
import io.quorate.state.State;
import io.quorate.state.apply.OfflineMigration;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.Adler32;
import java.util.zip.CheckedInputStream;
import java.util.zip.GZIPInputStream;
import org.jspecify.annotations.Nullable;

/**
 * Imports the data directory of a stopped ZooKeeper server: a snapshot, plus the transaction logs
 * from the start of that snapshot onwards.
 *
 * <p>Source: ZooKeeper's {@code FileSnap} and {@code FileTxnLog}.
 */
public final class ZooKeeperDataDirectory {
  /** "ZKLG". */
  private static final int LOG_MAGIC = 0x5a4b4c47;

  private static final int BUFFER_BYTES = 1 << 20;
  private static final byte RECORD_END = 'B';
  private static final int EPOCH_BITS = 32;
  private static final String SNAPSHOT_PREFIX = "snapshot.";
  private static final String LOG_PREFIX = "log.";

  private static final String MISSING_LOG_HINT =
      ", and the newest writes would be missing without it: name the server's dataLogDir with"
          + " --log-dir, or repeat this directory if dataLogDir was not set";

  /** Offset of the zxid in a logged transaction, after the session ID and the cxid. */
  private static final int ZXID_OFFSET = Long.BYTES + Integer.BYTES;

  /** The state that the files are being applied to. */
  private State state;

  private final MigrationStepBuilder stepBuilder;

  private ZooKeeperDataDirectory() {
    state =
        OfflineMigration.apply(
            OfflineMigration.initialState(),
            new Step.Start(new Migration.Source("", "", false, "", "")));
    stepBuilder =
        new MigrationStepBuilder(
            state,
            (step, sizeBytes) -> {
              state = OfflineMigration.apply(state, step);
            });
  }

  /**
   * Reads a data directory and returns its tree and sessions as the state of a completed migration.
   *
   * @param dataDir the server's {@code dataDir}
   * @param logDir the server's {@code dataLogDir}; null if not specified
   * @throws IOException if files are missing or corrupt; the message is meant for the operator
   */
  public static State read(Path dataDir, @Nullable Path logDir) throws IOException {
    if (logDir == null) {
      List<ZxidFile> logsInDataDir = listFiles(dataDir, LOG_PREFIX);
      if (logsInDataDir.isEmpty()) {
        throw new IOException(
            "there is no ZooKeeper transaction log in " + dataDir + MISSING_LOG_HINT);
      }
      long snapshot =
          listFiles(dataDir, SNAPSHOT_PREFIX).stream().mapToLong(ZxidFile::zxid).max().orElse(0);
      // The first logged transaction of an epoch has counter 1.
      if ((int) snapshot != 0 && lastZxid(logsInDataDir) < snapshot) {
        throw new IOException(
            "the newest ZooKeeper transaction log in "
                + dataDir
                + " ends before the newest snapshot, so there must be a newer log elsewhere"
                + MISSING_LOG_HINT);
      }
      return read(dataDir, dataDir);
    }
    List<ZxidFile> logFiles = listFiles(logDir, LOG_PREFIX);
    String snapshotError = "";
    for (ZxidFile snapshot : listFiles(dataDir, SNAPSHOT_PREFIX).reversed()) {
      var importer = new ZooKeeperDataDirectory();
      try {
        importer.load(snapshot);
      } catch (IOException | IllegalArgumentException e) {
        // A killed server may leave a partial snapshot; the previous one is complete.
        snapshotError =
            snapshotError.isEmpty()
                ? snapshot.path + " is corrupt: " + e.getMessage()
                : snapshotError;
        continue;
      }
      return importer.replayAndFinish(snapshot.zxid, logFiles, snapshotError);
    }
    String missing =
        snapshotError.isEmpty() ? "there is no ZooKeeper snapshot in " + dataDir : snapshotError;
    if (logFiles.isEmpty() || (int) logFiles.getFirst().zxid != 1) {
      throw new IOException(missing + ", and no log begins with the first transaction");
    }
    var importer = new ZooKeeperDataDirectory();
    importer.loadEmptyTree();
    State state = importer.replayAndFinish(0, logFiles, missing);
    if (logFiles.getFirst().zxid >>> EPOCH_BITS > 1
        && state.migration().digestCheck() != DigestCheck.EQUAL) {
      throw new IOException(missing + ", and the logs cannot be verified to be complete");
    }
    return state;
  }

  /**
   * Replays the logs on top of the snapshot and completes the migration.
   *
   * @param snapshotError why a newer snapshot was skipped; empty if none was
   */
  private State replayAndFinish(long snapshotZxid, List<ZxidFile> logs, String snapshotError)
      throws IOException {
    int first = 0;
    while (first + 1 < logs.size() && logs.get(first + 1).zxid <= snapshotZxid + 1) {
      first++;
    }
    try {
      for (ZxidFile log : logs.subList(Math.min(first, logs.size()), logs.size())) {
        replay(log);
      }
      load(new EnsembleMessage(EnsembleMessage.Kind.UP_TO_DATE, stepBuilder.lastZxid()));
      state = OfflineMigration.apply(state, new Step.BeginCutover(true));
      return OfflineMigration.apply(
          state, new Step.Finish(state.zxid(), 0, Cutover.unannouncedSessions(state)));
    } catch (IOException | IllegalArgumentException e) {
      throw new IOException(
          snapshotError.isEmpty()
              ? e.getMessage()
              : snapshotError + "; without it, " + e.getMessage(),
          e);
    }
  }

  private record ZxidFile(Path path, long zxid) {}

  private static List<ZxidFile> listFiles(Path directory, String prefix) throws IOException {
    Path version = directory.resolve("version-2");
    var found = new ArrayList<ZxidFile>();
    try (Stream<Path> files = Files.list(Files.isDirectory(version) ? version : directory)) {
      for (Path file : files.toList()) {
        String name = file.getFileName().toString();
        if (name.startsWith(prefix)) {
          try {
            String zxid = name.substring(prefix.length()).replaceFirst("\\..*", "");
            found.add(new ZxidFile(file, Long.parseUnsignedLong(zxid, 16)));
          } catch (NumberFormatException e) {
            // Not a ZooKeeper file.
          }
        }
      }
    }
    found.sort(Comparator.comparingLong(ZxidFile::zxid));
    return found;
  }

  /** Loads the tree that a server has before its first transaction. */
  private void loadEmptyTree() throws IOException {
    load(new EnsembleMessage(EnsembleMessage.Kind.SNAPSHOT, 0));
    for (String path : List.of("", "/zookeeper", "/zookeeper/quota", "/zookeeper/config")) {
      byte[] znode =
          JuteWriter.toBytes(
              out ->
                  out.writeString(path)
                      .writeBuffer(new byte[0])
                      .writeLong(ZooKeeperSnapshotReader.OPEN_ACL_ID)
                      .writeRaw(new byte[ZooKeeperSnapshotReader.STAT_BYTES]));
      load(new EnsembleMessage(EnsembleMessage.Kind.ZNODES, 0, znode));
    }
  }

  private void load(ZxidFile snapshot) throws IOException {
    try (InputStream file = open(snapshot.path)) {
      var checked = new CheckedInputStream(file, new Adler32());
      var in = new JuteReader(checked);
      if (in.readInt() != ZooKeeperSnapshotFile.MAGIC
          || in.readInt() != ZooKeeperSnapshotFile.VERSION) {
        throw new IOException("invalid snapshot header");
      }
      in.readLong();
      load(new EnsembleMessage(EnsembleMessage.Kind.SNAPSHOT, snapshot.zxid));
      ZooKeeperSnapshotReader.split(in, this::load);
      long checksum = checked.getChecksum().getValue();
      if (in.readLong() != checksum) {
        throw new IOException("checksum mismatch");
      }
    }
  }

  private void load(EnsembleMessage message) throws IOException {
    try {
      stepBuilder.accept(message);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }

  private static InputStream open(Path file) throws IOException {
    InputStream in = new BufferedInputStream(Files.newInputStream(file), BUFFER_BYTES);
    if (file.toString().endsWith(".gz")) {
      return new BufferedInputStream(new GZIPInputStream(in), BUFFER_BYTES);
    }
    if (file.toString().endsWith(".snappy")) {
      in.close();
      throw new IOException(
          file
              + " is compressed with Snappy, which is not supported: start the server once with"
              + " snapshot.compression.method=gz, and stop it");
    }
    return in;
  }

  private interface TransactionVisitor {
    void visit(byte[] transaction) throws IOException;
  }

  /** Returns the zxid of the last transaction in the logs; 0 if all are empty. */
  private static long lastZxid(List<ZxidFile> logs) throws IOException {
    long[] zxid = new long[1];
    for (ZxidFile log : logs.reversed()) {
      read(log, record -> zxid[0] = ByteBuffer.wrap(record).getLong(ZXID_OFFSET));
      if (zxid[0] != 0) {
        break;
      }
    }
    return zxid[0];
  }

  private void replay(ZxidFile log) throws IOException {
    read(log, record -> load(new EnsembleMessage(EnsembleMessage.Kind.TRANSACTION, 0, record)));
  }

  /** Reads a log up to its first torn record, as ZooKeeper does. */
  private static void read(ZxidFile log, TransactionVisitor visitor) throws IOException {
    long zxid = log.zxid - 1; // a log is named after its first zxid
    try (InputStream file = open(log.path)) {
      var in = new JuteReader(file);
      if (in.readInt() != LOG_MAGIC) {
        return; // created but never written
      }
      in.readInt();
      in.readLong();
      while (true) {
        long checksum = in.readLong();
        byte[] transaction = in.readBuffer();
        if (transaction == null || transaction.length == 0) {
          return; // preallocated space
        }
        var actual = new Adler32();
        actual.update(transaction);
        if (in.readBytes(1)[0] != RECORD_END) {
          return; // torn write
        }
        if (checksum != actual.getValue()) {
          throw new IOException(
              "%s is corrupt after zxid 0x%x; a ZooKeeper server would not start from it either"
                  .formatted(log.path, zxid));
        }
        visitor.visit(transaction);
        zxid = ByteBuffer.wrap(transaction).getLong(ZXID_OFFSET);
      }
    } catch (EOFException e) {
      // The torn last record of a killed server.
    }
  }
}
