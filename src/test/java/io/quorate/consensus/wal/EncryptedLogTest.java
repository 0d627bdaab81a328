package io.quorate.consensus.wal;

import static io.quorate.testing.TestKeys.filesContaining;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.storage.encryption.Encryption;
import io.quorate.storage.encryption.EncryptionKey;
import io.quorate.storage.encryption.KeyException;
import io.quorate.testing.TestKeys;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EncryptedLogTest extends WriteAheadLogTestBase {
  private static final String MARKER = "top-secret";

  private final List<TornTail> tornTails = new ArrayList<>();
  private TestKeys keys;

  @BeforeEach
  void createKeys(@TempDir Path keyDirectory) {
    keys = TestKeys.create(keyDirectory);
  }

  private WriteAheadLog open(Encryption encryption) throws IOException {
    return WriteAheadLog.open(
        new FileDisk(directory, encryption), SMALL, Runnable::run, LogMetrics.NONE, tornTails::add);
  }

  /** Entry 50 exceeds both a segment and the write buffer. */
  private static byte[] value(long index) {
    return (MARKER + index).repeat(index == 50 ? 50_000 : 30).getBytes(UTF_8);
  }

  private static void write(WriteAheadLog log, long from, long to) throws IOException {
    for (long index = from; index <= to; index++) {
      log.append(index, 1, value(index));
    }
    log.flush();
  }

  /** Writes entries 1 to 100, and leaves the first segments as recycled spares. */
  private void writeAndRecycle(Encryption encryption) throws IOException {
    try (WriteAheadLog log = open(encryption)) {
      write(log, 1, 110);
      log.truncateFrom(101);
      log.discardUntil(45);
    }
  }

  private void reencrypt(WriteAheadLog log) throws IOException {
    for (int steps = segments().size(); steps >= 0; steps--) {
      log.checkDiskSpace();
    }
  }

  private Set<Long> keysOnDisk() throws IOException {
    var keyIds = new HashSet<Long>();
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.toList()) {
        SegmentEncryption.keyIdOf(Files.readAllBytes(file)).ifPresent(keyIds::add);
      }
    }
    return keyIds;
  }

  private void assertRecovers(Encryption encryption, long from, long to) throws IOException {
    try (WriteAheadLog log = open(encryption)) {
      List<LogRecord> entries = recovered(log, from - 1);
      assertThat(entries.stream().map(LogRecord::index))
          .containsExactlyElementsOf(LongStream.rangeClosed(from, to).boxed().toList());
      entries.forEach(entry -> assertThat(entry.payload()).isEqualTo(value(entry.index())));
    }
  }

  @Test
  void idleLogIsEncryptedRotatedAndKeepsItsLocations() throws IOException {
    writeAndRecycle(Encryption.NONE);
    assertThat(filesContaining(directory, MARKER)).anyMatch(name -> name.startsWith("spare-"));

    try (WriteAheadLog log = open(keys.encryption())) {
      List<LogRecord> entries = recovered(log, 45);
      for (int rotation = 0; rotation < 2; rotation++) {
        long keyId = keys.rotate();
        reencrypt(log);

        assertThat(filesContaining(directory, MARKER)).isEmpty();
        assertThat(keysOnDisk()).containsExactly(keyId);
        for (LogRecord entry : entries) {
          assertThat(log.read(entry.location(), entry.index())).isEqualTo(value(entry.index()));
        }
      }
    }
    keys.retireOldKeys();
    assertRecovers(keys.encryption(), 46, 100);
  }

  @Test
  void plainSegmentsAndSparesAreNotReusedForEncryptedEntries() throws IOException {
    writeAndRecycle(Encryption.NONE);

    try (WriteAheadLog log = open(keys.encryption())) {
      write(log, 101, 220);
      log.discardUntil(120);
      write(log, 221, 222);
    }

    assertThat(filesContaining(directory, MARKER)).isEmpty();
    assertRecovers(keys.encryption(), 121, 222);
  }

  @Test
  void decryptedLogOpensWithoutAKey() throws IOException {
    writeAndRecycle(keys.encryption());

    try (WriteAheadLog log = open(keys.decryptOnly())) {
      reencrypt(log);
    }

    assertThat(keysOnDisk()).containsExactly(EncryptionKey.PLAIN_TEXT);
    assertRecovers(Encryption.NONE, 46, 100);
  }

  @Test
  void missingOrModifiedKeyIsNotReportedAsCorruption() throws IOException {
    writeAndRecycle(keys.encryption());
    keys.corruptKeyMaterial();

    assertThatThrownBy(() -> open(Encryption.NONE)).isInstanceOf(KeyException.class);
    try (InputStream in = Files.newInputStream(segments().getFirst())) {
      assertThatThrownBy(() -> SegmentEncryption.requireKey(in, "it", Encryption.load(keys.file())))
          .isInstanceOf(KeyException.class)
          .hasMessageContaining("does not decrypt it");
    }
    assertRecovers(keys.encryption(), 46, 100);
  }

  @Test
  void tornTailIsTruncated() throws IOException {
    byte[] crashed;
    int lastOffset;
    try (WriteAheadLog log = open(keys.encryption())) {
      write(log, 1, 3);
      lastOffset = (int) log.append(4, 1, value(4));
      log.flush();
      crashed = Files.readAllBytes(segments().getLast());
    }
    ByteBuffer.wrap(crashed).put(lastOffset + 100, new byte[1000]);
    Files.write(segments().getLast(), crashed);

    assertRecovers(keys.encryption(), 1, 3);
    assertThat(tornTails).hasSize(1);
  }

  @Test
  void modifiedEntryWithAValidChecksumIsRejected() throws IOException {
    try (WriteAheadLog log = open(keys.encryption())) {
      write(log, 1, 1);
    }
    ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(segments().getFirst()));
    int offset = RecordFormat.SEGMENT_HEADER_BYTES;
    bytes.putInt(offset + 32, 2); // the term
    bytes.putInt(offset + 4, new RecordFormat().crcOf(bytes, offset, bytes.getInt(offset)));
    Files.write(segments().getFirst(), bytes.array());

    assertThatThrownBy(() -> assertRecovers(keys.encryption(), 1, 1))
        .isInstanceOf(CorruptLogException.class)
        .hasMessageContaining("entry 1 failed authentication");
  }
}
