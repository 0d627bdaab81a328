package io.quorate.backup;

import io.quorate.config.BucketUrl;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** The root under which members store their archives: a directory or an S3 bucket. Thread-safe. */
interface ArchiveLocation extends Closeable {

  /**
   * @param location a file system path or a {@link BucketUrl}
   */
  static ArchiveLocation of(String location) {
    return BucketUrl.isBucketUrl(location)
        ? new S3ArchiveLocation(BucketUrl.parse(location))
        : new DirectoryArchiveLocation(Path.of(location));
  }

  /** Like {@link #of}, for a location that the configuration has not validated. */
  static ArchiveLocation parse(String location) throws IOException {
    try {
      return of(location);
    } catch (IllegalArgumentException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /**
   * Opens one member's archive for writing. Only one process may have it open at a time.
   *
   * @param dataDir the member's data directory
   * @throws IOException with a message for the operator
   */
  ArchiveStore open(String clusterId, int member, Path dataDir) throws IOException;

  /** Returns all member archives under this location, read-only. The location may itself be one. */
  List<MemberSource> sources() throws IOException;

  /**
   * One member's archive.
   *
   * @param cluster the name of the parent location, which holds the archives of all members of the
   *     cluster
   */
  record MemberSource(ArchiveStore store, String cluster) {}
}
