package io.quorate.consensus.microraft.store;

import io.quorate.consensus.microraft.frame.OperationCodec;
import io.quorate.consensus.microraft.frame.PeerEndpoint;
import io.quorate.consensus.microraft.frame.PeerFrame;
import io.quorate.consensus.microraft.frame.SnapshotMetadata;
import io.quorate.consensus.wal.AtomicFile;
import io.quorate.consensus.wal.Disk;
import io.quorate.storage.encryption.EncryptingOutputStream;
import io.quorate.storage.encryption.EncryptionKey;
import io.quorate.storage.encryption.FileCipher;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Locale;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives and stores snapshots sent by peers.
 *
 * <p>A snapshot is streamed to a file and never buffered on the heap. The file is retained until a
 * checkpoint at or above its index is durable, because the log lacks the entries that the snapshot
 * replaces. A metadata file, written last, marks the snapshot as complete.
 *
 * <p>Confined to the Raft thread.
 */
public final class IncomingSnapshots {
  private static final Logger LOG = LoggerFactory.getLogger(IncomingSnapshots.class);

  // These file names are part of the on-disk format: data directories of earlier builds contain
  // them.
  private static final String SNAPSHOT_PREFIX = "image-";
  private static final String METADATA_SUFFIX = ".meta";
  private static final String PARTIAL_FILE = "incoming";

  private final Disk disk;
  private final BiConsumer<PeerEndpoint, PeerFrame> send;
  private final Consumer<Throwable> onFailure;
  private @Nullable Transfer currentTransfer;

  private static final class Transfer {
    final long index;
    final long totalBytes;
    final PeerEndpoint from;
    final Disk.DiskFile file;
    final DiskStreams.Output out;
    final @Nullable EncryptingOutputStream encrypting;
    long offset;

    Transfer(
        PeerEndpoint from,
        long index,
        long totalBytes,
        Disk.DiskFile file,
        @Nullable EncryptionKey key)
        throws IOException {
      this.from = from;
      this.index = index;
      this.totalBytes = totalBytes;
      this.file = file;
      out = new DiskStreams.Output(file);
      encrypting = key == null ? null : new EncryptingOutputStream(FileCipher.create(key), out);
    }

    /** Appends a chunk, and syncs the file after the last one. */
    void append(byte[] chunk) throws IOException {
      (encrypting == null ? out : encrypting).write(chunk);
      out.flush();
      offset += chunk.length;
      if (offset == totalBytes) {
        if (encrypting != null) {
          encrypting.finish();
        }
        out.flush();
        file.force();
      }
    }
  }

  IncomingSnapshots(
      Disk disk, BiConsumer<PeerEndpoint, PeerFrame> send, Consumer<Throwable> onFailure) {
    this.disk = disk;
    this.send = send;
    this.onFailure = onFailure;
  }

  /**
   * Returns the latest complete snapshot above {@code index}, if any, and deletes all other
   * snapshot files.
   */
  SnapshotFiles.@Nullable Descriptor recover(long index) throws IOException {
    SnapshotFiles.@Nullable Descriptor newest = null;
    for (String name : disk.list()) {
      if (name.startsWith(SNAPSHOT_PREFIX) && name.endsWith(METADATA_SUFFIX)) {
        SnapshotFiles.Descriptor stored = readMeta(name);
        if (stored.index() > index && (newest == null || stored.index() > newest.index())) {
          newest = stored;
        }
      }
    }
    long retainedIndex = newest == null ? -1 : newest.index();
    for (String name : disk.list()) {
      boolean obsolete =
          name.startsWith(SNAPSHOT_PREFIX)
              && !name.equals(snapshotFileName(retainedIndex))
              && !name.equals(metadataFileName(retainedIndex));
      if (obsolete
          || name.startsWith(PARTIAL_FILE)
          || name.startsWith(OutgoingSnapshots.FILE_PREFIX)) {
        disk.delete(name);
      }
    }
    return newest;
  }

  private SnapshotFiles.Descriptor readMeta(String name) throws IOException {
    byte[] bytes =
        new AtomicFile(disk, name)
            .read()
            .orElseThrow(
                () -> new IOException(disk.describe(name) + " disappeared during recovery"));
    DataInputStream in = OperationCodec.input(bytes);
    long index = in.readLong();
    byte[] meta = new byte[in.readInt()];
    in.readFully(meta);
    return new SnapshotFiles.Descriptor(index, SnapshotMetadata.decode(meta));
  }

