package io.quorate.server.kv;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.server.env.Environment;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class PasswordQueueTest {
  private final PasswordQueue queue = new PasswordQueue(Environment.SYSTEM, 1);
  private final CompletableFuture<Boolean> release = new CompletableFuture<>();
  private final List<String> order = new ArrayList<>();

  @BeforeEach
  void occupyTheThread() {
    var running = new CompletableFuture<Boolean>();
    queue.submit("first", () -> false, () -> running.complete(true) && release.join());
    running.join();
  }

  @AfterEach
  void releaseTheThread() {
    release.complete(true);
  }

  private CompletableFuture<Boolean> submit(String client) {
    return queue.submit(client, () -> false, () -> order.add(client));
  }

  @Test
  void clientsAreServedRoundRobin() {
    submit("guesser");
    submit("guesser");
    CompletableFuture<Boolean> last = submit("guesser");
    submit("other");

    release.complete(true);
    last.join();

    assertThat(order).containsExactly("guesser", "other", "guesser", "guesser");
  }

  @Test
  void workOfADisconnectedClientIsSkipped() {
    CompletableFuture<Boolean> skipped = queue.submit("gone", () -> true, () -> order.add("gone"));

    release.complete(true);

    assertThat(skipped.handle((done, failure) -> failure).join()).isNotNull();
    assertThat(order).isEmpty();
  }

  @Test
  void queueIsLimitedPerClientAndInTotal() {
    int clients = PasswordQueue.MAX_WAITING / PasswordQueue.MAX_WAITING_PER_CLIENT;
    for (int client = 0; client < clients; client++) {
      for (int i = 0; i < PasswordQueue.MAX_WAITING_PER_CLIENT; i++) {
        assertThat(submit("client" + client)).isNotDone();
      }
      assertThat(submit("client" + client)).isCompletedExceptionally();
    }

    assertThat(submit("another")).isCompletedExceptionally();
  }
}
