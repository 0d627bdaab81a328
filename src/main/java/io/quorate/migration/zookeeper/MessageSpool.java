package io.quorate.migration.zookeeper;

import io.quorate.storage.encryption.Encryption;
import io.quorate.storage.encryption.EncryptionKey;
import io.quorate.storage.encryption.FileCipher;
import io.quorate.storage.files.DiskSpace;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A FIFO queue between the thread that reads from an ensemble and the thread that proposes its
 * messages. Up to 8 MiB is held in memory and the rest spills to an unlinked temporary file, so
 * this cluster never applies backpressure to the ensemble.
 *
 * <p>Thread-safe.
 */
final class MessageSpool implements AutoCloseable {
  private static final int MAX_MEMORY_BYTES = 8 << 20;

  /** Disk space left free for the write-ahead log and checkpoints, which take priority. */
  private static final long RESERVE_BYTES = 512L << 20;

  private static final int HEADER_BYTES = 1 + Long.BYTES + Integer.BYTES;

  private final Path directory;
  private final Encryption encryption;
  private final ArrayDeque<EnsembleMessage> memory = new ArrayDeque<>();
  private int memoryBytes;
  private @Nullable FileChannel file;
  private @Nullable FileCipher cipher;
  private int spilledCount;
  private long readPosition;
  private long writePosition;
  private long transactionCount;
  private long lastZxid;
  private @Nullable IOException endReason;

  /**
   * Creates an empty spool.
   *
   * @param directory where the spill file is created
   */
  MessageSpool(Path directory, Encryption encryption) {
    this.encryption = encryption;
    this.directory = directory;
  }

  synchronized void put(EnsembleMessage message) throws IOException {
    if (message.kind() == EnsembleMessage.Kind.TRANSACTION) {
      transactionCount++;
      lastZxid = Math.max(lastZxid, message.number());
    }
    if (spilledCount == 0
        && (memory.isEmpty() || memoryBytes + message.bytes().length <= MAX_MEMORY_BYTES)) {
      memory.add(message);
      memoryBytes += message.bytes().length;
    } else {
      spill(message);
    }
    notifyAll();
  }

  /** Returns the highest zxid of any transaction added. */
  synchronized long lastZxid() {
    return lastZxid;
  }

  /** Returns the number of queued transactions. */
  synchronized long transactionCount() {
    return transactionCount;
  }

  /** Marks the end of the input. {@link #take} throws {@code reason} once the spool is drained. */
  synchronized void endInput(IOException reason) {
    if (endReason == null) {
      endReason = reason;
    }
    notifyAll();
  }

  /**
   * Removes the next message, waiting for one if necessary.
   *
   * @return null on timeout
   * @throws IOException if the input has ended and the spool is drained
   */
  synchronized @Nullable EnsembleMessage take(long timeoutMs)
      throws IOException, InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs);
    while (memory.isEmpty() && spilledCount == 0) {
      if (endReason != null) {
        throw endReason;
      }
      long remainingNanos = deadline - System.nanoTime();
      if (remainingNanos <= 0) {
        return null;
      }
      TimeUnit.NANOSECONDS.timedWait(this, remainingNanos);
    }
    EnsembleMessage next = memory.poll();
    if (next == null) {
      next = readSpilled();
    } else {
      memoryBytes -= next.bytes().length;
    }
    if (next.kind() == EnsembleMessage.Kind.TRANSACTION) {
      transactionCount--;
    }
    return next;
  }

  private void spill(EnsembleMessage message) throws IOException {
    FileChannel channel = file;
    if (channel == null) {
      channel =
          FileChannel.open(
              directory.resolve("migration-" + UUID.randomUUID()),
              StandardOpenOption.CREATE_NEW,
              StandardOpenOption.READ,
              StandardOpenOption.WRITE,
              StandardOpenOption.DELETE_ON_CLOSE);
      file = channel;
    }
    if (spilledCount == 0) { // the file is empty, so it can change its key
      EncryptionKey key = encryption.writeKey();
      cipher = key == null ? null : FileCipher.create(key);
    }
    byte[] stored =
        cipher == null ? message.bytes() : cipher.encrypt(writePosition, message.bytes());
    int size = stored.length;
    if (DiskSpace.usableBytes(directory) < RESERVE_BYTES + size) {
      throw new IOException(
          "not enough disk space in the data directory to spool the ensemble's messages; free some"
              + " space, and replication resumes automatically");
    }
    ByteBuffer record = ByteBuffer.allocate(HEADER_BYTES + size);
    record.put((byte) message.kind().ordinal()).putLong(message.number()).putInt(size);
    record.put(stored).flip();
    while (record.hasRemaining()) {
      writePosition += channel.write(record, writePosition);
    }
    spilledCount++;
  }

  private EnsembleMessage readSpilled() throws IOException {
    FileChannel channel = file;
    if (channel == null) {
      throw new IllegalStateException("messages were spilled, but there is no spill file");
    }
    long position = readPosition;
    ByteBuffer header = readFully(channel, HEADER_BYTES);
    EnsembleMessage.Kind kind = EnsembleMessage.Kind.values()[header.get()];
    long number = header.getLong();
    byte[] stored = readFully(channel, header.getInt()).array();
    byte[] bytes = cipher == null ? stored : cipher.decrypt(position, stored);
    spilledCount--;
    if (spilledCount == 0) {
      channel.truncate(0);
      readPosition = 0;
      writePosition = 0;
    }
    return new EnsembleMessage(kind, number, bytes);
  }

  private ByteBuffer readFully(FileChannel channel, int size) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(size);
    while (bytes.hasRemaining()) {
      int count = channel.read(bytes, readPosition);
      if (count < 0) {
        throw new IOException("the spill file of the ensemble's messages is truncated");
      }
      readPosition += count;
    }
    return bytes.flip();
  }

  @Override
  public synchronized void close() throws IOException {
    if (endReason == null) {
      endReason = new IOException("closed");
    }
    memory.clear();
    spilledCount = 0;
    if (file != null) {
      file.close();
    }
  }
}
