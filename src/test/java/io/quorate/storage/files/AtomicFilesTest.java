package io.quorate.storage.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.quorate.testing.WindowsFileSystem;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AtomicFilesTest {
  @Test
  void longerTemporaryFileOfAnEarlierAttemptLeavesNoTail(@TempDir Path directory)
      throws IOException {
    Path file = Files.writeString(directory.resolve("file"), "old");
    Path tempFile = Files.writeString(directory.resolve("temp"), "interrupted");

    AtomicFiles.replace(file, tempFile, new byte[] {'x'});

    assertThat(file).hasContent("x");
    assertThat(tempFile).doesNotExist();
  }

  @Test
  void replacementWaitsForReaderUnderWindowsRules(@TempDir Path directory) throws IOException {
    var windows = new WindowsFileSystem();
    Path file = Files.writeString(windows.wrap(directory).resolve("file"), "old");
    FileChannel reader = FileChannel.open(file);
    windows.closeAfterRejectedMove(reader);

    AtomicFiles.replace(file, file.resolveSibling("temp"), new byte[] {'x'});

    assertThat(reader.isOpen()).as("the first attempt was rejected").isFalse();
    assertThat(file).hasContent("x");
  }

  @Test
  void failedWriteKeepsTheOldContents(@TempDir Path directory) throws IOException {
    Path file = Files.writeString(directory.resolve("file"), "old");
    Path tempFile = directory.resolve("temp");
    AtomicFiles.Contents failing =
        channel -> {
          channel.write(ByteBuffer.allocate(1));
          throw new IOException("No space left on device");
        };

    assertThatIOException().isThrownBy(() -> AtomicFiles.replace(file, tempFile, failing));

    assertThat(file).hasContent("old");
    assertThat(tempFile).doesNotExist();
  }
}
