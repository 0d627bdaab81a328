package io.quorate.migration.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.migration.etcd.EtcdFollower;
import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.WebServer;
import io.quorate.state.Command;
import io.quorate.state.EtcdMigration;
import io.quorate.state.EtcdMigration.TlsPaths;
import io.quorate.state.Migration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class EtcdMigrationHttpTest {
  private static RawHttpClient operator(WebServer server) {
    return server.http().as("admin:secret").with("Content-Type", "application/json");
  }

  @Test
  void invalidSourceIsRejectedWithoutEchoingThePassword() {
    Map<String, String> errorsByFields =
        Map.of(
            "'from':'http://127.0.0.1:1'", "names etcd",
            "'kind':'consul','from':'127.0.0.1:1'", "must be",
            "'kind':'etcd'", "client URLs",
            "'kind':'etcd','from':'https://shop_etcd:1'", "underscore",
            "'kind':'etcd','from':'http://root:s3cr3t@127.0.0.1:1'", "credentials",
            "'kind':'etcd','from':'http://127.0.0.1:1,https://127.0.0.1:1'", "mix",
            "'kind':'etcd','from':'127.0.0.1:1','user':'s3cr3t'", "NAME:PASSWORD",
            "'kind':'etcd','from':'127.0.0.1:1','cert':'c'", "together",
            "'kind':'etcd','from':'127.0.0.1:1','cacert':'missing.pem'", "not a readable file",
            "'kind':'etcd','from':'127.0.0.1:1','quorum':'q'", "quorum");
    try (var server = WebServer.start()) {
      errorsByFields.forEach(
          (fields, error) -> {
            var response =
                operator(server).post("/migration", "{" + fields.replace('\'', '"') + "}");
            assertThat(response.status()).as(fields).isEqualTo(400);
            assertThat(response.text()).contains(error).doesNotContain("s3cr3t");
          });
    }
  }

  @Test
  void abandonedMigrationLocksOutClientsUntilRelease() {
    try (var server = WebServer.start()) {
      server.bean(EtcdFollower.class).close(); // the source does not exist
      var source = new Migration.Source("http://e1:2379", "", false, "root", "s3cr3t");
      var members = List.of(new EtcdMigration.Member(0xab, "e1", ""));
      server.member.submit(
          new Command.Migrate(
              new Migration.Step.OfEtcd(
                  new EtcdMigration.Step.Start(source, TlsPaths.NONE, 1, members))));
      RawHttpClient http = operator(server);

      assertThat(http.get("/migration").text())
          .contains("\"phase\":\"copying\"", "\"revision\":1", "auto-sync")
          .doesNotContain("s3cr3t", "zxid");
      assertThat(server.http().get("/backup").text())
          .contains("quorate.operators")
          .doesNotContain("s3cr3t");
      assertThat(http.post("/migration/finish", "{\"stopped\":[\"e2\"]}").text())
          .contains("e1 (ab)");
      assertThat(http.post("/migration/finish", "{\"stopped\":[\"ab\"]}").status()).isEqualTo(409);

      assertThat(http.delete("/migration").status()).isEqualTo(204);
      assertThat(http.get("/migration").status()).isEqualTo(404);
      assertThat(http.get("/migration?optional=true").text()).contains("abandoned", "release=true");
      assertThat(server.member.server.keys().isServing()).isFalse();

      assertThat(http.delete("/migration?release=true").status()).isEqualTo(204);
      assertThat(http.get("/migration?optional=true").status()).isEqualTo(204);
      assertThat(server.member.server.keys().isServing()).isTrue();
    }
  }
}
