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
 * the heap. It is sent in chunks with a sliding window.
 *
 * <p>A transfer starts, and resumes after a silence, with a probe: an empty chunk, which the peer
 * answers with its offset. Chunks are resent only if that offset shows a loss, never because the
 * peer is slow.
 *
 * <p>Confined to the Raft thread.
 */
public final class OutgoingSnapshots {
  private static final Logger LOG = LoggerFactory.getLogger(OutgoingSnapshots.class);

  /** File name prefix of outgoing snapshots. */
  static final String FILE_PREFIX = "outgoing";

  private static final int CHUNK_BYTES = 256 * 1024;
  private static final int WINDOW_BYTES = 4 * CHUNK_BYTES;
  private static final long PROBE_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /** Time without progress after which a peer no longer pins a snapshot or the log. */
  public static final long IDLE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);

  /**
   * A peer is silent while it syncs and loads a snapshot. The log stays pinned for as long as that
   * takes at 10 MB/s; otherwise the peer would need the next snapshot after each load.
   */
  private static final long LOAD_NANOS_PER_BYTE = 100;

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
    long totalBytes;
    long lastUsedNanos;
    boolean sentCompletely;
    Disk.@Nullable DiskFile file;

    SnapshotFile(long index, SnapshotMetadata meta, String name, @Nullable EncryptionKey key) {
      this.cipher = key == null ? null : FileCipher.create(key);
      this.index = index;
      this.meta = meta;
      this.name = name;
    }

    long idleTimeoutNanos() {
      return IDLE_TIMEOUT_NANOS + (sentCompletely ? totalBytes * LOAD_NANOS_PER_BYTE : 0);
    }
  }

  private static final class Transfer {
    final long index;

    /** The frame to send once the peer has acknowledged the entire snapshot. */
    PeerFrame completionFrame;

    long ackedBytes;
    long sentBytes;
    long lastActivityNanos;
    long lastProgressNanos;

    /** Whether further chunks wait until the fate of those in flight is known. */
    boolean probing = true;

    boolean restarted;

    Transfer(long index, PeerFrame completionFrame, long nowNanos) {
      this.index = index;
      this.completionFrame = completionFrame;
      this.lastActivityNanos = nowNanos;
      this.lastProgressNanos = nowNanos;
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
   * Returns whether a peer is waiting for the snapshot, is receiving it, or may still be loading
   * it.
   */
  public boolean isServing() {
    return currentSnapshot != null;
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
    transfers.forEach(this::probe);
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
    if (snapshotFile != null && snapshotFile.file != null) {
      // Freeing gigabytes can take a file system longer than the election timeout.
      background.execute(() -> delete(snapshotFile));
    }
  }

  private void delete(SnapshotFile snapshotFile) {
    try {
      if (snapshotFile.file != null) {
        snapshotFile.file.close();
      }
      disk.delete(snapshotFile.name);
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
    Transfer transfer = transfers.get(peer);
    if (transfer == null || transfer.index != index) {
      transfer = new Transfer(index, completionFrame, raftExecutor.nanoTime());
      transfers.put(peer, transfer);
      probe(peer, transfer);
    } else {
      transfer.completionFrame = completionFrame;
    }
  }

  private void probe(PeerEndpoint peer, Transfer transfer) {
    SnapshotFile snapshotFile = currentSnapshot;
    if (snapshotFile != null && snapshotFile.ready) {
      transfer.probing = true;
      transfer.lastActivityNanos = raftExecutor.nanoTime();
      send.accept(
          peer,
          new PeerFrame.SnapshotData(snapshotFile.index, snapshotFile.totalBytes, 0, new byte[0]));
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
      while (transfer.sentBytes < snapshotFile.totalBytes
          && transfer.sentBytes - transfer.ackedBytes < WINDOW_BYTES) {
        int size = (int) Math.min(CHUNK_BYTES, snapshotFile.totalBytes - transfer.sentBytes);
        byte[] chunk = read(snapshotFile.file, snapshotFile.cipher, transfer.sentBytes, size);
        send.accept(
            peer,
            new PeerFrame.SnapshotData(
                snapshotFile.index, snapshotFile.totalBytes, transfer.sentBytes, chunk));
        transfer.sentBytes += size;
        snapshotFile.sentCompletely |= transfer.sentBytes == snapshotFile.totalBytes;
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
    boolean advanced = ack.offset() > transfer.ackedBytes;
    boolean lostFile = ack.offset() < transfer.ackedBytes;
    if (!advanced && (!transfer.probing || (lostFile && transfer.restarted))) {
      // A peer that loses its partial file again has no space for it. Its transfer times out.
      return;
    }
    transfer.restarted |= lostFile;
    transfer.lastActivityNanos = raftExecutor.nanoTime();
    if (advanced) {
      transfer.lastProgressNanos = transfer.lastActivityNanos;
      snapshotFile.lastUsedNanos = transfer.lastActivityNanos;
    }
    transfer.ackedBytes = ack.offset();
    if (!advanced || transfer.ackedBytes >= transfer.sentBytes) {
      // Frames arrive in order, so nothing that was sent before the probe is still in flight.
      transfer.sentBytes = transfer.ackedBytes;
      transfer.probing = false;
    }
    if (transfer.ackedBytes >= snapshotFile.totalBytes) {
      transfers.remove(peer);
      send.accept(peer, transfer.completionFrame);
    } else if (!transfer.probing) {
      sendChunks(peer);
    }
  }

  /**
   * Probes stalled transfers, cancels transfers to unresponsive peers, and deletes the snapshot
   * once it is unused.
   */
  public void tick(long nowNanos) {
    transfers.values().removeIf(t -> nowNanos - t.lastProgressNanos >= IDLE_TIMEOUT_NANOS);
    SnapshotFile snapshotFile = currentSnapshot;
    if (snapshotFile != null
        && snapshotFile.ready
        && transfers.isEmpty()
        && nowNanos - snapshotFile.lastUsedNanos >= snapshotFile.idleTimeoutNanos()) {
      discard();
    }
    for (Map.Entry<PeerEndpoint, Transfer> entry : transfers.entrySet()) {
      Transfer transfer = entry.getValue();
      if (nowNanos - transfer.lastActivityNanos >= PROBE_INTERVAL_NANOS) {
        probe(entry.getKey(), transfer);
      }
    }
  }
}
