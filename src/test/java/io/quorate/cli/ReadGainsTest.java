package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.cli.CliTestBase.Result;
import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.WebServer;
import io.quorate.state.ClusterSettings;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The contents of the warnings and rejections that name new readers. */
class ReadGainsTest {
  private static final int HISTORY_EVENTS = 30;
  private static final String BOB = "digest:bob:" + WebServer.digest("bob:pw");

  private static WebServer server;

  @BeforeAll
  static void start() {
    server =
        WebServer.start(
            new ClusterSettings(
                1 << 20,
                HISTORY_EVENTS,
                1 << 20,
                1_000,
                40_000,
                50,
                600_000,
                100,
                32L << 20,
                false));
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @Test
  void policyRemovalNamesPurgeForValueThatIsOnlyKept() {
    ok("policy /vault auth::all");
    assertThat(operator().put("/rules?path=/vault", "{\"keepVersions\":2}").status())
        .isLessThan(300);
    String zxid = put("/vault/password");
    operator().delete("/znodes/vault?recursive=true");
    IntStream.rangeClosed(0, HISTORY_EVENTS).forEach(unused -> put("/noise"));
    String oldValue = "/znodes/vault/password?at=" + zxid;

    RawResponse dryRun = operator().delete("/policies?path=/vault&dryRun=true");

    assertThat(dryRun.text()).contains("WIDERACCESS", "1 old value", "quorate purge /vault");
    assertThat(server.http().get(oldValue).status()).isIn(401, 403);
    assertThat(ok("policy /vault --remove --allow-wider-access"))
        .contains("1 old value", "quorate purge /vault");
    assertThat(server.http().get(oldValue).text()).isEqualTo("secret");
  }

  @Test
  void policyOnRootReportsKeys() {
    for (String value : List.of("old", "new")) {
      operator().post("/txn", "{\"then\":[{\"put\":\"k\",\"value\":\"%s\"}]}".formatted(value));
    }
    ok("policy / auth::all");

    assertThat(ok("policy / --remove --allow-wider-access"))
        .contains("1 etcd key", "quorate purge --prefix");
  }

  @Test
  void warningHidesReadersOfValueThatAuthorCannotSee() {
    put("/team/private");
    ok("acl /team/private x509:CN=hidden:r");
    ok("policy /team " + BOB + ":all");

    RawResponse response = server.http().as("bob:pw").delete("/policies?path=/team");

    assertThat(response.header("Quorate-Warning"))
        .contains("world:anyone gains read access to 1 znode.", "not listed")
        .doesNotContain("hidden", "private");
  }

  @Test
  void rejectionHidesReadersOfQueueThatAuthorCannotRead() {
    operator().post("/queues/inbox", "item");
    ok("acl /inbox auth::all x509:CN=hidden:r " + BOB + ":c");
    ok("policy /drafts " + BOB + ":all");
    put("/drafts/letter");

    String rejection = rejectionOfCopyByBob("/drafts/letter", "/inbox/ready/5-0000000000000001");

    assertThat(rejection).contains("not listed").doesNotContain("hidden");
  }

  @Test
  void rejectionDoesNotConfirmGranteeOfHiddenPolicy() {
    put("/dropbox/value");
    ok("policy /dropbox x509:CN=hidden:r " + BOB + ":c");
    ok("policy /outbox " + BOB + ":all");
    put("/outbox/letter");
    ok("acl /outbox/letter x509:CN=hidden:r " + BOB + ":all");

    String rejection = rejectionOfCopyByBob("/outbox/letter", "/dropbox/letter");

    assertThat(rejection).contains("not listed").doesNotContain("hidden");
  }

  private static String rejectionOfCopyByBob(String from, String to) {
    RawResponse response =
        server
            .http()
            .as("bob:pw")
            .with("Content-Type", "application/json")
            .post("/copy", "{\"from\":\"%s\",\"to\":\"%s\"}".formatted(from, to));
    assertThat(response.status()).as(response.text()).isEqualTo(409);
    return response.text();
  }

  @Test
  void warningOfManyLongIdentitiesFitsInHeader() {
    put("/wide/value");
    ok("policy /wide auth::all");
    String grants =
        IntStream.range(0, 150)
            .mapToObj(
                i ->
                    "{\"who\":\"group:%d%s\",\"perms\":[\"read\"]}"
                        .formatted(i, "\\u00e9".repeat(200)))
            .collect(Collectors.joining(",", "{\"grants\":[", "]}"));

    RawResponse response = operator().put("/policies?path=/wide", grants);

    assertThat(response.status()).isEqualTo(200);
    assertThat(response.header("Quorate-Warning"))
        .contains("group:0", "not listed")
        .hasSizeLessThan(2_000)
        .isASCII();
  }

  private static RawHttpClient operator() {
    return server.http().as("admin:secret").with("Content-Type", "application/json");
  }

  /** Returns the zxid of the write. */
  private static String put(String path) {
    return operator().put("/znodes" + path + "?parents=true", "secret").header("Quorate-Zxid");
  }

  private static Result run(String line) {
    return CliTestBase.runAt(
        "http://127.0.0.1:" + server.port, (line + " --user=admin:secret").split(" ", -1));
  }

  /** Runs a command that must succeed, and returns its standard error. */
  private static String ok(String line) {
    Result result = run(line);
    assertThat(result.status()).as(result.toString()).isZero();
    return result.err();
  }
}
