package io.quorate.protocol.http.connection;

import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.stereotype.Component;

/** Runs each task on a new virtual thread, so tasks may block. */
@Component
public final class VirtualThreadExecutor implements Executor, DisposableBean {
  private final ExecutorService executor =
      Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("quorate-web").factory());

  @Override
  public void execute(Runnable task) {
    executor.execute(task);
  }

  @Override
  public void destroy() {
    executor.shutdownNow();
  }
}
