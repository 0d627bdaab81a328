package io.quorate.cli.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how server URLs and credentials are read from the environment and the settings file. */
class ConnectionSettingsTest {
  private static ConnectionSettings of(Map<String, String> environment, String... lines) {
    return ConnectionSettings.of(
        null, null, environment, SettingsFile.read("config", List.of(lines)));
  }

  private static String user(ConnectionSettings settings) {
    String header = settings.credentials().getOrDefault("Authorization", "");
    return new String(
        Base64.getDecoder().decode(header.replace("Basic ", "")), StandardCharsets.UTF_8);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "server=http://other:8080",
        "Server = http://other:8080/ ",
        "QUORATE_SERVER=\"http://other:8080\"",
        "server: http\\://other\\:8080",
        "server other:8080",
        "server=\u00a0http://other:8080\u200b"
      })
  void commonLineFormatsAreAccepted(String line) {
    assertThat(of(Map.of(), "# mine", "", line).servers()).hasToString("[http://other:8080]");
  }

  @ParameterizedTest
  @ValueSource(strings = {"servr=http://other:8080", "[default]", "http://other:8080", "server="})
  void invalidLineFailsInsteadOfDefaultingToLocalhost(String line) {
    assertThatThrownBy(() -> of(Map.of(), "user=bob:pw", line))
        .isInstanceOf(CliException.class)
        .hasMessageContaining("line 2 of config");
  }

  @Test
  void quotesAndTrailingNewlineAreStrippedFromVariables() {
    assertThat(of(Map.of("QUORATE_SERVER", "\"http://other:8080\"\r\n")).servers())
        .hasToString("[http://other:8080]");
    assertThat(of(Map.of("QUORATE_TOKEN", "secret\n")).credentials())
        .containsEntry("Authorization", "Bearer secret");
    assertThatThrownBy(() -> of(Map.of("QUORATE_TOKEN", "sec\nret")))
        .hasMessageContaining("QUORATE_TOKEN contains a line break")
        .message()
        .doesNotContain("ret");
    assertThatThrownBy(() -> of(Map.of("QUORATE_SERVER", ""))).hasMessageContaining("is empty");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "http://a:8080;http://b:8080",
        "http://a:8080 http://b:8080",
        "http://a\u200b:8080"
      })
  void invalidServerUrlIsRejected(String server) {
    assertThatThrownBy(() -> of(Map.of("QUORATE_SERVER", server)))
        .isInstanceOf(CliException.class)
        .hasMessageContaining("expected comma-separated server URLs such as http://host:8080");
  }

  /** No shell expands a tilde in a file. */
  @Test
  void tildeIsExpanded() {
    assertThatThrownBy(() -> of(Map.of(), "trusted=~/."))
        .hasMessageStartingWith(ProcessArguments.home() + "/. cannot be read");
  }

  @ParameterizedTest
  @ValueSource(strings = {"trusted=secret", "certificate=secret\nkey=secret", "token-file=secret"})
  void contentInsteadOfAFileNameIsNotRepeated(String settings) {
    assertThatThrownBy(() -> of(Map.of(), settings.split("\n")).tokens().orElseThrow().get())
        .hasMessageContaining("pass its name, not its content")
        .hasMessageNotContaining("secret");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "user=bob:pw \t",
        "\u00a0user = bob : pw\u200b",
        "user=\"bob:pw\" ",
        "user=bob:'pw'",
        "user=\"bob\":\"pw\""
      })
  void paddingAndQuotesOfAUserInTheFileAreIgnored(String line) {
    assertThat(user(of(Map.of(), line))).isEqualTo("bob:pw");
  }

  @Test
  void spaceAfterABackslashIsIgnored() {
    assertThat(SettingsFile.read("config", List.of("server=a:1,\\ ", " b:2 ", "user=bob:pw\\ ")))
        .isEqualTo(Map.of("server", "a:1,b:2", "user", "bob:pw\\"));
  }

  @Test
  void passwordKeepsSpecialCharacters() {
    assertThat(user(of(Map.of(), "user=\"bob:pa\\ss \""))).isEqualTo("bob:pa\\ss ");
    assertThat(user(of(Map.of(), "user=\"bob:\"pw\"\""))).isEqualTo("bob:\"pw\"");
    assertThat(user(of(Map.of("QUORATE_USER", "bob:'pw' ")))).isEqualTo("bob:'pw' ");
    assertThat(user(of(Map.of(), "user=bob:pa\\\\ss"))).isEqualTo("bob:pa\\ss");
    assertThat(user(of(Map.of("QUORATE_USER", "jörg:g=h#i")))).isEqualTo("jörg:g=h#i");
  }

  @Test
  void settingsFileKeepsBackslashesOfPathsAndCommands() {
    List<String> lines =
        List.of(
            "trusted=C:\\users\\new\\",
            "token-command=printf a\\\\b\\ c",
            "! remark \\",
            "user=j\\u00f6rg\\:pw",
            "server=a:1,\\",
            "  b:2");

    assertThat(SettingsFile.read("config", lines))
        .isEqualTo(
            Map.of(
                "trusted", "C:\\users\\new\\",
                "token-command", "printf a\\\\b\\ c",
                "user", "jörg:pw",
                "server", "a:1,b:2"));
  }

  @Test
  void urlCredentialsAreSentButNotDisplayed() {
    ConnectionSettings settings =
        of(Map.of("QUORATE_SERVER", "http://bob:p%40ss@quorate_1:8080/below"));

    assertThat(user(settings)).isEqualTo("bob:p@ss");
    assertThat(settings.servers()).hasToString("[http://quorate_1:8080/below]");
  }
}
