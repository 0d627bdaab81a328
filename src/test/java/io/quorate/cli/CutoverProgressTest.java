package io.quorate.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Tests the status polls of {@code migrate --finish}. */
class CutoverProgressTest {
  /** A redirect makes the poll throw, as a token that cannot be refreshed does. */
  @Test
  void failedPollDoesNotAbortTheWait() throws IOException {
    HttpServer member = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    var cutover = new CompletableFuture<HttpExchange>();
    var failedPolls = new AtomicInteger();
    member.createContext("/migration/finish", cutover::complete);
    member.createContext(
        "/migration",
        poll -> {
          try (poll) {
            poll.sendResponseHeaders(cutover.isDone() ? 302 : 204, -1);
          }
          if (cutover.isDone() && failedPolls.incrementAndGet() == 2) {
            try (HttpExchange finish = cutover.join()) {
              finish.sendResponseHeaders(200, 0);
              finish.getResponseBody().write("{\"took\":\"1s\"}".getBytes(UTF_8));
            }
          }
        });
    member.start();
    try {
      CliTestBase.Result result =
          CliTestBase.runAt(
              "http://127.0.0.1:" + member.getAddress().getPort(), "migrate", "--finish");

      assertThat(result.out()).as(result.err()).contains("cutover completed in 1s");
    } finally {
      member.stop(0);
    }
  }
}
