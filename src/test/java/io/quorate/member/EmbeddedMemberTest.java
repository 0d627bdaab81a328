package io.quorate.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.testing.WindowsFileSystem;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EmbeddedMemberTest {
  private final LinkedBlockingQueue<KeeperState> states = new LinkedBlockingQueue<>();

  private void await(KeeperState expected) throws InterruptedException {
    KeeperState seen;
    do {
      seen = states.poll(60, TimeUnit.SECONDS);
      assertThat(seen).as("waiting for " + expected).isNotNull();
    } while (seen != expected);
  }

  @Test
  void sessionAndEphemeralsSurviveRestart() throws Exception {
    Watcher watcher = event -> states.add(event.getState());
    try (EmbeddedMember member = EmbeddedMember.start();
        ZooKeeper client = new ZooKeeper(member.connectString(), 40_000, watcher)) {
      await(KeeperState.SyncConnected);
      client.create("/a", null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
      long session = client.getSessionId();

      member.restart();
      await(KeeperState.Disconnected);
      await(KeeperState.SyncConnected);

      assertThat(client.getSessionId()).isEqualTo(session);
      assertThat(client.exists("/a", false).getEphemeralOwner()).isEqualTo(session);
    }
  }

  /** The data fills several log segments. */
  @Test
  void memberKeepsItsDataUnderWindowsRules(@TempDir Path directory) throws Exception {
    var windows = new WindowsFileSystem();
    Path data = windows.wrap(directory).resolve("data");
    try (EmbeddedMember member = EmbeddedMember.builder().directory(data).start();
        ZooKeeper client =
            new ZooKeeper(member.connectString(), 40_000, event -> states.add(event.getState()))) {
      await(KeeperState.SyncConnected);
      for (int i = 0; i < 5; i++) {
        client.create(
            "/" + i, new byte[600_000], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
      }

      member.restart();
      await(KeeperState.Disconnected);
      await(KeeperState.SyncConnected);

      assertThat(client.getChildren("/", false)).contains("0", "4");
    }
    assertThat(windows.openFiles()).isEmpty();
  }

  @Test
  void restartRebindsSamePort() {
    try (EmbeddedMember member = EmbeddedMember.start()) {
      int port = member.port();
      for (int i = 0; i < 5; i++) {
        member.restart();
        assertThat(member.port()).isEqualTo(port);
      }
    }
  }

  @Test
  void closeKeepsExplicitDirectoryAndDeletesTemporaryOne(@TempDir Path directory) throws Exception {
    Path explicit = directory.resolve("data");
    EmbeddedMember.builder().directory(explicit).start().close();
    assertThat(explicit.resolve("log")).isNotEmptyDirectory();

    Path temporary;
    try (EmbeddedMember member = EmbeddedMember.start()) {
      temporary = dataDirectory(member.port());
      assertThat(temporary).isNotEmptyDirectory();
    }
    assertThat(temporary).doesNotExist();
  }

  /** Returns the data directory reported by the four-letter word {@code conf}. */
  private static Path dataDirectory(int port) throws Exception {
    try (var socket = new Socket("127.0.0.1", port)) {
      socket.getOutputStream().write("conf".getBytes(StandardCharsets.US_ASCII));
      var reply = new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      return Path.of(reply.replaceFirst("(?s).*dataDir=([^\\n]*)\\n.*", "$1"));
    }
  }

  @Test
  void bindFailureNamesPortAndReleasesDirectory(@TempDir Path directory) throws Exception {
    try (var occupied = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      EmbeddedMember.Builder builder =
          EmbeddedMember.builder().directory(directory).port(occupied.getLocalPort());
      assertThatThrownBy(builder::start)
          .isInstanceOf(UncheckedIOException.class)
          .hasMessageContaining(Integer.toString(occupied.getLocalPort()));
      builder.port(0).start().close();
    }
  }
}
