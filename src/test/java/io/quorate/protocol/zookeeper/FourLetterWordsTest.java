package io.quorate.protocol.zookeeper;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.apache.zookeeper.client.FourLetterWordMain.send4LetterWord;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import io.quorate.testing.TestServer;
import java.io.IOException;
import java.net.Socket;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ClientInfo;
import org.junit.jupiter.api.Test;

/** Tests the four-letter-word commands that monitoring tools send. */
class FourLetterWordsTest extends RawClientTestBase {

  private String sendWord(String word) throws IOException {
    try (RawClient client = connect()) {
      client.sendBytes(word.getBytes(UTF_8));
      return client.readText();
    }
  }

  /** ZooKeeper's Java client picks one of the addresses of {@code localhost} at random. */
  @Test
  @Requires(Prerequisite.IPV6)
  void listensOnIpv6LoopbackToo() throws Exception {
    try (var client = new Socket("::1", rig.zooKeeperPort.port())) {
      client.getOutputStream().write("cons".getBytes(UTF_8));

      assertThat(new String(client.getInputStream().readAllBytes(), UTF_8)).contains("](queued=");
    }
    ZooKeeper zk = ZooKeeperPortRig.connect("[::1]:" + rig.zooKeeperPort.port(), 10_000);
    try {
      assertThat(zk.whoAmI()).extracting(ClientInfo::getUser).containsExactly("127.0.0.1");
    } finally {
      zk.close();
    }
  }

  @Test
  void outputFormatMatchesZooKeeper() throws Exception {
    ZooKeeper zk = rig.client();
    zk.exists("/", event -> {});

    assertThat(sendWord("ruok")).isEqualTo("imok");
    assertThat(sendWord("isro")).isEqualTo("rw");
    assertThat(sendWord("srvr").lines().map(line -> line.replaceAll(":.*", ":")))
        .containsExactly(
            "Zookeeper version:",
            "Latency min/avg/max:",
            "Received:",
            "Sent:",
            "Connections:",
            "Outstanding:",
            "Zxid:",
            "Mode:",
            "Node count:");
    assertThat(sendWord("srvr"))
        .matches("(?s)Zookeeper version: 3\\.9\\.\\d+-quorate, built on 2026-11-22 21:20 UTC\n.*");
    assertThat(sendWord("srvr")).contains("Mode: standalone\n", "Node count: 4\n");
    assertThat(sendWord("stat")).contains("\nClients:\n /127.0.0.1:", "](queued=0,recved=");
    assertThat(sendWord("mntr"))
        .startsWith("zk_version\t3.9")
        .contains("zk_server_state\tstandalone\n");
    assertThat(sendWord("conf")).startsWith("clientPort=").contains("\nserverId=1\n");
    assertThat(sendWord("cons")).contains(",sid=0x" + Long.toHexString(zk.getSessionId()));
    assertThat(sendWord("wchs")).isEqualTo("1 connections watching 1 paths\nTotal watches:1\n");
    String session = "0x" + Long.toHexString(zk.getSessionId());
    assertThat(sendWord("wchc")).isEqualTo(session + "\n\t/\n\n");
    assertThat(sendWord("wchp")).isEqualTo("/\n\t" + session + "\n\n");
    assertThat(sendWord("dirs")).matches("datadir_size: \\d+\nlogdir_size: \\d+\n");
    assertThat(sendWord("dump")).startsWith("SessionTracker dump:\n");
    assertThat(sendWord("envi")).startsWith("Environment:\nzookeeper.version=3.9");
  }

