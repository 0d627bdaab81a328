package io.quorate.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.Seeds;
import io.quorate.testing.MemberProcess;
import io.quorate.testing.TestKeys;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sends SIGKILL to a member under load. After the restart, every acknowledged write must be
 * present, and no write that was never sent.
 *
 * <p>{@code -Dquorate.crash.rounds} sets the number of crashes, and {@code -Dquorate.seed} repeats
 * the random choices of a run.
 */
class CrashIT {
  private static final int WRITERS = 8;
  private static final int LARGE_BYTES = 200_000;
  private static final Pattern CHILD = Pattern.compile("\"(q-\\d{10})\"");
  private static final Pattern NEXT_LINK = Pattern.compile("<([^>]*)>");

  private final HttpClient client =
      HttpClient.newBuilder().connectTimeout(Duration.ofSeconds(5)).build();

  /** Writes one counter and one queue, one request at a time, and records the acknowledgements. */
  private final class Writer implements Runnable {
    final int id;
    long acknowledged;
    long attempted;
    final TreeSet<String> queued = new TreeSet<>();
    int queueAttempts;
    volatile MemberProcess member;
    volatile boolean running;
    volatile String item = "x";

    Writer(int id, MemberProcess member) {
      this.id = id;
      this.member = member;
    }

    @Override
    public void run() {
      while (running) {
        try {
          attempted++;
          if (put("/znodes/crash/counter-" + id, Long.toString(attempted)) < 300) {
            acknowledged = attempted;
          }
          queueAttempts++;
          HttpResponse<String> created =
              send("POST", "/znodes/crash/queue-" + id + "?name=q-&sequential=true", item);
          if (created.statusCode() == 201) {
            queued.add(
                URI.create(created.headers().firstValue("Location").orElseThrow()).getRawPath());
          }
        } catch (IOException | InterruptedException e) {
          // The server is being killed, so the outcome of the last request is unknown.
          return;
        }
      }
    }

    int put(String path, String body) throws IOException, InterruptedException {
      return send("PUT", path + "?parents=true", body).statusCode();
    }

    HttpResponse<String> send(String method, String path, String body)
        throws IOException, InterruptedException {
      return client.send(
          HttpRequest.newBuilder(member.uri(path))
              .timeout(Duration.ofSeconds(10))
              .method(method, HttpRequest.BodyPublishers.ofString(body))
              .build(),
          HttpResponse.BodyHandlers.ofString());
    }

    void verify() throws IOException, InterruptedException {
      HttpResponse<String> counter = send("GET", "/znodes/crash/counter-" + id, "");
      long recovered = counter.statusCode() == 404 ? 0 : Long.parseLong(counter.body());
      assertThat(recovered).as("counter %d", id).isBetween(acknowledged, attempted);
      // The recovered value is the baseline for the next round.
      acknowledged = recovered;
      attempted = recovered;

      var present = new TreeSet<String>();
      String next = "/znodes/crash/queue-" + id + "?view=children&limit=1000";
      while (!next.isEmpty()) {
        HttpResponse<String> page = send("GET", next, "");
        assertThat(page.statusCode()).isEqualTo(200);
        Matcher names = CHILD.matcher(page.body());
        while (names.find()) {
          present.add("/znodes/crash/queue-" + id + "/" + names.group(1));
        }
        Matcher link = NEXT_LINK.matcher(page.headers().firstValue("Link").orElse(""));
        next = link.find() ? link.group(1) : "";
      }
      assertThat(present).as("acknowledged in queue %d", id).containsAll(queued);
      assertThat(present.size()).as("queue %d", id).isLessThanOrEqualTo(queueAttempts);
    }
  }

  @Test
  void crashLosesNoAcknowledgedWriteAndAddsNoPhantomWrite(@TempDir Path dir) throws Exception {
    runCrashLoop(dir, null);
  }

