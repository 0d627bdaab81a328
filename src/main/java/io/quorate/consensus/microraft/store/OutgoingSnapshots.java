package io.quorate.consensus.microraft.store;

import io.quorate.consensus.LogConsumer;
import io.quorate.consensus.microraft.frame.PeerEndpoint;
import io.quorate.consensus.microraft.frame.PeerFrame;
import io.quorate.consensus.microraft.frame.SnapshotMetadata;
import io.quorate.consensus.microraft.node.RaftExecutor;
import io.quorate.consensus.wal.Disk;
import io.quorate.storage.encryption.DecryptingInputStream;
import io.quorate.storage.encryption.EncryptingOutputStream;
import io.quorate.storage.encryption.EncryptionKey;
import io.quorate.storage.encryption.FileCipher;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends snapshots to peers that are too far behind to catch up from the log.
 *
 * <p>A snapshot is created only when a peer needs one, and is written to a file, never buffered on
 * the heap. It is sent in chunks with a sliding window. Confined to the Raft thread.
 */
public final class OutgoingSnapshots {
  private static final Logger LOG = LoggerFactory.getLogger(OutgoingSnapshots.class);

  /** File name prefix of outgoing snapshots. */
  static final String FILE_PREFIX = "outgoing";

  private static final int CHUNK_BYTES = 256 * 1024;
  private static final int WINDOW_BYTES = 4 * CHUNK_BYTES;
  private static final long RETRANSMIT_TIMEOUT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
  private static final long IDLE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final Disk disk;
  private final RaftExecutor raftExecutor;
  private final Executor background;
  private final BiConsumer<PeerEndpoint, PeerFrame> send;
  private final Map<PeerEndpoint, Transfer> transfers = new HashMap<>();
  private @Nullable SnapshotFile currentSnapshot;
  private long nextFileNumber;

  private static final class SnapshotFile {
    final long index;
    final SnapshotMetadata meta;
    final String name;
    final @Nullable FileCipher cipher;
    boolean ready;
    boolean offered;
    long totalBytes;
    long lastUsedNanos;
    Disk.@Nullable DiskFile file;

    SnapshotFile(long index, SnapshotMetadata meta, String name, @Nullable EncryptionKey key) {
      this.cipher = key == null ? null : FileCipher.create(key);
      this.index = index;
      this.meta = meta;
      this.name = name;
    }
  }

  private static final class Transfer {
    final long index;

    /** The frame to send once the peer has acknowledged the entire snapshot. */
    PeerFrame completionFrame;

    long ackedBytes;
    long sentBytes;
    long lastActivityNanos;
    long lastAckNanos;

    Transfer(long index, PeerFrame completionFrame, long nowNanos) {
      this.index = index;
      this.completionFrame = completionFrame;
      this.lastActivityNanos = nowNanos;
      this.lastAckNanos = nowNanos;
    }
  }

  public OutgoingSnapshots(
      Disk disk,
      RaftExecutor raftExecutor,
      Executor background,
      BiConsumer<PeerEndpoint, PeerFrame> send) {
    this.disk = disk;
    this.raftExecutor = raftExecutor;
    this.background = background;
    this.send = send;
  }

  /** Returns whether the snapshot at {@code index} exists or is being created. */
  public boolean has(long index) {
    SnapshotFile snapshotFile = currentSnapshot;
    return snapshotFile != null && snapshotFile.index == index;
  }

  /** Returns the snapshot that exists or is being created, or null if there is none. */
  public SnapshotFiles.@Nullable Descriptor current() {
    SnapshotFile snapshotFile = currentSnapshot;
    return snapshotFile == null
        ? null
        : new SnapshotFiles.Descriptor(snapshotFile.index, snapshotFile.meta);
  }

  /**
   * Returns whether a transfer is in progress, or a snapshot was created for a peer that has not
   * requested it again yet. A peer requests the latest snapshot on every heartbeat.
   */
  public boolean isServing() {
    return !transfers.isEmpty() || (currentSnapshot != null && !currentSnapshot.offered);
  }

