package io.quorate.storage.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TextFileTest {
  private static final String BOM = "\ufeff";
  private static final String TEXT = "user=jörg:pa\\ss\n\nlast=€ 🐟";
  private static final List<String> LINES = List.of("user=jörg:pa\\ss", "", "last=€ 🐟");

  @TempDir Path dir;

  private List<String> lines(byte[] content) throws IOException {
    return TextFile.lines(Files.write(dir.resolve("file"), content));
  }

  @Test
  void readsSameLinesForAnyEncodingBomAndLineEnding() throws IOException {
    for (Charset charset :
        List.of(StandardCharsets.UTF_8, StandardCharsets.UTF_16LE, StandardCharsets.UTF_16BE)) {
      for (String bom : charset.equals(StandardCharsets.UTF_8) ? List.of("", BOM) : List.of(BOM)) {
        for (String lineEnding : List.of("\n", "\r\n", "\r")) {
          String text = bom + TEXT.replace("\n", lineEnding);

          assertThat(lines(text.getBytes(charset))).isEqualTo(LINES);
          assertThat(lines((text + lineEnding).getBytes(charset))).isEqualTo(LINES);
        }
      }
    }
    assertThat(lines(new byte[0])).isEmpty();
    assertThat(lines(new byte[] {'a'})).containsExactly("a");
  }

  @Test
  void linesMayBeLongerThanTheBuffer() throws IOException {
    String line = "é".repeat(100_000);

    for (Charset charset : List.of(StandardCharsets.UTF_8, StandardCharsets.UTF_16)) {
      assertThat(lines(("x\r\n" + line + "\r\n" + line).getBytes(charset)))
          .containsExactly("x", line, line);
    }
  }

  @Test
  void invalidEncodingErrorNamesLineNumber() {
    byte[] latin = "anna:pw\njörg:pw\n".getBytes(StandardCharsets.ISO_8859_1);
    byte[] binary = {'a', '\n', 'b', '\n', 'c', 0, 'd'};
    byte[] truncatedUtf16 = {-1, -2, 'a', 0, '\n', 0, 'b'};

    assertThatThrownBy(() -> lines(latin)).hasMessageStartingWith("line 2 is not valid UTF-8 text");
    assertThatThrownBy(() -> lines(binary))
        .hasMessageStartingWith("line 3 is not valid UTF-8 text");
    assertThatThrownBy(() -> lines(truncatedUtf16))
        .hasMessageStartingWith("line 2 is not valid UTF-16LE text");
  }

  @Test
  void utf16WithoutBomIsRejected() {
    for (Charset charset : List.of(StandardCharsets.UTF_16LE, StandardCharsets.UTF_16BE)) {
      assertThatThrownBy(() -> lines(TEXT.getBytes(charset)))
          .hasMessage("line 1 is not valid UTF-8 text; save the file as UTF-8");
    }
  }

  @Test
  void readerReportsInvalidLineBeyondItsBuffer() throws IOException {
    byte[] latin = ("line\r\n".repeat(5_000) + "jörg").getBytes(StandardCharsets.ISO_8859_1);

    try (var text = new TextFile(new ByteArrayInputStream(latin))) {
      assertThatThrownBy(() -> text.reader().transferTo(Writer.nullWriter()))
          .hasMessageStartingWith("line 5001 is not valid UTF-8 text");
    }
  }

  @Test
  void returnsValidLinesBeforeInvalidLine() throws IOException {
    try (TextFile text = new TextFile(new ByteArrayInputStream(new byte[] {'a', '\n', -1}))) {
      assertThat(text.next()).isEqualTo("a");
      assertThat(text.lineNumber()).isEqualTo(1);
      assertThatThrownBy(text::next).hasMessageContaining("line 2");
    }
  }
}
