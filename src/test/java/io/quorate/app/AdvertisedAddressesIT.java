package io.quorate.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.protocol.http.RawHttpClient;
import io.quorate.testing.EtcdGateway;
import io.quorate.testing.MemberProcess;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Members replicate on 127.0.0.3, which only Linux has, and serve clients on 127.0.0.1. */
@Requires(Prerequisite.LINUX)
@Tag("campaign")
@Tag("scheduled")
class AdvertisedAddressesIT {
  private final int[] peerPorts = MemberProcess.freePorts(2);
  private final int[] etcdPorts = MemberProcess.freePorts(2);

  @TempDir Path directory;

  @Test
  void everyMemberListsTheAddressesThatClientsReach() throws Exception {
    try (var derived = start(1);
        var configured =
            start(
                2,
                "--quorate.advertise=q2.example",
                "--quorate.etcd.advertise-urls=http://nat.example:12379,http://[fd00::2]:2379")) {
      derived.awaitReady();
      configured.awaitReady();

      for (int port : etcdPorts) {
        await()
            .untilAsserted(
                () ->
                    assertThat(clientUrls(port))
                        .containsExactly(
                            "http://127.0.0.1:" + etcdPorts[0],
                            "http://nat.example:12379",
                            "http://[fd00::2]:2379"));
      }
      var http = new RawHttpClient(derived.httpPort());
      await()
          .untilAsserted(
              () ->
                  assertThat(http.get("/cluster").text())
                      .contains(
                          "127.0.0.1:" + derived.httpPort(),
                          "q2.example:" + configured.httpPort(),
                          "nat.example:12379"));
    }
  }

  private static List<String> clientUrls(int port) {
    var urls = new ArrayList<String>();
    for (var member : EtcdGateway.at(port).call("cluster/member/list", Map.of()).path("members")) {
      member.path("clientURLs").forEach(url -> urls.add(url.asString()));
    }
    return urls;
  }

  private MemberProcess start(int id, String... extraOptions) throws Exception {
    var options = new ArrayList<>(List.of(extraOptions));
    options.add("--quorate.id=" + id);
    options.add("--quorate.etcd.port=" + etcdPorts[id - 1]);
    options.add(
        "--quorate.members=1@127.0.0.3:%d,2@127.0.0.3:%d".formatted(peerPorts[0], peerPorts[1]));
    return MemberProcess.start(directory.resolve("m" + id), MemberProcess.freePort(), options);
  }
}
