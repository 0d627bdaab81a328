package io.quorate.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.backup.ArchiveFileName.Kind;
import io.quorate.state.ClusterSettings;
import io.quorate.state.State;
import io.quorate.state.codec.CorruptSnapshotException;
import io.quorate.testing.TestKeys;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class S3ArchiveStoreTest {
  private static final ArchiveFileName FILE =
      new ArchiveFileName(1, 7, Instant.ofEpochSecond(1_796_000_000), Kind.CHANGES);
  private static final String KEY = "a-cluster/member-1/" + FILE.name();
  private static final String SECRET = "top-secret";

  @TempDir Path dir;
  private final SimulatedBucket bucket = new SimulatedBucket();
  private final ByteArrayOutputStream appended = new ByteArrayOutputStream();
  private ArchiveStore store;
  private ArchiveStore.AppendableFile file;

  @BeforeEach
  void open() throws IOException {
    store = bucket.open("a-cluster", 1, dir);
    file = store.createAppendable(FILE);
    bucket.uploadedBytes = 0;
  }

  private void sync(int count, int sizeBytes) throws IOException {
    for (int i = 0; i < count; i++) {
      byte[] bytes = new byte[sizeBytes];
      Arrays.fill(bytes, (byte) i);
      appended.write(bytes);
      file.append(bytes);
      file.force();
    }
  }

  private byte[] read() throws IOException {
    try (InputStream in = store.read(FILE)) {
      return in.readAllBytes();
    }
  }

  /** The 9,000 syncs of 1 hour. */
  @Test
  void eachByteIsUploadedAtMost3TimesAndFewObjectsRemain() throws IOException {
    sync(9_000, 1_000);
    store.list();
    assertThat(bucket.objects).hasSizeLessThan(AppendableS3File.SYNCS_PER_MERGE);
    assertThat(read()).isEqualTo(appended.toByteArray());

    file.close();
    store.list();

    assertThat(bucket.uploadedBytes).isLessThanOrEqualTo(3L * appended.size());
    assertThat(bucket.objects).as("the owner, and 1 part per 4 MB").hasSize(4);
    assertThat(read()).isEqualTo(appended.toByteArray());
  }

  @Test
  void readerContinuesAfterItsPartsAreMergedAndDeleted() throws IOException {
    sync(10, 100);
    byte[] expected = appended.toByteArray();
    try (InputStream in = store.read(FILE)) {
      in.skipNBytes(250);
      sync(AppendableS3File.SYNCS_PER_MERGE, 100);
      store.list();

      assertThat(in.readNBytes(750)).isEqualTo(Arrays.copyOfRange(expected, 250, 1_000));
    }
  }

  @Test
  void readerDoesNotContinueInARewrittenFile() throws IOException {
    sync(10, 100);
    try (InputStream in = store.read(FILE)) {
      in.skipNBytes(250);
      store.write(FILE, out -> out.write(new byte[1_000]));

      assertThatThrownBy(in::readAllBytes).isInstanceOf(NoSuchFileException.class);
    }
  }

  @Test
  void missingOrTruncatedPartIsNotTheEndOfTheFile() throws IOException {
    sync(3, 100);

    bucket.objects.put(KEY + "/1-200-300", new byte[60]);
    assertThatThrownBy(this::read).isInstanceOf(CorruptSnapshotException.class);
    bucket.objects.put(KEY + "/1-200-300", new byte[100]);
    bucket.objects.remove(KEY + "/1-100-200");
    assertThatThrownBy(this::read).isInstanceOf(CorruptSnapshotException.class);
  }

  @Test
  void interruptedDeletionLeavesAShorterFile() throws IOException {
    sync(3, 100);
    bucket.afterChange =
        () -> {
          throw new IOException("outage");
        };

    assertThatThrownBy(() -> store.delete(FILE)).hasMessage("outage");

    assertThat(read()).isEqualTo(Arrays.copyOf(appended.toByteArray(), 200));
  }

  @Test
  void expiredFileWhoseDeleteLostItsResponseIsNotReportedMissing() throws IOException {
    var maintenance =
        new ArchiveMaintenance(
            store,
            "a-cluster",
            Duration.ZERO,
            new ArchiveStatus(new ArchivedMember.TestClock()),
            new ArchiveThrottle());
    var expired = new ArchiveFileName(1, 1, FILE.time(), Kind.BACKUP);
    var newest = new ArchiveFileName(1, 2, FILE.time(), Kind.BACKUP);
    maintenance.writeBackup(expired, State.initial(ClusterSettings.DEFAULT));
    maintenance.writeBackup(newest, State.initial(ClusterSettings.DEFAULT));
    bucket.afterChange =
        () -> {
          throw new IOException("lost response");
        };

    assertThatThrownBy(maintenance::check).hasMessage("lost response");

    assertThat(store.list()).containsOnlyKeys(newest);
    assertThat(maintenance.check()).isEmpty();
  }

  @Test
  void plainTextDoesNotSurviveEncryptionOnMinio() throws Exception {
    var minio = new SimulatedBucket();
    minio.hidesChildren = true;
    try (var member = archiveSecret(minio)) {
      member.encryption = TestKeys.create(dir).encryption();

      reencrypt(member);

      assertThat(keysWithSecret(minio)).isEmpty();
    }
  }

  @Test
  void plainTextThatAnEarlierReleaseLeftOnMinioIsDeleted() throws Exception {
    var minio = new SimulatedBucket();
    minio.hidesChildren = true;
    try (var member = archiveSecret(minio)) {
      member.close();
      member.encryption = TestKeys.create(dir).encryption();
      String folder = SimulatedStorage.parentOf(keysWithSecret(minio).getFirst());
      byte[] plaintext = minio.objects.get(keysWithSecret(minio).getFirst());
      minio.upload(folder, out -> member.encryption.write(out, plain -> plain.write(plaintext)));

      reencrypt(member);

      assertThat(keysWithSecret(minio)).isEmpty();
      assertThat(minio.objects).doesNotContainKey(folder);
    }
  }

  private ArchivedMember archiveSecret(SimulatedBucket location) throws Exception {
    var member = new ArchivedMember(location, dir, 1 << 20, 1);
    member.write("/a", "first");
    member.flushTwice();
    member.write("/a", SECRET);
    member.flushTwice();
    assertThat(keysWithSecret(location)).hasSize(1);
    return member;
  }

  private static void reencrypt(ArchivedMember member) throws IOException {
    member.restart(1);
    member.flushTwice();
    assertThat(member.status.keyIds().orElseThrow().values())
        .containsOnly(member.encryption.writeKeyId());
  }

  private static List<String> keysWithSecret(SimulatedBucket bucket) {
    return bucket.objects.entrySet().stream()
        .filter(
            object -> new String(object.getValue(), StandardCharsets.ISO_8859_1).contains(SECRET))
        .map(object -> object.getKey())
        .toList();
  }
}
