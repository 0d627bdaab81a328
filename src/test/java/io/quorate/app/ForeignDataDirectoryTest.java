package io.quorate.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ForeignDataDirectoryTest {
  @TempDir Path dir;

  @ParameterizedTest
  @CsvSource({
    "member/snap/db, quorate restore",
    "snap/db, quorate restore",
    "default.etcd/member/snap/db, quorate restore",
    "member/wal/0000000000000000-0000000000000000.wal, quorate restore",
    "version-2/snapshot.1a00000003, quorate migrate",
    "version-2/snapshot.0.gz, quorate migrate",
    "data/version-2/log.1, quorate migrate"
  })
  void directoryOfAnotherServerIsRejected(String file, String command) throws IOException {
    create(file);

    assertThatThrownBy(() -> ForeignDataDirectory.reject(dir))
        .isInstanceOfSatisfying(
            StartupException.class, failure -> assertThat(failure.action()).contains(command));
  }

  /** Earlier releases started in such a directory, and their data must still open. */
  @Test
  void directoryThatMemberHasUsedIsAccepted() throws IOException {
    create("member/snap/db");
    create("boot");

    assertThatCode(() -> ForeignDataDirectory.reject(dir)).doesNotThrowAnyException();
  }

  @Test
  void newSubdirectoryBesideEtcdDataIsAccepted() throws IOException {
    create("member/snap/db");

    assertThatCode(() -> ForeignDataDirectory.reject(dir.resolve("quorate")))
        .doesNotThrowAnyException();
  }

  private void create(String file) throws IOException {
    Files.createDirectories(dir.resolve(file).getParent());
    Files.createFile(dir.resolve(file));
  }
}
