package io.quorate.migration.etcd;

import io.quorate.migration.etcd.snapshot.EtcdSnapshot;
import io.quorate.protocol.etcd.client.EtcdEndpoint;
import io.quorate.storage.encryption.Encryption;
import io.quorate.storage.files.DiskSpace;
import io.quorate.storage.files.OwnerOnlyFiles;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.atomic.AtomicBoolean;

/** Downloads etcd's snapshot to a temporary file, because reading it needs random access. */
final class SnapshotDownloader {
  private static final String FILE_NAME = "etcd-snapshot.tmp";

  private final Path directory;
  private final Encryption encryption;

  SnapshotDownloader(Path directory, Encryption encryption) {
    this.encryption = encryption;
    this.directory = directory;
  }

  /** Returns the open snapshot. Its file is already unlinked, so closing it frees the space. */
  EtcdSnapshot download(EtcdEndpoint source, MigrationLog log) throws IOException {
    deleteFile();
    Path file = directory.resolve(FILE_NAME);
    try {
      try (FileChannel channel =
              OwnerOnlyFiles.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
          OutputStream out = Channels.newOutputStream(channel)) {
        var isFirstChunk = new AtomicBoolean(true);
        encryption.write(
            out,
            plaintext ->
                source.snapshot(
                    (chunk, remainingBytes) -> {
                      log.state(); // throws once the migration is abandoned
                      if (isFirstChunk.getAndSet(false)) {
                        requireSpace(chunk.length + remainingBytes);
                      }
                      plaintext.write(chunk);
                    }));
      }
      EtcdSnapshot snapshot = EtcdSnapshot.open(file, encryption);
      if (!snapshot.hasChecksum()) {
        snapshot.close();
        throw new IOException(source.url() + " sent a snapshot without its checksum");
      }
      return snapshot;
    } finally {
      deleteFile();
    }
  }

  /** Leaves as much again for the log and the checkpoint. */
  private void requireSpace(long snapshotBytes) throws IOException {
    if (DiskSpace.usableBytes(directory) < 2 * snapshotBytes) {
      throw new IOException(
          "the leader needs %d MB free in %s for etcd's snapshot; free disk space, or compact and defragment etcd"
              .formatted(1 + (2 * snapshotBytes >> 20), directory));
    }
  }

  /** Also removes what a crash during a download has left. */
  void deleteFile() throws IOException {
    Files.deleteIfExists(directory.resolve(FILE_NAME));
  }
}
