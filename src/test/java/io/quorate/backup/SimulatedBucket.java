package io.quorate.backup;

import io.quorate.config.BucketUrl;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;

/** A bucket in memory, and the archive location in it. Not thread-safe. */
final class SimulatedBucket extends SimulatedStorage implements Bucket {
  private static final BucketUrl ROOT = BucketUrl.parse("s3://simulated");

  /** Whether listings omit {@code a/b} while the object {@code a} exists, as MinIO's do. */
  boolean hidesChildren;

  long uploadedBytes;

  /** Receives the key of each completed {@link #upload}. */
  Consumer<String> afterUpload = key -> {};

  /** Receives the key of each object that is about to be deleted. */
  Consumer<String> beforeDelete = key -> {};

  @Override
  public List<ObjectInfo> list(String prefix) throws IOException {
    beforeRequest.run();
    return objectsUnder(prefix).entrySet().stream()
        .filter(object -> !hidesChildren || !objects.containsKey(parentOf(object.getKey())))
        .map(object -> new ObjectInfo(object.getKey(), object.getValue().length))
        .toList();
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
    afterUpload.accept(key);
  }

  @Override
  public void delete(String key) throws IOException {
    beforeRequest.run();
    beforeDelete.accept(key);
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
}
