package io.quorate.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.testing.MemberProcess;
import io.quorate.testing.Waits;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that members without a majority respond within the timeout, and that the reported write
 * outcomes are correct. The time limits need a machine that is not overloaded.
 */
@Tag("campaign")
class NoQuorumIT {
  /** The request timeout plus a margin for a busy machine. */
  private static final long MAX_RESPONSE_MS = 8_000;

  private static final long MAX_LOCAL_READ_MS = 1_500;

  /** Frequent checkpoints, so that shutdown has one to write and takes longer. */
  private static final List<String> OPTIONS =
      List.of(
          "--quorate.request-timeout=3s",
          "--quorate.log.checkpoint-after=1MB",
          "--quorate.log.segment-size=1MB");

  @TempDir static Path clusterDir;
  private static LocalCluster cluster;

  private final Map<String, String> outcomes = new TreeMap<>();
  private int nextZnode;

  @BeforeAll
  static void startAll() throws InterruptedException {
    cluster = new LocalCluster(3, clusterDir, OPTIONS);
  }

  @AfterAll
  static void stopAll() {
    cluster.close();
  }

  @Test
  void responsesWithoutMajorityAreTimelyAndAccurate() throws Exception {
    write(cluster, 1, 2);

    // Isolated leader: its first write reaches its own log and may still commit later. Repeated if
    // the leader steps down before that write arrives.
    for (int attempt = 0; attempt < 5 && !outcomes.containsValue("unknown"); attempt++) {
      int isolated = cluster.leader();
      int firstPeer = isolated % 3 + 1;
      int secondPeer = firstPeer % 3 + 1;
      cluster.member(firstPeer).pause();
      cluster.member(secondPeer).pause();
      sendWithoutMajority(cluster, isolated);
      cluster.member(firstPeer).resume();
      cluster.member(secondPeer).resume();
      awaitAllReady(cluster);
    }

    // Isolated follower: first with a paused leader, then with a dead one.
    int leader = cluster.leader();
    int follower = leader % 3 + 1;
    int third = follower % 3 + 1;
    cluster.member(leader).pause();
    cluster.member(third).pause();
    sendWithoutMajority(cluster, follower);
    cluster.member(leader).kill();
    cluster.member(third).kill();
    sendWithoutMajority(cluster, follower);
    cluster.start(leader);
    cluster.start(third);
    cluster.member(leader).awaitReady();
    cluster.member(third).awaitReady();
    awaitAllReady(cluster);

    verifyOutcomes(cluster);
  }

  @Test
  void sigtermExitsWithinTenSecondsWithoutMajorityDespiteHungClients() throws Exception {
    for (int i = 0; i < 40; i++) {
      String large = "x".repeat(100_000);
      assertThat(cluster.send(1, "PUT", "/znodes/large" + i, large).statusCode()).isEqualTo(201);
    }
    int stopping = cluster.leader();
    int firstPeer = stopping % 3 + 1;
    int secondPeer = firstPeer % 3 + 1;
    try (Socket stalledSocket = new Socket()) {
      openHungRequests(cluster, stopping, stalledSocket);
      cluster.member(firstPeer).pause();
      cluster.member(secondPeer).pause();
      for (int i = 0; i < 5; i++) {
        int number = i;
        runInBackground(() -> cluster.send(stopping, "PUT", "/znodes/w" + number, "x"));
      }
      TimeUnit.MILLISECONDS.sleep(200);

      long startNanos = System.nanoTime();
      int exitStatus = cluster.member(stopping).terminate(Duration.ofSeconds(10));

      assertThat(exitStatus).isIn(0, 143);
      System.out.println("NoQuorumIT: exited " + millisSince(startNanos) + " ms after SIGTERM");
    }
    cluster.member(firstPeer).resume();
    cluster.member(secondPeer).resume();
    cluster.start(stopping);
    awaitAllReady(cluster);
  }

  @Test
  void memberIdAndClusterIdMismatchesAreReportedClearly(@TempDir Path dir) throws Exception {
    String firstPeer = "1@127.0.0.1:" + MemberProcess.freePort();
    String secondPeer = "2@127.0.0.1:" + MemberProcess.freePort();
    for (int id = 1; id <= 2; id++) {
      try (MemberProcess standalone = start(dir, "m" + id, id, id == 1 ? firstPeer : secondPeer)) {
        standalone.awaitReady();
      }
    }

    try (MemberProcess wrongId = start(dir, "m1", 2, secondPeer)) {
      assertThat(wrongId.awaitExit(Duration.ofSeconds(60))).isNotZero();
      assertThat(wrongId.output())
          .contains("belongs to member 1, but quorate.id is 2")
          .doesNotContain("\tat ");
    }
    try (MemberProcess first = start(dir, "m1", 1, firstPeer + "," + secondPeer).awaitReady();
        MemberProcess second = start(dir, "m2", 2, firstPeer + "," + secondPeer)) {
      awaitOutput(second, "Not serving, because peers may hold the data of another cluster");
      awaitOutput(first, "ignoring the peer: member=2, peerClusterId=");
      assertThat(first.output()).contains("Cluster ID mismatch");
    }
  }

  private static MemberProcess start(Path dir, String directory, int id, String members) {
    return MemberProcess.start(
        dir.resolve(directory),
        MemberProcess.freePort(),
        List.of("--quorate.id=" + id, "--quorate.members=" + members));
  }

