package io.quorate.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.testing.MemberProcess;
import io.quorate.testing.Waits;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Disaster recovery from the archive alone. Stops a 3-member cluster under load, discards its data
 * and restores it; then does the same with a member that is killed, and restores to a point in
 * time.
 */
@Tag("campaign")
class ArchiveIT {
  private static final Pattern ARCHIVE_LAG =
      Pattern.compile("(?m)^quorate_archive_behind_seconds\\S* (\\S+)$");
  private static final Pattern ROOT_ZXID =
      Pattern.compile("^\\{\"path\":\"/\",\"zxid\":\"[^\"]+\"");

  private final HttpClient client = HttpClient.newHttpClient();
  private final AtomicInteger acknowledged = new AtomicInteger();

  @Test
  void archiveRestoresLatestStateAndPointInTime(@TempDir Path dir) throws Exception {
    Path archive = Files.createDirectory(dir.resolve("archive"));
    List<String> options = List.of("--quorate.archive.directory=" + archive);
    Path firstRestore = dir.resolve("first").resolve("m1");
    HttpResponse<String> treeDuringLoad;
    Files.createDirectory(firstRestore.getParent());
    try (var cluster = new LocalCluster(3, Files.createDirectory(dir.resolve("old")), options)) {
      var running = new AtomicBoolean(true);
      Thread writer =
          Thread.ofVirtual()
              .start(
                  () -> {
                    for (int id = 1; running.get(); id = id % 3 + 1) {
                      write(cluster.member(id));
                    }
                  });
      for (int id = 1; id <= 3; id++) {
        awaitArchived(cluster.member(id));
      }
      treeDuringLoad = get(cluster.member(2), "/znodes?view=tree&depth=3");
      int acknowledgedBefore = acknowledged.get();
      await().until(() -> acknowledged.get() >= acknowledgedBefore + 100);
      for (int id = 1; id <= 3; id++) {
        cluster.member(id).terminate(Duration.ofSeconds(60));
      }
      running.set(false);
      writer.join();
    }

    MemberProcess.command("restore", archive + "", "--quorate.data-dir=" + firstRestore);
    int acknowledgedAfterRestore;
    try (MemberProcess member =
        MemberProcess.start(firstRestore, MemberProcess.freePort(), options).awaitReady()) {
      assertThat(count(member)).isBetween(acknowledged.get(), acknowledged.get() + 1);
      acknowledged.set(count(member));
      write(member);
      acknowledgedAfterRestore = acknowledged.get();
      awaitArchived(member);
      write(member);
      member.kill();
    }

    Path oldCluster = archiveOf(archive, false);
    Path newCluster = archiveOf(archive, true);
    Path restoreAfterKill = dir.resolve("killed");
    MemberProcess.command("restore", newCluster + "", "--quorate.data-dir=" + restoreAfterKill);
    try (MemberProcess member =
        MemberProcess.start(restoreAfterKill, MemberProcess.freePort(), List.of()).awaitReady()) {
      assertThat(count(member)).isBetween(acknowledgedAfterRestore, acknowledgedAfterRestore + 1);
    }

    String zxid = treeDuringLoad.headers().firstValue("Quorate-Zxid").orElseThrow();
    Path pointInTimeRestore = dir.resolve("then");
    MemberProcess.command(
        "restore", oldCluster + "", "--to=" + zxid, "--quorate.data-dir=" + pointInTimeRestore);
    try (MemberProcess member =
        MemberProcess.start(pointInTimeRestore, MemberProcess.freePort(), List.of()).awaitReady()) {
      assertThat(withoutZxid(get(member, "/znodes?view=tree&depth=3").body()))
          .isEqualTo(withoutZxid(treeDuringLoad.body()));
    }
  }

  private static String withoutZxid(String tree) {
    Matcher root = ROOT_ZXID.matcher(tree);
    assertThat(root.find()).as(tree).isTrue();
    return root.replaceFirst("");
  }

  /** Returns the archive directory of the newer or the older of the 2 archived clusters. */
  private static Path archiveOf(Path archive, boolean isNewest) throws IOException {
    try (var clusters = Files.list(archive)) {
      List<Path> ordered =
          clusters
              .sorted(Comparator.comparing(cluster -> cluster.toFile().lastModified()))
              .toList();
      assertThat(ordered).hasSize(2);
      return isNewest ? ordered.getLast() : ordered.getFirst();
    }
  }

  /** Waits until the archive contains every write acknowledged before this call. */
  private void awaitArchived(MemberProcess member) {
    long startNanos = System.nanoTime();
    await()
        .pollInterval(Waits.SLOW_POLL)
        .untilAsserted(
            () -> {
              long requestNanos = System.nanoTime();
              Matcher lag = ARCHIVE_LAG.matcher(get(member, "/actuator/prometheus").body());
              assertThat(lag.find()).isTrue();
              assertThat(Double.parseDouble(lag.group(1)) * 1e9)
                  .as(member::output)
                  .isLessThan((double) (requestNanos - startNanos));
            });
  }

  private int count(MemberProcess member) throws IOException, InterruptedException {
    return Integer.parseInt(get(member, "/znodes/count").body());
  }

  private void write(MemberProcess member) {
    try {
      String next = Integer.toString(acknowledged.get() + 1);
      HttpRequest put =
          HttpRequest.newBuilder(member.uri("/znodes/count"))
              .PUT(HttpRequest.BodyPublishers.ofString(next))
              .timeout(Duration.ofSeconds(20))
              .build();
      if (client.send(put, HttpResponse.BodyHandlers.discarding()).statusCode() < 300) {
        acknowledged.incrementAndGet();
      }
    } catch (IOException e) {
      // The outcome is unknown; the same value is written again.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private HttpResponse<String> get(MemberProcess member, String path)
      throws IOException, InterruptedException {
    return client.send(
        HttpRequest.newBuilder(member.uri(path)).timeout(Duration.ofSeconds(20)).build(),
        HttpResponse.BodyHandlers.ofString());
  }
}