  /**
   * Writes a state machine snapshot to a file in the background, replacing any previous snapshot.
   */
  public void create(long index, SnapshotMetadata meta, LogConsumer consumer) {
    discard();
    SnapshotFile snapshotFile =
        new SnapshotFile(
            index, meta, FILE_PREFIX + "-" + nextFileNumber++, disk.encryption().writeKey());
    currentSnapshot = snapshotFile;
    consumer
        .snapshotAt(index)
        .whenComplete(
            (snapshot, failure) -> {
              if (snapshot == null) {
                LOG.warn("State machine failed to create a snapshot: index={}", index, failure);
                raftExecutor.execute(() -> abandon(snapshotFile));
              } else {
                background.execute(() -> write(snapshotFile, snapshot));
              }
            });
  }

  private void write(SnapshotFile snapshotFile, LogConsumer.Snapshot snapshot) {
    try (snapshot;
        DiskStreams.Output file = new DiskStreams.Output(disk.create(snapshotFile.name))) {
      FileCipher cipher = snapshotFile.cipher;
      if (cipher == null) {
        snapshot.writeTo(file);
      } else {
        var encrypting = new EncryptingOutputStream(cipher, file);
        snapshot.writeTo(encrypting);
        encrypting.finish();
      }
      file.flush();
      long totalBytes =
          cipher == null ? file.position() : EncryptingOutputStream.plaintextBytes(file.position());
      raftExecutor.execute(() -> onWritten(snapshotFile, totalBytes));
    } catch (IOException | RuntimeException e) {
      // Running out of disk space for a snapshot is not fatal: the peer retries.
      LOG.warn("Failed to write a snapshot for a peer: index={}", snapshotFile.index, e);
      raftExecutor.execute(() -> abandon(snapshotFile));
    }
  }

  private void onWritten(SnapshotFile snapshotFile, long totalBytes) {
    try {
      if (currentSnapshot != snapshotFile) {
        disk.delete(snapshotFile.name);
        return;
      }
      snapshotFile.file = disk.open(snapshotFile.name);
      snapshotFile.totalBytes = totalBytes;
      snapshotFile.ready = true;
      snapshotFile.lastUsedNanos = raftExecutor.nanoTime();
    } catch (IOException e) {
      LOG.warn("Failed to open an outgoing snapshot: index={}", snapshotFile.index, e);
      abandon(snapshotFile);
      return;
    }
    for (PeerEndpoint peer : transfers.keySet()) {
      sendChunks(peer);
    }
  }

  private void abandon(SnapshotFile snapshotFile) {
    if (currentSnapshot == snapshotFile) {
      discard();
    }
    try {
      // The file may be partially written, for example because the disk filled up.
      disk.delete(snapshotFile.name);
    } catch (IOException e) {
      LOG.warn(
          "Failed to delete an outgoing snapshot: file={}", disk.describe(snapshotFile.name), e);
    }
  }

  /** Deletes the snapshot and cancels its transfers. */
  public void discard() {
    transfers.clear();
    SnapshotFile snapshotFile = currentSnapshot;
    currentSnapshot = null;
    if (snapshotFile == null) {
      return;
    }
    try {
      if (snapshotFile.file != null) {
        snapshotFile.file.close();
      }
      if (snapshotFile.ready) {
        disk.delete(snapshotFile.name);
      }
    } catch (IOException e) {
      LOG.warn(
          "Failed to delete an outgoing snapshot: file={}", disk.describe(snapshotFile.name), e);
    }
  }

  /**
   * Starts or continues sending the {@linkplain #has current} snapshot, at {@code index}, to a
   * peer.
   *
   * @param completionFrame sent once the peer has the entire snapshot
   */
  public void offer(PeerEndpoint peer, long index, PeerFrame completionFrame) {
    if (currentSnapshot != null) {
      currentSnapshot.offered = true;
    }
    Transfer transfer = transfers.get(peer);
    if (transfer == null || transfer.index != index) {
      transfers.put(peer, new Transfer(index, completionFrame, raftExecutor.nanoTime()));
      sendChunks(peer);
    } else {
      transfer.completionFrame = completionFrame;
    }
  }

