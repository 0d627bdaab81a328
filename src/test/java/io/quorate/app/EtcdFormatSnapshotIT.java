package io.quorate.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.protocol.http.RawHttpClient;
import io.quorate.testing.EtcdGateway;
import io.quorate.testing.MemberProcess;
import java.net.http.HttpClient;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a snapshot in etcd's format drops no restriction of the keys. */
class EtcdFormatSnapshotIT {
  @Test
  void keysThatOnlyPolicyRestrictsNeedEtcdAuthentication(@TempDir Path dataDir) throws Exception {
    int[] ports = MemberProcess.freePorts(2);
    EtcdGateway etcd = EtcdGateway.at(ports[1]);
    var options = List.of("--quorate.etcd.port=" + ports[1], "--quorate.etcd.snapshot-format=etcd");
    try (MemberProcess member = MemberProcess.start(dataDir, ports[0], options).awaitReady()) {
      await().ignoreExceptions().until(() -> etcd.get("key").isEmpty());
      var http = new RawHttpClient(member.httpPort()).with("Content-Type", "application/json");
      http.post("/txn", "{\"then\":[{\"put\":\"password\",\"value\":\"hunter2\"}]}");
      http.put("/policies?path=/", "{\"grants\":[{\"who\":\"ip:127.0.0.1\",\"perms\":[\"all\"]}]}");

      assertThat(snapshot(etcd)).contains("etcd has no policies").doesNotContain("blob");
      assertThat(snapshot(etcd.enableAuth("secret"))).contains("blob");
    }
  }

  private static String snapshot(EtcdGateway client) throws Exception {
    try (HttpClient http = HttpClient.newHttpClient()) {
      return http.send(client.request("maintenance/snapshot", Map.of()), BodyHandlers.ofString())
          .body();
    }
  }
}
