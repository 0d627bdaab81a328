package io.quorate.migration.etcd.snapshot;

import static io.quorate.migration.etcd.snapshot.EtcdSnapshotTest.events;
import static io.quorate.migration.etcd.snapshot.EtcdSnapshotTest.keysAt;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.Seeds;
import io.quorate.state.mvcc.ApplyContext;
import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.KeySpace;
import io.quorate.state.mvcc.KeyStepApplier;
import io.quorate.state.mvcc.Txn;
import io.quorate.state.tree.Bytes;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EtcdSnapshotWriterTest {
  @TempDir Path dir;

  /** The larger key spaces have trees of 3 levels. */
  @Test
  void randomKeySpacesSurviveRoundTripInChunksOfAnySize() {
    Seeds.each(
        45,
        seed -> {
          var random = new Random(seed);
          KeySpace original = randomKeySpace(random, (int) (seed % 15 * (seed % 15) * 3));
          KeySpace copy = applySteps(write(original), 1 + random.nextInt(20_000));

          assertThat(copy.revision()).isEqualTo(original.revision());
          assertThat(copy.digest()).isEqualTo(original.digest());
          assertThat(copy.metadataDigest()).isEqualTo(original.metadataDigest());
          assertThat(events(copy)).isEqualTo(events(original));
          long oldest = Math.max(1, original.compactRevision());
          assertThat(copy.compactRevision()).isEqualTo(oldest);
          assertThat(keysAt(copy, oldest)).isEqualTo(keysAt(original, oldest));
        });
  }

  @Test
  void importCompactsHistoryOrFailsWhenHeapIsSmall() throws IOException {
    KeySpace original = KeySpace.EMPTY;
    for (int i = 0; i < 200; i++) {
      original =
          apply(original, Txn.Put.of(Bytes.utf8("k" + i % 10), Bytes.wrap(new byte[10_000])));
    }
    Path file = write(original);

    EtcdImport imported = EtcdImport.read(file, 1 << 20);

    assertThat(imported.state().keys().digest()).isEqualTo(original.digest());
    assertThat(imported.state().keys().historyBytes()).isBetween(100_000L, 700_000L);
    assertThat(imported.warnings()).singleElement().asString().contains("larger -Xmx");
    assertThatThrownBy(() -> EtcdImport.read(file, 100_000)).hasMessageContaining("-Xmx256m");
  }

  private static KeySpace randomKeySpace(Random random, int commands) {
    KeySpace keys = KeySpace.EMPTY;
    for (int i = 0; i < commands; i++) {
      int key = random.nextInt(200);
      int choice = random.nextInt(100);
      if (choice < 2) {
        keys = keys.apply(new KeyCommand.Compact(1 + random.nextLong(keys.revision()))).after();
      } else if (choice < 6) {
        keys = keys.apply(new KeyCommand.Grant(random.nextLong(), 2 + key)).after();
      } else if (choice < 15) {
        keys =
            apply(
                keys,
                new Txn.DeleteRange(KeyRange.ofPrefix(Bytes.utf8("k" + key)), Txn.Previous.OMIT));
      } else {
        keys =
            apply(
                keys,
                IntStream.rangeClosed(0, random.nextInt(3))
                    .mapToObj(n -> Txn.Put.of(Bytes.utf8("k" + (key - n)), randomValue(random)))
                    .toArray(Txn.Op[]::new));
      }
    }
    return keys;
  }

  private static Bytes randomValue(Random random) {
    var value = new byte[random.nextInt(1 << random.nextInt(15))];
    random.nextBytes(value);
    return Bytes.wrap(value);
  }

  private static KeySpace apply(KeySpace keys, Txn.Op... ops) {
    return keys.apply(new KeyCommand.Transact(Txn.of(ops))).after();
  }

  private Path write(KeySpace keys) {
    Path file = dir.resolve("snapshot.db");
    try (OutputStream out = Files.newOutputStream(file)) {
      EtcdSnapshotWriter.write(keys, out);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return file;
  }

  private static KeySpace applySteps(Path file, int chunkBytes) {
    var applier = new KeyStepApplier(KeySpace.EMPTY, ApplyContext.WITHOUT_ZXID);
    try (EtcdSnapshot snapshot = EtcdSnapshot.open(file)) {
      snapshot.forEachStep(
          chunkBytes,
          step -> {
            try {
              applier.apply(step);
            } catch (KeyStepApplier.MismatchException e) {
              throw new AssertionError(e);
            }
          });
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return applier.keys();
  }
}
