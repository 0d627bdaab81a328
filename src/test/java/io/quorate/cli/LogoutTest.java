package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.quorate.cli.client.CliJson;
import io.quorate.cli.client.TokenSource.Token;
import io.quorate.cli.login.Grant;
import io.quorate.testing.ChildJvm;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LogoutTest {
  @TempDir Path home;

  @ParameterizedTest
  @CsvSource({"true, 1, was not revoked", "false, 0, no revocation endpoint"})
  void onlyAFailedRevocationIsAnError(boolean hasEndpoint, int status, String warning)
      throws Exception {
    HttpServer provider = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    String url = "http://127.0.0.1:" + provider.getAddress().getPort();
    var metadata = new HashMap<>(Map.of("issuer", url));
    if (hasEndpoint) {
      metadata.put("revocation_endpoint", url + "/missing");
    }
    provider.createContext(
        "/.well-known",
        exchange -> {
          try (exchange) {
            exchange.getResponseHeaders().set("Content-Type", "application/json");
            exchange.sendResponseHeaders(200, 0);
            exchange.getResponseBody().write(CliJson.MAPPER.writeValueAsBytes(metadata));
          }
        });
    provider.start();
    try {
      Path tokens = storeSignIn(url);

      Process process = logout(url);
      String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

      assertThat(process.waitFor()).as(output).isEqualTo(status);
      assertThat(output).contains(warning, "signed out");
      assertThat(Files.exists(tokens) ? Files.readString(tokens) : "").doesNotContain("secret");
    } finally {
      provider.stop(0);
    }
  }

  private Path storeSignIn(String url) throws Exception {
    Path directory = Files.createDirectories(home.resolve(".config/quorate/login"));
    var grant = new Grant(url, "quorate", Token.expiring("a", 0, 1), "secret", List.of());
    return Files.write(
        directory.resolve("tokens.json"),
        CliJson.MAPPER.writeValueAsBytes(List.of(Map.of("servers", List.of(url), "grant", grant))));
  }

  private Process logout(String url) throws Exception {
    List<String> line = ChildJvm.command(CliTest.class, "-Duser.home=" + home);
    line.addAll(List.of("logout", "--server=" + url));
    return new ProcessBuilder(line).redirectErrorStream(true).start();
  }
}
