package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchException;
import static org.awaitility.Awaitility.await;

import io.quorate.cli.MockMember.MockResponse;
import io.quorate.client.Quorate;
import io.quorate.client.ServiceInstance;
import io.quorate.protocol.http.RawHttpClient;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import io.quorate.testing.Waits;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code quorate register} and {@code quorate services}. */
@Requires(Prerequisite.LINUX)
class RegisterCommandTest extends CliTestBase {
  private static final String INSTANCE = "/services/web/a";

  @TempDir Path dir;
  private boolean isHealthy;

  @BeforeEach
  void clearServices() {
    server.http().delete("/znodes/services?recursive=true");
  }

  private static RawHttpClient json() {
    return server.http().with("Content-Type", "application/json");
  }

  private static boolean isRegistered() {
    return server.http().get(INSTANCE).status() == 200;
  }

  private CheckedRegistration registration() {
    HealthCheck check =
        address -> {
          if (!isHealthy) {
            throw new IOException("unhealthy");
          }
        };
    return new CheckedRegistration(
        Quorate.to(url()).shortLived(),
        "web",
        ServiceInstance.of("a", "", 8000),
        List.of(),
        check,
        line -> {});
  }

  private boolean isRegisteredAfter(CheckedRegistration registration, boolean... results) {
    for (boolean result : results) {
      isHealthy = result;
      registration.checkOnce();
    }
    return isRegistered();
  }

  @Test
  void drainIsListedAndEndedWhileTheInstanceIsAbsent() {
    json().put("/services/db/a", "{\"port\":1}");
    runOk("drain", "db", "a");
    json().delete("/services/db/a");

    assertThat(runOk("services", "db")).contains("maintenance,absent");
    assertThat(runOk("services", "db", "--maintenance", "-o", "raw"))
        .contains("maintenance,absent");
    assertThat(runOk("services", "db", "-o", "json")).contains("\"absent\"");
    runOk("enable", "db", "a");
    assertThat(runOk("services", "db")).doesNotContain("maintenance");
    assertThat(runFailing("drain", "db", "a/b")).contains("without slashes");
  }

  @Test
  void stopDoesNotWaitForABlockedDeregistration() {
    CheckedRegistration registration = registration();
    assertThat(isRegisteredAfter(registration, true)).isTrue();

    synchronized (registration) {
      registration.closeInBackground(1);
      assertThat(isRegistered()).isTrue();
    }

    await().until(() -> !isRegistered());
  }

  @Test
  void flappingCheckKeepsDrainAndClosingKeepsSuccessor() {
    CheckedRegistration registration = registration();
    try {
      assertThat(isRegisteredAfter(registration, false)).isFalse();
      assertThat(isRegisteredAfter(registration, true, false, true, false)).isTrue();
      json().send("PATCH", INSTANCE, "{\"enabled\":false}".getBytes(StandardCharsets.UTF_8));
      assertThat(isRegisteredAfter(registration, false)).isFalse();
      await().pollInSameThread().until(() -> isRegisteredAfter(registration, true));
      assertThat(runOk("services", "web")).contains("drained");
      json().put(INSTANCE, "{\"port\":9000}");
    } finally {
      registration.close();
    }

    assertThat(runOk("services", "web")).contains("9000", "enabled");
  }

  @Test
  void deregistrationByACheckIsDescribedAsAFailure() {
    String latestChange =
        "SELECT description FROM described_changes WHERE recipe = 'service' ORDER BY zxid DESC LIMIT 1";
    CheckedRegistration registration = registration();
    try {
      assertThat(isRegisteredAfter(registration, true, false, false, false)).isFalse();

      assertThat(runOk("query", latestChange)).contains("web/a failed its health check");
    } finally {
      registration.close();
    }
  }

  @Test
  void instanceIsDeregisteredBeforeCommandIsStopped() throws Exception {
    Path done = dir.resolve("done");
    String script =
        "trap 'echo got TERM' TERM; echo ready; until test -e "
            + done
            + "; do sleep 0.1; done; exit 4";
    try (var cli =
        new CliProcess(
            dir,
            url(),
            "register",
            "web",
            "--port=8000",
            "--id=a",
            "--check-interval=10ms",
            "--stop-delay=1h",
            "sh",
            "-c",
            script)) {
      cli.awaitOutput("ready");
      cli.awaitOutput("is registered");

      cli.signal("TERM");
      await().until(() -> !isRegistered());
      Files.createFile(done);

      assertThat(cli.awaitExit()).isEqualTo(4);
      assertThat(cli.output()).doesNotContain("got TERM");
    }
  }

  @Test
  @Tag("campaign")
  void sidecarDeregistersAndKillsHangingCheckOnSigterm() throws Exception {
    String check = "mkdir " + dir + "/once || { echo hanging >&2; sleep 600; }";
    try (var cli =
        new CliProcess(
            dir,
            url(),
            "register",
            "web",
            "--port=8000",
            "--id=a",
            "--check-interval=10ms",
            "--check-timeout=1h",
            "--check-command",
            check)) {
      cli.awaitOutput("is registered: address=127.0.0.1", "hanging");

      cli.signal("TERM");

      assertThat(cli.awaitExit()).isEqualTo(143);
      assertThat(isRegistered()).isFalse();
    }
  }

