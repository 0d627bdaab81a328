package io.quorate.cluster.access;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.WebServer;
import io.quorate.state.ItemQueue;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Derives a request for each HTTP operation from its examples in the OpenAPI description. */
final class HttpCalls {
  private static final Set<String> UNAUDITED =
      Set.of(
          "digest",
          "keepSessionAlive",
          "loginEtcdUser",
          "matchSecrets",
          "query",
          "queryCsv",
          "readMany",
          "validateValue",
          "validateValues");

  private final WebServer server;
  private final Supplier<RawHttpClient> caller;

  /** The response that opened the caller's session; null if it has none. */
  private final @Nullable JsonNode session;

  HttpCalls(WebServer server, Supplier<RawHttpClient> caller, @Nullable JsonNode session) {
    this.server = server;
    this.caller = caller;
    this.session = session;
  }

  List<ApiCall> all() {
    var calls = new ArrayList<ApiCall>();
    for (var route : server.http().get("/v3/api-docs").json().path("paths").properties()) {
      for (var entry : route.getValue().properties()) {
        String method = entry.getKey().toUpperCase(Locale.ROOT);
        JsonNode operation = entry.getValue();
        String name = operation.path("operationId").asString();
        boolean isWrite = !Set.of("GET", "HEAD").contains(method) && !UNAUDITED.contains(name);
        calls.add(
            new ApiCall(
                name, isWrite, subject -> send(method, route.getKey(), operation, subject)));
      }
    }
    assertThat(calls).hasSizeGreaterThan(80);
    return calls;
  }

  private String send(String method, String route, JsonNode operation, String subject) {
    RawHttpClient http = caller.get().with("Idempotency-Key", UUID.randomUUID().toString());
    String id = "9";
    if (session != null && route.matches("/(sessions/.*|locks|groups|barriers)")) {
      http.with("Quorate-Session", session.path("token").asString());
      id = session.path("id").asString();
    }
    if (session != null && route.endsWith("/failure")) {
      http.with("Quorate-Session", session.path("token").asString());
    }
    String target =
        route.replace("{name}", subject).replace("{id}", id) + query(operation, subject);
    JsonNode example =
        operation.at("/requestBody/content/application~1json/examples").findPath("value");
    byte[] body = operation.has("requestBody") ? "1".getBytes(UTF_8) : null;
    if (!example.isMissingNode()) {
      http.with("Content-Type", "application/json");
      body = adapt(example.toString(), subject).getBytes(UTF_8);
    }
    RawResponse response = http.send(method, target, body);
    var headers = new TreeMap<>(response.headers());
    headers.remove("Date");
    return response.status() + " " + headers + " " + response.text();
  }

  private static String query(JsonNode operation, String subject) {
    var query = new StringJoiner("&", "?", "");
    for (JsonNode parameter : operation.path("parameters")) {
      String name = parameter.path("name").asString("");
      boolean isRequired = parameter.path("required").asBoolean(false);
      String value =
          switch (name) {
            case "path" -> "/" + subject;
            case "key" -> query.toString().contains("path=") ? "" : subject;
            case "duration" -> "1ms";
            case "who" -> "";
            case "allow-wider-access" -> "true";
            case "item" -> isRequired ? ItemQueue.itemName(5, 1) : "";
            default -> parameter.path("example").asString(isRequired ? "1" : "");
          };
      if (parameter.path("in").asString("").equals("query") && !value.isEmpty()) {
        query.add(name + "=" + value);
      }
    }
    return query.toString();
  }

  /** Also replaces the examples' hosts with this server, so that no other one is contacted. */
  private String adapt(String json, String subject) {
    String self = "127.0.0.1:" + server.port;
    return json.replace("\"/app", "\"/" + subject)
        .replace("\"dryRun\":true", "\"dryRun\":false")
        .replaceAll("\"https?://[^\"]*\"", "\"http://" + self + "\"")
        .replaceAll("\"[\\w.-]+:\\d+[^\"]*\"", "\"" + self + "\"");
  }
}
