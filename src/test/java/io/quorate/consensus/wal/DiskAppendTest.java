package io.quorate.consensus.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.Seeds;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@link Disk#openToAppend} on the file system that the tests run on. */
class DiskAppendTest {
  @TempDir Path directory;

  /** Uses one file size that is block-aligned and one that is not. */
  @ParameterizedTest
  @ValueSource(ints = {4 << 20, (4 << 20) + 1_000})
  void appendedBytesAreReadableAndOtherBlocksAreUnchanged(int size) {
    Seeds.each(
        3,
        seed -> {
          try {
            write(size, new Random(seed));
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
  }

  private void write(int size, Random random) throws IOException {
    byte[] model = bytes(random, size);
    Path path = directory.resolve("file");
    Files.write(path, model);
    Disk disk = new FileDisk(directory);

    for (int round = 0; round < 30; round++) {
      int from = random.nextInt(size);
      int offset = from;
      try (Disk.DiskFile file = disk.openToAppend("file")) {
        for (int i = 0; i < 10 && offset < size; i++) {
          int maxBytes =
              random.nextInt(10) == 0 ? 2_000_000 : 6_000; // sometimes exceeds the write buffer
          byte[] written = bytes(random, Math.min(size - offset, random.nextInt(maxBytes)));
          ByteBuffer buffer = ByteBuffer.wrap(written);
          file.write(buffer, offset);
          assertThat(buffer.hasRemaining()).isFalse();
          System.arraycopy(written, 0, model, offset, written.length);
          offset += written.length;
          if (random.nextBoolean()) {
            file.force();
          }
          assertRead(file, model, offset);
        }
        assertThat(file.size()).isEqualTo(size);
      }
      byte[] actual = Files.readAllBytes(path);
      int blockEnd = Math.min(size, (offset + Disk.BLOCK_BYTES - 1) & -Disk.BLOCK_BYTES);
      assertThat(Arrays.equals(actual, 0, offset, model, 0, offset)).isTrue();
      assertThat(Arrays.equals(actual, blockEnd, size, model, blockEnd, size)).isTrue();
      model = actual; // the rest of the last block is either unchanged or zeroed
    }
  }

  /** Reads take a different I/O path from writes; the page cache must not return stale data. */
  private static void assertRead(Disk.DiskFile file, byte[] model, int end) throws IOException {
    int from = Math.max(0, end - 10_000);
    ByteBuffer read = ByteBuffer.allocate(end - from);
    file.read(read, from);
    assertThat(Arrays.equals(read.array(), 0, end - from, model, from, end)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(ints = {4_096, 5_000, 2 << 20})
  void zeroFilledFileReplacesExistingFile(int size) throws IOException {
    Path path = Files.writeString(directory.resolve("file"), "x".repeat(10_000));

    new FileDisk(directory).createZeroFilled("file", size);

    assertThat(Files.readAllBytes(path)).isEqualTo(new byte[size]);
  }

  @Test
  void openToAppendDoesNotCreateMissingFile() throws IOException {
    Disk disk = new FileDisk(directory);

    assertThatThrownBy(() -> disk.openToAppend("file")).isInstanceOf(IOException.class);

    assertThat(disk.list()).isEmpty();
  }

  private static byte[] bytes(Random random, int count) {
    byte[] bytes = new byte[count];
    random.nextBytes(bytes);
    return bytes;
  }
}
