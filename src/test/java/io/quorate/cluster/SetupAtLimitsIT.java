package io.quorate.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.WebServer;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.state.Policies;
import io.quorate.state.rules.Rules;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Applies the largest setup that a cluster can hold. */
@Tag("campaign")
@Tag("exclusive") // beside other forks, CPU starvation alone causes elections
class SetupAtLimitsIT {
  private static final String OPERATOR = "admin:secret";

  @Test
  void setupAtTheLimitsIsOneWriteAndTheLeaderKeepsItsTerm(@TempDir Path dir) throws Exception {
    try (var cluster =
        new LocalCluster(3, dir, List.of("--quorate.super-digest=" + WebServer.SUPER))) {
      RawHttpClient follower =
          new RawHttpClient(cluster.httpPort(cluster.leader() % 3 + 1)).as(OPERATOR);
      long term = termOf(follower);
      long zxid = Long.decode(follower.get("/setup").header("Quorate-Zxid"));

      RawResponse applied = follower.post("/setup", largestSetup());

      assertThat(applied.status()).as(applied::text).isEqualTo(200);
      assertThat(applied.json().path("changes")).hasSize(Policies.MAX_COUNT + Rules.MAX_COUNT);
      assertThat(applied.json().path("omitted")).isEmpty();
      assertThat(Long.decode(applied.header("Quorate-Zxid"))).isEqualTo(zxid + 1);
      for (int id = 1; id <= cluster.size(); id++) {
        RawHttpClient member = new RawHttpClient(cluster.httpPort(id)).as(OPERATOR);
        assertThat(member.get("/setup?path=/t").json()).hasSize(Policies.MAX_COUNT + 1);
        assertThat(termOf(member)).isEqualTo(term);
      }
    }
  }

  private static long termOf(RawHttpClient member) {
    return member.get("/cluster").json().findValues("term").stream()
        .mapToLong(JsonNode::asLong)
        .max()
        .orElseThrow();
  }

  /** Has the most policies and rules, with more than 95 % of their maximum sizes. */
  private static String largestSetup() {
    var setup = new LinkedHashMap<String, Object>();
    for (int i = 0; i < Policies.MAX_COUNT; i++) {
      var entry = new HashMap<String, Object>();
      String name = "%05d".formatted(i);
      entry.put(
          "grants",
          Map.of(
              "group:" + name.repeat(8),
              List.of("all"),
              "group:" + name.repeat(9),
              List.of("read")));
      if (i < Rules.MAX_COUNT) {
        Map<String, String> schema = Map.of("description", name.repeat(400));
        entry.put(
            "rules", Map.of("schema", schema, "keepVersions", 5, "maxCount", 100, "secret", true));
      }
      setup.put("/t/" + name, entry);
    }
    return Json.MAPPER.writeValueAsString(setup);
  }
}
