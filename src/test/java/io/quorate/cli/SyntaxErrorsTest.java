package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.config.ConfigValues;
import io.quorate.config.InvalidConfigurationException;
import io.quorate.config.MemberConfiguration;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An error goes to a CI log, so it must locate invalid input without quoting it. */
class SyntaxErrorsTest {
  private static final String SECRET = "TigerLily42";

  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          import FILE /a        | {"path":"/b","data":TigerLily42}          | line 1
          import FILE /a        | [{"key":"b","value":TigerLily42}]         | line 1
          rule /a --schema FILE | {"const":TigerLily42}                     | :1: not valid JSON
          etcd-config FILE      | initial-cluster-token: @TigerLily42       | line 1, column 24
          etcd-config FILE      | --initial-cluster-token=a TigerLily42     | line 1
          etcd-config FILE      | --name=a --listen-client-urls=TigerLily42 | listen-client-urls
          """)
  void invalidFileIsNotQuoted(String command, String content, String position) throws IOException {
    Path file = Files.writeString(directory.resolve("input"), content);
    String[] arguments = command.split(" ");
    for (int i = 0; i < arguments.length; i++) {
      arguments[i] = arguments[i].replace("FILE", file.toString());
    }

    try (var member = new MockMember(request -> MockMember.MockResponse.of(200, "{}"))) {
      assertThat(CliTestBase.runAt(member.url(), arguments).err())
          .contains(position)
          .doesNotContain(SECRET);
    }
  }

  @Test
  void tabInYamlIsNamed() throws IOException {
    invalidFileIsNotQuoted(
        "etcd-config FILE", "name: a\nlog:\n\tx: " + SECRET, "indent with spaces");
  }

  @Test
  void invalidServerUrlIsQuotedWithoutItsPassword() {
    assertThat(CliTestBase.runAt("ftp://ann:" + SECRET + "@127.0.0.1", "get", "/a").err())
        .contains("ftp://…@127.0.0.1");
  }

  @ParameterizedTest
  @CsvSource({
    "quorate.operators, ops:TigerLily42",
    "quorate.archive.directory, s3://key:TigerLily42@bucket/a"
  })
  void invalidConfigurationValueIsNotQuoted(String key, String value) {
    assertThatThrownBy(() -> MemberConfiguration.from(new ConfigValues(Map.of(key, value))))
        .isInstanceOf(InvalidConfigurationException.class)
        .hasMessageContaining(key)
        .hasMessageNotContaining(SECRET);
  }
}
