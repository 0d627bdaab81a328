package io.quorate.backup;

import io.quorate.config.BucketUrl;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/** A bucket in memory, and the archive location in it. Not thread-safe. */
final class SimulatedBucket implements Bucket, ArchiveLocation {
  private static final BucketUrl ROOT = BucketUrl.parse("s3://simulated");

  final NavigableMap<String, byte[]> objects = new TreeMap<>();

  /** Whether listings omit {@code a/b} while the object {@code a} exists, as MinIO's do. */
  boolean hidesChildren;

  /** Runs before each request, which fails if it throws. */
  Hook beforeRequest = () -> {};

  /** Runs after a request has changed an object. The response is lost if it throws. */
  Hook afterChange = () -> {};

  long uploadedBytes;

  interface Hook {
    void run() throws IOException;
  }

  @Override
  public List<ObjectInfo> list(String prefix) throws IOException {
    beforeRequest.run();
    return objects.subMap(prefix, prefix + Character.MAX_VALUE).entrySet().stream()
        .filter(object -> !hidesChildren || !objects.containsKey(parentOf(object.getKey())))
        .map(object -> new ObjectInfo(object.getKey(), object.getValue().length))
        .toList();
  }

  static String parentOf(String key) {
    return key.substring(0, key.lastIndexOf('/'));
  }

  @Override
  public byte[] get(String key, long offset, int length) throws IOException {
    beforeRequest.run();
    byte[] bytes = objects.get(key);
    if (bytes == null) {
      throw new NoSuchFileException(key);
    }
    return Arrays.copyOfRange(
        bytes, (int) Math.min(offset, bytes.length), (int) Math.min(offset + length, bytes.length));
  }

  @Override
  public void put(String key, ByteBuffer bytes) throws IOException {
    beforeRequest.run();
    byte[] content = new byte[bytes.remaining()];
    bytes.duplicate().get(content);
    objects.put(key, content);
    uploadedBytes += content.length;
    afterChange.run();
  }

  @Override
  public void upload(String key, ArchiveStore.Contents contents) throws IOException {
    var out = new ByteArrayOutputStream();
    contents.writeTo(out);
    put(key, ByteBuffer.wrap(out.toByteArray()));
  }

  @Override
  public void delete(String key) throws IOException {
    beforeRequest.run();
    objects.remove(key);
    afterChange.run();
  }

  /** An upload is one request here, so none is ever incomplete. */
  @Override
  public void abortUploads(String prefix) {}

  @Override
  public ArchiveStore open(String clusterId, int member, Path dataDir) throws IOException {
    return S3ArchiveStore.open(this, ROOT.resolve(clusterId).resolve("member-" + member));
  }

  @Override
  public List<MemberSource> sources() throws IOException {
    return S3ArchiveLocation.sources(this, ROOT);
  }

  @Override
  public String toString() {
    return ROOT.toString();
  }

  @Override
  public void close() {}
}
