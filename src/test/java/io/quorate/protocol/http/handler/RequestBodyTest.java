package io.quorate.protocol.http.handler;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.server.limit.HeapSize;
import io.quorate.server.overload.ClientMemory;
import io.quorate.server.overload.ClientMemoryBudget;
import io.quorate.testing.ClientMemories;
import jakarta.servlet.ReadListener;
import jakarta.servlet.ServletInputStream;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.mock.web.MockHttpServletRequest;

class RequestBodyTest {
  private static final int LIMIT = 1 << 20;

  private final AtomicLong nowNanos = new AtomicLong();
  private final ClientMemoryBudget budget = ClientMemories.withShare(4L << 20);
  private final RequestBody requestBody =
      new RequestBody(budget, new HeapSize(512L << 20, 0), nowNanos::get);

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 8_191, 8_192, 8_193, 100_000, LIMIT})
  void bodyIsReadFullyWithAndWithoutContentLength(int length) {
    byte[] known = requestBody.read(request(length, true, 0), "client", LIMIT);
    byte[] unknown = requestBody.read(request(length, false, 0), "client", LIMIT);

    assertThat(known).hasSize(length).isEqualTo(unknown);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void oversizedBodyReturns413(boolean withLength) {
    assertThat(readError(request(LIMIT + 1, withLength, 0)).status()).isEqualTo(413);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void slowUploadReturns408(boolean withLength) {
    // 100 bytes/s: accepted during the grace period, then below the minimum rate.
    Problem problem = readError(request(100_000, withLength, 100));

    assertThat(problem.status()).isEqualTo(408);
    assertThat(nowNanos.get()).isLessThan(TimeUnit.SECONDS.toNanos(12));
  }

  @Test
  void largeBodiesCountAgainstClientBudgetUntilReleased() {
    var first = request(LIMIT, true, 0);
    requestBody.read(first, "client", LIMIT);
    for (int i = 0; i < 3; i++) {
      requestBody.read(request(LIMIT, true, 0), "client", LIMIT);
    }

    assertThat(readError(request(LIMIT, true, 0)).status()).isEqualTo(429);
    assertThat(requestBody.read(request(100, true, 0), "client", LIMIT)).hasSize(100);
    var other = request(LIMIT, true, 0);
    assertThat(requestBody.read(other, "other", LIMIT)).hasSize(LIMIT);
    RequestBody.release(other);
    RequestBody.release(first);
    assertThat(requestBody.read(request(LIMIT, true, 0), "client", LIMIT)).hasSize(LIMIT);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void bodyIsChargedWithTheRegionThatItOccupies(boolean withLength) {
    new RequestBody(budget, new HeapSize(512L << 20, 1 << 20), nowNanos::get)
        .read(request(524_287, withLength, 0), "client", LIMIT);

    assertThat(budget.usedBytes()).isGreaterThan(1_000_000);
  }

  @Test
  void jsonIsChargedByParsedSize() {
    byte[] brackets = emptyArrays(30_000);
    var first = request(0, true, 0);

    requestBody.reserveForJson(first, "client", brackets);

    assertThat(budget.usedBytes()).isGreaterThan(30L * brackets.length);
    assertThatThrownBy(() -> requestBody.reserveForJson(request(0, true, 0), "client", brackets))
        .isInstanceOfSatisfying(Problem.class, e -> assertThat(e.status()).isEqualTo(429));
    RequestBody.release(first);
    assertThat(budget.usedBytes()).isZero();
  }

  @Test
  void commasAndBracketsInStringsAreNotCharged() {
    String json = "{\"data\":\"" + "0,[{\\\"".repeat(150_000) + "\"}";

    requestBody.reserveForJson(request(0, true, 0), "client", json.getBytes(UTF_8));

    assertThat(budget.usedBytes()).isZero();
  }

  /** In UTF-16, one byte of this character equals a quote. */
  @Test
  void structureIsChargedInEveryEncodingAndBeforeASyntaxError() {
    String json = "[\"\u2200\"," + "[],".repeat(10_000);

    requestBody.reserveForJson(request(0, true, 0), "client", json.getBytes(UTF_16BE));

    assertThat(budget.usedBytes()).isGreaterThan(1_000_000);
  }

  @Test
  void jsonThatNeverFitsReturns413InsteadOf429() {
    var request = request(LIMIT, true, 0);
    requestBody.read(request, "client", LIMIT);

    assertThatThrownBy(() -> requestBody.reserveForJson(request, "client", emptyArrays(300_000)))
        .hasMessageContaining("split the request")
        .isInstanceOfSatisfying(Problem.class, e -> assertThat(e.status()).isEqualTo(413));
  }

  /** A client with a small body may exceed its fair share, so the limit depends on the size. */
  @ParameterizedTest
  @ValueSource(ints = {10_000, LIMIT})
  void busyMemberReturns413OnlyForJsonThatAnIdleOneRejects(int bodyBytes) {
    Problem tooLarge = jsonError(bodyBytes, 300_000);
    Matcher named =
        Pattern.compile("holds only (\\d+)").matcher(String.valueOf(tooLarge.getMessage()));
    assertThat(named.find()).isTrue();
    int maxValues = Integer.parseInt(named.group(1));
    assertThat(jsonError(bodyBytes, maxValues + 1).status()).isEqualTo(413);
    reserveJson(bodyBytes, maxValues);

    ClientMemory memory = budget.memory();
    memory.add(ClientMemory.Kind.CONNECTIONS, memory.heapBytes() / 2);

    assertThat(jsonError(bodyBytes, maxValues).status()).isEqualTo(429);
    assertThat(jsonError(bodyBytes, maxValues + 1).status()).isEqualTo(413);
  }

  private Problem jsonError(int bodyBytes, int values) {
    return assertThrows(Problem.class, () -> reserveJson(bodyBytes, values));
  }

  private void reserveJson(int bodyBytes, int values) {
    var request = request(bodyBytes, true, 0);
    try {
      requestBody.read(request, "client", LIMIT);
      requestBody.reserveForJson(request, "client", emptyArrays(values - 1));
    } finally {
      RequestBody.release(request);
    }
  }

  private static byte[] emptyArrays(int count) {
    return ("[" + "[],".repeat(count - 1) + "[]]").getBytes(UTF_8);
  }

  private Problem readError(ApiRequest request) {
    var problem = new Problem[1];
    assertThatThrownBy(() -> requestBody.read(request, "client", LIMIT))
        .isInstanceOfSatisfying(Problem.class, thrown -> problem[0] = thrown);
    return problem[0];
  }

  /**
   * Creates a request whose body has {@code length} bytes.
   *
   * @param bytesPerSecond the upload rate by the test's clock, or 0 for no delay
   */
  private ApiRequest request(int length, boolean withLength, int bytesPerSecond) {
    return ApiRequest.of(servletRequest(length, withLength, bytesPerSecond));
  }

  private MockHttpServletRequest servletRequest(
      int length, boolean withLength, int bytesPerSecond) {
    return new MockHttpServletRequest("PUT", "/znodes/a") {
      private int remaining = length;

      @Override
      public long getContentLengthLong() {
        return withLength ? length : -1;
      }

      @Override
      public ServletInputStream getInputStream() {
        return new ServletInputStream() {
          @Override
          public int read() {
            throw new UnsupportedOperationException();
          }

          @Override
          public int read(byte[] into, int offset, int max) {
            if (remaining == 0) {
              return -1;
            }
            int count =
                Math.min(remaining, bytesPerSecond == 0 ? max : Math.min(max, bytesPerSecond));
            nowNanos.addAndGet(bytesPerSecond == 0 ? 0 : TimeUnit.SECONDS.toNanos(1));
            remaining -= count;
            return count;
          }

          @Override
          public boolean isFinished() {
            return remaining == 0;
          }

          @Override
          public boolean isReady() {
            return true;
          }

          @Override
          public void setReadListener(ReadListener listener) {}
        };
      }
    };
  }
}
