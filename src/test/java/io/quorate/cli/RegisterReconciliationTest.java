package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.cli.CliTestBase.Result;
import io.quorate.clients.PlayerProxy;
import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.WebServer;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import io.quorate.testing.Waits;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests what {@code quorate register} publishes while its program runs. */
@Requires(Prerequisite.LINUX)
class RegisterReconciliationTest {
  private static final String OPERATOR = "admin:secret";
  private static WebServer server;

  @TempDir Path dir;

  /** A run of the command whose program exits on request. */
  private final class Program implements AutoCloseable {
    private final Path done = dir.resolve(UUID.randomUUID().toString());
    private final CompletableFuture<Result> result;

    Program(String url, String service, String... options) {
      var line = new ArrayList<>(List.of("register", service, "--id=a", "--check-interval=10ms"));
      line.addAll(List.of(options));
      line.addAll(List.of("sh", "-c", "until test -e " + done + "; do sleep 0.05; done; exit 3"));
      result =
          CompletableFuture.supplyAsync(
              () -> CliTestBase.runAt(url, line.toArray(String[]::new)),
              Thread.ofPlatform().daemon()::start);
    }

    Result exit() throws IOException {
      Files.writeString(done, "");
      return result.orTimeout(Waits.TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
    }

    @Override
    public void close() throws IOException {
      Result exited = exit();
      assertThat(exited.status()).as(exited.err()).isEqualTo(3);
    }
  }

  @BeforeAll
  static void start() {
    server = WebServer.start(WebServer.SETTINGS, "--quorate.default-acl=creator");
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  private static String url() {
    return "http://127.0.0.1:" + server.port;
  }

  private static RawHttpClient json() {
    return server.http().with("Content-Type", "application/json");
  }

  private static JsonNode awaitInstance(String service, int port) {
    return await()
        .until(
            () -> json().as(OPERATOR).get("/services/" + service + "/a").json(),
            instance -> instance.path("port").asInt(0) == port);
  }

  @Test
  void firstProgramIsListedAgainAfterFailedSecondStart() throws Exception {
    try (var first = new Program(url(), "twice", "--port=8000")) {
      awaitInstance("twice", 8000);
      try (var second = new Program(url(), "twice", "--port=8001")) {
        awaitInstance("twice", 8001);
      }

      awaitInstance("twice", 8000);
    }
  }

  @Test
  void operatorsMetadataDoesNotMakeInstanceOutliveItsProgram() throws Exception {
    try (var program = new Program(url(), "edited", "--port=8000")) {
      awaitInstance("edited", 8000);
      json().put("/services/edited/a", "{\"port\":8000,\"metadata\":{\"zone\":\"b\"}}");
      assertThat(awaitInstance("edited", 8000).at("/metadata/zone").asString()).isEqualTo("b");
    }

    assertThat(json().get("/services/edited/a").status()).isEqualTo(404);
  }

  @Test
  void loadBalancersAddressIsNotPublished() throws Exception {
    try (var proxy = new PlayerProxy(List.of(server.port))) {
      proxy.setCondition(PlayerProxy.Condition.BALANCED);
      try (var program =
          new Program(
              proxy.addresses().getFirst(), "balanced", "--port=" + server.port, "--check-tcp")) {

        assertThat(awaitInstance("balanced", server.port).path("address").asString())
            .isEqualTo("127.0.0.1");
        assertThat(program.exit().err()).contains("seen=127.0.0.99");
      }
    }
  }

  @Test
  void memberReportsHttpProxy() {
    assertThat(server.http().get("/identity").has("Quorate-Warning")).isFalse();
    for (String header : List.of("Forwarded", "X-Forwarded-For")) {
      assertThat(server.http().with(header, "unknown").get("/identity").header("Quorate-Warning"))
          .contains("proxy");
    }
  }

  @Test
  void programKeepsRunningUntilStandbyIsPromoted() throws Exception {
    try (var proxy = new PlayerProxy(List.of(server.port))) {
      proxy.setCondition(PlayerProxy.Condition.STANDBY);
      try (var program = new Program(proxy.addresses().getFirst(), "standby", "--port=8000")) {
        awaitInstance("standby", 8000);

        assertThat(program.exit().err()).contains("retrying", "NOTREADONLY");
      }
    }
  }

  @Test
  void privateDefaultAclCausesWarning() throws Exception {
    Path checks = Files.createFile(dir.resolve("checks"));
    try (var program =
        new Program(
            url(), "private", "--port=8000", "--user=ann:pw", "--check-command=echo >>" + checks)) {
      awaitInstance("private", 8000);
      long size = Files.size(checks);
      await().until(() -> Files.size(checks) > size); // the next check follows the response

      assertThat(program.exit().err()).containsOnlyOnce("Registered with a warning");
    }
  }

  @Test
  void aclMetadataAndTlsArePublished() throws Exception {
    json().put("/znodes/services/public?parents=true", "");
    try (var program =
        new Program(
            url(),
            "public",
            "--port=8000",
            "--user=ann:pw",
            "--acl=world:anyone:r",
            "--acl=auth::all",
            "--secure",
            "--metadata=zone=a",
            "--metadata=rule=x=y")) {
      awaitInstance("public", 8000);

      JsonNode anonymousView = json().get("/services/public").json().at("/instances/0");
      assertThat(anonymousView.path("secure").asBoolean()).isTrue();
      assertThat(anonymousView.at("/metadata/zone").asString()).isEqualTo("a");
      assertThat(anonymousView.at("/metadata/rule").asString()).isEqualTo("x=y");
      assertThat(program.exit().err()).doesNotContain("warning");
    }
  }

  @Test
  void failingInstanceIsShownWithOutputAndCanBeDrained() throws Exception {
    Path broken = dir.resolve("broken");
    String check = "! test -e " + broken + " || { echo disk full; exit 2; }";
    try (var program = new Program(url(), "sick", "--port=8000", "--check-command", check)) {
      awaitInstance("sick", 8000);
      Files.createFile(broken);

      await()
          .untilAsserted(
              () -> assertThat(services("sick")).contains("failing", "exit status 2: disk full"));
      assertThat(services("sick", "--output=raw")).contains("failing");
      assertThat(services("--output=raw")).contains("sick\t0\t0\t0\t1\n");
      byte[] drain = "{\"enabled\":false}".getBytes(StandardCharsets.UTF_8);
      assertThat(json().send("PATCH", "/services/sick/a", drain).status()).isEqualTo(200);
      Files.delete(broken);
      assertThat(awaitInstance("sick", 8000).path("enabled").asBoolean()).isFalse();
    }
  }

  @Test
  void failingInstanceIsUnlistedWithoutPermissionToDelete() throws Exception {
    json().put("/znodes/services/kept?parents=true", "");
    CliTestBase.runAt(url(), "acl", "/services/kept", "world:anyone:crwa");
    Path broken = dir.resolve("broken");
    try (var program =
        new Program(url(), "kept", "--port=8000", "--check-command", "! test -e " + broken)) {
      awaitInstance("kept", 8000);

      Files.createFile(broken);
      await().until(() -> json().get("/services/kept/a").status() == 404);
      Files.delete(broken);
      awaitInstance("kept", 8000);
    }
  }

  private static String services(String... arguments) {
    var line = new ArrayList<>(List.of("services"));
    line.addAll(List.of(arguments));
    return CliTestBase.runAt(url(), line.toArray(String[]::new)).out();
  }
}
