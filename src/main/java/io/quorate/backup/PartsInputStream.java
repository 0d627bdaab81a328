package io.quorate.backup;

import io.quorate.backup.FileParts.Part;
import io.quorate.state.codec.CorruptSnapshotException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;

/**
 * Reads a file from a bucket, up to the size that it had when it was opened. It uses ranged
 * requests, so that a slow reader does not hold a connection open.
 *
 * <p>The archiving member may merge and delete parts meanwhile, so a missing part causes a new
 * listing. The methods throw {@link NoSuchFileException} if the file has been deleted or replaced,
 * and {@link CorruptSnapshotException} at bytes that no part holds. Not thread-safe.
 */
final class PartsInputStream extends InputStream {
  private static final int CHUNK_BYTES = 4 << 20;

  private final Bucket bucket;
  private final String name;
  private final Listing listing;
  private final long sizeBytes;
  private FileParts parts;
  private byte[] chunk = {};
  private int chunkOffset;

  /** The offset in the file at which {@code chunk} ends. */
  private long offset;

  /** Lists the file's parts. */
  interface Listing {
    FileParts list() throws IOException;
  }

  /**
   * @param name the file's location, for error messages
   */
  PartsInputStream(Bucket bucket, String name, Listing listing) throws IOException {
    this.bucket = bucket;
    this.name = name;
    this.listing = listing;
    parts = listing.list();
    sizeBytes = parts.sizeBytes();
  }

  @Override
  public int read() throws IOException {
    return isAtEnd() ? -1 : chunk[chunkOffset++] & 0xff;
  }

  @Override
  public int read(byte[] buffer, int start, int length) throws IOException {
    if (length == 0) {
      return 0;
    }
    if (isAtEnd()) {
      return -1;
    }
    int copied = Math.min(length, chunk.length - chunkOffset);
    System.arraycopy(chunk, chunkOffset, buffer, start, copied);
    chunkOffset += copied;
    return copied;
  }

  private boolean isAtEnd() throws IOException {
    while (chunkOffset == chunk.length) {
      if (offset >= sizeBytes) {
        return true;
      }
      Part part = parts.at(offset).orElse(null);
      if (part == null || !fetch(part)) {
        FileParts fresh = listing.list();
        if (fresh.attempt() != parts.attempt() || fresh.hasWholeObject()) {
          throw new NoSuchFileException(name); // replaced, so the bytes so far are of no use
        }
        parts = fresh;
        if (parts.at(offset).filter(other -> !other.equals(part)).isEmpty()) {
          throw new CorruptSnapshotException("the object with byte " + offset + " is missing");
        }
      }
    }
    return false;
  }

  /** Reads the next chunk. Returns false if the object is not as listed. */
  private boolean fetch(Part part) throws IOException {
    int length = (int) Math.min(part.storedEnd() - offset, CHUNK_BYTES);
    // A request for 1 byte more reveals that a longer object has replaced this one.
    int extra = part.isWhole() && offset + length == part.end() ? 1 : 0;
    byte[] bytes;
    try {
      bytes = bucket.get(part.key(), offset - part.begin(), length + extra);
    } catch (NoSuchFileException deleted) {
      return false;
    }
    if (bytes.length != length) {
      return false;
    }
    chunk = bytes;
    chunkOffset = 0;
    offset += length;
    return true;
  }
}
