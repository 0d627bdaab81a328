package io.quorate.backup;

import io.quorate.backup.FileParts.Part;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Appends to a file in a bucket. A sync uploads only the new bytes, as one part. To limit the
 * number of objects, every 128th part also covers the 127 before it, and a final part covers
 * everything since the previous final one, after 4 MB and at the end of the file. A byte is thus
 * uploaded at most 3 times. {@link S3ArchiveStore#list} deletes the covered parts, so a sync is one
 * request.
 *
 * <p>Not thread-safe.
 */
final class AppendableS3File implements ArchiveStore.AppendableFile {
  private static final Logger LOG = LoggerFactory.getLogger(AppendableS3File.class);
  static final int SYNCS_PER_MERGE = 128;
  private static final int FINAL_PART_BYTES = 4 << 20;

  private final Bucket bucket;
  private final String fileKey;
  private final int attempt;

  /** The bytes after the last final part, which ends at {@code tailOffset}. */
  private final S3Bucket.Buffer tail = new S3Bucket.Buffer();

  private long tailOffset;

  // Prefixes of the tail: mergedBytes <= durableBytes <= tail.size()
  private int mergedBytes;
  private int durableBytes;

  private int unmergedParts;
  private boolean isOnePart;

  AppendableS3File(Bucket bucket, String fileKey, int attempt) {
    this.bucket = bucket;
    this.fileKey = fileKey;
    this.attempt = attempt;
  }

  @Override
  public void append(byte[] bytes) throws IOException {
    tail.writeBytes(bytes);
    if (tail.size() >= FINAL_PART_BYTES) {
      putFinalPart();
    }
  }

  @Override
  public void force() throws IOException {
    if (tail.size() == durableBytes) {
      return;
    }
    if (unmergedParts + 1 < SYNCS_PER_MERGE) {
      putFrom(durableBytes);
      unmergedParts++;
    } else {
      putFrom(mergedBytes);
      mergedBytes = durableBytes;
      unmergedParts = 0;
    }
  }

  private void putFinalPart() throws IOException {
    putFrom(0);
    tailOffset = sizeBytes();
    tail.reset();
    mergedBytes = 0;
    durableBytes = 0;
    unmergedParts = 0;
  }

  private void putFrom(int offset) throws IOException {
    bucket.put(Part.key(fileKey, attempt, tailOffset + offset, sizeBytes()), tail.from(offset));
    durableBytes = tail.size();
    isOnePart = offset == 0;
  }

  @Override
  public long sizeBytes() {
    return tailOffset + tail.size();
  }

  /** Discards the bytes that were not forced. If there are none, merges the small parts. */
  @Override
  public void close() {
    if (durableBytes > 0 && durableBytes == tail.size() && !isOnePart) {
      try {
        putFinalPart();
      } catch (IOException e) {
        LOG.debug("Failed to merge the parts of a changes file; they stay as they are", e);
      }
    }
  }
}
