package io.quorate.spring;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.Kind;
import io.micrometer.observation.transport.SenderContext;
import io.quorate.client.CallAttempt;
import io.quorate.client.Quorate;
import io.quorate.client.QuorateException;

/**
 * Records each attempt of a client's calls as an observation. A tracing handler adds its headers,
 * such as {@code traceparent}, through the observation's context. Thread-safe.
 */
record CallObserver(ObservationRegistry registry) {
  private static final String NAME = "quorate.client.requests";
  private static final String NONE = "none";

  void observe(Quorate client) {
    client.onCall(this::start, this::inCurrentScope);
  }

  private void start(CallAttempt attempt) {
    Observation observation =
        Observation.createNotStarted(NAME, () -> context(attempt), registry)
            .contextualName("quorate " + attempt.method() + " " + attempt.route())
            .lowCardinalityKeyValue("method", attempt.method())
            .lowCardinalityKeyValue("route", attempt.route())
            .lowCardinalityKeyValue("member", attempt.member())
            .highCardinalityKeyValue("path", attempt.path())
            .highCardinalityKeyValue("attempt", Integer.toString(attempt.number()))
            .start();
    attempt.onEnd(result -> stop(observation, result));
  }

  private static SenderContext<CallAttempt> context(CallAttempt attempt) {
    var context = new SenderContext<CallAttempt>(CallAttempt::header, Kind.CLIENT);
    context.setCarrier(attempt);
    context.setRemoteServiceName("quorate");
    context.setRemoteServiceAddress(attempt.member());
    return context;
  }

  private static void stop(Observation observation, CallAttempt.Result result) {
    String status = result.status().isPresent() ? "" + result.status().getAsInt() : NONE;
    observation.lowCardinalityKeyValue("status", status);
    observation.lowCardinalityKeyValue(
        "code", result.error().map(QuorateException::code).orElse(NONE));
    result.error().ifPresent(observation::error);
    observation.stop();
  }

  private Runnable inCurrentScope(Runnable task) {
    Observation current = registry.getCurrentObservation();
    if (current == null) {
      return task;
    }
    return () -> {
      try (Observation.Scope scope = current.openScope()) {
        task.run();
      }
    };
  }
}
