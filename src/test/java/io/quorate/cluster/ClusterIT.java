package io.quorate.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.config.TlsFiles;
import io.quorate.testing.MemberProcess;
import io.quorate.testing.TestCertificateAuthority;
import io.quorate.testing.Waits;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.NullUnmarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.yaml.snakeyaml.Yaml;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Rolling restart of 3 member processes that are configured as in docker-compose.yml. */
@NullUnmarked // its maps are populated before they are read
@Tag("campaign")
class ClusterIT {
  private static final String LOOPBACK = "127.0.0.1";
  private static final Duration MONTH = Duration.ofDays(30);

  private final TestCertificateAuthority ca = new TestCertificateAuthority("authority");
  private final HttpClient client =
      HttpClient.newBuilder()
          .connectTimeout(Duration.ofSeconds(2))
          .sslContext(ca.clientContext())
          .build();
  private final Map<Integer, MemberProcess> members = new TreeMap<>();
  private final Map<Integer, Map<String, String>> environments = new TreeMap<>();
  private final Map<Integer, Integer> ports = new HashMap<>();
  private final Map<Integer, Integer> securePorts = new HashMap<>();

  /** Whether clients use HTTPS. */
  private volatile boolean secure;

  @AfterEach
  void stopMembers() {
    members.values().forEach(MemberProcess::close);
  }

  /**
   * Reads each member's environment from the Compose file, substituting local addresses and
   * directories.
   */
  @SuppressWarnings("unchecked")
  private void readComposeFile(Path dir) throws IOException {
    Map<String, Object> compose = new Yaml().load(Files.readString(Path.of("docker-compose.yml")));
    var services = (Map<String, Map<String, Object>>) compose.get("services");
    var addresses = new HashMap<String, String>();
    services.forEach(
        (name, service) -> {
          if (service.get("environment") instanceof Map<?, ?> environment
              && environment.get("QUORATE_ID") instanceof String id) {
            int memberId = Integer.parseInt(id);
            var variables = new HashMap<String, String>();
            environment.forEach((key, value) -> variables.put((String) key, (String) value));
            environments.put(memberId, variables);
            ports.put(memberId, MemberProcess.freePort());
            securePorts.put(memberId, MemberProcess.freePort());
            addresses.put(
                service.get("hostname") + ":9641", LOOPBACK + ":" + MemberProcess.freePort());
          }
        });
    environments.forEach(
        (id, variables) -> {
          String memberList = variables.get("QUORATE_MEMBERS");
          for (Map.Entry<String, String> address : addresses.entrySet()) {
            memberList = memberList.replace(address.getKey(), address.getValue());
          }
          variables.put("QUORATE_MEMBERS", memberList);
          variables.put("QUORATE_DATA_DIR", dir.resolve("m" + id).toString());
        });
    assertThat(environments.keySet()).containsExactly(1, 2, 3);
  }

  private void start(int id, Path dir) {
    members.put(
        id,
        MemberProcess.start(
            List.of(),
            LOOPBACK,
            dir.resolve("m" + id),
            ports.get(id),
            List.of(),
            environments.get(id)));
  }

  /**
   * Starts a member with certificates and an HTTPS port, keeping the plain HTTP port that clients
   * use.
   */
  private void startWithTls(int id, Path dir, TlsFiles files) {
    members.put(
        id,
        MemberProcess.start(
            List.of(),
            LOOPBACK,
            dir.resolve("m" + id),
            securePorts.get(id),
            List.of(
                "--quorate.tls.certificates=" + files.certificates(),
                "--quorate.tls.key=" + files.key(),
                "--quorate.tls.trusted=" + files.trusted(),
                "--quorate.zookeeper.secure-port=-1",
                "--quorate.tls.http-port=" + ports.get(id)),
            environments.get(id)));
  }

