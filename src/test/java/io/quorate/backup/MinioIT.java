package io.quorate.backup;

import io.quorate.testing.ObjectStoreServer;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;

/** Runs the bucket tests against a real server, which checks signatures and lists differently. */
@Tag("campaign")
@Requires(Prerequisite.MINIO)
class MinioIT extends BucketTestBase {
  @Override
  ObjectStoreServer startStore(Path directory) throws Exception {
    return ObjectStoreServer.startMinio(directory);
  }
}