  @Test
  void listsOmitPathsThatTheCallerMayNotRead() throws Exception {
    ZooKeeper zk = rig.client();
    zk.addAuthInfo("digest", "team:password".getBytes(UTF_8));
    zk.create("/private", null, Ids.CREATOR_ALL_ACL, CreateMode.EPHEMERAL);
    zk.create("/public", null, Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
    zk.exists("/private", event -> {});
    zk.exists("/public", event -> {});

    for (String word : List.of("dump", "wchc", "wchp")) {
      assertThat(sendWord(word)).contains("/public").doesNotContain("/private");
    }
  }

  @Test
  void adminCommandsReturnKeyValuePairs() throws Exception {
    rig.client();

    assertThat(commandValues("mntr"))
        .containsEntry("server_state", "standalone")
        .containsEntry("num_alive_connections", 1);
    assertThat(commandValues("monitor")).containsKeys("znode_count", "connection_rejected");
    assertThat(commandValues("srvr")).containsEntry("read_only", false).containsKey("server_stats");
    assertThat(commandValues("config")).containsKeys("client_port", "data_dir", "max_client_cnxns");
    assertThat(commandValues("leader")).containsEntry("is_leader", true);
    assertThat(commandValues("ruok")).isEmpty();
    assertThat(rig.zooKeeperPort.execute("dump")).isEmpty();

    rig.member.replicator.loseLeader();
    assertThat(rig.zooKeeperPort.execute("ruok").orElseThrow().values()).isEmpty();
  }

  private Map<String, Object> commandValues(String command) {
    return rig.zooKeeperPort.execute(command).orElseThrow().values().orElseThrow();
  }

  /** Half-closes the connection, as {@code echo ruok | nc -N} does. */
  @Test
  void halfClosedConnectionStillGetsReply() throws Exception {
    for (int i = 0; i < 50; i++) {
      try (RawClient client = connect()) {
        client.sendBytes("mntr".getBytes(UTF_8));
        client.shutdownOutput();
        assertThat(client.readText()).startsWith("zk_version");
      }
    }
  }

  @Test
  void srstAndCrstResetStatistics() throws Exception {
    ZooKeeper zk = rig.client();
    for (int i = 0; i < 100; i++) {
      zk.exists("/", false);
    }
    assertThat(maxValueAfter(sendWord("srvr"), "Received: ")).isGreaterThan(100);
    assertThat(maxValueAfter(sendWord("stat"), "recved=")).isGreaterThan(100);

    assertThat(sendWord("srst")).isEqualTo("Server stats reset.\n");
    assertThat(sendWord("crst")).isEqualTo("Connection stats reset.\n");

    assertThat(maxValueAfter(sendWord("srvr"), "Received: ")).isLessThan(50);
    await().until(() -> maxValueAfter(sendWord("stat"), "recved=") < 50);
  }

  private static long maxValueAfter(String text, String key) {
    return Pattern.compile(Pattern.quote(key) + "(\\d+)")
        .matcher(text)
        .results()
        .mapToLong(match -> Long.parseLong(match.group(1)))
        .max()
        .orElseThrow();
  }

  @Test
  void commandsReportNotServingWithoutLeader() throws Exception {
    rig.member.replicator.loseLeader();

    for (String word : List.of("srvr", "stat", "mntr", "cons", "dump", "wchs")) {
      assertThat(sendWord(word))
          .isEqualTo("This ZooKeeper instance is not currently serving requests\n");
    }
    assertThat(sendWord("isro")).isEqualTo("null");
    assertThat(sendWord("ruok")).isEqualTo("imok");
  }

  @Test
  void commandsReportNotServingBelowMinimumLevel() throws Exception {
    try (TestServer member = TestServer.startBelowMinimumLevel();
        ZooKeeperPort port =
            ZooKeeperPortRig.serve(
                member,
                0,
                ZooKeeperPort.Options.HANDSHAKE_TIMEOUT,
                ZooKeeperPortRig.SUPER_DIGEST,
                Optional.empty(),
                Optional.empty())) {
      assertThat(send4LetterWord("127.0.0.1", port.port(), "srvr"))
          .contains("not currently serving requests");
      assertThat(send4LetterWord("127.0.0.1", port.port(), "isro")).startsWith("null");
      assertThat(send4LetterWord("127.0.0.1", port.port(), "ruok")).startsWith("imok");
    }
  }

  @Test
  void unsupportedAndUnknownWordsAreRejected() throws Exception {
    assertThat(sendWord("gtmk"))
        .isEqualTo("gtmk is not executed because it is not in the whitelist.\n");
    assertThat(List.of(sendWord("help"), sendWord("GET "))).containsOnly("");
  }
}
