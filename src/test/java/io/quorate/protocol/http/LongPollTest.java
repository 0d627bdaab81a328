package io.quorate.protocol.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.testing.Waits;
import java.lang.ref.WeakReference;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class LongPollTest {
  /** Thousands of requests may be waiting, each started at a different state. */
  @Test
  void waitingRequestDoesNotRetainOldTree() throws Exception {
    try (WebServer server = WebServer.start()) {
      server.http().put("/znodes/waited", "");
      var old = new WeakReference<>(server.member.server.coordinator().state().tree());
      List<CompletableFuture<RawResponse>> polls =
          List.of(
              poll(server, "/znodes/waited"),
              poll(server, "/znodes/waited?view=acl"),
              poll(server, "/locks/waited"),
              poll(server, "/groups/waited"));
      server.awaitLongPolls(polls.size());

      server.http().put("/znodes/other", "");

      await()
          .pollInterval(Waits.SLOW_POLL)
          .until(
              () -> {
                System.gc();
                return old.get() == null;
              });
      assertThat(polls).noneMatch(CompletableFuture::isDone);
    }
  }

  private static CompletableFuture<RawResponse> poll(WebServer server, String target) {
    String etag = server.http().get(target).header("ETag");
    RawHttpClient waiting = server.http().with("If-None-Match", etag).with("Prefer", "wait=30");
    return CompletableFuture.supplyAsync(
        () -> waiting.get(target), task -> new Thread(task).start());
  }
}
