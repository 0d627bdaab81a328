package io.quorate.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.testing.MemberProcess;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import java.io.IOException;
import java.io.OutputStream;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs a member on a small tmpfs that is filled and then freed. Mounting it requires root. */
@Tag("campaign")
@Requires(Prerequisite.MOUNT)
class DiskFullIT {
  /** Deleting the ballast frees enough space for a checkpoint of all written data. */
  private static final int BALLAST_BYTES = 192 << 20;

  private static final byte[] MEGABYTE = new byte[1 << 20];

  private final HttpClient client = HttpClient.newHttpClient();

  private interface DiskScenario {
    void run(Path disk) throws Exception;
  }

  @Test
  void fullDiskRejectsOnlyWritesThatGrowData(@TempDir Path dir) throws Exception {
    onSmallDisk(dir, this::fillAndFree);
  }

  /**
   * Writes more log than the space left when writes were first rejected, then fills the disk
   * completely.
   */
  @Test
  void memberStartsOnCompletelyFullDisk(@TempDir Path dir) throws Exception {
    onSmallDisk(dir, this::fillCompletelyAndFree);
  }

  private static void onSmallDisk(Path dir, DiskScenario scenario) throws Exception {
    Path disk = Files.createDirectory(dir.resolve("disk"));
    run("mount", "-t", "tmpfs", "-o", "size=416m", "tmpfs", disk.toString());
    try {
      scenario.run(disk);
    } finally {
      run("umount", disk.toString());
    }
  }

  private static MemberProcess start(Path disk) throws InterruptedException {
    return MemberProcess.start(
            disk.resolve("data"),
            MemberProcess.freePort(),
            List.of("--quorate.log.checkpoint-after=32MB"))
        .awaitReady();
  }

  /** Sends failing transactions, which are logged too and must not exhaust the disk. */
  private void sendFailingTransactions(MemberProcess member)
      throws IOException, InterruptedException {
    String checks = "{\"check\":\"/" + "x".repeat(1_000_000) + "\",\"version\":-1},";
    byte[] body =
        ("{\"then\":[" + checks.repeat(3) + "{\"check\":\"/\",\"version\":-1}]}")
            .getBytes(StandardCharsets.US_ASCII);
    for (int i = 0; i < 20; i++) {
      int status = send(member, "POST", "/txn", body).statusCode();
      assertThat(status).isIn(409, 507);
      assertThat(member.isAlive()).isTrue();
    }
  }

  private void fillAndFree(Path disk) throws Exception {
    Path ballast = Files.write(disk.resolve("ballast"), new byte[BALLAST_BYTES]);
    try (MemberProcess member = start(disk)) {
      writeUntilRejected(member);
      sendFailingTransactions(member);
      member.kill();
    }
    try (MemberProcess member = start(disk)) {
      assertThat(send(member, "GET", "/znodes/n1", new byte[0]).body()).hasSize(MEGABYTE.length);

      Files.delete(ballast);
      awaitWritable(member);
    }
  }

  private void fillCompletelyAndFree(Path disk) throws Exception {
    Path ballast = Files.write(disk.resolve("ballast"), new byte[BALLAST_BYTES]);
    try (MemberProcess member = start(disk)) {
      writeUntilRejected(member);
      sendCompareOnlyTransactions(member);
      assertThat(member.isAlive()).as(member.output()).isTrue();
      awaitDelete(member, "/znodes/n2");
      assertThat(send(member, "GET", "/znodes/n1", new byte[0]).statusCode()).isEqualTo(200);
      fillUp(disk);
      member.kill();
    }
    try (MemberProcess member = start(disk)) {
      assertThat(send(member, "GET", "/znodes/n1", new byte[0]).statusCode()).isEqualTo(200);
      assertThat(put(member, 1_000).statusCode()).isEqualTo(507);

      Files.delete(disk.resolve("filler"));
      Files.delete(ballast);
      awaitWritable(member);
    }
  }

  private void writeUntilRejected(MemberProcess member) throws Exception {
    int written = 0;
    HttpResponse<String> response = put(member, written);
    while (response.statusCode() == 201 && written < 400) {
      response = put(member, ++written);
    }
    assertThat(response.statusCode()).as(response.body()).isEqualTo(507);
    assertThat(response.body()).contains("\"not-applied\"");

    assertThat(send(member, "GET", "/znodes/n0", new byte[0]).statusCode()).isEqualTo(200);
    assertThat(send(member, "HEAD", "/znodes/n" + written, new byte[0]).statusCode())
        .isEqualTo(404);
    assertThat(send(member, "DELETE", "/znodes/n0", new byte[0]).statusCode()).isEqualTo(204);
    assertThat(member.isAlive()).isTrue();
  }

  private void awaitWritable(MemberProcess member) {
    await()
        .pollInterval(Duration.ofMillis(200))
        .untilAsserted(
            () ->
                assertThat(put(member, 1_000).statusCode())
                    .as(() -> "after disk space was freed:\n" + member.output())
                    .isEqualTo(201));
  }

  /** Grows the log with transactions that only compare. */
  private void sendCompareOnlyTransactions(MemberProcess member) throws Exception {
    String check = "{\"path\":\"/%s\",\"exists\":true},".formatted("x".repeat(900));
    byte[] body =
        ("{\"if\":[" + check.repeat(100) + "{\"path\":\"/\",\"exists\":true}],\"then\":[]}")
            .getBytes(StandardCharsets.US_ASCII);
    for (int sent = 0; sent < 130 << 20; sent += body.length) {
      HttpResponse<String> response = send(member, "POST", "/txn", body);
      // 507: the log reserves space for the checkpoint and waits for it to complete.
      assertThat(response.statusCode()).as(response.body()).isIn(200, 507);
    }
  }

  /** Retries a delete, because it needs log space that a checkpoint may have to free first. */
  private void awaitDelete(MemberProcess member, String path) {
    int status =
        await()
            .pollInterval(Duration.ofMillis(200))
            .until(
                () -> send(member, "DELETE", path, new byte[0]).statusCode(), code -> code != 507);
    assertThat(status).as(member.output()).isEqualTo(204);
  }

  private static void fillUp(Path disk) throws IOException {
    try (OutputStream out = Files.newOutputStream(disk.resolve("filler"))) {
      while (true) {
        out.write(new byte[4096]);
      }
    } catch (IOException full) {
      assertThat(full).hasMessageContaining("No space left");
    }
  }

  private HttpResponse<String> put(MemberProcess member, int number)
      throws IOException, InterruptedException {
    return send(member, "PUT", "/znodes/n" + number, MEGABYTE);
  }

  private HttpResponse<String> send(MemberProcess member, String method, String path, byte[] body)
      throws IOException, InterruptedException {
    return client.send(
        HttpRequest.newBuilder(member.uri(path))
            .timeout(Duration.ofSeconds(20))
            .header("Content-Type", "application/json")
            .method(method, HttpRequest.BodyPublishers.ofByteArray(body))
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }

  private static void run(String... command) throws IOException, InterruptedException {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes());
    assertThat(process.waitFor()).as(String.join(" ", command) + ": " + output).isZero();
  }
}
