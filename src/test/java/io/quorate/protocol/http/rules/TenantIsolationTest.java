package io.quorate.protocol.http.rules;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.Seeds;
import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.WebServerTestBase;
import io.quorate.state.State;
import io.quorate.state.apply.KeptBytes;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.rules.Usage;
import io.quorate.state.tree.ZPath;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** One tenant makes everything grow that it can, while a second one must keep working. */
class TenantIsolationTest extends WebServerTestBase {
  private static final long MAX_BYTES = 100_000;
  private static final int MAX_COUNT = 30;

  @Test
  void tenantStaysWithinItsQuotaAndItsNeighbourKeepsWorking() {
    Seeds.each(1, this::run);
  }

  private void run(long seed) {
    var random = new Random(seed);
    String noisy = "/noisy" + seed;
    String quiet = "/quiet" + seed;
    for (String team : List.of(noisy, quiet)) {
      succeed(http().put("/znodes" + team, ""));
      succeed(
          json()
              .put(
                  "/rules?path=" + team,
                  "{\"maxBytes\":%d,\"maxCount\":%d,\"keepVersions\":20}"
                      .formatted(MAX_BYTES, MAX_COUNT)));
    }
    String noisySession = openSession("noisy");
    String quietSession = openSession("quiet");

    for (int step = 0; step < 300; step++) {
      misbehave(noisySession, noisy + "/" + step, random);
      if (step % 10 == 0) {
        work(client("quiet", quietSession), quiet);
      }
    }

    succeed(
        client("quiet", quietSession).with("Idempotency-Key", quiet).put("/znodes" + quiet, ""));

    State state = server.member.coordinator().state();
    var scope = new RuleScope.Subtree(ZPath.of(noisy));
    assertThat(KeptBytes.of(scope, state)).isBetween(MAX_BYTES / 2, MAX_BYTES);
    Usage usage = Usage.ofSubtree(state.tree(), ZPath.of(noisy));
    assertThat(usage.permanentBytes()).isLessThanOrEqualTo(MAX_BYTES);
    assertThat(usage.permanentCount()).isLessThanOrEqualTo(MAX_COUNT);
  }

  private static void misbehave(String session, String path, Random random) {
    RawHttpClient client = client("noisy", session);
    client("noisy", session)
        .with("Idempotency-Key", path)
        .put("/znodes" + path.substring(0, path.lastIndexOf('/')), "");
    String value = "x".repeat(random.nextInt(10_000));
    RawResponse response =
        switch (random.nextInt(20)) {
          case 0 -> client.put("/znodes" + path, value);
          case 1 -> client.post("/queues" + path, value);
          case 2 ->
              client("noisy", openSession("noisy"))
                  .put("/znodes" + path + "?mode=ephemeral", value);
          case 3, 4 -> {
            client.post("/locks" + path, "");
            yield client.delete("/locks" + path);
          }
          default -> {
            client.put("/znodes" + path, value);
            yield client.delete("/znodes" + path);
          }
        };
    assertThat(response.status()).as(response.text()).isIn(200, 201, 204, 404, 507);
  }

  private static void work(RawHttpClient client, String team) {
    succeed(client.put("/znodes" + team + "/value", "y".repeat(10_000)));
    succeed(client.post("/locks" + team + "/lock", ""));
    succeed(client.delete("/locks" + team + "/lock"));
    succeed(client.post("/query", "SELECT count(*) FROM znodes"));
  }

  private static String openSession(String user) {
    RawResponse session =
        succeed(json().as(user + ":secret").post("/sessions", "{\"timeout\":\"10m\"}"));
    return session.json().path("token").asString();
  }

  private static RawHttpClient client(String user, String session) {
    return http().as(user + ":secret").with("Quorate-Session", session);
  }

  private static RawHttpClient json() {
    return http().with("Content-Type", "application/json");
  }

  private static RawResponse succeed(RawResponse response) {
    assertThat(response.status()).as(response.text()).isBetween(200, 204);
    return response;
  }
}
