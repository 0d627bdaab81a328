package io.quorate.protocol.http.exchange;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.ALWAYS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JsonTest {

  @Test
  void recordKeepsFieldOrderAndOmitsOnlyUnannotatedNulls() {
    record Body(
        int zxid, @Nullable String next, @JsonInclude(ALWAYS) @Nullable String by, Object map) {}

    byte[] json = Json.bytes(new Body(0, null, null, Collections.singletonMap("leader", null)));

    assertThat(json).asString().isEqualTo("{\"zxid\":0,\"by\":null,\"map\":{\"leader\":null}}");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {"data":TigerLily42}              | expected an object, an array, a string
          {TigerLily42:1}                   | expected a field name
          {"TigerLily42":1,"TigerLily42":2} | a field must not be defined twice
          {"data":"x"} "TigerLily42"        | expected the end of the text
          {"data":"x"} TigerLily42          | expected an object
          {"data":"TigerLily42              | the text ends early
          """)
  void syntaxErrorGivesPositionButNotText(String json, String hint) {
    assertThatThrownBy(() -> Json.parse(json.getBytes(StandardCharsets.UTF_8)))
        .isInstanceOf(Problem.class)
        .hasMessageContainingAll(hint, "at line 1")
        .hasMessageNotContaining("Tiger");
  }

  /** Otherwise every client that disconnects early would cause a stack trace in the log. */
  @Test
  void disconnectExceptionIsNotWrapped() {
    var brokenPipe = new IOException("Broken pipe");
    var client =
        new OutputStream() {
          @Override
          public void write(int b) throws IOException {
            throw brokenPipe;
          }
        };

    assertThatThrownBy(
            () ->
                Json.write(Map.of("results", List.of(Map.of("data", "x".repeat(100_000)))), client))
        .isSameAs(brokenPipe);
  }
}
