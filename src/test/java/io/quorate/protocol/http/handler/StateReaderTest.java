package io.quorate.protocol.http.handler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.WebServerTestBase;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.connection.LongPoll;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.exchange.Route;
import io.quorate.testing.Waits;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.mock.web.MockHttpServletRequest;

/** Tests that {@code Quorate-Max-Staleness} holds although time passes during a request. */
class StateReaderTest extends WebServerTestBase {
  private static final Duration LIMIT = Duration.ofMinutes(10);

  private final RawHttpClient client =
      http().with("Quorate-Max-Staleness", LIMIT.toMillis() + "ms");

  @BeforeEach
  void awaitFreshState() {
    http().put("/znodes/polled", "");
    await()
        .pollInterval(Waits.SLOW_POLL)
        .until(() -> client.get("/znodes?consistency=local").status() == 200);
  }

  @Test
  void reportedStalenessIsTheOneThatMetTheLimit() {
    var servletRequest = new MockHttpServletRequest("GET", "/znodes");
    servletRequest.setQueryString("consistency=local");
    servletRequest.addHeader("Quorate-Max-Staleness", LIMIT.toMillis() + "ms");
    ApiRequest request = ApiRequest.of(servletRequest);
    StateReader reader = server.bean(StateReader.class);
    var consistency = new Route.Parameter(false, List.of("local"), 0, 0);
    var route = new Route(Map.of("consistency", consistency), false, List.of(), List.of());
    long zxid = reader.state(request, RequestTarget.parse(request, route)).zxid();
    exceedLimit();

    Response response = reader.withStaleness(request, Response.of(200).zxid(zxid));

    assertThat(Long.parseLong(response.headers().get(StateReader.STALENESS)))
        .isLessThanOrEqualTo(LIMIT.toMillis());
  }

  @ParameterizedTest
  @ValueSource(strings = {"/znodes/polled", "/locks/polled", "/rules"})
  void limitAppliesAtTheEndOfALongPoll(String route) throws Exception {
    String target = route + "?consistency=local";
    RawHttpClient polling =
        client.with("If-None-Match", client.get(target).header("ETag")).with("Prefer", "wait=60");
    var poll = CompletableFuture.supplyAsync(() -> polling.get(target), Thread::startVirtualThread);
    server.awaitLongPolls(1);
    exceedLimit();

    LongPoll longPolls = server.bean(LongPoll.class);
    longPolls.stop();
    try {
      assertThat(poll.get().code()).isEqualTo("STALE");
    } finally {
      longPolls.start();
    }
  }

  private static void exceedLimit() {
    server.replicator().setQuorum(false);
    server.member.skip(LIMIT.plusMinutes(1));
  }
}
