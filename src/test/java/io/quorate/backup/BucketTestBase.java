package io.quorate.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.quorate.backup.ArchiveReader.RecoveryTarget;
import io.quorate.config.BucketUrl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import io.quorate.storage.encryption.Encryption;
import io.quorate.testing.MemberProcess;
import io.quorate.testing.ObjectStoreServer;
import io.quorate.testing.TestKeys;
import io.quorate.testing.Waits;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Tests archiving to an S3-compatible object store that runs as a separate process. */
@Tag("campaign")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class BucketTestBase {
  private static final long MAX_PENDING_BYTES = 64 << 20;
  private static final String BUCKET_URL = "s3://" + ObjectStoreServer.BUCKET + "/";
  private static final Map<String, String> PROPERTIES =
      Map.of(
          "AWS_ENDPOINT_URL_S3", "aws.endpointUrlS3",
          "AWS_REGION", "aws.region",
          "AWS_ACCESS_KEY_ID", "aws.accessKeyId",
          "AWS_SECRET_ACCESS_KEY", "aws.secretAccessKey");

  @TempDir static Path dir;
  private ObjectStoreServer objectStore;

  private final HttpClient client = HttpClient.newHttpClient();

  abstract ObjectStoreServer startStore(Path directory) throws Exception;

  @BeforeAll
  void start() throws Exception {
    objectStore = startStore(dir.resolve("objects"));
    objectStore
        .environment()
        .forEach((name, value) -> System.setProperty(PROPERTIES.get(name), value));
  }

  @AfterAll
  void stop() throws Exception {
    PROPERTIES.values().forEach(System::clearProperty);
    objectStore.close();
  }

  @Test
  void everyPointSurvivesEncryptionRotationAndDecryption() throws Exception {
    try (var member = new ArchivedMember(BUCKET_URL + "encrypted", dir, MAX_PENDING_BYTES)) {
      EncryptedArchiveTest.checkKeyLifecycle(
          member,
          TestKeys.create(dir),
          dir.resolve("objects").resolve(ObjectStoreServer.BUCKET),
          2);
    }
  }

  @Test
  void restoresAnyPointAcrossPartsRestartsAndLargeBackups() throws Exception {
    var zxids = new ArrayList<Long>();
    try (var member = new ArchivedMember(BUCKET_URL + "moments", dir, MAX_PENDING_BYTES)) {
      member.write("/a", "first");
      member.flushTwice();
      for (int i = 0; i < 40; i++) {
        member.clock.nowMs += i == 25 ? 3_600_000 : 400;
        member.write("/n" + i, "value " + i, i < 24 ? "x".repeat(800_000) : "small");
        zxids.add(member.state().zxid());
        member.flush();
        if (i == 20) {
          member.restart(10);
        }
      }
      member.flushTwice();

      assertThat(member.status.gaps()).isZero();
      assertThat(member.status.lag()).isZero();
      for (int i : List.of(0, 7, 19, 24, 39)) {
        assertThat(member.restore(new RecoveryTarget(zxids.get(i), Long.MAX_VALUE)).tree().digest())
            .isEqualTo(member.digests.get(zxids.get(i)));
      }
      String at = "0x" + Long.toHexString(zxids.get(30));
      var subtree =
          BackupSubtree.read(
              member.archive, at, ZPath.of("/n30"), Encryption.NONE, Assertions::fail);
      assertThat(subtree.zxid()).isEqualTo(zxids.get(30));
      assertThat(subtree.znodes().getFirst().node().data()).contains(Bytes.utf8("small"));
    }
  }

  @Test
  void readerContinuesAfterItsPartsAreMergedAndDeleted() throws Exception {
    var name = new ArchiveFileName(1, 1, Instant.EPOCH, ArchiveFileName.Kind.CHANGES);
    try (var location = ArchiveLocation.of(BUCKET_URL + "merged");
        var store = location.open("a-cluster", 1, dir)) {
      ArchiveStore.AppendableFile file = store.createAppendable(name);
      for (byte part = 1; part <= 3; part++) {
        file.append(new byte[] {part, part});
        file.force();
      }
      try (InputStream in = store.read(name)) {
        in.skipNBytes(1);
        file.close();
        store.list();

        assertThat(in.readAllBytes()).containsExactly(1, 2, 2, 3, 3);
      }
    }
  }

  /** Some stores do not decode Amazon's signed chunks and keep the signatures in the object. */
  @Test
  void locationMayNameASingleFile() throws Exception {
    byte[] content = new byte[(8 << 20) + 1];
    new Random(1).nextBytes(content);
    try (S3Bucket bucket = S3Bucket.open(ObjectStoreServer.BUCKET)) {
      bucket.put("nightly/quorate.backup", ByteBuffer.wrap(content));
    }

    assertThat(Path.of(BucketFiles.downloadIfFile(BUCKET_URL + "nightly/quorate.backup")))
        .hasBinaryContent(content);
    assertThat(BucketFiles.downloadIfFile(BUCKET_URL + "nightly"))
        .isEqualTo(BUCKET_URL + "nightly");
  }

  @Test
  void uploadsWithoutChunkedSigning() throws Exception {
    var bodies = new LinkedBlockingQueue<String>();
    HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext(
        "/",
        request -> {
          bodies.add(
              new String(request.getRequestBody().readAllBytes(), StandardCharsets.US_ASCII));
          request.sendResponseHeaders(200, -1);
          request.close();
        });
    server.start();
    String previousEndpoint =
        System.setProperty(
            "aws.endpointUrlS3", "http://127.0.0.1:" + server.getAddress().getPort());
    try (S3Bucket bucket = S3Bucket.open("any")) {
      bucket.put("key", StandardCharsets.US_ASCII.encode("a change"));

      assertThat(bodies.poll(Waits.TIMEOUT_SECONDS, TimeUnit.SECONDS)).isEqualTo("a change");
    } finally {
      System.setProperty("aws.endpointUrlS3", previousEndpoint);
      server.stop(0);
    }
  }

  @Test
  void detectsSecondProcessUsingSameArchive() throws Exception {
    try (var member = new ArchivedMember(BUCKET_URL + "two", dir, MAX_PENDING_BYTES)) {
      member.write("/a", "1");
      member.flushTwice();
      try (var location = ArchiveLocation.of(BUCKET_URL + "two");
          var other = location.open("a-cluster", 1, dir)) {
        member.closeChangesFile();
        member.write("/a", "2");

        assertThatThrownBy(member::flush).hasMessageContaining("in use by another process");
        assertThat(other.list()).isNotEmpty();
      }
    }
  }

  /** A bucket lifecycle rule that expires old objects can delete the owner marker. */
  @Test
  void deletedOwnerMarkerIsRewrittenUnlessOwnershipWasLost() throws Exception {
    BucketUrl url = BucketUrl.parse(BUCKET_URL + "expired");
    try (S3Bucket bucket = S3Bucket.open(ObjectStoreServer.BUCKET)) {
      S3ArchiveStore first = S3ArchiveStore.open(bucket, url);
      bucket.delete(url.prefix() + "owner");
      assertThat(first.list()).isEmpty();

      S3ArchiveStore second = S3ArchiveStore.open(bucket, url);
      assertThatThrownBy(first::list).hasMessageContaining("in use by another process");
      bucket.delete(url.prefix() + "owner");
      assertThatThrownBy(first::list).hasMessageContaining("in use by another process");
      assertThat(second.list()).isEmpty();
    }
  }

  @Test
  void memberServesDuringStoreOutageAndArchiveCatchesUp() throws Exception {
    Path data = dir.resolve("data");
    List<String> options = List.of("--quorate.archive.directory=" + BUCKET_URL + "member");
    Map<String, String> environment = objectStore.environment();
    int port = MemberProcess.freePort();
    String newestZxid;
    try (MemberProcess member =
        MemberProcess.start(List.of(), "127.0.0.1", data, port, options, environment)) {
      member.awaitReady();
      awaitHealth(member, health -> health.contains("newestBackup"));
      objectStore.startOutage();
      put(member, "during the outage");
      awaitHealth(member, health -> health.contains("Cannot write to the archive: bucket backups"));
      objectStore.endOutage();
      awaitHealth(member, health -> !health.contains("Cannot write to the archive"));
      newestZxid = put(member, "the last");
      member.terminate(Duration.ofSeconds(30));
    }

    String restored =
        MemberProcess.command(
            environment,
            "restore",
            BUCKET_URL + "member",
            "--quorate.data-dir=" + dir.resolve("new"));
    assertThat(restored)
        .startsWith("From s3://backups/member/")
        .contains("sessions, up to zxid " + newestZxid + " (");
  }

  private void awaitHealth(MemberProcess member, Predicate<String> health) {
    await()
        .atMost(Duration.ofSeconds(90))
        .pollInterval(Waits.SLOW_POLL)
        .untilAsserted(
            () -> assertThat(get(member, "/actuator/health")).as(member::output).matches(health));
  }

  private String get(MemberProcess member, String path) throws IOException, InterruptedException {
    var request = HttpRequest.newBuilder(member.uri(path)).build();
    return client.send(request, HttpResponse.BodyHandlers.ofString()).body();
  }

  /** Writes {@code value} and returns the zxid of the write. */
  private String put(MemberProcess member, String value) throws IOException, InterruptedException {
    var request =
        HttpRequest.newBuilder(member.uri("/znodes/a"))
            .PUT(HttpRequest.BodyPublishers.ofString(value))
            .build();
    return client
        .send(request, HttpResponse.BodyHandlers.discarding())
        .headers()
        .firstValue("Quorate-Zxid")
        .orElseThrow();
  }
}
