package io.quorate.protocol.http.connection;

import static io.quorate.protocol.http.connection.RequestThread.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.server.IndeterminateException;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class RequestThreadTest {
  private final Executor delayedExecutor =
      CompletableFuture.delayedExecutor(20, TimeUnit.MILLISECONDS);

  @Test
  void awaitReturnsResultCompletedByAnotherThread() {
    assertThat(await(CompletableFuture.supplyAsync(() -> "there", delayedExecutor)))
        .isEqualTo("there");
    assertThat(await(CompletableFuture.completedFuture("at once"))).isEqualTo("at once");
  }

  @Test
  void awaitPropagatesFailureAndStopsOnInterrupt() {
    var failed = CompletableFuture.failedFuture(new IllegalStateException("why"));
    assertThatThrownBy(() -> await(failed))
        .isInstanceOf(IllegalStateException.class)
        .hasMessage("why");
    assertThatThrownBy(() -> await(CompletableFuture.failedFuture(new IOException("why"))))
        .isInstanceOf(CompletionException.class)
        .hasRootCauseMessage("why");
    Thread waiting = Thread.currentThread();
    delayedExecutor.execute(waiting::interrupt);
    assertThatThrownBy(() -> await(new CompletableFuture<>()))
        .isInstanceOf(IndeterminateException.class);
    assertThat(Thread.interrupted()).isTrue();
  }
}
