package io.quorate.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.Seeds;
import io.quorate.testing.MemberProcess;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Watchers disconnect and resume at random while the member is killed with SIGKILL. Each must
 * receive the same events, in the same order, as one uninterrupted watcher that replays the full
 * history.
 */
@Tag("campaign")
class WatchCrashIT {
  private static final int WATCHERS = 6;
  private static final int WRITERS = 4;
  private static final int KILLS = Seeds.scaled(3, 2);

  private final HttpClient client =
      HttpClient.newBuilder().connectTimeout(Duration.ofSeconds(2)).build();
  private final int port = MemberProcess.freePort();
  private volatile boolean writing = true;

  /** Watches the subtree {@code /w} until the final write, and records the events. */
  private final class Watcher implements Runnable {
    final List<String> events = new ArrayList<>();
    final Random random;
    final boolean disconnects;
    String since = "0x0";
    int connections;
    boolean done;

    Watcher(long seed, boolean disconnects) {
      this.random = new Random(seed);
      this.disconnects = disconnects;
    }

    @Override
    public void run() {
      while (!done && !Thread.currentThread().isInterrupted()) {
        try {
          connections++;
          readStream();
        } catch (IOException | UncheckedIOException e) {
          sleep(50);
        } catch (InterruptedException e) {
          return;
        }
      }
    }

    private void readStream() throws IOException, InterruptedException {
      HttpResponse<java.io.InputStream> response =
          client.send(
              HttpRequest.newBuilder(uri("/watch?path=/w&depth=*&since=" + since))
                  .header("Accept", "text/event-stream")
                  .build(),
              HttpResponse.BodyHandlers.ofInputStream());
      if (response.statusCode() != 200) {
        response.body().close();
        sleep(50);
        return;
      }
      int remaining = disconnects ? random.nextInt(400) : Integer.MAX_VALUE;
      String event = "";
      String id = "";
      try (var lines =
          new BufferedReader(new InputStreamReader(response.body(), StandardCharsets.UTF_8))) {
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
          if (line.startsWith("event: ")) {
            event = line.substring(7);
          } else if (line.startsWith("id: ")) {
            id = line.substring(4);
          } else if (line.startsWith("data: ") && !id.isEmpty()) {
            since = id;
            if (!event.equals("bookmark")) {
              events.add(
                  event + " " + id + " " + line.replaceFirst(".*\"path\":\"([^\"]*)\".*", "$1"));
              if (line.contains("\"/w/end\"")) {
                done = true;
                return;
              }
              if (remaining-- == 0) {
                return;
              }
            }
          }
        }
      }
    }
  }

  private URI uri(String path) {
    return URI.create("http://127.0.0.1:" + port + path);
  }

  private int send(String method, String path, String body)
      throws IOException, InterruptedException {
    return client
        .send(
            HttpRequest.newBuilder(uri(path))
                .timeout(Duration.ofSeconds(10))
                .method(method, HttpRequest.BodyPublishers.ofString(body))
                .build(),
            HttpResponse.BodyHandlers.ofString())
        .statusCode();
  }

  private void write(Random random, AtomicInteger acknowledged) {
    while (writing) {
      String path = "/znodes/w/n" + random.nextInt(30);
      try {
        int status =
            random.nextInt(4) == 0
                ? send("DELETE", path, "")
                : send("PUT", path, Integer.toString(random.nextInt()));
        if (status < 300) {
          acknowledged.incrementAndGet();
        }
      } catch (IOException e) {
        sleep(50);
      } catch (InterruptedException e) {
        return;
      }
    }
  }

  private static void sleep(long ms) {
    try {
      TimeUnit.MILLISECONDS.sleep(ms);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Test
  void watchersNeitherMissNorRepeatEventsAcrossCrashes(@TempDir Path dir) throws Exception {
    long seed = Long.getLong("quorate.seed", System.nanoTime());
    System.out.println("WatchCrashIT, -Dquorate.seed=" + seed);
    var random = new Random(seed);
    List<String> options =
        List.of("--quorate.log.segment-size=256KB", "--quorate.log.checkpoint-after=512KB");
    var watchers = new ArrayList<Watcher>();
    var threads = new ArrayList<Thread>();
    var acknowledged = new AtomicInteger();
    MemberProcess member = MemberProcess.start(dir.resolve("data"), port, options).awaitReady();
    try {
      assertThat(send("PUT", "/znodes/w", "")).isEqualTo(201);
      for (int i = 0; i < WATCHERS; i++) {
        var watcher = new Watcher(random.nextLong(), true);
        watchers.add(watcher);
        threads.add(Thread.ofPlatform().start(watcher));
      }
      var writers = new ArrayList<Thread>();
      for (int i = 0; i < WRITERS; i++) {
        var writerRandom = new Random(random.nextLong());
        writers.add(Thread.ofPlatform().start(() -> write(writerRandom, acknowledged)));
      }
      for (int i = 0; i < KILLS; i++) {
        TimeUnit.MILLISECONDS.sleep(1_000 + random.nextInt(1_000));
        member.kill();
        member = MemberProcess.start(dir.resolve("data"), port, options).awaitReady();
      }
      int acknowledgedBefore = acknowledged.get();
      await().until(() -> acknowledged.get() >= acknowledgedBefore + 100);
      writing = false;
      for (Thread writer : writers) {
        writer.join();
      }
      assertThat(send("PUT", "/znodes/w/end", "")).isEqualTo(201);
      var reference = new Watcher(0, false);
      threads.add(Thread.ofPlatform().start(reference));
      for (Thread thread : threads) {
        thread.join(60_000);
      }

      assertThat(reference.done).isTrue();
      assertThat(reference.events).doesNotHaveDuplicates().hasSizeGreaterThan(acknowledged.get());
      for (Watcher watcher : watchers) {
        assertThat(watcher.events).isEqualTo(reference.events);
      }
      System.out.println(
          "WatchCrashIT: "
              + acknowledged
              + " writes, "
              + reference.events.size()
              + " events, connections "
              + watchers.stream().map(watcher -> watcher.connections).toList());
    } finally {
      threads.forEach(Thread::interrupt);
      member.close();
    }
  }
}
