package io.quorate.cluster.access;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.WebServer;
import io.quorate.state.ItemQueue;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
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
          "plan",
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

  /**
   * The request for one operation.
   *
   * @param route the path with its placeholders
   * @param json null unless the operation has a JSON body
   */
  record Request(
      String operation,
      String method,
      String route,
      String path,
      Map<String, String> query,
      boolean hasBody,
      @Nullable String json) {
    boolean isWrite() {
      return !Set.of("GET", "HEAD").contains(method) && !UNAUDITED.contains(operation);
    }

    boolean names(String subject) {
      return (target() + json).contains(subject);
    }

    String target() {
      var target = new StringJoiner("&", path + "?", "");
      query.forEach((name, value) -> target.add(name + "=" + value));
      return target.toString();
    }

    Request withPath(String other) {
      return new Request(operation, method, route, other, query, hasBody, json);
    }

    /** Removes the parameter if {@code value} is null. */
    Request withParameter(String name, @Nullable String value) {
      var other = new LinkedHashMap<>(query);
      if (value == null) {
        other.remove(name);
      } else {
        other.put(name, value);
      }
      return new Request(operation, method, route, path, other, hasBody, json);
    }

    Request withJson(String other) {
      return new Request(operation, method, route, path, query, hasBody, other);
    }

    /** Returns an equal request if its body has no such option. */
    Request asDryRun() {
      return json == null ? this : withJson(json.replace("\"dryRun\":false", "\"dryRun\":true"));
    }

    @Override
    public String toString() {
      return operation + ": " + method + " " + target() + " " + requireNonNullElse(json, "");
    }
  }

  List<ApiCall> all() {
    var calls = new ArrayList<ApiCall>();
    for (Function<String, Request> operation : operations()) {
      Request example = operation.apply(ApiCall.EXISTING);
      calls.add(
          new ApiCall(
              example.operation(),
              example.isWrite(),
              subject -> describe(send(operation.apply(subject)))));
    }
    return calls;
  }

  /** Returns a request of each operation for the znode, service or key {@code subject}. */
  List<Request> requests(String subject) {
    return operations().stream().map(operation -> operation.apply(subject)).toList();
  }

  RawResponse send(Request request) {
    RawHttpClient http = caller.get().with("Idempotency-Key", UUID.randomUUID().toString());
    if (session != null
        && (usesSessionId(request.route()) || request.route().endsWith("/failure"))) {
      http.with("Quorate-Session", session.path("token").asString());
    }
    byte[] body = request.hasBody() ? "1".getBytes(UTF_8) : null;
    if (request.json() instanceof String json) {
      http.with("Content-Type", "application/json");
      body = json.getBytes(UTF_8);
    }
    return http.send(request.method(), request.target(), body);
  }

  private List<Function<String, Request>> operations() {
    var operations = new ArrayList<Function<String, Request>>();
    for (var route : server.apiDescription().path("paths").properties()) {
      for (var entry : route.getValue().properties()) {
        String method = entry.getKey().toUpperCase(Locale.ROOT);
        operations.add(subject -> request(method, route.getKey(), entry.getValue(), subject));
      }
    }
    assertThat(operations).hasSizeGreaterThan(80);
    return operations;
  }

  private Request request(String method, String route, JsonNode operation, String subject) {
    String id = session != null && usesSessionId(route) ? session.path("id").asString() : "9";
    JsonNode example =
        operation.at("/requestBody/content/application~1json/examples").findPath("value");
    return new Request(
        operation.path("operationId").asString(),
        method,
        route,
        route.replace("{name}", subject).replace("{id}", id),
        query(operation, subject),
        operation.has("requestBody"),
        example.isMissingNode() ? null : adapt(example.toString(), subject));
  }

  private static boolean usesSessionId(String route) {
    return route.matches("/(sessions/.*|locks|groups|barriers)");
  }

  private static String describe(RawResponse response) {
    var headers = new TreeMap<>(response.headers());
    headers.remove("Date");
    return response.status() + " " + headers + " " + response.text();
  }

  private static Map<String, String> query(JsonNode operation, String subject) {
    var query = new LinkedHashMap<String, String>();
    for (JsonNode parameter : operation.path("parameters")) {
      String name = parameter.path("name").asString("");
      boolean isRequired = parameter.path("required").asBoolean(false);
      String value =
          switch (name) {
            case "path" -> "/" + subject;
            case "key", "prefix" -> query.containsKey("path") ? "" : subject;
            case "duration" -> "1ms";
            case "recursive" -> "true";
            case "who" -> "";
            case "allow-wider-access" -> "true";
            case "item" -> isRequired ? ItemQueue.itemName(5, 1) : "";
            default -> parameter.path("example").asString(isRequired ? "1" : "");
          };
      if (parameter.path("in").asString("").equals("query") && !value.isEmpty()) {
        query.put(name, value);
      }
    }
    return query;
  }

  /** Also replaces the examples' hosts with this server, so that no other one is contacted. */
  private String adapt(String json, String subject) {
    String self = "127.0.0.1:" + server.port;
    return json.replace("\"/app-dead", "\"/" + subject)
        .replace("\"/app", "\"/" + subject)
        .replace("\"prefix\":\"app/", "\"prefix\":\"" + subject)
        .replace("\"/config/shop", "\"/" + subject)
        .replace("\"/teams/shop", "\"/" + subject)
        .replace("SELECT path, size", "SELECT path, text")
        .replace("\"dryRun\":true", "\"dryRun\":false")
        .replaceAll("\"https?://[^\"]*\"", "\"http://" + self + "\"")
        .replaceAll("\"[\\w.-]+:\\d+[^\"]*\"", "\"" + self + "\"");
  }
}
