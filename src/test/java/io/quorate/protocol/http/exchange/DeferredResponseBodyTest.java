package io.quorate.protocol.http.exchange;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.server.overload.ClientMemory.Kind;
import io.quorate.server.overload.ClientMemoryBudget;
import io.quorate.testing.ClientMemories;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.springframework.mock.web.MockHttpServletRequest;

class DeferredResponseBodyTest {
  private final AtomicInteger buildCount = new AtomicInteger();

  private Map<String, Object> document() {
    return Map.of("number", buildCount.incrementAndGet());
  }

  @Test
  void largeDocumentIsDeferredButCountedUpFront() {
    Response response = Response.of(200).json(1 << 20, this::document);

    assertThat(buildCount).hasValue(0);
    assertThat(response.retainedBytes()).isGreaterThanOrEqualTo(1 << 20);
    response.buildDeferredBody();
    response.buildDeferredBody();

    assertThat(buildCount).hasValue(1);
    assertThat(response.body()).isNotNull();
  }

  @Test
  void smallDocumentIsBuiltImmediately() {
    assertThat(Response.of(200).json(10, this::document).body()).isNotNull();
    assertThat(buildCount).hasValue(1);
  }

  @Test
  void streamIsDeferredButCountedUpFront() {
    Response response =
        Response.of(200).stream(
            "text/plain",
            1 << 20,
            () -> {
              buildCount.incrementAndGet();
              return out -> {};
            });

    assertThat(buildCount).hasValue(0);
    assertThat(response.retainedBytes()).isEqualTo(1 << 20);
    response.buildDeferredBody();

    assertThat(buildCount).hasValue(1);
    assertThat(response.body()).isNotNull();
  }

  @Test
  void droppedResponseOfAMultiGetIsNoUnknownWrite() throws IOException {
    int size = 1 << 20;
    var budget = ClientMemories.withShare(size);
    try (ClientMemoryBudget.Account otherRequests = budget.open("10.0.0.7", Kind.REQUESTS);
        ClientMemoryBudget.Account account = budget.open("10.0.0.7", Kind.REQUESTS)) {
      assertThat(otherRequests.tryReserve(size / 2)).isTrue();

      Response sent =
          ResponseWriter.reserveAndBuild(
              Response.of(200).json(size, this::document),
              ApiRequest.of(new MockHttpServletRequest("POST", "/get")),
              account,
              64 << 10);

      assertThat(sent.status()).isEqualTo(429);
      var body = new ByteArrayOutputStream();
      requireNonNull(sent.body()).writeTo(body);
      assertThat(body.toString(UTF_8)).contains("large responses").doesNotContain("was processed");
    }
  }

  /** JSON escapes a control character as 6 bytes. */
  @Test
  void jsonEscapingCountsAgainstMemoryBudget() {
    int size = 1 << 20;
    Response response = Response.of(200).json(size, () -> Map.of("data", "\u0001".repeat(size)));
    var budget = ClientMemories.withShare(5 * size);
    try (ClientMemoryBudget.Account otherRequests = budget.open("10.0.0.7", Kind.REQUESTS);
        ClientMemoryBudget.Account account = budget.open("10.0.0.7", Kind.REQUESTS)) {
      assertThat(otherRequests.tryReserve(size)).isTrue();

      Response sent =
          ResponseWriter.reserveAndBuild(
              response, ApiRequest.of(new MockHttpServletRequest()), account, 64 << 10);

      assertThat(sent.status()).isEqualTo(429);
      assertThat(response.body()).isNull();
    }
  }
}
