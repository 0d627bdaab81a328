package io.quorate.cli.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TokenFileEncodingTest {
  @TempDir Path directory;

  /** Output redirection in Windows PowerShell writes UTF-16. */
  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
  void tokenFileWithBomIsRead(String charset) throws IOException {
    Path file =
        Files.writeString(directory.resolve("token"), "\ufeffsecret\r\n", Charset.forName(charset));

    assertThat(TokenLoaders.fromFile(file)).isEqualTo(TokenLoaders.uncached("secret"));
  }

  @Test
  void errorForUtf16WithoutBomNamesFileAndEncoding() throws IOException {
    Path file = Files.writeString(directory.resolve("token"), "secret", StandardCharsets.UTF_16LE);

    assertThatThrownBy(() -> TokenLoaders.fromFile(file))
        .hasMessageContainingAll(file.toString(), "not valid UTF-8 text")
        .hasMessageNotContaining("secret");
  }
}
