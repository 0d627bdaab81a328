package io.quorate.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.quorate.testing.MemberProcess;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Disaster recovery: backs up a 3-member cluster under load, loses all 3 disks and restores the
 * backup. Then recovers from a single surviving disk without a backup.
 */
@Tag("campaign")
class BackupIT {
  private static final int MEMBERS = 3;

  private final HttpClient client = HttpClient.newHttpClient();
  private final List<MemberProcess> members = new ArrayList<>();
  private final List<String> options = new ArrayList<>();

  @AfterEach
  void stopMembers() {
    members.forEach(MemberProcess::close);
  }

  private void startAll(Path dir) throws IOException, InterruptedException {
    members.clear();
    Files.createDirectories(dir);
    for (int id = 1; id <= MEMBERS; id++) {
      members.add(
          MemberProcess.start(
              dir.resolve("m" + id),
              MemberProcess.freePort(),
              List.of("--quorate.id=" + id, options.getFirst())));
    }
    for (MemberProcess member : members) {
      member.awaitReady();
    }
  }

  @Test
  void clusterRecoversFromBackupOrSingleSurvivor(@TempDir Path dir) throws Exception {
    var addresses = new ArrayList<String>();
    for (int id = 1; id <= MEMBERS; id++) {
      addresses.add(id + "@127.0.0.1:" + MemberProcess.freePort());
    }
    options.add("--quorate.members=" + String.join(",", addresses));
    startAll(dir.resolve("old"));
    assertThat(send(0, "PUT", "/znodes/count?parents=true", "0").statusCode()).isEqualTo(201);

    var running = new AtomicBoolean(true);
    var acknowledged = new AtomicInteger();
    var writer =
        Thread.ofVirtual()
            .start(
                () -> {
                  while (running.get()) {
                    write(acknowledged);
                  }
                });
    await().until(() -> acknowledged.get() >= 50);
    int acknowledgedBeforeBackup = acknowledged.get();
    Path backup = dir.resolve("quorate.backup");
    String backupOutput =
        MemberProcess.command("backup", backup + "", "--server=" + members.get(1).uri(""));
    running.set(false);
    writer.join();
    for (MemberProcess member : members) {
      member.kill();
    }

    Path restored = dir.resolve("new").resolve("m1");
    MemberProcess.command("restore", backup + "", "--quorate.data-dir=" + restored);
    startAll(dir.resolve("new"));

    assertThat(backupOutput).contains("contains the state up to zxid 0x");
    for (int member = 0; member < MEMBERS; member++) {
      String count = send(member, "GET", "/znodes/count", "").body();
      assertThat(Integer.parseInt(count))
          .isBetween(acknowledgedBeforeBackup, acknowledged.get() + 1);
    }
    assertThat(send(2, "PUT", "/znodes/count", "on").statusCode()).isEqualTo(200);
    for (MemberProcess member : members) {
      member.kill();
    }
    Path survivor = dir.resolve("old").resolve("m2");
    String recoverOutput =
        MemberProcess.command("recover", "--quorate.data-dir=" + survivor, "--yes");
    assertThat(recoverOutput).contains("Member 2 holds", "It is now a new single-member cluster");
    members.clear();
    members.add(
        MemberProcess.start(survivor, MemberProcess.freePort(), List.of("--quorate.id=2"))
            .awaitReady());
    String recoveredCount = send(0, "GET", "/znodes/count", "").body();
    assertThat(Integer.parseInt(recoveredCount))
        .isBetween(acknowledgedBeforeBackup, acknowledged.get() + 1);
    assertThat(send(0, "PUT", "/znodes/count", "on").statusCode()).isEqualTo(200);

    assertThatThrownBy(
            () -> MemberProcess.command("restore", backup + "", "--quorate.data-dir=" + restored))
        .hasMessageContaining("holds data already");
  }

  private void write(AtomicInteger acknowledged) {
    try {
      String next = Integer.toString(acknowledged.get() + 1);
      if (send(0, "PUT", "/znodes/count", next).statusCode() == 200) {
        acknowledged.incrementAndGet();
      }
      TimeUnit.MILLISECONDS.sleep(5); // leaves CPU time for the members
    } catch (IOException e) {
      // The outcome is unknown; the same value is written again.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private HttpResponse<String> send(int member, String method, String path, String body)
      throws IOException, InterruptedException {
    return client.send(
        HttpRequest.newBuilder(members.get(member).uri(path))
            .method(method, HttpRequest.BodyPublishers.ofString(body))
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }
}