  private void sendChunks(PeerEndpoint peer) {
    SnapshotFile snapshotFile = currentSnapshot;
    Transfer transfer = transfers.get(peer);
    if (snapshotFile == null
        || transfer == null
        || !snapshotFile.ready
        || snapshotFile.file == null) {
      return;
    }
    try {
      boolean first = transfer.sentBytes == 0;
      while (first
          || (transfer.sentBytes < snapshotFile.totalBytes
              && transfer.sentBytes - transfer.ackedBytes < WINDOW_BYTES)) {
        first = false;
        int size = (int) Math.min(CHUNK_BYTES, snapshotFile.totalBytes - transfer.sentBytes);
        byte[] chunk = read(snapshotFile.file, snapshotFile.cipher, transfer.sentBytes, size);
        send.accept(
            peer,
            new PeerFrame.SnapshotData(
                snapshotFile.index, snapshotFile.totalBytes, transfer.sentBytes, chunk));
        transfer.sentBytes += size;
        if (snapshotFile.totalBytes == 0) {
          return;
        }
      }
    } catch (IOException e) {
      LOG.warn("Failed to read an outgoing snapshot: index={}", snapshotFile.index, e);
      abandon(snapshotFile);
    }
  }

  /** Returns plaintext, because the peer may have other keys or none. */
  private static byte[] read(Disk.DiskFile file, @Nullable FileCipher cipher, long offset, int size)
      throws IOException {
    byte[] chunk = new byte[size];
    if (cipher == null) {
      file.read(ByteBuffer.wrap(chunk), offset);
    } else {
      DecryptingInputStream.openAt(cipher, offset, at -> new DiskStreams.Input(file, at))
          .readNBytes(chunk, 0, size);
    }
    return chunk;
  }

  public void onAck(PeerEndpoint peer, PeerFrame.SnapshotAck ack) {
    SnapshotFile snapshotFile = currentSnapshot;
    Transfer transfer = transfers.get(peer);
    if (snapshotFile == null
        || transfer == null
        || ack.index() != snapshotFile.index
        || !snapshotFile.ready) {
      return;
    }
    transfer.lastActivityNanos = raftExecutor.nanoTime();
    transfer.lastAckNanos = transfer.lastActivityNanos;
    snapshotFile.lastUsedNanos = transfer.lastActivityNanos;
    transfer.ackedBytes = Math.max(transfer.ackedBytes, ack.offset());
    transfer.sentBytes = Math.max(transfer.sentBytes, transfer.ackedBytes);
    if (transfer.ackedBytes >= snapshotFile.totalBytes) {
      transfers.remove(peer);
      send.accept(peer, transfer.completionFrame);
    } else {
      sendChunks(peer);
    }
  }

  /**
   * Retransmits unacknowledged chunks of stalled transfers, cancels transfers to unresponsive
   * peers, and deletes the snapshot once it is unused.
   */
  public void tick(long nowNanos) {
    transfers.values().removeIf(t -> nowNanos - t.lastAckNanos >= IDLE_TIMEOUT_NANOS);
    SnapshotFile snapshotFile = currentSnapshot;
    if (snapshotFile != null
        && snapshotFile.ready
        && transfers.isEmpty()
        && nowNanos - snapshotFile.lastUsedNanos >= IDLE_TIMEOUT_NANOS) {
      discard();
    }
    for (Map.Entry<PeerEndpoint, Transfer> entry : transfers.entrySet()) {
      Transfer transfer = entry.getValue();
      if (nowNanos - transfer.lastActivityNanos >= RETRANSMIT_TIMEOUT_NANOS) {
        transfer.lastActivityNanos = nowNanos;
        transfer.sentBytes = transfer.ackedBytes;
        retransmit(entry.getKey(), transfer);
      }
    }
  }

  private void retransmit(PeerEndpoint peer, Transfer transfer) {
    if (transfer.sentBytes == 0 || transfer.sentBytes - transfer.ackedBytes < WINDOW_BYTES) {
      sendChunks(peer);
    }
  }
}