  @Test
  void rollingRestartToTlsLosesNoRetriedRequestOrSession(@TempDir Path dir) throws Exception {
    readComposeFile(dir);
    for (int id : environments.keySet()) {
      start(id, dir);
    }
    for (MemberProcess member : members.values()) {
      member.awaitReady();
    }
    assertThat(send(1, "PUT", "/znodes/k", "1", Map.of()).statusCode()).isEqualTo(201);
    assertThat(send(3, "GET", "/znodes/k", "", Map.of()).body()).isEqualTo("1");

    HttpResponse<String> opened =
        send(
            2,
            "POST",
            "/sessions",
            "{\"timeout\":\"20s\"}",
            Map.of("Content-Type", "application/json"));
    assertThat(opened.statusCode()).isEqualTo(201);
    String token = field(opened.body(), "token");
    String session = field(opened.body(), "id");
    assertThat(
            send(1, "PUT", "/znodes/e?mode=ephemeral", "x", Map.of("Quorate-Session", token))
                .statusCode())
        .isEqualTo(201);

    var running = new AtomicBoolean(true);
    var failed = new ArrayList<String>();
    var written = new AtomicInteger();
    Thread writer =
        Thread.ofPlatform()
            .start(
                () -> {
                  while (running.get()) {
                    int number = written.incrementAndGet();
                    if (!sendWithRetries("PUT", "/znodes/k", Integer.toString(number), Map.of())) {
                      failed.add("write " + number);
                    }
                    if (!sendWithRetries(
                        "PUT", "/sessions/" + session, "", Map.of("Quorate-Session", token))) {
                      failed.add("heartbeat " + number);
                    }
                    LockSupport.parkNanos(5_000_000); // leaves CPU time for the members
                  }
                });
    TlsFiles files = ca.files(dir, ca.issue("CN=first", MONTH));
    for (int id : environments.keySet()) {
      assertThat(members.get(id).terminate(Waits.TIMEOUT)).isIn(0, 143);
      startWithTls(id, dir, files);
      members.get(id).awaitReady();
    }
    secure = true; // clients switch to HTTPS
    ca.write(files, ca.issue("CN=second", MONTH));
    for (int id : environments.keySet()) {
      awaitCertificate(id, "CN=second");
    }
    running.set(false);
    writer.join();

    assertThat(failed).isEmpty();
    for (int id : environments.keySet()) {
      assertThat(send(id, "GET", "/znodes/k", "", Map.of()).body())
          .isEqualTo(Integer.toString(written.get()));
      assertThat(send(id, "GET", "/znodes/e", "", Map.of()).statusCode()).isEqualTo(200);
    }
    System.out.println("ClusterIT: " + written + " writes during the TLS rollout");
    assertStoppedMemberKeepsItsAddress();
  }

  private void assertStoppedMemberKeepsItsAddress() throws Exception {
    String address = thirdMember().at("/addresses/http").asString();

    members.get(3).terminate(Waits.TIMEOUT);

    await().until(() -> thirdMember().path("health").asString().equals("unreachable"));
    assertThat(thirdMember().at("/addresses/http").asString("")).isNotEmpty().isEqualTo(address);
    await()
        .untilAsserted(
            () ->
                assertThat(send(1, "GET", "/actuator/prometheus", "", Map.of()).body())
                    .containsPattern("(?m)^quorate_voters_unreachable\\S* 1.0$"));
  }

  private JsonNode thirdMember() throws Exception {
    String cluster = send(1, "GET", "/cluster", "", Map.of()).body();
    return JsonMapper.shared().readTree(cluster).at("/members/2");
  }

  /** Waits until new connections see the renewed certificate. */
  private void awaitCertificate(int member, String subject) {
    await()
        .pollInterval(Waits.SLOW_POLL)
        .untilAsserted(
            () -> {
              try (var socket =
                  (SSLSocket)
                      ca.clientContext()
                          .getSocketFactory()
                          .createSocket(LOOPBACK, securePorts.get(member))) {
                assertThat(socket.getSession().getPeerPrincipal().getName()).isEqualTo(subject);
              }
            });
  }

  /**
   * Retries a request across the 3 members for up to 10 s, as a client would. Returns whether it
   * succeeded.
   */
  private boolean sendWithRetries(
      String method, String path, String body, Map<String, String> headers) {
    long deadline = System.nanoTime() + Duration.ofSeconds(10).toNanos();
    int member = 1;
    while (System.nanoTime() < deadline) {
      try {
        if (send(member, method, path, body, headers).statusCode() < 300) {
          return true;
        }
        TimeUnit.MILLISECONDS.sleep(50);
      } catch (IOException e) {
        // This member is restarting.
      } catch (InterruptedException e) {
        return false;
      }
      member = member % environments.size() + 1;
    }
    return false;
  }

  private HttpResponse<String> send(
      int member, String method, String path, String body, Map<String, String> headers)
      throws IOException, InterruptedException {
    String address =
        secure
            ? "https://" + LOOPBACK + ":" + securePorts.get(member)
            : "http://" + LOOPBACK + ":" + ports.get(member);
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(address + path))
            .timeout(Duration.ofSeconds(10))
            .method(method, HttpRequest.BodyPublishers.ofString(body));
    headers.forEach(request::header);
    return client.send(request.build(), HttpResponse.BodyHandlers.ofString());
  }

  private static String field(String json, String name) {
    Matcher matcher = Pattern.compile("\"" + name + "\"\\s*:\\s*\"([^\"]*)\"").matcher(json);
    assertThat(matcher.find()).as(json).isTrue();
    return matcher.group(1);
  }
}
