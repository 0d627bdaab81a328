package io.quorate.backup;

import io.quorate.backup.Bucket.ObjectInfo;
import io.quorate.config.BucketUrl;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** An S3 bucket that holds member archives, each under {@code CLUSTER/member-N/}. */
final class S3ArchiveLocation implements ArchiveLocation {
  private static final int MAX_DEPTH = 2;

  private final BucketUrl url;
  private @Nullable S3Bucket bucket;

  S3ArchiveLocation(BucketUrl url) {
    this.url = url;
  }

  /**
   * Opens the bucket lazily: creating the client takes about 1 s and may query the network for this
   * machine's identity.
   */
  private synchronized S3Bucket bucket() throws IOException {
    if (bucket == null) {
      bucket = S3Bucket.open(url.bucket());
    }
    return bucket;
  }

  @Override
  public ArchiveStore open(String clusterId, int member, Path dataDir) throws IOException {
    return S3ArchiveStore.open(bucket(), url.resolve(clusterId).resolve("member-" + member));
  }

  @Override
  public List<MemberSource> sources() throws IOException {
    return sources(bucket(), url);
  }

  static List<MemberSource> sources(Bucket bucket, BucketUrl url) throws IOException {
    var folders = new TreeSet<String>();
    for (ObjectInfo item : bucket.list(url.prefix())) {
      String folder = folder(item.key().substring(url.prefix().length()));
      if (folder != null) {
        folders.add(folder);
      }
    }
    var sources = new ArrayList<MemberSource>();
    for (String folder : folders) {
      BucketUrl memberUrl = url;
      BucketUrl cluster = url;
      for (String name : folder.isEmpty() ? new String[0] : folder.split("/")) {
        cluster = memberUrl;
        memberUrl = memberUrl.resolve(name);
      }
      var store = S3ArchiveStore.openReadOnly(bucket, memberUrl);
      sources.add(new MemberSource(store, cluster.toString()));
    }
    return sources;
  }

  /**
   * Returns the folder of the archive file that an object is, or is a part of. Returns null for any
   * other object.
   */
  private static @Nullable String folder(String key) {
    String[] names = key.split("/");
    for (int i = 0; i < names.length && i <= MAX_DEPTH; i++) {
      if (ArchiveFileName.parse(names[i]).isPresent()) {
        return String.join("/", List.of(names).subList(0, i));
      }
    }
    return null;
  }

  @Override
  public String toString() {
    return url.toString();
  }

  @Override
  public synchronized void close() {
    if (bucket != null) {
      bucket.close();
      bucket = null;
    }
  }
}
