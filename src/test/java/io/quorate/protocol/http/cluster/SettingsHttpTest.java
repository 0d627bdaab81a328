package io.quorate.protocol.http.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.WebServer;
import io.quorate.server.Coordinator;
import io.quorate.state.ClusterSettings;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

class SettingsHttpTest {
  private static RawHttpClient.RawResponse patch(WebServer server, String body) {
    return server
        .http()
        .with("Content-Type", "application/json")
        .send("PATCH", "/cluster/settings", body.getBytes(StandardCharsets.UTF_8));
  }

  @Test
  void patchChangesOnlyGivenSetting() {
    try (WebServer server = WebServer.start()) {
      String large = "x".repeat(1_100_000);
      assertThat(server.http().put("/znodes/large", large).status()).isEqualTo(413);

      RawHttpClient.RawResponse changed = patch(server, "{\"maxDataSize\":\"2MB\"}");

      assertThat(changed.status()).isEqualTo(200);
      assertThat(changed.json().path("maxDataSize").asString()).isEqualTo("2MB");
      assertThat(server.http().get("/cluster/settings").json()).isEqualTo(changed.json());
      assertThat(changed.json().path("historyEvents").asInt()).isEqualTo(100_000);
      assertThat(server.http().put("/znodes/large", large).status()).isEqualTo(201);
    }
  }

  @Test
  void concurrentPatchesOfDifferentSettingsAllTakeEffect() throws Exception {
    try (WebServer server = WebServer.start();
        var executor = Executors.newVirtualThreadPerTaskExecutor()) {
      List<String> fields = List.of("historyEvents", "idempotencyKeys");
      for (int value = 1_000; value < 1_020; value++) {
        String body = "{\"%s\":" + value + "}";
        List<Callable<Integer>> patches =
            fields.stream()
                .<Callable<Integer>>map(
                    field -> () -> patch(server, body.formatted(field)).status())
                .toList();

        for (var status : executor.invokeAll(patches)) {
          assertThat(status.get()).isEqualTo(200);
        }

        JsonNode settings = server.http().get("/cluster/settings").json();
        assertThat(fields).map(field -> settings.path(field).asInt()).containsOnly(value);
      }
    }
  }

  @Test
  void sizesAndDurationsUseConfigurationSyntax() {
    try (WebServer server = WebServer.start()) {
      RawHttpClient.RawResponse changed =
          patch(server, "{\"maxDataSize\":\"1.5 MiB\",\"maxSessionTimeout\":\"1m30s\"}");

      assertThat(changed.json().path("maxDataSize").asString()).isEqualTo("1536KB");
      assertThat(changed.json().path("maxSessionTimeout").asString()).isEqualTo("90s");
    }
  }

  @Test
  void fullIdempotencyCacheNamesTheSettingThatRaisesItsCapacity() {
    try (WebServer server = WebServer.start()) {
      patch(server, "{\"idempotencyKeys\":100}");
      for (int i = 0; i < 75; i++) {
        assertThat(putWithKey(server, "k" + i).status()).isIn(200, 201);
      }
      assertThat(putWithKey(server, "next").json().path("detail").asString())
          .contains("idempotencyKeys", "idempotencySize");

      patch(server, "{\"idempotencyKeys\":200,\"idempotencySize\":\"2MB\"}");

      assertThat(putWithKey(server, "next").status()).isEqualTo(200);
      JsonNode all = server.http().get("/cluster/settings").json();
      assertThat(all.path("idempotencyKeys").asInt()).isEqualTo(200);
      assertThat(all.path("idempotencySize").asString()).isEqualTo("2MB");
    }
  }

  @Test
  void everyViewHasAllSettingsAndCanBeSentBack() {
    try (WebServer server = WebServer.start()) {
      JsonNode settings = server.http().get("/cluster/settings").json();

      assertThat(settings.propertyNames()).contains("closed", "idempotencyKeys", "idempotencySize");
      assertThat(server.http().get("/cluster/settings?view=all").json()).isEqualTo(settings);
      assertThat(server.http().get("/cluster/settings?view=limits").json()).isEqualTo(settings);
      assertThat(patch(server, settings.toString()).json()).isEqualTo(settings);
      assertThat(server.bean(Coordinator.class).state().settings().access())
          .as("quorate.closed can still close the cluster")
          .isEqualTo(ClusterSettings.Access.UNSET);
    }
  }

  /** A closed cluster can be restored on members that have no operators. */
  @Test
  void loopbackClientCannotOpenAClosedCluster() {
    try (WebServer server =
        WebServer.start(WebServer.SETTINGS.withAccess(ClusterSettings.Access.CLOSED))) {
      assertThat(patch(server, "{\"closed\":false}").code()).isEqualTo("LOCKOUT");

      assertThat(server.bean(Coordinator.class).state().policies().isClosed()).isTrue();
    }
  }

  private static RawHttpClient.RawResponse putWithKey(WebServer server, String key) {
    return server.http().with("Idempotency-Key", key).put("/znodes/a", "value");
  }

  @Test
  void invalidValueChangesNothing() {
    try (WebServer server = WebServer.start()) {
      RawHttpClient.RawResponse before = server.http().get("/cluster/settings");

      for (String invalid :
          new String[] {
            "{\"maxDataSize\":\"1GB\"}",
            "{\"maxDataSize\":true}",
            "{\"minSessionTimeout\":\"10m\"}",
            "{\"idempotencyKeys\":99}",
            "{\"idempotencySize\":\"1KB\"}",
            "{\"maxDatasize\":\"2MB\"}",
            "[]"
          }) {
        assertThat(patch(server, invalid).status()).as(invalid).isEqualTo(400);
      }

      assertThat(server.http().get("/cluster/settings").json()).isEqualTo(before.json());
    }
  }

  /**
   * Spring trusts the header by default on Kubernetes, and operators are authorized by their
   * address.
   */
  @Test
  void forwardedForHeaderSuppliesNoAddressOnKubernetes() {
    try (WebServer server =
        WebServer.start(ClusterSettings.DEFAULT, "--spring.main.cloud-platform=kubernetes")) {
      RawHttpClient proxied = server.http().with("X-Forwarded-For", "192.0.2.7");
      assertThat(proxied.get("/identity").text()).contains("127.0.0.1").doesNotContain("192.0.2.7");

      RawHttpClient.RawResponse changed =
          server
              .http()
              .with("Content-Type", "application/json")
              .with("X-Forwarded-For", "127.0.0.1")
              .send("PATCH", "/cluster/settings", "{}".getBytes(StandardCharsets.UTF_8));

      assertThat(changed.status()).isEqualTo(403);
    }
  }
}
