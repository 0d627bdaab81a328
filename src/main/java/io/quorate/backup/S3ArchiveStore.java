package io.quorate.backup;

import io.quorate.backup.S3Bucket.ObjectInfo;
import io.quorate.config.BucketUrl;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Stores one member's archive in an S3 bucket.
 *
 * <p>Objects cannot be appended to, and an object that is written twice may end up with the older
 * content. An appendable file is therefore a folder of write-once objects: {@code
 * FILE/ATTEMPT-BEGIN-END} holds the bytes from BEGIN to END. Each sync replaces the last part with
 * a longer one that starts at the same offset, until the part reaches {@link #PART_BYTES}. When
 * such a file is re-encrypted, one whole object supersedes its folder.
 */
final class S3ArchiveStore implements ArchiveStore {
  /** A trade-off: larger parts re-upload more bytes per sync, smaller ones create more objects. */
  private static final int PART_BYTES = 4 << 20;

  private static final Pattern PART = Pattern.compile("(\\d{1,9})-(\\d{1,18})-(\\d{1,18})");

  /** The name of the object that identifies the process that writes to this archive. */
  private static final String OWNER_OBJECT = "owner";

  private final S3Bucket bucket;
  private final BucketUrl url;
  private final byte @Nullable [] owner;

  /** Whether another process has taken over ownership of the archive. */
  private volatile boolean ownershipLost;

  private S3ArchiveStore(S3Bucket bucket, BucketUrl url, byte @Nullable [] owner) {
    this.bucket = bucket;
    this.url = url;
    this.owner = owner;
  }

  /** Opens an existing archive read-only. */
  static S3ArchiveStore openReadOnly(S3Bucket bucket, BucketUrl url) {
    return new S3ArchiveStore(bucket, url, null);
  }

  /** Opens the archive for writing and takes ownership. A previous owner fails within 1 minute. */
  static S3ArchiveStore open(S3Bucket bucket, BucketUrl url) throws IOException {
    byte[] owner = UUID.randomUUID().toString().getBytes(StandardCharsets.US_ASCII);
    writeOwner(bucket, url, owner);
    bucket.abortUploads(url.prefix());
    return new S3ArchiveStore(bucket, url, owner);
  }

  private static void writeOwner(S3Bucket bucket, BucketUrl url, byte[] owner) throws IOException {
    var body = new S3Bucket.Buffer();
    body.writeBytes(owner);
    bucket.put(url.prefix() + OWNER_OBJECT, body);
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

  /** One object: a part of an appendable file, or a complete file. */
  private record Part(String key, int attempt, long begin, long end) {
    /** The attempt of a complete file, which supersedes all others. */
    static final int WHOLE = Integer.MAX_VALUE;

    static Optional<Part> parse(ObjectInfo item, String name) {
      Matcher numbers = PART.matcher(name);
      return numbers.matches()
          ? Optional.of(
              new Part(
                  item.key(),
                  Integer.parseInt(numbers.group(1)),
                  Long.parseLong(numbers.group(2)),
                  Long.parseLong(numbers.group(3))))
          : Optional.empty();
    }
  }

  /** Lists all parts under {@code prefix}, including superseded ones. */
  private Map<ArchiveFileName, List<Part>> listParts(String prefix) throws IOException {
    var parts = new HashMap<ArchiveFileName, List<Part>>();
    for (ObjectInfo item : bucket.list(prefix)) {
      String name = item.key().substring(url.prefix().length());
      int slash = name.indexOf('/');
      ArchiveFileName file =
          ArchiveFileName.parse(slash < 0 ? name : name.substring(0, slash)).orElse(null);
      if (file != null) {
        Optional<Part> part =
            slash < 0
                ? Optional.of(new Part(item.key(), Part.WHOLE, 0, item.sizeBytes()))
                : Part.parse(item, name.substring(slash + 1));
        part.ifPresent(found -> parts.computeIfAbsent(file, key -> new ArrayList<>()).add(found));
      }
    }
    return parts;
  }

  /** Returns the contiguous parts of the newest attempt, starting at offset 0. */
  private static List<Part> contiguousParts(List<Part> parts) {
    int newest = parts.stream().mapToInt(Part::attempt).max().orElse(0);
    var longestByOffset = new HashMap<Long, Part>();
    for (Part part : parts) {
      if (part.attempt == newest) {
        longestByOffset.merge(
            part.begin,
            part,
            (a, b) -> Collections.max(List.of(a, b), Comparator.comparingLong(Part::end)));
      }
    }
    var contiguous = new ArrayList<Part>();
    for (Part next = longestByOffset.get(0L); next != null; next = longestByOffset.get(next.end)) {
      contiguous.add(next);
      if (next.end <= next.begin) {
        break;
      }
    }
    return contiguous;
  }

  @Override
  public SortedMap<ArchiveFileName, Long> list() throws IOException {
    requireOwner();
    var sizes = new TreeMap<ArchiveFileName, Long>();
    for (var file : listParts(url.prefix()).entrySet()) {
      List<Part> contiguous = contiguousParts(file.getValue());
      sizes.put(file.getKey(), contiguous.isEmpty() ? 0 : contiguous.getLast().end);
      if (owner != null) {
        deleteReplacedParts(file.getValue()); // left by a crash during write()
      }
    }
    return Collections.unmodifiableSortedMap(sizes);
  }

  /** Deletes the parts of a file that a whole object has replaced. */
  private void deleteReplacedParts(List<Part> parts) throws IOException {
    if (parts.stream().anyMatch(part -> part.attempt == Part.WHOLE)) {
      for (Part part : parts) {
        if (part.attempt != Part.WHOLE) {
          bucket.delete(part.key);
        }
      }
    }
  }

  @Override
  public InputStream read(ArchiveFileName file) throws IOException {
    return new PartsStream(bucket, partsOf(file));
  }

  @Override
  public byte[] readHead(ArchiveFileName file, int length) throws IOException {
    List<Part> parts = partsOf(file);
    return parts.isEmpty() || parts.getFirst().end == 0
        ? new byte[0]
        : bucket.get(parts.getFirst().key, 0, (int) Math.min(length, parts.getFirst().end));
  }

  private List<Part> partsOf(ArchiveFileName file) throws IOException {
    List<Part> parts = listParts(url.prefix() + file.name()).get(file);
    if (parts == null) {
      throw new NoSuchFileException(url + "/" + file.name());
    }
    return contiguousParts(parts);
  }

  /** Reads parts with ranged requests, so that a slow reader does not hold a connection open. */
  private static final class PartsStream extends InputStream {
    private final S3Bucket bucket;
    private final List<Part> parts;
    private int partIndex;
    private long partOffset;
    private byte[] chunk = {};
    private int chunkOffset;

    PartsStream(S3Bucket bucket, List<Part> parts) {
      this.bucket = bucket;
      this.parts = parts;
    }

    private boolean isAtEnd() throws IOException {
      while (chunkOffset == chunk.length) {
        if (partIndex == parts.size()) {
          return true;
        }
        Part current = parts.get(partIndex);
        long remaining = current.end - current.begin - partOffset;
        if (remaining == 0) {
          partIndex++;
          partOffset = 0;
          continue;
        }
        chunk = bucket.get(current.key, partOffset, (int) Math.min(remaining, PART_BYTES));
        chunkOffset = 0;
        partOffset += chunk.length;
        if (chunk.length == 0) {
          throw new IOException(current.key + " is shorter than its listed size");
        }
      }
      return false;
    }

    @Override
    public int read() throws IOException {
      return isAtEnd() ? -1 : chunk[chunkOffset++] & 0xff;
    }

    @Override
    public int read(byte[] buffer, int offset, int length) throws IOException {
      if (length == 0) {
        return 0;
      }
      if (isAtEnd()) {
        return -1;
      }
      int copied = Math.min(length, chunk.length - chunkOffset);
      System.arraycopy(chunk, chunkOffset, buffer, offset, copied);
      chunkOffset += copied;
      return copied;
    }
  }

  @Override
  public void write(ArchiveFileName file, Contents contents) throws IOException {
    requireOwner();
    bucket.upload(url.prefix() + file.name(), contents);
    if (!file.isBackup()) {
      deleteReplacedParts(listParts(url.prefix() + file.name()).getOrDefault(file, List.of()));
    }
  }

  @Override
  public AppendableFile createAppendable(ArchiveFileName file) throws IOException {
    requireOwner();
    String folder = url.prefix() + file.name() + "/";
    List<Part> previousParts = listParts(url.prefix() + file.name()).getOrDefault(file, List.of());
    if (previousParts.stream().anyMatch(part -> part.attempt == Part.WHOLE)) {
      delete(file);
      previousParts = List.of();
    }
    int attempt = 1 + previousParts.stream().mapToInt(Part::attempt).max().orElse(0);
    return new AppendableS3File(folder + attempt, previousParts);
  }

  @Override
  public void delete(ArchiveFileName file) throws IOException {
    for (Part part : listParts(url.prefix() + file.name()).getOrDefault(file, List.of())) {
      bucket.delete(part.key);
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

  private final class AppendableS3File implements AppendableFile {
    private final String name;

    /** Appended bytes that do not belong to a full-sized, final part yet. */
    private final S3Bucket.Buffer tail = new S3Bucket.Buffer();

    private long tailOffset;
    private int durableTailBytes;

    /** The keys of the objects that the next part supersedes. */
    private List<String> supersededKeys;

    AppendableS3File(String name, List<Part> previousParts) {
      this.name = name;
      this.supersededKeys = previousParts.stream().map(Part::key).toList();
    }

    @Override
    public void append(byte[] bytes) throws IOException {
      tail.writeBytes(bytes);
      if (tail.size() >= PART_BYTES) {
        force();
      }
    }

    @Override
    public void force() throws IOException {
      if (tail.size() == durableTailBytes) {
        return;
      }
      String key = name + "-" + tailOffset + "-" + sizeBytes();
      bucket.put(key, tail);
      durableTailBytes = tail.size();
      for (String supersededKey : supersededKeys) {
        bucket.delete(supersededKey);
      }
      if (tail.size() >= PART_BYTES) {
        tailOffset = sizeBytes();
        tail.reset();
        durableTailBytes = 0;
        supersededKeys = List.of();
      } else {
        supersededKeys = List.of(key);
      }
    }

    @Override
    public long sizeBytes() {
      return tailOffset + tail.size();
    }

    /** Discards the bytes that were not forced. */
    @Override
    public void close() {}
  }
}
