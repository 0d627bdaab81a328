package io.quorate.protocol.http.exchange;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.ALWAYS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class JsonTest {

  @Test
  void recordKeepsFieldOrderAndOmitsOnlyUnannotatedNulls() {
    record Body(
        int zxid, @Nullable String next, @JsonInclude(ALWAYS) @Nullable String by, Object map) {}

    byte[] json = Json.bytes(new Body(0, null, null, Collections.singletonMap("leader", null)));

    assertThat(json).asString().isEqualTo("{\"zxid\":0,\"by\":null,\"map\":{\"leader\":null}}");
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