  /** Commits a fully received snapshot. It is durable when this method returns. */
  public void commit(long index, SnapshotMetadata meta) throws IOException {
    Transfer transfer = currentTransfer;
    if (transfer == null || transfer.index != index || transfer.offset != transfer.totalBytes) {
      throw new IOException("the snapshot at index " + index + " has not been received completely");
    }
    currentTransfer = null;
    transfer.file.close();
    disk.rename(PARTIAL_FILE, snapshotFileName(transfer.index));
    byte[] encoded = meta.encode();
    new AtomicFile(disk, metadataFileName(transfer.index))
        .write(
            OperationCodec.toBytes(
                out -> {
                  out.writeLong(transfer.index);
                  out.writeInt(encoded.length);
                  out.write(encoded);
                }));
  }

  /** Opens a committed snapshot for reading. */
  public InputStream open(long index) throws IOException {
    String name = snapshotFileName(index);
    return disk.encryption().read(new DiskStreams.Input(disk.open(name), 0), disk.describe(name));
  }

  /** Deletes the snapshots covered by a durable checkpoint at {@code index}. */
  public void deleteUpTo(long index) throws IOException {
    boolean deleted = false;
    for (String name : disk.list()) {
      if (name.startsWith(SNAPSHOT_PREFIX) && !name.endsWith(METADATA_SUFFIX)) {
        long snapshotIndex = Long.parseLong(name, SNAPSHOT_PREFIX.length(), name.length(), 10);
        if (snapshotIndex <= index) {
          // Delete the metadata first: left on its own, it would refer to a missing snapshot.
          disk.delete(metadataFileName(snapshotIndex));
          disk.syncDirectory();
          disk.delete(name);
          deleted = true;
        }
      }
    }
    if (deleted) {
      disk.syncDirectory();
    }
  }

  private static String snapshotFileName(long index) {
    return SNAPSHOT_PREFIX + String.format(Locale.ROOT, "%016d", index);
  }

  private static String metadataFileName(long index) {
    return snapshotFileName(index) + METADATA_SUFFIX;
  }

  /** Returns whether the snapshot at {@code index} has been received completely. */
  public boolean isComplete(long index) {
    Transfer transfer = currentTransfer;
    return transfer != null && transfer.index == index && transfer.offset == transfer.totalBytes;
  }

  /** Returns whether a transfer from {@code peer} is in progress. */
  boolean isReceivingFrom(PeerEndpoint peer) {
    Transfer transfer = currentTransfer;
    return transfer != null && transfer.from.equals(peer);
  }

  public void onChunk(PeerEndpoint leader, PeerFrame.SnapshotData chunk) {
    try {
      Transfer transfer = currentTransfer;
      if (transfer == null
          || transfer.index != chunk.index()
          || transfer.totalBytes != chunk.totalBytes()
          || !transfer.from.equals(leader)) {
        if (chunk.offset() != 0) {
          return;
        }
        abort();
        transfer =
            new Transfer(
                leader,
                chunk.index(),
                chunk.totalBytes(),
                disk.create(PARTIAL_FILE),
                disk.encryption().writeKey());
        currentTransfer = transfer;
      }
      if (chunk.offset() == transfer.offset
          && transfer.offset + chunk.bytes().length <= transfer.totalBytes) {
        transfer.append(chunk.bytes());
      }
      send.accept(leader, new PeerFrame.SnapshotAck(transfer.index, transfer.offset));
    } catch (IOException e) {
      // The snapshot has not been acknowledged, but any disk error other than a full disk is fatal.
      if (String.valueOf(e.getMessage()).contains("No space left")) {
        LOG.warn(
            "Not enough disk space to receive a snapshot from a peer: index={}", chunk.index(), e);
        abort();
      } else {
        onFailure.accept(e);
      }
    }
  }

  /**
   * Aborts a transfer from any member other than {@code leader}. A new leader sends its own
   * snapshot from the start; a transfer from the same leader continues.
   */
  public void onLeader(PeerEndpoint leader) {
    if (currentTransfer != null && !isReceivingFrom(leader)) {
      abort();
    }
  }

  /** Aborts the current transfer and deletes the partial file. */
  public void abort() {
    Transfer transfer = currentTransfer;
    currentTransfer = null;
    if (transfer != null) {
      try {
        transfer.file.close();
        disk.delete(PARTIAL_FILE);
      } catch (IOException e) {
        LOG.warn("Failed to delete a partial snapshot: file={}", disk.describe(PARTIAL_FILE), e);
      }
    }
  }
}
