package io.quorate.cli.client;

import io.quorate.cli.client.CliClient.Request;
import io.quorate.cli.client.CliClient.Response;
import java.nio.charset.StandardCharsets;

/**
 * Reads the metrics of one member. If {@code management.server.port} is set, the actuator is not on
 * the API port, and the client falls back to the operator endpoints under {@code /diagnostics}.
 *
 * @param member a client for a single server
 */
public record ActuatorClient(CliClient member) {
  /**
   * Returns the metrics in the Prometheus text format.
   *
   * @throws CliException if the member is unreachable or denies access to its metrics
   */
  public String metrics() {
    Response response = member.sendUnchecked(Request.of("GET", "/actuator/prometheus").readOnly());
    if (response.status() == 404) {
      response = member.sendUnchecked(Request.of("GET", "/diagnostics/metrics").readOnly());
    }
    return new String(response.requireSuccess().body(), StandardCharsets.UTF_8);
  }
}
