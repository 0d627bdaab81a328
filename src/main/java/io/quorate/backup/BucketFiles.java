package io.quorate.backup;

import io.quorate.config.BucketUrl;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/** Lets an {@code s3://} location name a single backup file, and not only an archive. */
public final class BucketFiles {
  private static final int CHUNK_BYTES = 8 << 20;

  private BucketFiles() {}

  /**
   * Returns the path of a private copy, which is deleted on exit, if {@code location} is an object
   * in a bucket. Returns any other location unchanged.
   */
  public static String downloadIfFile(String location) throws IOException {
    if (!BucketUrl.isBucketUrl(location) || location.endsWith("/")) {
      return location;
    }
    BucketUrl url;
    try {
      url = BucketUrl.parse(location);
    } catch (IllegalArgumentException e) {
      throw new IOException(e.getMessage(), e);
    }
    if (url.prefix().isEmpty()) {
      return location;
    }
    String key = url.prefix().substring(0, url.prefix().length() - 1);
    try (S3Bucket bucket = S3Bucket.open(url.bucket())) {
      return isObject(bucket, key) ? download(bucket, key).toString() : location;
    }
  }

  /** A role for an archive may be denied this key. Reading the archive reports any other error. */
  private static boolean isObject(Bucket bucket, String key) {
    try {
      return bucket.get(key, 0, 1).length > 0;
    } catch (IOException e) {
      return false;
    }
  }

  private static Path download(Bucket bucket, String key) throws IOException {
    Path file = Files.createTempFile("quorate-download-", ".backup"); // readable only by its owner
    file.toFile().deleteOnExit();
    try (OutputStream out = Files.newOutputStream(file)) {
      byte[] chunk;
      long offset = 0;
      do {
        chunk = bucket.get(key, offset, CHUNK_BYTES);
        out.write(chunk);
        offset += chunk.length;
      } while (chunk.length == CHUNK_BYTES);
    }
    return file;
  }
}
