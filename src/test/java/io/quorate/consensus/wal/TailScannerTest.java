package io.quorate.consensus.wal;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.ObjIntConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a damaged last record counts as never acknowledged only if part of it was not written.
 */
class TailScannerTest extends WriteAheadLogTestBase {
  /** The last record starts at offset 280. */
  private static final int FIRST_PAYLOAD_BYTES = 200;

  @ParameterizedTest
  @ValueSource(ints = {200, 450, 700})
  void unwrittenFinalSectorProvesIncompleteWrite(int size) throws IOException {
    assertThat(isIncomplete(payload(2, size), (file, offset) -> zeroSector(file, 1))).isTrue();
  }

  @Test
  void unwrittenSectorIsRecognizedBesideZerosOfTheValue() throws IOException {
    byte[] value = Arrays.copyOf(payload(2, 1_000), 3_000);

    assertThat(isIncomplete(value, (file, offset) -> zeroSector(file, 1))).isTrue();
  }

  @ParameterizedTest
  @ValueSource(ints = {193, 450, 680, 3_000})
  void zerosOfTheValueDoNotProveIncompleteWrite(int size) throws IOException {
    assertThat(isIncomplete(new byte[size], (file, offset) -> file[offset + 41] ^= 0x33)).isFalse();
  }

  @Test
  void bitFlipThatZeroesTheFinalSectorDoesNotProveIncompleteWrite() throws IOException {
    byte[] value = new byte[450];
    value[449] = 1;

    assertThat(isIncomplete(value, (file, offset) -> file[offset + 40 + 449] = 0)).isFalse();
  }

  @Test
  void olderRecordInTheValueDoesNotProveIncompleteWrite() throws IOException {
    ByteBuffer value = ByteBuffer.wrap(payload(2, 150)).position(16);
    new RecordFormat().put(value, 1, 0, 1, 1, RecordFormat.ENTRY, new byte[8]);

    assertThat(isIncomplete(value.array(), (file, offset) -> file[offset + 41] ^= 1)).isFalse();
  }

  @Test
  void olderRecordOfRecycledSegmentProvesIncompleteWrite() throws IOException {
    ObjIntConsumer<byte[]> keepOldSector =
        (file, offset) ->
            new RecordFormat()
                .put(
                    ByteBuffer.wrap(file).position(520),
                    1,
                    0,
                    1,
                    1,
                    RecordFormat.ENTRY,
                    payload(3, 400));

    assertThat(isIncomplete(payload(2, 450), keepOldSector)).isTrue();
  }

  @Test
  void freeSpaceAfterRecordWithCorruptLengthDoesNotProveIncompleteWrite() throws IOException {
    assertThat(isIncomplete(payload(2, 100), (file, offset) -> file[offset] = 0x77)).isFalse();
  }

  /**
   * @param damage receives the segment and the offset of its last record
   */
  private boolean isIncomplete(byte[] lastPayload, ObjIntConsumer<byte[]> damage)
      throws IOException {
    byte[] file;
    try (WriteAheadLog log = open()) {
      log.append(1, 1, payload(1, FIRST_PAYLOAD_BYTES));
      log.flush();
      int offset = (int) log.append(2, 1, lastPayload);
      log.flush();
      file = Files.readAllBytes(segments().getFirst());
      damage.accept(file, offset);
    }
    Files.write(segments().getFirst(), file);
    List<TornTail> tails = new ArrayList<>();
    open(tails).close();
    assertThat(tails).extracting(TornTail::index).containsExactly(2L);
    return tails.getFirst().incompleteWrite();
  }

  private static void zeroSector(byte[] file, int sector) {
    Arrays.fill(file, sector * 512, (sector + 1) * 512, (byte) 0);
  }
}
