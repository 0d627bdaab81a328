package io.quorate.backup;

import io.quorate.backup.Bucket.ObjectInfo;
import io.quorate.backup.FileParts.Part;
import io.quorate.config.BucketUrl;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Stores one member's archive in an S3 bucket.
 *
 * <p>Objects cannot be appended to, and an object that is written twice may end up with the older
 * content. A changes file is therefore a folder of write-once objects, its {@link FileParts}. It
 * stays one when it is re-encrypted, because MinIO does not list {@code a/b} while the object
 * {@code a} exists, and so the old parts could not be found and deleted.
 *
 * <p>A sync writes one small part, because replacing the last one would upload up to 4 MB and could
 * disturb a restore. Merging the parts uploads a change up to 3 times.
 */
final class S3ArchiveStore implements ArchiveStore {
  /** Above the attempt of any part that a whole object of an earlier release may hide. */
  private static final int MAX_HIDDEN_ATTEMPT = 1_000_000;

  private static final int MAX_SALVAGE_BYTES = 1 << 30;

  /** The name of the object that identifies the process that writes to this archive. */
  private static final String OWNER_OBJECT = "owner";

  private final Bucket bucket;
  private final BucketUrl url;
  private final byte @Nullable [] owner;
  private final AtomicInteger lastAttempt = new AtomicInteger();

  /** The changes files that were whole objects in the last listing. */
  private volatile Set<ArchiveFileName> wholeChangesFiles = Set.of();

  /** Whether another process has taken over ownership of the archive. */
  private volatile boolean ownershipLost;

  private S3ArchiveStore(Bucket bucket, BucketUrl url, byte @Nullable [] owner) {
    this.bucket = bucket;
    this.url = url;
    this.owner = owner;
  }

  /** Opens an existing archive read-only. */
  static S3ArchiveStore openReadOnly(Bucket bucket, BucketUrl url) {
    return new S3ArchiveStore(bucket, url, null);
  }

  /** Opens the archive for writing and takes ownership. A previous owner fails within 1 minute. */
  static S3ArchiveStore open(Bucket bucket, BucketUrl url) throws IOException {
    byte[] owner = UUID.randomUUID().toString().getBytes(StandardCharsets.US_ASCII);
    writeOwner(bucket, url, owner);
    bucket.abortUploads(url.prefix());
    return new S3ArchiveStore(bucket, url, owner);
  }

  private static void writeOwner(Bucket bucket, BucketUrl url, byte[] owner) throws IOException {
    bucket.put(url.prefix() + OWNER_OBJECT, ByteBuffer.wrap(owner));
  }

  private void requireOwner() throws IOException {
    if (owner == null) {
      return;
    }
    if (!ownershipLost) {
      try {
        ownershipLost =
            !Arrays.equals(owner, bucket.get(url.prefix() + OWNER_OBJECT, 0, owner.length));
      } catch (NoSuchFileException deleted) {
        writeOwner(bucket, url, owner); // a lifecycle rule of the bucket may have deleted it
      }
    }
    if (ownershipLost) {
      throw new IOException(
          url
              + " is in use by another process: two members have the same member ID and cluster"
              + " ID");
    }
  }

  /** Lists the parts of all files under {@code prefix}, including superseded ones. */
  private Map<ArchiveFileName, FileParts> listParts(String prefix) throws IOException {
    var parts = new TreeMap<ArchiveFileName, List<Part>>();
    for (ObjectInfo item : bucket.list(prefix)) {
      String name = item.key().substring(url.prefix().length());
      int slash = name.indexOf('/');
      ArchiveFileName file =
          ArchiveFileName.parse(slash < 0 ? name : name.substring(0, slash)).orElse(null);
      if (file != null) {
        Optional<Part> part =
            slash < 0 ? Optional.of(Part.whole(item)) : Part.parse(item, name.substring(slash + 1));
        part.ifPresent(found -> parts.computeIfAbsent(file, key -> new ArrayList<>()).add(found));
      }
    }
    var files = new TreeMap<ArchiveFileName, FileParts>();
    parts.forEach((file, found) -> files.put(file, new FileParts(found)));
    return files;
  }

  private FileParts partsOf(ArchiveFileName file) throws IOException {
    return listParts(keyOf(file)).getOrDefault(file, FileParts.NONE);
  }

  private FileParts existingPartsOf(ArchiveFileName file) throws IOException {
    FileParts parts = partsOf(file);
    if (parts.all().isEmpty()) {
      throw new NoSuchFileException(url + "/" + file.name());
    }
    return parts;
  }

  private String keyOf(ArchiveFileName file) {
    return url.prefix() + file.name();
  }

