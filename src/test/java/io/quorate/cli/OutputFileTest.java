package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Requires(Prerequisite.LINUX)
class OutputFileTest {
  @TempDir Path dir;

  @Test
  void incompleteFileOfALaterCommandIsNotCommitted() throws IOException {
    Path file = Files.writeString(dir.resolve("file"), "previous");
    var earlier = new OutputFile(file);
    var later = new OutputFile(file);

    try (FileChannel first = earlier.createPart();
        FileChannel second = later.createPart()) {
      first.write(ByteBuffer.wrap(new byte[] {'1'}));
      assertThatThrownBy(earlier::commit).hasMessageContaining("another command");
      earlier.discard();
      assertThat(file).hasContent("previous");

      second.write(ByteBuffer.wrap(new byte[] {'2'}));
      later.commit();
    }

    assertThat(file).hasContent("2");
  }

  @Test
  void linkToAMissingFileIsFollowed() throws IOException {
    Path link = Files.createSymbolicLink(dir.resolve("link"), Path.of("missing"));

    OutputFile output = OutputFile.following(link).orElseThrow();
    output.createPart().close();
    output.commit();

    assertThat(link).isSymbolicLink();
    assertThat(dir.resolve("missing")).isEmptyFile();
  }
}
