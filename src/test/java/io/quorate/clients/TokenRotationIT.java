package io.quorate.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.clients.PlayerProxy.Condition;
import io.quorate.protocol.http.WebServer;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import io.quorate.testing.TokenServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that the watches and caches of every library have the permissions of the client's current
 * token while the previous one is still valid, on a WebSocket and with server-sent events.
 */
@Tag("campaign")
@Requires({Prerequisite.UNIX_TOOLS, Prerequisite.JAVASCRIPT_CLIENT, Prerequisite.PYTHON})
class TokenRotationIT {
  private static final String RESTRICTED = "/config/payments/limit";
  private static final String POLICY =
      "{\"grants\":[{\"who\":\"group:payments\",\"perms\":[\"all\"]}]}";

  @TempDir Path directory;
  private final List<Player> players = new ArrayList<>();
  private int round;

  @Test
  void watchAndCacheGainAndLosePermissionsWithTheToken() throws Exception {
    try (var provider = TokenServer.start();
        var server =
            WebServer.start(
                WebServer.SETTINGS,
                "--spring.security.oauth2.resourceserver.jwt.issuer-uri=" + provider.issuer(),
                "--spring.security.oauth2.resourceserver.jwt.audiences=quorate")) {
      put(server, "/znodes" + RESTRICTED + "?parents=true", "1");
      put(server, "/policies?path=/config/payments", POLICY);
      setToken(provider.tokenOf(TokenServer.WEB_WITHOUT_GROUP));
      startPlayers(server);
      awaitAccess(server, false);

      setToken(provider.tokenOf(TokenServer.WEB));
      awaitAccess(server, true);

      setToken(provider.tokenOf(TokenServer.WEB_WITHOUT_GROUP));
      awaitAccess(server, false);
    } finally {
      players.forEach(Player::close);
    }
  }

  private void setToken(String token) throws Exception {
    Path written = Files.writeString(directory.resolve("token.tmp"), token);
    Files.move(written, directory.resolve("token"), StandardCopyOption.ATOMIC_MOVE);
  }

  private void startPlayers(WebServer server) throws Exception {
    var environment = Map.of("QUORATE_TOKEN_FILE", directory.resolve("token").toString());
    for (Path program : Player.findPrograms("player")) {
      for (Condition condition : List.of(Condition.HEALTHY, Condition.NO_UPGRADE)) {
        var proxy = new PlayerProxy(List.of(server.port));
        proxy.setCondition(condition);
        var player = new Player(condition.name(), program, proxy, "15s", directory, environment);
        players.add(player);
        assertThat(execute(player, "within 60 cache /config c")).isEqualTo("ok");
        assertThat(execute(player, "watch /config w")).isEqualTo("ok");
      }
    }
  }

  private void awaitAccess(WebServer server, boolean mayRead) {
    await()
        .pollInterval(Duration.ofMillis(250))
        .until(() -> findOutdatedAfterWrite(server, mayRead), List::isEmpty);
  }

  /** Also asserts that no watch loses or repeats an event that every token may read. */
  private List<Player> findOutdatedAfterWrite(WebServer server, boolean mayRead) throws Exception {
    String marker = "/config/round-" + round++;
    put(server, "/znodes" + RESTRICTED, "1");
    put(server, "/znodes" + marker, "1");
    var outdated = new ArrayList<Player>();
    for (Player player : players) {
      String event = execute(player, "events w 1");
      boolean isNotified = event.equals("changed:" + RESTRICTED);
      assertThat(isNotified ? execute(player, "events w 1") : event)
          .as(player.toString())
          .isEqualTo("created:" + marker);
      if (isNotified != mayRead
          || !execute(player, "cached c " + RESTRICTED).equals(mayRead ? "1" : "absent")
          || !execute(player, "current c").equals("yes")) {
        outdated.add(player);
      }
    }
    return outdated;
  }

  private static void put(WebServer server, String target, String body) {
    assertThat(server.http().as("admin:secret").put(target, body).status()).isLessThan(300);
  }

  private static String execute(Player player, String command) throws Exception {
    player.send(command);
    return player.readResponse();
  }
}
