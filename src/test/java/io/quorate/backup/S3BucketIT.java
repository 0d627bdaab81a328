package io.quorate.backup;

import io.quorate.testing.ObjectStoreServer;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;

/** Runs the bucket tests against a mock, which needs only a JDK. */
@Tag("scheduled") // MinioIT runs them on each push
class S3BucketIT extends BucketTestBase {
  @Override
  ObjectStoreServer startStore(Path directory) throws Exception {
    return ObjectStoreServer.startMock(directory);
  }
}
