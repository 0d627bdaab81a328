package io.quorate.storage.encryption;

import static java.nio.charset.StandardCharsets.UTF_16;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.testing.TestKeys;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class EncryptionTest {
  private static final int BLOCK = EncryptingOutputStream.BLOCK_BYTES;
  private static final int FRAME = BLOCK + EncryptingOutputStream.FRAME_OVERHEAD_BYTES;

  @TempDir Path dir;
  private TestKeys keys;

  @BeforeEach
  void createKeys() {
    keys = TestKeys.create(dir);
  }

  private static byte[] randomBytes(int size) {
    byte[] bytes = new byte[size];
    new Random(size).nextBytes(bytes);
    return bytes;
  }

  private byte[] encrypt(byte[] plaintext) throws IOException {
    var file = new ByteArrayOutputStream();
    keys.encryption().write(file, out -> out.write(plaintext));
    return file.toByteArray();
  }

  private static byte[] read(Encryption encryption, byte[] file) throws IOException {
    return encryption.read(new ByteArrayInputStream(file), "a-file").readAllBytes();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, BLOCK - 1, BLOCK, BLOCK + 1, 3 * BLOCK})
  void fileDecryptsFromAnyOffset(int size) throws IOException {
    byte[] plaintext = randomBytes(size);
    byte[] file = encrypt(plaintext);

    assertThat(read(keys.encryption(), file)).isEqualTo(plaintext);
    assertThat(EncryptingOutputStream.plaintextBytes(file.length)).isEqualTo(size);
    FileCipher cipher = FileCipher.open(file, keys.encryption(), "a-file");
    for (int offset : new int[] {0, size / 3, size / 2, size}) {
      InputStream rest =
          DecryptingInputStream.openAt(
              cipher, offset, at -> new ByteArrayInputStream(file, (int) at, file.length));
      assertThat(rest.readAllBytes()).isEqualTo(Arrays.copyOfRange(plaintext, offset, size));
    }
    Path path = Files.write(dir.resolve("file"), file);
    try (SeekableByteChannel channel = DecryptingChannel.open(path, keys.encryption())) {
      assertThat(channel.size()).isEqualTo(size);
      for (int offset : new int[] {size / 2, 0, size}) {
        assertThat(Channels.newInputStream(channel.position(offset)).readAllBytes())
            .isEqualTo(Arrays.copyOfRange(plaintext, offset, size));
      }
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 5, 1000})
  void plainFileIsReadUnchanged(int size) throws IOException {
    assertThat(read(keys.encryption(), randomBytes(size))).isEqualTo(randomBytes(size));
    assertThat(read(Encryption.NONE, randomBytes(size))).isEqualTo(randomBytes(size));
  }

  @Test
  void everyTruncationAndBitFlipIsDetectedWithAndWithoutTheKey() throws IOException {
    byte[] file = encrypt(randomBytes(50));
    assertThat(DecryptingInputStream.verifyChecksums(new ByteArrayInputStream(file)))
        .isEqualTo(keys.encryption().writeKeyId());

    for (int i = Long.BYTES; i < file.length; i++) {
      byte[] flipped = file.clone();
      flipped[i] ^= 1;
      for (byte[] damaged : List.of(flipped, Arrays.copyOf(file, i))) {
        assertThatThrownBy(() -> read(keys.encryption(), damaged))
            .isInstanceOf(DecryptionException.class);
        assertThatThrownBy(
                () -> DecryptingInputStream.verifyChecksums(new ByteArrayInputStream(damaged)))
            .isInstanceOf(DecryptionException.class);
      }
    }
  }

  @Test
  void framesCannotBeReorderedOrMovedBetweenFiles() throws IOException {
    byte[] file = encrypt(randomBytes(2 * BLOCK));
    int first = FileCipher.HEADER_BYTES;
    byte[] reordered = ByteBuffer.wrap(file.clone()).put(first, file, first + FRAME, FRAME).array();
    byte[] other = encrypt(randomBytes(2 * BLOCK));
    byte[] mixed = ByteBuffer.wrap(file.clone()).put(first, other, first, FRAME).array();

    for (byte[] modified : List.of(reordered, mixed)) {
      assertThatThrownBy(() -> read(keys.encryption(), modified))
          .hasMessage("encrypted data failed authentication");
    }
  }

  @Test
  void missingKeyErrorNamesTheFileTheKeyAndTheSetting() throws IOException {
    byte[] file = encrypt(randomBytes(1));
    String start = "a-file is encrypted with key " + keys.encryption().writeKeyId();
    TestKeys other = TestKeys.create(dir);

    assertThatThrownBy(() -> read(Encryption.NONE, file))
        .isInstanceOf(KeyException.class)
        .hasMessageStartingWith(start + ", but quorate.encryption.key-file is not set");
    assertThatThrownBy(() -> read(other.encryption(), file))
        .isInstanceOf(KeyException.class)
        .hasMessageStartingWith(start + ", but the key file " + other.file());
  }

  @Test
  void modifiedKeyIsNotMistakenForACorruptFile() throws IOException {
    byte[] file = encrypt(randomBytes(1));
    keys.corruptKeyMaterial();

    assertThatThrownBy(() -> read(Encryption.load(keys.file()), file))
        .isInstanceOf(KeyException.class)
        .hasMessageContaining("does not decrypt a-file");
    assertThatThrownBy(() -> keys.encryption().reload(Set.of()))
        .hasMessageContaining("no longer holds key");
  }

  @Test
  void reloadKeepsAKeyWhileFilesNeedIt() throws IOException {
    long oldKey = keys.encryption().writeKeyId();
    byte[] file = encrypt(randomBytes(1));
    long newKey = keys.rotate();
    KeyFile.read(keys.file()).without(oldKey).replace(keys.file());

    assertThatThrownBy(() -> keys.encryption().reload(Set.of(oldKey, newKey)))
        .hasMessageContaining("no longer holds key " + oldKey);
    assertThat(read(keys.encryption(), file)).isEqualTo(randomBytes(1));

    assertThat(keys.encryption().reload(Set.of(newKey))).isTrue();
    assertThat(keys.encryption().keyIds()).containsExactly(newKey);
    assertThat(keys.encryption().reload(Set.of(newKey))).isFalse();
  }

  @Test
  void invalidKeyFileIsRejectedWithoutQuotingIt() throws IOException {
    String json = Files.readString(keys.file());
    for (String text :
        List.of("", "hunter2", "{}", "[]", json.substring(0, 200), json.replace("TINK", "RAW"))) {
      Files.writeString(keys.file(), text);

      assertThatThrownBy(() -> KeyFile.read(keys.file()))
          .hasMessageStartingWith("The key file " + keys.file() + " is not a Tink keyset")
          .hasNoCause();
    }
    Files.writeString(keys.file(), json + " ".repeat(1 << 20));
    assertThatThrownBy(() -> KeyFile.read(keys.file())).hasMessageContaining("larger than 1 MB");
    assertThatThrownBy(() -> KeyFile.read(dir.resolve("absent")))
        .hasMessageContaining("does not exist");
  }

  @Test
  void keyFileSavedByAWindowsEditorIsAccepted() throws IOException {
    Files.writeString(keys.file(), Files.readString(keys.file()).replace("\n", "\r\n"), UTF_16);

    assertThat(KeyFile.read(keys.file()).primary().id()).isEqualTo(keys.encryption().writeKeyId());
  }
}
