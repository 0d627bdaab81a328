package io.quorate.migration.etcd.snapshot;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.Seeds;
import io.quorate.migration.etcd.snapshot.BoltWriter.BucketContent;
import io.quorate.security.auth.EtcdPasswords;
import io.quorate.state.bytes.ProtobufWriter;
import io.quorate.state.codec.SnapshotCodec;
import io.quorate.state.mvcc.KeySpace;
import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.mvcc.auth.Accounts;
import io.quorate.state.mvcc.rows.Row;
import io.quorate.state.tree.Bytes;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Corrupt snapshots, and sound ones that exceed a limit. */
class InvalidSnapshotTest {
  private static final int PAGE_BYTES = 4096;

  @TempDir Path dir;

  /** Without the checksum, a mutation reaches the parser. What it accepts must be usable. */
  @Test
  void mutatedFileIsRejectedOrYieldsValidState() {
    var rejected = new AtomicInteger();
    var runs = new AtomicInteger();
    Seeds.each(
        1_500,
        seed -> {
          runs.incrementAndGet();
          var random = new Random(seed);
          List<String> names = RecordedSnapshots.names();
          try {
            byte[] bytes = RecordedSnapshots.bytes(names.get(random.nextInt(names.size())));
            bytes = Arrays.copyOf(bytes, Math.min(256, bytes.length / PAGE_BYTES) * PAGE_BYTES);
            for (int i = random.nextInt(8); i >= 0; i--) {
              mutate(bytes, random);
            }
            var checkpoint = new ByteArrayOutputStream();
            SnapshotCodec.write(EtcdImport.read(file(bytes), 1L << 30).state(), checkpoint);
            KeySpace keys =
                SnapshotCodec.read(new ByteArrayInputStream(checkpoint.toByteArray())).keys();
            EtcdSnapshotTest.keysAt(keys, Math.clamp(keys.compactRevision(), 1, keys.revision()));
          } catch (InvalidSnapshotException e) {
            rejected.incrementAndGet();
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
    assertThat(rejected.get()).isGreaterThanOrEqualTo(runs.get() / 10);
  }

  /** Most of a page's structure is near its start. */
  private static void mutate(byte[] bytes, Random random) {
    int pages = bytes.length / PAGE_BYTES;
    int page = random.nextInt(pages) * PAGE_BYTES;
    int offset = page + random.nextInt(16 << random.nextInt(9));
    switch (random.nextInt(4)) {
      case 0 -> bytes[offset] ^= (byte) (1 << random.nextInt(8));
      case 1 -> bytes[offset] = (byte) random.nextInt(pages);
      case 2 -> Arrays.fill(bytes, offset, Math.min(bytes.length, offset + 4), (byte) -1);
      default -> // keeps the page ID, so that the copied content is parsed
          System.arraycopy(
              bytes, random.nextInt(pages) * PAGE_BYTES + 8, bytes, page + 8, PAGE_BYTES - 8);
    }
  }

  @Test
  void corruptionIsReportedWithItsCause() throws IOException {
    byte[] sound = RecordedSnapshots.bytes(RecordedSnapshots.WITH_AUTH);
    byte[] flipped = sound.clone();
    flipped[sound.length / 2] ^= 1;
    byte[] withoutMeta = sound.clone();
    withoutMeta[40] ^= 1;
    withoutMeta[PAGE_BYTES + 40] ^= 1;

    assertRejected(file(flipped), "SHA-256 at its end does not match");
    assertRejected(file(withoutMeta), "no valid bbolt meta page");
    assertRejected(file(Arrays.copyOf(sound, 5 * PAGE_BYTES)), "but its header requires");
    assertRejected(file(Arrays.copyOf(sound, sound.length - 1)), "not whole pages");
    assertRejected(file(new byte[0]), "no valid bbolt meta page");
  }

  @Test
  void gapsInHistoryAreRejected() throws IOException {
    assertRejected(withRows(put(2, 0, "a", 2, 1), put(4, 0, "b", 4, 1)), "revision 3 is missing");
    assertRejected(withRows(put(2, 1, "a", 2, 1)), "revision 2 is incomplete");
    assertRejected(withRows(put(2, 0, "a", 2, 1), put(3, 0, "a", 2, 3)), "does not follow");
  }

  @Test
  void revisionThatChangesKeyTwiceEndsCompactedHistory() throws IOException {
    var delete = new Row(3, 0, true, new KeyValue(Bytes.utf8("a"), Bytes.EMPTY, 0, 0, 0, 0));
    Path file = withRows(put(2, 0, "a", 2, 1), delete, put(3, 1, "a", 3, 1), put(4, 0, "a", 3, 2));

    EtcdImport imported = EtcdImport.read(file, 1L << 30);

    assertThat(imported.warnings()).singleElement().asString().contains("Revision 3");
    KeySpace keys = imported.state().keys();
    assertThat(keys.compactRevision()).isEqualTo(4);
    assertThat(keys.keys().get(Bytes.utf8("a"))).isEqualTo(put(4, 0, "a", 3, 2).keyValue());
  }

  @Test
  @Tag("campaign")
  void dataBeyondLimitsIsRejected() throws IOException {
    assertRejected(
        withUser("n".repeat(Accounts.MAX_NAME_CHARS + 1), ""), "at most 1000 characters");
    assertRejected(
        withBucket(
            Buckets.ROLES,
            sink -> {
              for (int i = 10_000; i < 15_000; i++) {
                Bytes name = Bytes.utf8(i + "r".repeat(900));
                sink.put(name, new ProtobufWriter().bytes(1, name).toBytes());
              }
            }),
        "exceed the limit of 4 MB");
    Bytes value = Bytes.wrap(new byte[BoltReader.MAX_VALUE_BYTES + 1]);
    assertRejected(
        withBucket(Buckets.KEY, sink -> sink.put(Row.encodeRevision(2), value)), "limit of 64 MiB");
  }

  @Test
  void passwordAboveMaxCostIsReplacedWithWarning() throws IOException {
    EtcdImport imported = EtcdImport.read(withUser("app", "$2a$15$" + "a".repeat(53)), 1L << 30);

    assertThat(imported.warnings()).singleElement().asString().contains("app", "user passwd");
    var password = requireNonNull(imported.state().keys().accounts().user("app")).password();
    assertThat(EtcdPasswords.matches(password, "")).isFalse();
  }

  private static Row put(long revision, long index, String key, long created, long version) {
    var keyValue = new KeyValue(Bytes.utf8(key), Bytes.EMPTY, created, revision, version, 0);
    return new Row(revision, index, false, keyValue);
  }

  private Path withRows(Row... rows) throws IOException {
    return withBucket(
        Buckets.KEY,
        sink -> {
          for (Row row : rows) {
            sink.put(row.encodedKey(), row.encodedValue());
          }
        });
  }

  private Path withUser(String name, String hash) throws IOException {
    Bytes user =
        new ProtobufWriter().bytes(1, Bytes.utf8(name)).bytes(2, Bytes.utf8(hash)).toBytes();
    return withBucket(Buckets.USERS, sink -> sink.put(Bytes.utf8(name), user));
  }

  private Path withBucket(String name, BucketContent content) throws IOException {
    var buckets = new TreeMap<String, BucketContent>();
    buckets.put(Buckets.KEY, sink -> {});
    buckets.put(Buckets.META, sink -> {});
    buckets.put(name, content);
    Path file = dir.resolve("snapshot.db");
    try (OutputStream out = Files.newOutputStream(file)) {
      BoltWriter.write(buckets, out);
    }
    return file;
  }

  private Path file(byte[] bytes) throws IOException {
    return Files.write(dir.resolve("snapshot.db"), bytes);
  }

  private static void assertRejected(Path file, String cause) {
    assertThatThrownBy(() -> EtcdSnapshot.open(file).close())
        .isInstanceOf(InvalidSnapshotException.class)
        .hasMessageContaining(cause);
  }
}
