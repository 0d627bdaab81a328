package io.quorate.protocol.etcd.cluster;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.quorate.protocol.etcd.api.SnapshotResponse;
import io.quorate.protocol.etcd.rpc.EtcdVersions;
import io.quorate.protocol.etcd.rpc.ResponseStream;
import io.quorate.protocol.etcd.rpc.RpcMethod;
import io.quorate.state.tree.Identity;
import java.io.IOException;
import java.io.InputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Streams a backup to a client, with flow control. {@code etcdctl} expects a multiple of 512 bytes
 * followed by a checksum, so the backup is padded with zeros.
 *
 * <p>Blocking I/O runs on the executor, one read at a time; the rest runs on the connection's event
 * loop.
 */
final class SnapshotStream implements RpcMethod.ResponseProducer {
  private static final int CHUNK_BYTES = 256 << 10;
  private static final int BLOCK_BYTES = 512;

  private final ResponseStream<SnapshotResponse> responses;
  private final Executor executor;
  private final MessageDigest checksum = sha256();

  private @Nullable InputStream content;
  private long remainingBytes;
  private boolean reading;
  private boolean closed;

  SnapshotStream(
      BackupSource source,
      List<Identity> reader,
      ResponseStream<SnapshotResponse> responses,
      Executor executor) {
    this.responses = responses;
    this.executor = executor;
    reading = true;
    executor.execute(
        () -> {
          try {
            BackupSource.BackupStream backup = source.open(reader);
            responses.execute(() -> onOpened(backup));
          } catch (IOException | RuntimeException e) {
            responses.execute(() -> responses.fail(e));
          }
        });
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("SHA-256 is not available in this JVM", e);
    }
  }

  private void onOpened(BackupSource.BackupStream backup) {
    content = backup.content();
    remainingBytes = (backup.sizeBytes() + BLOCK_BYTES - 1) / BLOCK_BYTES * BLOCK_BYTES;
    reading = false;
    if (closed) {
      closeContent();
    } else {
      onReady();
    }
  }

  @Override
  public void onReady() {
    InputStream input = content;
    if (!reading && input != null && !responses.isFull()) {
      reading = true;
      executor.execute(() -> readChunk(input));
    }
  }

  private void readChunk(InputStream input) {
    try {
      byte[] chunk = new byte[(int) Math.min(CHUNK_BYTES, remainingBytes)];
      input.readNBytes(chunk, 0, chunk.length); // a short read leaves zeros as padding
      responses.execute(() -> sendChunk(chunk));
    } catch (IOException | RuntimeException e) {
      responses.execute(() -> onReadFailed(e));
    }
  }

  private void onReadFailed(Exception failure) {
    reading = false;
    closeContent();
    responses.fail(failure);
  }

  private void sendChunk(byte[] chunk) {
    reading = false;
    checksum.update(chunk);
    remainingBytes -= chunk.length;
    send(UnsafeByteOperations.unsafeWrap(chunk));
    if (closed) {
      closeContent();
    } else if (remainingBytes > 0) {
      onReady();
    } else {
      closeContent();
      send(ByteString.copyFrom(checksum.digest()));
      responses.end();
    }
  }

  /** Never rejected, because the stream had capacity before the read. There is no header. */
  private void send(ByteString blob) {
    SnapshotResponse response =
        SnapshotResponse.newBuilder()
            .setRemainingBytes(remainingBytes)
            .setBlob(blob)
            .setVersion(EtcdVersions.SERVER)
            .build();
    responses.send(responses.responseOf(response));
  }

  @Override
  public void onClose() {
    closed = true;
    if (!reading) {
      closeContent();
    }
  }

  private void closeContent() {
    InputStream input = content;
    content = null;
    if (input != null) {
      executor.execute(
          () -> {
            try {
              input.close();
            } catch (IOException e) {
              // The backup was fully read or the call was cancelled, so the error is harmless.
            }
          });
    }
  }
}
