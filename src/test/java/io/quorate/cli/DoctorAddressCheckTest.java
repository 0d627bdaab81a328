package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.cli.client.CliJson;
import io.quorate.testing.MemberProcess;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class DoctorAddressCheckTest {
  private final int closedPort = MemberProcess.freePort();

  DoctorAddressCheckTest() throws IOException {}

  @Test
  void onlyTheAddressThatRefusesConnectionsIsReported() throws IOException {
    try (var open = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
      var addresses =
          Map.of("http", "127.0.0.1:" + open.getLocalPort(), "etcd", "127.0.0.1:" + closedPort);

      assertThat(findings(addresses, true))
          .singleElement()
          .asString()
          .contains("etcd address 127.0.0.1:" + closedPort, "quorate.etcd.advertise-urls");
    }
  }

  @Test
  void loopbackAddressOfAnotherMachineIsNotChecked() {
    String address = "127.0.0.1:" + closedPort;

    assertThat(findings(Map.of("http", address), false)).isEmpty();
    assertThat(findings(Map.of("http", address, "replication", "q1.example:9641"), true)).isEmpty();
    assertThat(findings(Map.of("http", "localhost:" + closedPort), true)).isEmpty();
  }

  private static List<String> findings(Map<String, String> addresses, boolean isLocal) {
    var findings = new ArrayList<String>();
    DoctorAddressCheck.run(
        CliJson.MAPPER.valueToTree(Map.of("id", 1, "addresses", addresses)),
        isLocal,
        (finding, remedy) -> findings.add(finding + "; " + remedy));
    return findings;
  }
}
