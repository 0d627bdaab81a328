package io.quorate.migration.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.protocol.zookeeper.jute.JuteReader;
import io.quorate.state.Migration;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.AppConfigurationEntry.LoginModuleControlFlag;
import javax.security.auth.login.Configuration;
import org.apache.zookeeper.server.auth.DigestLoginModule;
import org.apache.zookeeper.server.quorum.auth.SaslQuorumAuthServer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the SASL login against the class that ZooKeeper's leader uses to authenticate its peers.
 */
class QuorumSaslLoginTest {
  private final Configuration originalConfiguration = Configuration.getConfiguration();

  @BeforeEach
  void configure() {
    Configuration.setConfiguration(
        new Configuration() {
          @Override
          public AppConfigurationEntry[] getAppConfigurationEntry(String name) {
            return new AppConfigurationEntry[] {
              new AppConfigurationEntry(
                  DigestLoginModule.class.getName(),
                  LoginModuleControlFlag.REQUIRED,
                  Map.of("user_member", "secret"))
            };
          }
        });
  }

  @AfterEach
  void restore() {
    Configuration.setConfiguration(originalConfiguration);
  }

  @Test
  void correctPasswordAuthenticates() throws Exception {
    CompletableFuture<String> serverResult = login("secret");

    assertThat(serverResult.get(30, TimeUnit.SECONDS)).isEqualTo("authenticated");
  }

  @Test
  void wrongPasswordFailsWithIoException() {
    assertThatThrownBy(() -> login("guess")).isInstanceOf(IOException.class);
  }

  private static CompletableFuture<String> login(String password) throws Exception {
    var server = new SaslQuorumAuthServer(true, "QuorumServer", Set.of());
    try (var listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      CompletableFuture<String> serverResult =
          CompletableFuture.supplyAsync(
              () -> {
                try (Socket accepted = listener.accept()) {
                  server.authenticate(
                      accepted,
                      new DataInputStream(new BufferedInputStream(accepted.getInputStream())));
                  return "authenticated";
                } catch (IOException e) {
                  return "rejected";
                }
              });
      try (var socket = new Socket(listener.getInetAddress(), listener.getLocalPort())) {
        QuorumSaslLogin.authenticate(
            new Migration.Source("zk:2181", "", false, "member", password),
            new JuteReader(socket.getInputStream()),
            socket.getOutputStream());
      }
      return serverResult;
    }
  }
}
