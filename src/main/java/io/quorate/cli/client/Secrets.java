package io.quorate.cli.client;

import io.quorate.cli.client.CliClient.Request;
import io.quorate.cli.client.CliClient.Response;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import tools.jackson.databind.JsonNode;

/** Whether a command requests secret values from the server, which audits each that it reveals. */
public enum Secrets {
  MASKED,
  REVEALED;

  /** Printed after a path or key instead of its value. */
  public static final String PLACEHOLDER = " (secret)";

  private static final int MAX_PATHS_PER_REQUEST = 1_000;

  /** Whether the server left the value out of {@code document}. */
  public static boolean isMasked(JsonNode document) {
    return document.path("secret").asBoolean(false);
  }

  /**
   * Sends a request with the {@code reveal} parameter.
   *
   * @param target the URL-encoded path and query
   * @param sender sends the request for a target, and throws if the response is an error
   */
  public Response send(String target, Function<String, Response> sender) {
    return sender.apply(
        target + (target.contains("?") ? "&" : "?") + "reveal=" + (this == REVEALED));
  }

  /** Reads the JSON document at {@code target}. */
  public JsonNode read(CliClient client, String target) {
    return send(target, withParameter -> client.send(Request.of("GET", withParameter))).json();
  }

  /**
   * Returns those of {@code paths} that a rule marks as secret, whether or not the znodes exist.
   */
  public static Set<String> match(CliClient client, List<String> paths) {
    var secret = new HashSet<String>();
    for (int from = 0; from < paths.size(); from += MAX_PATHS_PER_REQUEST) {
      List<String> chunk =
          paths.subList(from, Math.min(paths.size(), from + MAX_PATHS_PER_REQUEST));
      Request match = Request.of("POST", "/secrets/match").readOnly().json(Map.of("paths", chunk));
      client.send(match).json().path("secret").forEach(path -> secret.add(path.asString("")));
    }
    return secret;
  }
}
