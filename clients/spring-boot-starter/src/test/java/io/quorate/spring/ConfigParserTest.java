package io.quorate.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ConfigParserTest {
  @ParameterizedTest
  @CsvSource({"UTF-8,false", "UTF-8,true", "UTF-16LE,true", "UTF-16BE,true"})
  void unicodeIsReadWithWindowsLineEndings(Charset charset, boolean hasByteOrderMark) {
    String start = hasByteOrderMark ? "\ufeff" : "";
    byte[] file = (start + "name: Zoë 🛒\r\n").getBytes(charset);

    assertThat(ConfigParser.yaml("/a", file).getFirst().getProperty("name")).isEqualTo("Zoë 🛒");
    assertThat(ConfigParser.properties("/a", file).getFirst().getProperty("name"))
        .isEqualTo("Zoë 🛒");
    assertThat(ConfigParser.value("/a", file)).isEqualTo("name: Zoë 🛒");
  }

  @Test
  void onlyPropertiesMayBeLatin1() {
    byte[] file = "name: \\\\é\\é".getBytes(StandardCharsets.ISO_8859_1);

    assertThat(ConfigParser.properties("/a", file).getFirst().getProperty("name"))
        .isEqualTo("\\éé");
    assertThatThrownBy(() -> ConfigParser.yaml("/a", file)).hasMessageContaining("/a is not UTF-8");
    assertThatThrownBy(() -> ConfigParser.value("/a", file))
        .hasMessageContaining("/a is not UTF-8");
  }

  @ParameterizedTest
  @ValueSource(strings = {"windows-1252", "UTF-16LE"})
  void propertiesInAnotherEncodingAreRejected(Charset charset) {
    assertThatThrownBy(() -> ConfigParser.properties("/a", "price=5 €".getBytes(charset)))
        .hasMessageContaining("/a is not UTF-8");
  }

  @Test
  void valueOfSeveralLinesIsUnchanged() {
    assertThat(ConfigParser.value("/a", " a\nb\n".getBytes(UTF_8))).isEqualTo(" a\nb\n");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "a: [hunter2",
        "a: *hunter2",
        "a: !hunter2 b",
        "a: !!int hunter2",
        "a=hunter2",
        "a:\n  b:\u00a0hunter2",
        "a:\n\u00a0 b: hunter2",
        "- hunter2",
        "hunter2: 1\nhunter2: 2",
        "a: &hunter2 {b: *hunter2}"
      })
  void invalidYamlIsRejectedWithoutBeingQuoted(String text) {
    assertThatThrownBy(() -> ConfigParser.yaml("/a.yml", text.getBytes(UTF_8)))
        .hasMessageStartingWith("/a.yml ")
        .hasMessageNotContaining("hunter2")
        .hasNoCause();
  }
}
