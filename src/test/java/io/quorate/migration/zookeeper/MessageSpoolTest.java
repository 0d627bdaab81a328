package io.quorate.migration.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.storage.encryption.Encryption;
import io.quorate.testing.TestKeys;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MessageSpoolTest {
  @TempDir Path dir;

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void messagesSpilledToDiskKeepTheirOrder(boolean isEncrypted, @TempDir Path keyDir)
      throws Exception {
    Encryption encryption = isEncrypted ? TestKeys.create(keyDir).encryption() : Encryption.NONE;
    try (var spool = new MessageSpool(dir, encryption)) {
      var numbers = new ArrayList<Long>();
      for (long i = 0; i < 300; i++) { // 30 MB in total; 8 MB stay in memory
        spool.put(new EnsembleMessage(EnsembleMessage.Kind.TRANSACTION, i, new byte[100_000]));
        if (i % 3 == 2) {
          numbers.add(takeNumber(spool));
        }
      }
      assertThat(spool.transactionCount()).isEqualTo(200);
      while (numbers.size() < 300) {
        numbers.add(takeNumber(spool));
      }
      spool.endInput(new IOException("connection closed"));

      assertThat(numbers).isSorted().doesNotHaveDuplicates().hasSize(300);
      assertThatThrownBy(() -> spool.take(0)).hasMessage("connection closed");
    }
    try (Stream<Path> remainingFiles = Files.list(dir)) {
      assertThat(remainingFiles).isEmpty();
    }
  }

  private static long takeNumber(MessageSpool spool) throws Exception {
    EnsembleMessage message = spool.take(0);
    assertThat(message).isNotNull();
    return message == null ? -1 : message.number();
  }
}
