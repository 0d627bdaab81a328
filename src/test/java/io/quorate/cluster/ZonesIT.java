package io.quorate.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.testing.MemberProcess;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Runs 3 voters in 3 zones and 2 observers in a fourth, as processes with simulated WAN latency.
 */
@Tag("campaign")
@Tag("scheduled")
class ZonesIT {
  private static final JsonMapper JSON = JsonMapper.builder().build();
  private static final List<String> ZONES = List.of("a", "b", "c", "d", "d");
  private static final int VOTERS = 3;
  private static final int LEADER = 3;

  /** The minimum session timeout. */
  private static final int SESSION_MS = 4_000;

  private static final int FIRST_OBSERVER = 4;
  private static final int SECOND_OBSERVER = 5;

  private static final HttpClient CLIENT =
      HttpClient.newBuilder().connectTimeout(Duration.ofSeconds(2)).build();
  private static final Map<Integer, MemberProcess> MEMBERS = new TreeMap<>();
  private static final int[] ZOOKEEPER_PORTS = MemberProcess.freePorts(VOTERS);

  @SuppressWarnings("NullAway.Init")
  private static SimulatedZones zones;

  @BeforeAll
  static void start(@TempDir Path dir) throws IOException, InterruptedException {
    int[] ports = MemberProcess.freePorts(2 * ZONES.size());
    zones = new SimulatedZones(dir, ZONES, Arrays.copyOf(ports, ZONES.size()));
    List<String> memberEntries =
        IntStream.rangeClosed(1, ZONES.size()).mapToObj(zones::memberEntry).toList();
    for (int id = 1; id <= ZONES.size(); id++) {
      MEMBERS.put(
          id,
          MemberProcess.start(
              List.of(),
              "127.0.0.1",
              dir.resolve("m" + id),
              ports[ZONES.size() + id - 1],
              List.of(
                  "--quorate.id=" + id,
                  "--quorate.members=" + String.join(",", memberEntries.subList(0, VOTERS)),
                  "--quorate.observers="
                      + String.join(",", memberEntries.subList(VOTERS, memberEntries.size())),
                  "--quorate.members-secret=only for this test",
                  "--quorate.zookeeper.port=" + (id <= VOTERS ? ZOOKEEPER_PORTS[id - 1] : -1),
                  "--quorate.zone=" + zones.zone(id),
                  "--quorate.leader-zones=c"),
              zones.environment(id)));
    }
    for (MemberProcess member : MEMBERS.values()) {
      member.awaitReady();
    }
    awaitCluster(
        "leader is in zone c", () -> member(1, LEADER).path("role").asString().equals("leader"));
  }

  @AfterAll
  static void stop() throws IOException {
    MEMBERS.values().forEach(MemberProcess::close);
    zones.close();
  }

  private static HttpResponse<String> send(
      int id, String method, String path, String body, String... headers)
      throws IOException, InterruptedException {
    MemberProcess member = Objects.requireNonNull(MEMBERS.get(id));
    HttpRequest.Builder request =
        HttpRequest.newBuilder(member.uri(path))
            .timeout(Duration.ofSeconds(60))
            .method(method, HttpRequest.BodyPublishers.ofString(body));
    for (int i = 0; i < headers.length; i += 2) {
      request.header(headers[i], headers[i + 1]);
    }
    return CLIENT.send(request.build(), HttpResponse.BodyHandlers.ofString());
  }

  private static JsonNode member(int viaMember, int id) throws IOException, InterruptedException {
    String body = send(viaMember, "GET", "/cluster", "").body();
    for (JsonNode member : JSON.readTree(body).path("members")) {
      if (member.path("id").asInt() == id) {
        return member;
      }
    }
    throw new AssertionError("no member " + id + " in " + body);
  }

  private static void awaitCluster(String description, Callable<Boolean> condition) {
    Awaitility.await(description)
        .atMost(Duration.ofSeconds(90))
        .pollInterval(Duration.ofMillis(100))
        .until(condition);
  }

