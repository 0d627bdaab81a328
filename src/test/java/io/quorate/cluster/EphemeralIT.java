package io.quorate.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.testing.TestWebSocket;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * An ephemeral znode exists as long as its session, and is deleted within the session timeout plus
 * one tick after the client fails, whatever the failure. The cluster has 3 members, and the client
 * connects to a follower.
 *
 * <p>The znode must not be deleted before the timeout has elapsed since the last heartbeat. The
 * upper bound includes a margin for scheduling stalls. The members follow real time, so this test
 * needs a machine that is not overloaded; {@code SessionHttpTest} checks the exact limits on a
 * paused clock.
 */
@Tag("campaign")
class EphemeralIT {
  private static final Duration TICK = Duration.ofSeconds(1);
  private static final Duration TIMEOUT = Duration.ofSeconds(4);
  private static final Duration LONG_TIMEOUT = Duration.ofSeconds(15);
  private static final Duration STALL_MARGIN = Duration.ofSeconds(3);
  private static final Pattern ID = Pattern.compile("\"id\"\\s*:\\s*\"([^\"]+)\"");
  private static final Pattern TOKEN = Pattern.compile("\"token\"\\s*:\\s*\"([^\"]+)\"");

  @TempDir static Path dir;
  private static LocalCluster cluster;

  private final HttpClient client =
      HttpClient.newBuilder().connectTimeout(Duration.ofSeconds(2)).build();

  /** A session and its ephemeral znode. */
  private record TestSession(String id, String token, String node, Duration timeout) {}

  @BeforeAll
  static void start() throws Exception {
    cluster = new LocalCluster(3, dir, List.of("--quorate.tick-time=" + TICK.toMillis() + "ms"));
  }

  @AfterAll
  static void stop() {
    if (cluster != null) {
      cluster.close();
    }
  }

  @Test
  void closingSessionDeletesEphemeralsAtomically() throws Exception {
    int member = follower();
    TestSession session = openSession(member, "closed");
    String second = session.node + "-second";
    sendInSession(member, session, "PUT", "/znodes" + second + "?mode=ephemeral");
    assertSurvives(member, session, () -> sendHeartbeat(member, session));

    HttpResponse<String> closed =
        sendInSession(member, session, "DELETE", "/sessions/" + session.id);

    assertThat(closed.statusCode()).isEqualTo(204);
    assertThat(exists(member, session.node)).isFalse();
    assertThat(exists(member, second)).isFalse();
    String events = firstEvent(member, session.node, closed) + firstEvent(member, second, closed);
    String zxid = closed.headers().firstValue("Quorate-Zxid").orElseThrow();
    assertThat(events.lines().filter(line -> line.contains("\"zxid\":\"" + zxid + "\"")))
        .hasSize(2);
  }

  @Test
  void sessionWithoutHeartbeatsExpiresAndDeletesEphemeral() throws Exception {
    int member = follower();
    TestSession session = openSession(member, "silent");
    assertSurvives(member, session, () -> sendHeartbeat(member, session));

    long sentNanos = System.nanoTime();
    sendHeartbeat(member, session);
    long ackedNanos = System.nanoTime();

    assertExpiresOnTime(member, session, sentNanos, ackedNanos);
    assertThat(sendInSession(member, session, "PUT", "/sessions/" + session.id).statusCode())
        .isEqualTo(410);
  }

  @Test
  void attachedWebSocketKeepsEphemeralUntilClosed() throws Exception {
    int member = follower();
    TestSession session = openSession(member, "socket");
    // Behaves like a browser: sends one frame, then only the automatic pongs.
    URI uri = URI.create(cluster.uri(member, "/watch").toString().replace("http:", "ws:"));
    var socket = TestWebSocket.open(client.newWebSocketBuilder(), uri);
    socket.send("{\"op\":\"attach\",\"token\":\"" + session.token + "\"}");
    assertThat(socket.next()).contains("\"attached\"");
    assertSurvives(member, session, () -> {});

    // The last pong can be as old as the ping interval, 1/4 of the timeout.
    long sentNanos = System.nanoTime() - TIMEOUT.toNanos() / 4;
    socket.close();
    long ackedNanos = System.nanoTime();

    assertExpiresOnTime(member, session, sentNanos, ackedNanos);
  }

  @Test
  void ephemeralSurvivesClusterRestartButNotSessionExpiry() throws Exception {
    int member = follower();
    // The timeout must exceed the restart time of the members on a busy machine.
    TestSession active = openSession(member, "lively", LONG_TIMEOUT);
    TestSession abandoned = openSession(member, "orphan", LONG_TIMEOUT);
    for (int id = 1; id <= cluster.size(); id++) {
      cluster.member(id).kill();
    }

    long killedNanos = System.nanoTime();
    for (int id = 1; id <= cluster.size(); id++) {
      cluster.start(id);
    }
    // Timeouts are suspended until the slowest member has opened its ports.
    for (int id = 1; id <= cluster.size(); id++) {
      sendHeartbeat(id, active);
    }
    long ackedNanos = System.nanoTime();
    assertThat(exists(member, active.node)).isTrue();

    // A new leader resets every session to its full timeout, some time before it responds.
    assertExpiresOnTime(
        member, abandoned, killedNanos, ackedNanos, () -> sendHeartbeat(member, active));
    assertThat(exists(member, active.node)).isTrue();
  }