  private static void awaitOutput(MemberProcess member, String text) {
    await()
        .pollInterval(Waits.SLOW_POLL)
        .untilAsserted(() -> assertThat(member.output()).contains(text));
  }

  /** Opens a watch stream that never closes, and a request whose body never completes. */
  private static void openHungRequests(LocalCluster cluster, int member, Socket stalledSocket)
      throws Exception {
    runInBackground(() -> cluster.send(member, "GET", "/watch?path=/", ""));
    stalledSocket.connect(new InetSocketAddress("127.0.0.1", cluster.uri(member, "/").getPort()));
    String partialRequest =
        "PUT /znodes/hung HTTP/1.1\r\nHost: x\r\nContent-Length: 1000\r\n\r\nabc";
    stalledSocket.getOutputStream().write(partialRequest.getBytes(StandardCharsets.US_ASCII));
    stalledSocket.getOutputStream().flush();
    TimeUnit.MILLISECONDS.sleep(500);
  }

  private interface Call {
    void run() throws Exception;
  }

  private static void runInBackground(Call call) {
    Thread.ofPlatform()
        .daemon()
        .start(
            () -> {
              try {
                call.run();
              } catch (Exception e) {
                // The call is expected to hang or fail.
              }
            });
  }

  private void write(LocalCluster cluster, int member, int count) throws Exception {
    for (int i = 0; i < count; i++) {
      String path = "/znodes/n" + nextZnode++;
      HttpResponse<String> response = cluster.send(member, "PUT", path, "x");
      outcomes.put(path, outcomeOf(response));
    }
  }

  private static String outcomeOf(HttpResponse<String> response) {
    String body = response.body();
    return switch (response.statusCode()) {
      case 200, 201 -> "done";
      case 503 -> {
        assertThat(body).contains("\"not-applied\"");
        assertThat(response.headers().firstValue("Retry-After")).isPresent();
        yield "not-applied";
      }
      case 504 -> {
        assertThat(body).contains("\"unknown\"");
        yield "unknown";
      }
      default -> throw new AssertionError(response + ": " + body);
    };
  }

  /** Sends concurrent writes and reads to a member without a majority, and checks the responses. */
  private void sendWithoutMajority(LocalCluster cluster, int member) throws Exception {
    long startNanos = System.nanoTime();
    var writes = new TreeMap<String, CompletableFuture<HttpResponse<String>>>();
    var reads = new ArrayList<CompletableFuture<HttpResponse<String>>>();
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      for (int i = 0; i < 5; i++) {
        String path = "/znodes/n" + nextZnode++;
        writes.put(path, sendAsync(threads, cluster, member, "PUT", path));
        TimeUnit.MILLISECONDS.sleep(20);
        reads.add(sendAsync(threads, cluster, member, "GET", "/znodes/n0"));
      }
      long localReadStartNanos = System.nanoTime();
      assertThat(cluster.send(member, "GET", "/znodes/n0?consistency=local", "").statusCode())
          .isEqualTo(200);
      assertThat(millisSince(localReadStartNanos))
          .as("local reads do not block")
          .isLessThan(MAX_LOCAL_READ_MS);
      for (CompletableFuture<HttpResponse<String>> read : reads) {
        assertThat(outcomeOf(read.get())).isEqualTo("not-applied");
      }
      for (Map.Entry<String, CompletableFuture<HttpResponse<String>>> write : writes.entrySet()) {
        outcomes.put(write.getKey(), outcomeOf(write.getValue().get()));
        assertThat(outcomes.get(write.getKey())).isNotEqualTo("done");
      }
      assertThat(millisSince(startNanos)).isLessThan(MAX_RESPONSE_MS);
      assertThat(cluster.send(member, "GET", "/actuator/health/readiness", "").statusCode())
          .isEqualTo(503);
    }
  }

  private static CompletableFuture<HttpResponse<String>> sendAsync(
      ExecutorService threads, LocalCluster cluster, int member, String method, String path) {
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            return cluster.send(member, method, path, "x");
          } catch (Exception e) {
            throw new IllegalStateException(e);
          }
        },
        threads);
  }

  private static long millisSince(long nanos) {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - nanos);
  }

  private static void awaitAllReady(LocalCluster cluster) throws InterruptedException {
    for (int id = 1; id <= cluster.size(); id++) {
      cluster.member(id).awaitReady();
    }
  }

  private void verifyOutcomes(LocalCluster cluster) throws Exception {
    for (Map.Entry<String, String> entry : outcomes.entrySet()) {
      var statuses = new ArrayList<Integer>();
      for (int id = 1; id <= cluster.size(); id++) {
        statuses.add(cluster.send(id, "GET", entry.getKey(), "").statusCode());
      }
      assertThat(statuses.stream().distinct()).as("members agree about " + entry).hasSize(1);
      switch (entry.getValue()) {
        case "done" -> assertThat(statuses).as(entry.toString()).containsOnly(200);
        case "not-applied" -> assertThat(statuses).as(entry.toString()).containsOnly(404);
        default -> assertThat(statuses).as(entry.toString()).containsAnyOf(200, 404);
      }
    }
    System.out.println("NoQuorumIT: " + outcomes);
    assertThat(outcomes.values()).contains("done", "not-applied", "unknown");
  }
}