  @Test
  void leadershipMovesToPreferredZoneAndMembersReportZoneAndRtt() throws Exception {
    awaitCluster(
        "leader is in zone c", () -> member(1, LEADER).path("role").asString().equals("leader"));

    awaitCluster(
        "all round-trip times are reported", () -> member(2, 1).path("roundTripMs").size() == 4);
    assertThat(member(1, 2).path("zone").asString()).isEqualTo("b");
    awaitCluster(
        "round-trip times are in milliseconds",
        () -> {
          double ms = member(3, 3).path("roundTripMs").path("1").asDouble(-1);
          return ms >= 80 && ms <= 1_000;
        });
  }

  @Test
  void localAndRemoteSessionsSurviveLossyLinks() throws Exception {
    awaitCluster(
        "leader is in zone c", () -> member(1, LEADER).path("role").asString().equals("leader"));
    var events = new ConcurrentLinkedQueue<String>();
    try (var near = session(LEADER, events);
        var far = session(1, events)) {
      String nearNode =
          near.create("/near", null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
      String farNode = far.create("/far", null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);

      zones.degrade(0.05, 2);
      TimeUnit.MILLISECONDS.sleep(2 * SESSION_MS);

      // Several consecutive lost frames can disconnect a client briefly.
      awaitCluster("session on the leader is alive", () -> exists(near, nearNode));
      awaitCluster("session in a remote zone is alive", () -> exists(far, farNode));
      assertThat(events).noneMatch(event -> event.endsWith("Expired"));
    } finally {
      zones.heal();
    }
  }

  private static boolean exists(ZooKeeper session, String node) throws InterruptedException {
    try {
      return session.exists(node, false) != null;
    } catch (KeeperException.ConnectionLossException disconnected) {
      return false;
    } catch (KeeperException other) {
      throw new AssertionError(other);
    }
  }

  private static ZooKeeper session(int member, Queue<String> events) throws IOException {
    return new ZooKeeper(
        "127.0.0.1:" + ZOOKEEPER_PORTS[member - 1],
        SESSION_MS,
        event -> events.add(member + " " + event.getState()));
  }

  @Test
  void observerServesReadsWritesSessionsAndLongPolls() throws Exception {
    for (int id = 1; id <= ZONES.size(); id++) {
      int viaMember = id;
      awaitCluster(
          "observers are reported healthy",
          () -> member(viaMember, SECOND_OBSERVER).path("health").asString().equals("ok"));
      assertThat(member(id, FIRST_OBSERVER).path("role").asString()).isEqualTo("observer");
    }

    assertThat(send(SECOND_OBSERVER, "PUT", "/znodes/seen", "by a few").statusCode())
        .isEqualTo(201);
    HttpResponse<String> read = send(FIRST_OBSERVER, "GET", "/znodes/seen", "");
    assertThat(read.body()).isEqualTo("by a few");
    awaitCluster(
        "observer reports its staleness",
        () ->
            send(FIRST_OBSERVER, "GET", "/znodes/seen", "")
                .headers()
                .firstValue("Quorate-Staleness-Ms")
                .isPresent());

    var session =
        JSON.readTree(
            send(
                    SECOND_OBSERVER,
                    "POST",
                    "/sessions",
                    "{\"timeout\":\"30s\"}",
                    "Content-Type",
                    "application/json")
                .body());
    String token = session.path("token").asString();
    assertThat(
            send(
                    SECOND_OBSERVER,
                    "PUT",
                    "/znodes/here?mode=ephemeral",
                    "",
                    "Quorate-Session",
                    token)
                .statusCode())
        .isEqualTo(201);
    String etag =
        send(FIRST_OBSERVER, "GET", "/znodes/here", "").headers().firstValue("etag").orElseThrow();
    var longPoll =
        CompletableFuture.supplyAsync(
            () -> {
              try {
                return send(
                    FIRST_OBSERVER,
                    "GET",
                    "/znodes/here",
                    "",
                    "If-None-Match",
                    etag,
                    "Prefer",
                    "wait=60");
              } catch (IOException | InterruptedException e) {
                throw new AssertionError(e);
              }
            });
    String id = session.path("id").asString();
    assertThat(send(1, "DELETE", "/sessions/" + id, "", "Quorate-Session", token).statusCode())
        .isEqualTo(204);
    assertThat(longPoll.get(60, TimeUnit.SECONDS).statusCode()).isEqualTo(404);
  }
}