  /** Starts in plain text, then encrypts, and rotates the key under load in every later round. */
  @Test
  @Tag("campaign")
  void crashDuringKeyRotationLosesNoAcknowledgedWrite(@TempDir Path dir) throws Exception {
    runCrashLoop(dir, TestKeys.create(dir));
  }

  private void runCrashLoop(Path dir, @Nullable TestKeys keys) throws Exception {
    // Only the second round has checkpoints and a key rotation.
    int rounds = Integer.getInteger("quorate.crash.rounds", Seeds.scaled(6, 2));
    long seed = Long.getLong("quorate.seed", System.nanoTime());
    System.out.println("CrashIT rounds " + rounds + ", -Dquorate.seed=" + seed);
    var random = new Random(seed);
    Path data = dir.resolve("data");
    int port = MemberProcess.freePort();
    // Small segments and frequent checkpoints, so that crashes hit every stage of both.
    List<String> options =
        new ArrayList<>(
            List.of("--quorate.log.segment-size=256KB", "--quorate.log.checkpoint-after=512KB"));
    var writers = new ArrayList<Writer>();

    for (int round = 0; round < rounds; round++) {
      try (MemberProcess member = MemberProcess.start(data, port, options).awaitReady()) {
        if (writers.isEmpty()) {
          for (int i = 0; i < WRITERS; i++) {
            var writer = new Writer(i, member);
            writers.add(writer);
            assertThat(writer.put("/znodes/crash/queue-" + i, "")).isEqualTo(201);
          }
        }
        var threads = new ArrayList<Thread>();
        // Every second round writes more than the log can hold without a checkpoint.
        String item = "x".repeat(round % 2 == 0 ? 1 : LARGE_BYTES);
        for (Writer writer : writers) {
          writer.member = member;
          writer.item = item;
          writer.verify();
          writer.running = true;
          threads.add(Thread.ofPlatform().start(writer));
        }
        if (keys != null && round == 0) {
          options.add("--quorate.encryption.key-file=" + keys.file());
        } else if (keys != null) {
          keys.rotate();
          TimeUnit.MILLISECONDS.sleep(1_000); // the member polls the file every 2 s
        }
        TimeUnit.MILLISECONDS.sleep(300 + random.nextInt(1_500));
        member.kill();
        for (Writer writer : writers) {
          writer.running = false;
        }
        for (Thread thread : threads) {
          thread.join(20_000);
          assertThat(thread.isAlive()).isFalse();
        }
      }
    }
    try (MemberProcess member = MemberProcess.start(data, port, options).awaitReady()) {
      long acknowledged = 0;
      for (Writer writer : writers) {
        writer.member = member;
        acknowledged += writer.acknowledged + writer.queued.size();
        writer.verify();
      }
      System.out.println(
          "CrashIT: " + rounds + " kills, " + acknowledged + " acknowledged writes, none lost");
    }
  }

  /** Each entry has many operations, so a lag of a few entries already hides a lot of data. */
  @Test
  @Tag("campaign")
  void memberIsReadyOnlyAfterLogReplay(@TempDir Path dir) throws Exception {
    Path data = dir.resolve("data");
    int port = MemberProcess.freePort();
    int transactions = 200;
    var writer = new Writer(0, MemberProcess.start(data, port, List.of()).awaitReady());
    try (MemberProcess member = writer.member) {
      for (int i = 0; i < transactions; i++) {
        String parent = "/t" + i;
        var body = new StringBuilder("{\"then\":[{\"create\":\"" + parent + "\"}");
        for (int k = 0; k < 500; k++) {
          body.append(",{\"create\":\"" + parent + "/n" + k + "\"}");
        }
        assertThat(writer.send("POST", "/txn", body.append("]}").toString()).statusCode())
            .isEqualTo(200);
      }
      member.kill();
    }
    try (MemberProcess member = MemberProcess.start(data, port, List.of()).awaitReady()) {
      writer.member = member;
      String last = "/znodes/t" + (transactions - 1) + "/n499?consistency=local";
      assertThat(writer.send("GET", last, "").statusCode()).isEqualTo(200);
    }
  }
}
