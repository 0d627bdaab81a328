package io.quorate.cli;

import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.CliClient.Request;
import io.quorate.cli.client.CliException;
import java.net.URI;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Polls the readiness probes of members, which even a closed cluster serves to anyone. */
final class ReadinessWait {
  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(5);
  private static final long POLL_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private ReadinessWait() {}

  /**
   * Returns once one of the client's servers is ready. Each is probed at least once.
   *
   * @throws CliException with the last failure of each server, if none is ready in time
   */
  static void awaitAny(CliClient client, Duration maxWait) {
    long startNanos = System.nanoTime();
    var failures = new LinkedHashMap<URI, String>();
    while (true) {
      for (URI server : client.servers()) {
        Request probe =
            Request.of("GET", "/actuator/health/readiness").readOnly().readTimeout(PROBE_TIMEOUT);
        try {
          int status = client.forServer(server).sendUnchecked(probe).status();
          if (status == 200) {
            return;
          }
          failures.put(server, "HTTP status " + status);
        } catch (CliException e) {
          failures.put(server, String.valueOf(e.getMessage()));
        }
      }
      if (Duration.ofNanos(System.nanoTime() - startNanos).compareTo(maxWait) >= 0) {
        throw CliException.failed("no member is ready; see their logs: " + failures);
      }
      LockSupport.parkNanos(POLL_INTERVAL_NANOS);
    }
  }
}
