package io.quorate.migration.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.migration.zookeeper.EnsembleFollower;
import io.quorate.migration.zookeeper.FakeEnsemble;
import io.quorate.migration.zookeeper.MigrationService;
import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.WebServer;
import io.quorate.testing.Waits;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@code /migration} on a member that follows a ZooKeeper ensemble. */
class MigrationHttpTest {
  @Test
  @Tag("campaign")
  void digestMismatchIsReportedAndBlocksCutover() throws Exception {
    try (var ensemble = new FakeEnsemble(9);
        var server = WebServer.start()) {
      follow(server, ensemble);

      ensemble.injectDivergence();
      ensemble.commit(1);

      awaitStatusContains(server, "\"digest\":\"different\"");
      RawHttpClient.RawResponse finished =
          server.http().as("admin:secret").post("/migration/finish", "");
      assertThat(finished.status()).isEqualTo(409);
      assertThat(finished.text()).contains("differs from the ensemble's");
      server.bean(EnsembleFollower.class).close();
    }
  }

  @Test
  @Tag("campaign")
  void followersMayBeKilledTogetherAsSoonAsPhaseIsTakingOver() throws Exception {
    try (var ensemble = new FakeEnsemble(9);
        var server = WebServer.start()) {
      ensemble.stopPinging();
      follow(server, ensemble);
      RawHttpClient http = server.http().as("admin:secret");

      server.bean(MigrationService.class).startCutover(false).join();

      assertThat(http.get("/migration").text()).contains("\"phase\":\"following\"");
      await()
          .until(
              () -> {
                ensemble.ping();
                return http.get("/migration").text().contains("taking-over");
              });
      ensemble.stop(2);
      ensemble.stop(3);
      awaitStatusContains(server, "stop server 1 ");
      ensemble.stop(1);
      awaitStatusContains(server, "\"phase\":\"done\"");
      server.bean(EnsembleFollower.class).close();
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{\"from\":\"zk1:port\"}",
        "{\"from\":\"http://zk1:2181\"}",
        "{\"from\":\",\"}",
        "{\"from\":\"zk1\",\"quorum\":\"zk1:288800\"}"
      })
  @Tag("campaign")
  void invalidAddressIsRejectedImmediately(String source) throws Exception {
    try (var server = WebServer.start()) {
      RawHttpClient.RawResponse response =
          server
              .http()
              .as("admin:secret")
              .with("Content-Type", "application/json")
              .post("/migration", source);

      assertThat(response.status()).isEqualTo(400);
    }
  }

  @Test
  void stoppedServersMustBeListOfIds() throws Exception {
    try (var server = WebServer.start()) {
      RawHttpClient.RawResponse response =
          server
              .http()
              .as("admin:secret")
              .with("Content-Type", "application/json")
              .post("/migration/finish", "{\"stopped\":\"zk2\"}");

      assertThat(response.status()).isEqualTo(400);
      assertThat(response.text()).contains("a list of ZooKeeper server IDs");
    }
  }

  private static void follow(WebServer server, FakeEnsemble ensemble) throws Exception {
    server.bean(EnsembleFollower.class).start();
    ensemble.commit(50);
    RawHttpClient.RawResponse started =
        server
            .http()
            .as("admin:secret")
            .with("Content-Type", "application/json")
            .post(
                "/migration",
                "{\"from\":\"%s\",\"quorum\":\"%s\"}"
                    .formatted(ensemble.addresses(), ensemble.quorum()));
    assertThat(started.status()).isEqualTo(202);
    awaitStatusContains(server, "\"phase\":\"following\"");
    awaitStatusContains(server, "\"digest\":\"equal\"");
  }

  private static void awaitStatusContains(WebServer server, String fragment) {
    await()
        .pollInterval(Waits.SLOW_POLL)
        .untilAsserted(
            () ->
                assertThat(server.http().as("admin:secret").get("/migration").text())
                    .contains(fragment));
  }
}
