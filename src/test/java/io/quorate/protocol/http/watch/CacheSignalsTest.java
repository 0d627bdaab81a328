package io.quorate.protocol.http.watch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.WebServer;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Tests the fields with which a stream keeps a cache consistent. */
class CacheSignalsTest {
  private static WebServer server;
  private static RawHttpClient admin;

  @BeforeAll
  static void start() {
    server = WebServer.start();
    admin = server.http().as("admin:secret").with("Content-Type", "application/json");
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  private static RawResponse replay(String path, String since) {
    return server.http().get("/watch?depth=*&duration=0s&path=" + path + "&since=" + since);
  }

  private static String put(String path) {
    return admin.put("/znodes" + path + "?parents=true", "").header("Quorate-Zxid");
  }

  @Test
  void onlyTheLastEventOfATransactionLacksMore() {
    String since = put("/whole");
    put("/whole/a/b/c");

    assertThat(
            replay("/whole", since)
                .text()
                .lines()
                .filter(line -> line.contains("\"created\""))
                .map(line -> line.contains("\"more\":true")))
        .containsExactly(true, true, false);
  }

  @Test
  void aclRequestsAReloadOnlyIfItChangesReadAccess() {
    String since = put("/acl/a");

    admin.put("/znodes/acl/a?view=acl", "[{\"scheme\":\"world\",\"perms\":[\"read\"]}]");
    assertThat(replay("/acl", since).text()).doesNotContain("reload", "/acl/a");
    admin.put("/znodes/acl/a?view=acl", "[{\"scheme\":\"world\",\"perms\":[\"write\"]}]");
    assertThat(replay("/acl", since).text()).contains("\"reload\":true").doesNotContain("/acl/a");
  }

  @Test
  void policyRequestsAReloadOfOpenAndResumedStreams() throws IOException {
    String since = put("/policy/a");
    String access = replay("/policy", since).header("Quorate-Access");
    var uri =
        URI.create("http://127.0.0.1:" + server.port + "/watch?path=/policy&depth=*&duration=60s");

    try (var stream =
        new BufferedReader(
            new InputStreamReader(uri.toURL().openStream(), StandardCharsets.UTF_8))) {
      admin.put(
          "/policies?path=/policy/a",
          "{\"grants\":[{\"who\":\"digest:" + WebServer.SUPER + "\",\"perms\":[\"all\"]}]}");
      put("/policy/a");

      assertThat(stream.lines().anyMatch(line -> line.contains("\"reload\":true"))).isTrue();
    }
    assertThat(replay("/policy", since).header("Quorate-Access")).isNotEqualTo(access);
  }

  @Test
  void memberWithoutAQuorumMarksItsBookmarksStale() {
    String since = put("/stale");
    server.replicator().setQuorum(false);
    try {
      await()
          .until(
              () -> {
                server.member.elapse(Duration.ofSeconds(11));
                return replay("/stale", since).text().contains("\"stale\":true");
              });
    } finally {
      server.replicator().setQuorum(true);
    }

    await().until(() -> !replay("/stale", since).text().contains("\"stale\":true"));
  }
}