  /** The owner also deletes superseded parts here, which keeps that work out of the syncs. */
  @Override
  public SortedMap<ArchiveFileName, Long> list() throws IOException {
    requireOwner();
    var sizes = new TreeMap<ArchiveFileName, Long>();
    var whole = new HashSet<ArchiveFileName>();
    for (var file : listParts(url.prefix()).entrySet()) {
      sizes.put(file.getKey(), file.getValue().sizeBytes());
      if (!file.getKey().isBackup() && file.getValue().hasWholeObject()) {
        whole.add(file.getKey());
      }
      if (owner != null) {
        deleteAll(file.getValue().superseded());
      }
    }
    wholeChangesFiles = whole;
    return Collections.unmodifiableSortedMap(sizes);
  }

  @Override
  public boolean mayHideOldCopy(ArchiveFileName file) {
    return wholeChangesFiles.contains(file);
  }

  @Override
  public InputStream read(ArchiveFileName file) throws IOException {
    return new PartsInputStream(bucket, url + "/" + file.name(), () -> existingPartsOf(file));
  }

  @Override
  public byte[] readHead(ArchiveFileName file, int length) throws IOException {
    Part first = existingPartsOf(file).at(0).orElse(null);
    return first == null
        ? new byte[0]
        : bucket.get(first.key(), 0, (int) Math.min(length, first.storedEnd()));
  }

  /** Missing bytes are zeros. */
  @Override
  public byte[] salvage(ArchiveFileName file) throws IOException {
    FileParts parts = existingPartsOf(file);
    if (parts.sizeBytes() > MAX_SALVAGE_BYTES) {
      return new byte[0]; // no changes file is that large
    }
    byte[] content = new byte[(int) parts.sizeBytes()];
    long coveredEnd = 0;
    for (Part part : parts.current()) {
      if (part.storedEnd() > Math.max(coveredEnd, part.begin())) {
        byte[] bytes = bucket.get(part.key(), 0, (int) (part.storedEnd() - part.begin()));
        System.arraycopy(bytes, 0, content, (int) part.begin(), bytes.length);
        coveredEnd = part.storedEnd();
      }
    }
    return content;
  }

  @Override
  public void write(ArchiveFileName file, Contents contents) throws IOException {
    requireOwner();
    if (file.isBackup()) {
      bucket.upload(keyOf(file), contents);
      return;
    }
    long sizeBytes = countBytes(contents, OutputStream.nullOutputStream()); // for the key
    FileParts previous = partsOf(file);
    bucket.upload(
        Part.key(keyOf(file), nextAttempt(previous), 0, sizeBytes),
        out -> {
          if (countBytes(contents, out) != sizeBytes) {
            throw new IOException(file.name() + " changed while it was re-encrypted");
          }
        });
    if (previous.hasWholeObject()) {
      bucket.delete(keyOf(file));
    }
    deleteAll(partsOf(file).superseded());
  }

  /** Writes the contents and returns their size. */
  private static long countBytes(Contents contents, OutputStream destination) throws IOException {
    var counter =
        new FilterOutputStream(destination) {
          long count;

          @Override
          public void write(int b) throws IOException {
            out.write(b);
            count++;
          }

          @Override
          public void write(byte[] bytes, int offset, int length) throws IOException {
            out.write(bytes, offset, length);
            count += length;
          }
        };
    contents.writeTo(counter);
    return counter.count;
  }

  @Override
  public AppendableFile createAppendable(ArchiveFileName file) throws IOException {
    requireOwner();
    FileParts previous = partsOf(file);
    if (previous.hasWholeObject()) {
      delete(file);
    }
    return new AppendableS3File(bucket, keyOf(file), nextAttempt(previous));
  }

  /** Never repeats an attempt: an upload that timed out may still arrive after the listing. */
  private int nextAttempt(FileParts previous) {
    int listed = previous.hasWholeObject() ? MAX_HIDDEN_ATTEMPT : previous.attempt();
    return lastAttempt.updateAndGet(last -> Math.max(last, listed) + 1);
  }

  @Override
  public void delete(ArchiveFileName file) throws IOException {
    FileParts parts = partsOf(file);
    List<Part> superseded = parts.superseded();
    deleteAll(superseded);
    // From the end, so that an interruption leaves a shorter file and not a damaged one.
    deleteAll(
        parts.all().stream()
            .filter(part -> !superseded.contains(part))
            .sorted(Comparator.comparingLong(Part::begin).reversed())
            .toList());
    if (!file.isBackup() && parts.hasWholeObject()) {
      deleteAll(partsOf(file).all()); // those that it has hidden
    }
  }

  private void deleteAll(List<Part> parts) throws IOException {
    for (Part part : parts) {
      bucket.delete(part.key());
    }
  }

  /** A bucket has no known capacity limit. */
  @Override
  public long availableBytes(long reservedBytes) {
    return Long.MAX_VALUE;
  }

  @Override
  public String toString() {
    return url.toString();
  }

  @Override
  public void close() {}
}
