package io.quorate.protocol.http.description;

import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Response;
import io.swagger.v3.oas.models.Components;
import io.swagger.v3.oas.models.Operation;
import io.swagger.v3.oas.models.PathItem.HttpMethod;
import io.swagger.v3.oas.models.media.Content;
import io.swagger.v3.oas.models.media.MediaType;
import io.swagger.v3.oas.models.media.Schema;
import io.swagger.v3.oas.models.responses.ApiResponse;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Set;

/**
 * The error responses in the OpenAPI document. An operation's method and parameters determine which
 * ones it lists.
 */
final class ApiErrors {
  private enum Kind {
    BAD_REQUEST(
        "400",
        "BadRequest",
        "The request is malformed; see the detail field.",
        "BADARGUMENTS",
        "unknown query parameter \"limt\""),
    UNAUTHORIZED(
        "401",
        "Unauthorized",
        "Credentials or a session token are missing or invalid.",
        "NOAUTH",
        "not allowed to read /app"),
    FORBIDDEN(
        "403",
        "Forbidden",
        "The caller lacks a required permission.",
        "NOAUTH",
        "not allowed to read /app"),
    NOT_FOUND(
        "404",
        "NotFound",
        "The znode, its parent or the resource does not exist.",
        "NONODE",
        "there is no /app"),
    CONFLICT(
        "409",
        "Conflict",
        "The request conflicts with the current state; see the code field.",
        "NODEEXISTS",
        "/app exists"),
    GONE(
        "410",
        "Gone",
        "The session has expired, or the requested state is no longer in the history.",
        "SESSIONEXPIRED",
        "the session has expired or was closed"),
    PRECONDITION_FAILED(
        "412",
        "PreconditionFailed",
        "A precondition failed, or the lock in Quorate-Holding is no longer held.",
        "BADVERSION",
        "the znode has changed"),
    TOO_LARGE(
        "413",
        "TooLarge",
        "The request or its result exceeds a size limit, or needs more memory than the member has.",
        "TOOLARGE",
        "the body is too large"),
    KEY_REUSED(
        "422",
        "KeyReused",
        "The Idempotency-Key was already used for a different request (KEYREUSED), or a value"
            + " violates a rule (INVALIDVALUE); see the violations field.",
        "KEYREUSED",
        "the key was used for another request"),
    TOO_MANY_REQUESTS(
        "429",
        "TooManyRequests",
        "A rate limit or capacity limit was reached. Retry after the delay in Retry-After.",
        "THROTTLEDOP",
        "too many requests"),
    UNAVAILABLE(
        "503",
        "Unavailable",
        "No quorum was reachable in time. The request was not applied; try another member.",
        "CONNECTIONLOSS",
        "no quorum"),
    OTHER(
        "default",
        "OtherError",
        "Any other error. If the outcome field is unknown, as in a 504, a write may or may not have"
            + " been applied.",
        "OPERATIONTIMEOUT",
        "no response in time");

    final String status;
    final String component;
    final String description;
    final String code;
    final String detail;

    Kind(String status, String component, String description, String code, String detail) {
      this.status = status;
      this.component = component;
      this.description = description;
      this.code = code;
      this.detail = detail;
    }
  }

  /** Tags whose resources exist only while a feature is configured or running. */
  private static final Set<String> OPTIONAL_RESOURCES = Set.of("migration", "keys");

  /** Reads whose work has no fixed limit that fits in every heap. */
  private static final Set<String> GROWING_READS =
      Set.of("/diff", "/service-health", "/services", "/services/{name}", "/setup");

  private ApiErrors() {}

  static void declare(Components components) {
    for (Kind kind : Kind.values()) {
      var response = new ApiResponse().description(kind.description).content(problem(kind));
      ApiHeaders.addToError(kind.status, response);
      components.addResponses(kind.component, response);
    }
  }

  /** Adds the errors that {@code operation} does not declare itself. */
  static void add(String path, HttpMethod method, Operation operation) {
    for (Kind kind : Kind.values()) {
      if (isPossible(kind, path, method, operation)) {
        operation
            .getResponses()
            .putIfAbsent(
                kind.status,
                method == HttpMethod.HEAD
                    ? withoutBody(kind)
                    : new ApiResponse().$ref(kind.component));
      }
    }
  }

  private static boolean isPossible(
      Kind kind, String path, HttpMethod method, Operation operation) {
    boolean isWrite = method != HttpMethod.GET && method != HttpMethod.HEAD;
    return switch (kind) {
      case BAD_REQUEST, UNAUTHORIZED, FORBIDDEN, TOO_MANY_REQUESTS, UNAVAILABLE, OTHER -> true;
      case NOT_FOUND ->
          hasParameter(operation, "path", "id", "Quorate-Holding")
              || path.startsWith("/mirror")
              || path.equals("/login")
              || OPTIONAL_RESOURCES.contains(operation.getTags().getFirst());
      case CONFLICT -> isWrite;
      case GONE ->
          isWrite || hasParameter(operation, "at", "from", "since", "revision", "Quorate-Session");
      case PRECONDITION_FAILED -> hasParameter(operation, "If-Match", "Quorate-Holding");
      case TOO_LARGE ->
          operation.getRequestBody() != null
              || hasParameter(operation, "recursive", "depth")
              || GROWING_READS.contains(path);
      case KEY_REUSED -> hasParameter(operation, "Idempotency-Key");
    };
  }

  static boolean hasParameter(Operation operation, String... parameters) {
    return operation.getParameters() != null
        && operation.getParameters().stream()
            .anyMatch(parameter -> List.of(parameters).contains(parameter.getName()));
  }

  private static ApiResponse withoutBody(Kind kind) {
    var response = new ApiResponse().description(kind.description);
    ApiHeaders.addToError(kind.status, response);
    ApiHeaders.add(response, Response.PROBLEM);
    return response;
  }

  private static Content problem(Kind kind) {
    int status = kind == Kind.OTHER ? 504 : Integer.parseInt(kind.status);
    var example = new LinkedHashMap<String, Object>();
    example.put("type", "about:blank");
    example.put("title", Problem.title(status));
    example.put("status", status);
    example.put("detail", kind.detail);
    example.put("code", kind.code);
    example.put("outcome", kind == Kind.OTHER ? "unknown" : "not-applied");
    return new Content()
        .addMediaType(
            "application/problem+json",
            new MediaType()
                .schema(new Schema<>().$ref("#/components/schemas/Problem"))
                .example(example));
  }
}