  /** An action that keeps a session alive. */
  private interface Heartbeat {
    void send() throws IOException, InterruptedException;
  }

  /**
   * Sends a heartbeat, retrying while the member is down or has no leader. Fails if the session has
   * expired.
   */
  private void sendHeartbeat(int member, TestSession session) throws InterruptedException {
    while (true) {
      try {
        int status = sendInSession(member, session, "PUT", "/sessions/" + session.id).statusCode();
        assertThat(status).isIn(204, 503);
        if (status == 204) {
          return;
        }
      } catch (IOException e) {
        // The member was killed and has not restarted yet.
      }
      Thread.sleep(20);
    }
  }

  private static int follower() throws InterruptedException {
    return cluster.leader() % cluster.size() + 1;
  }

  private TestSession openSession(int member, String name)
      throws IOException, InterruptedException {
    return openSession(member, name, TIMEOUT);
  }

  private TestSession openSession(int member, String name, Duration timeout)
      throws IOException, InterruptedException {
    String opened =
        cluster
            .send(member, "POST", "/sessions", "{\"timeout\":\"" + timeout.toMillis() + "ms\"}")
            .body();
    var id = ID.matcher(opened);
    var token = TOKEN.matcher(opened);
    assertThat(id.find() && token.find()).as(opened).isTrue();
    var session = new TestSession(id.group(1), token.group(1), "/" + name, timeout);
    assertThat(
            sendInSession(member, session, "PUT", "/znodes" + session.node + "?mode=ephemeral")
                .statusCode())
        .isEqualTo(201);
    return session;
  }

  /**
   * Asserts that the znode survives twice the timeout, with a heartbeat every 1/4 of the timeout.
   */
  private void assertSurvives(int member, TestSession session, Heartbeat heartbeat)
      throws IOException, InterruptedException {
    for (int quarter = 0; quarter < 8; quarter++) {
      heartbeat.send();
      long next = System.nanoTime() + TIMEOUT.toNanos() / 4;
      do {
        assertThat(exists(member, session.node)).isTrue();
        Thread.sleep(20);
      } while (System.nanoTime() < next);
    }
  }

  private void assertExpiresOnTime(int member, TestSession session, long sentNanos, long ackedNanos)
      throws IOException, InterruptedException {
    assertExpiresOnTime(member, session, sentNanos, ackedNanos, () -> {});
  }

  /**
   * Asserts that the znode is deleted neither before the timeout nor later than the timeout plus
   * one tick and the margin.
   *
   * @param sentNanos lower bound of the time of the last heartbeat
   * @param ackedNanos upper bound of the time of the last heartbeat
   * @param otherSession keeps another session alive meanwhile
   */
  private void assertExpiresOnTime(
      int member, TestSession session, long sentNanos, long ackedNanos, Heartbeat otherSession)
      throws IOException, InterruptedException {
    long deadline = ackedNanos + session.timeout.plus(TICK).plus(STALL_MARGIN).toNanos();
    long now;
    do {
      now = System.nanoTime();
      assertThat(now).as("still exists after timeout plus one tick").isLessThan(deadline);
      otherSession.send();
      Thread.sleep(10);
    } while (exists(member, session.node));
    assertThat(System.nanoTime() - sentNanos)
        .as("deleted before the timeout")
        .isGreaterThan(session.timeout.toNanos());
  }

  /** Uses a local read, which also works during a leader election. */
  private boolean exists(int member, String node) throws IOException, InterruptedException {
    int status =
        cluster.send(member, "GET", "/znodes" + node + "?consistency=local", "").statusCode();
    assertThat(status).isIn(200, 404);
    return status == 200;
  }

  /** Returns the znode's first watch event at or after the zxid of {@code response}. */
  private String firstEvent(int member, String node, HttpResponse<?> response)
      throws IOException, InterruptedException {
    long zxid = Long.decode(response.headers().firstValue("Quorate-Zxid").orElseThrow());
    HttpResponse<java.util.stream.Stream<String>> stream =
        client.send(
            HttpRequest.newBuilder(
                    cluster.uri(
                        member, "/watch?path=" + node + "&since=0x" + Long.toHexString(zxid - 1)))
                .build(),
            HttpResponse.BodyHandlers.ofLines());
    try (var lines = stream.body()) {
      return lines.filter(line -> line.startsWith("data: ")).findFirst().orElseThrow() + "\n";
    }
  }

  private HttpResponse<String> sendInSession(
      int member, TestSession session, String method, String target)
      throws IOException, InterruptedException {
    return client.send(
        HttpRequest.newBuilder(cluster.uri(member, target))
            .timeout(Duration.ofSeconds(20))
            .header("Quorate-Session", session.token)
            .method(method, HttpRequest.BodyPublishers.noBody())
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }
}