  @Test
  void exitOfCommandDeregisters() {
    // The second check follows the registration.
    String check = "cd " + dir + "; test -e first && touch second; touch first";
    String script = "until test -e " + dir + "/second; do sleep 0.05; done; exit 3";

    Result result =
        run(
            "register",
            "web",
            "--port=8000",
            "--id=a",
            "--check-interval=10ms",
            "--check-command",
            check,
            "sh",
            "-c",
            script);

    assertThat(result.status()).isEqualTo(3);
    assertThat(result.err()).contains("web/a is registered", "loopback address");
    assertThat(isRegistered()).isFalse();
  }

  @Test
  void invalidArgumentsAndRejectedRegistrationFail() {
    Map.of(
            "--id=a/b", "without slashes",
            "--id=a --check-tcp --check-command=true", "only one of",
            "--id=a --check-http=localhost:8000", "needs a URL",
            "--id=a --check-command=", "needs a command",
            "--id=a --check-interval=0s", "--check-interval",
            "--id=a --acl=anyone", "scheme:id:permissions",
            "--id=a --address=a/b sleep 600", "BADARGUMENTS")
        .forEach(
            (options, message) ->
                assertThat(runFailing(("register web --port=8000 " + options).split(" ")))
                    .contains(message));
    assertThat(runFailing("register", "web", "--port=0")).contains("between 1 and 65535");
  }

  @Test
  void httpCheckPassesOnlyWith2xx() throws Exception {
    try (var application =
        new MockMember(
            request ->
                new MockResponse(
                    Integer.parseInt(request.substring("GET /".length())),
                    "",
                    Map.of("Location", "/204")))) {
      HealthCheck.http(application.url() + "/204", Waits.TIMEOUT_MS).run("");
      for (int status : new int[] {302, 503}) {
        assertThatThrownBy(
                () -> HealthCheck.http(application.url() + "/" + status, Waits.TIMEOUT_MS).run(""))
            .hasMessage("HTTP status " + status);
      }
    }
  }

  @Test
  void failedChecksHaveBoundedOutput() throws Exception {
    var noisy =
        new ShellCommand("--check-command", "yes | head -c 200000; exit 1", Waits.TIMEOUT_MS);
    try (var application = new MockMember(request -> MockResponse.of(503, "no database"))) {
      Exception http =
          catchException(() -> HealthCheck.http(application.url(), Waits.TIMEOUT_MS).run(""));
      Exception command = catchException(() -> HealthCheck.command(noisy).run(""));

      assertThat(HealthCheck.outputOf(http)).isEqualTo("HTTP status 503: no database");
      assertThat(HealthCheck.outputOf(command))
          .isEqualTo(command.getMessage() + ": " + "y\n".repeat(512).strip());
    }
  }

  @Test
  void httpCheckFailsIfServerDoesNotListenAtPublishedAddress() throws Exception {
    try (var application = new MockMember(request -> MockResponse.of(204, ""))) {
      int port = URI.create(application.url()).getPort();
      HealthCheck check =
          HealthCheck.httpAndPublishedPort(application.url(), port, Waits.TIMEOUT_MS);

      check.run("127.0.0.1");
      assertThatThrownBy(() -> check.run("127.0.0.2"))
          .hasMessageContainingAll("127.0.0.2 port", "--address");
    }
  }

  @Test
  void silentServerPassesOnlyTcpCheck() throws Exception {
    HealthCheck tcp;
    try (var silent = new ServerSocket(0, 10, InetAddress.getByName("127.0.0.1"))) {
      tcp = HealthCheck.tcp(silent.getLocalPort(), Waits.TIMEOUT_MS);
      tcp.run("127.0.0.1");
      assertThatThrownBy(
              () -> HealthCheck.http("http://127.0.0.1:" + silent.getLocalPort(), 50).run(""))
          .isInstanceOf(SocketTimeoutException.class);
    }
    assertThatThrownBy(() -> tcp.run("127.0.0.1")).isInstanceOf(IOException.class);
  }

  @Test
  void servicesListsInstancesAndCountsMalformedOnes() {
    json().put(INSTANCE, "{\"port\":8000,\"metadata\":{\"zone\":\"a\"}}");
    runOk("set", "/services/web/broken", "{");

    Result instances = run("services", "web", "-o", "raw");

    assertThat(instances.out()).startsWith("a\t127.0.0.1\t8000\tenabled\t").endsWith("zone=a\n");
    assertThat(instances.err()).contains("skipped 1");
    assertThat(runOk("services", "-o", "raw")).isEqualTo("web\t1\t0\t1\t0\n");
  }
}
