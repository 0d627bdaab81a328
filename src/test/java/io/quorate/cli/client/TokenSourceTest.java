package io.quorate.cli.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.cli.MockMember;
import io.quorate.cli.MockMember.MockResponse;
import io.quorate.cli.client.CliClient.Request;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import io.quorate.testing.Waits;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TokenSourceTest {
  private static String token(Map<String, String> environment, String... lines) {
    return ConnectionSettings.of(
            null, null, environment, SettingsFile.read("config", List.of(lines)))
        .tokens()
        .orElseThrow()
        .get();
  }

  @Test
  void tokenFileIsReadAgainAndMayBeEmptyWhileItIsRewritten(@TempDir Path dir) throws IOException {
    Path file = dir.resolve("token");
    var nowMs = new AtomicLong();
    var tokens = new TokenSource(() -> TokenLoaders.fromFile(file), nowMs::get);
    var seen = new ArrayList<String>();

    for (String content : List.of("one\n", "", "two")) {
      Files.writeString(file, content);
      nowMs.addAndGet(TokenSource.MIN_RELOAD_INTERVAL_MS);
      seen.add(tokens.get());
    }

    assertThat(seen).containsExactly("one", "one", "two");
    assertThat(token(Map.of("QUORATE_TOKEN_FILE", file.toString()), "token=overridden"))
        .isEqualTo("two");
    assertThatThrownBy(() -> token(Map.of(), "token=a", "token-file=b"))
        .hasMessageContaining("keep one");
    Files.writeString(file, "x".repeat(TokenLoaders.MAX_TOKEN_BYTES + 1));
    assertThatThrownBy(() -> TokenLoaders.fromFile(file)).hasMessageContaining("at most 64 KB");
  }

  @Test
  void paddingAndQuotesInATokenFileAreIgnored(@TempDir Path dir) throws IOException {
    Path file = Files.writeString(dir.resolve("token"), "\"secret\"\u00a0\r\n");

    assertThat(token(Map.of(), "token-file=" + file)).isEqualTo("secret");
  }

  @Test
  void configuredTokenIsReadAgainOnlyForTheSameServer() {
    var file = new AtomicReference<>(Map.of("server", "a", "token", "one"));
    TokenSource first =
        ConnectionSettings.of(null, null, Map.of(), file::get).tokens().orElseThrow();
    TokenSource second =
        ConnectionSettings.of(null, null, Map.of(), file::get).tokens().orElseThrow();

    file.set(Map.of("server", "a", "token", "two"));
    assertThat(first.get()).isEqualTo("two");
    file.set(Map.of("server", "b", "token", "three"));
    assertThatThrownBy(second::get).hasMessageContaining("no longer has a token for this server");
  }

  @Test
  @Requires(Prerequisite.UNIX_TOOLS)
  void tokenCommandRunsInAShellAndIsCachedUntilShortlyBeforeTheExpiry() {
    String claims =
        Base64.getUrlEncoder()
            .encodeToString("{\"exp\":9000000000}".getBytes(StandardCharsets.UTF_8));

    assertThat(token(Map.of(), "token-command='echo' 'one'")).isEqualTo("one");
    assertThat(TokenLoaders.fromCommand("echo a." + claims + ".c", Waits.TIMEOUT).refreshAtMs())
        .isEqualTo(9_000_000_000_000L - 60_000);
  }

  @Test
  @Requires(Prerequisite.UNIX_TOOLS)
  void failureOfTheTokenCommandIsNamedWithoutItsOutput() {
    assertThatThrownBy(() -> token(Map.of("QUORATE_TOKEN_COMMAND", "echo secret; exit 3")))
        .hasMessage("the token command failed with exit status 3");
    assertThatThrownBy(() -> token(Map.of(), "token-command=echo a secret"))
        .hasMessageContaining("one token")
        .hasMessageNotContaining("secret");
    assertThatThrownBy(() -> TokenLoaders.fromCommand("exec sleep 600", Duration.ofMillis(1)))
        .hasMessageContaining("did not finish");
  }

  @Test
  void pollOutlastsARejectedTokenOnlyAfterAnAcceptedOne() throws IOException {
    var statuses = List.of(401, 200, 401, 200).iterator();
    try (var member =
        new MockMember(request -> MockResponse.of(statuses.next(), "{\"code\":\"AUTHFAILED\"}"))) {
      var client =
          new CliClient(ConnectionSettings.of(member.url(), null, Map.of(), Map.of("token", "t")));

      var results =
          Stream.generate(
                  () -> client.poll(Request.of("GET", "/activity")).map(CliClient.Response::status))
              .limit(4);

      assertThat(results)
          .containsExactly(Optional.of(401), Optional.of(200), Optional.empty(), Optional.of(200));
    }
  }
}
