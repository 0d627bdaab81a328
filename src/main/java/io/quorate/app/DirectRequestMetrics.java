package io.quorate.app;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.http.Outcome;
import io.quorate.protocol.http.handler.RequestTimer;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Component;

/**
 * Records requests that bypass Spring's dispatcher in {@code http.server.requests}, with the same
 * tags that Spring uses. Timers are cached, because an observation's per-request timer lookup costs
 * 10 % of a read.
 */
@Component
final class DirectRequestMetrics implements RequestTimer {
  private static final int INTERNAL_SERVER_ERROR = 500;

  private final MeterRegistry registry;
  private final Map<TimerKey, Timer> timers = new ConcurrentHashMap<>();

  DirectRequestMetrics(MeterRegistry registry) {
    this.registry = registry;
  }

  private record TimerKey(String route, String method, int status, String exception) {}

  @Override
  public void recordRequest(
      String route, String method, int status, @Nullable Throwable failure, long nanos) {
    TimerKey key =
        failure == null
            ? new TimerKey(route, method, status, "none")
            : new TimerKey(
                route, method, INTERNAL_SERVER_ERROR, failure.getClass().getSimpleName());
    timers.computeIfAbsent(key, this::registerTimer).record(nanos, TimeUnit.NANOSECONDS);
  }

  private Timer registerTimer(TimerKey key) {
    return Timer.builder("http.server.requests")
        .tag("error", key.exception)
        .tag("exception", key.exception)
        .tag("method", key.method)
        .tag("outcome", Outcome.forStatus(key.status).name())
        .tag("status", Integer.toString(key.status))
        .tag("uri", key.route)
        .register(registry);
  }
}
