package io.quorate.protocol.http.query;

import io.quorate.config.MemberConfiguration;
import io.quorate.protocol.http.access.HttpAuthenticator;
import io.quorate.protocol.http.access.SecretMasks;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.ContentTypes;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.JsonFields;
import io.quorate.protocol.http.exchange.JsonRecords;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.handler.BodyReader;
import io.quorate.protocol.http.handler.StateReader;
import io.quorate.query.Query;
import io.quorate.query.Query.Result;
import io.quorate.query.QuerySource;
import io.quorate.security.auth.CallerView;
import io.quorate.security.auth.SecretMask;
import io.quorate.server.discovery.InstanceChanges;
import io.quorate.state.tree.ZPath;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.http.MediaType;
import org.springframework.stereotype.Controller;
import tools.jackson.databind.JsonNode;

/** Serves {@code POST /query}: runs one SQL statement against a single consistent state. */
@Controller
class QueryController implements QueryApi {
  private static final int MAX_BODY_BYTES = 1 << 20;
  private static final int MAX_PARAMETERS = 1_000;
  private static final MediaType CSV = new MediaType("text", "csv");

  private final HttpAuthenticator httpAuthenticator;
  private final BodyReader bodyReader;
  private final StateReader stateReader;
  private final QueryExecutor executor;
  private final ClusterTables clusterTables;
  private final SecretMasks masks;
  private final QuerySource.Services services;

  QueryController(
      HttpAuthenticator httpAuthenticator,
      BodyReader bodyReader,
      StateReader stateReader,
      QueryExecutor executor,
      ClusterTables clusterTables,
      SecretMasks masks,
      MemberConfiguration configuration) {
    this.httpAuthenticator = httpAuthenticator;
    this.bodyReader = bodyReader;
    this.stateReader = stateReader;
    this.executor = executor;
    this.clusterTables = clusterTables;
    this.masks = masks;
    this.services =
        new QuerySource.Services(
            ZPath.of(configuration.services().path()), InstanceChanges::describe);
  }

  @Override
  public Response query(ApiRequest request) {
    return run(request, ContentTypes.isPreferred(request, CSV));
  }

  @Override
  public Response csv(ApiRequest request) {
    return run(request, true);
  }

  private Response run(ApiRequest request, boolean isCsv) {
    long arrivalNanos = System.nanoTime();
    RequestTarget target = RequestTarget.of(request);
    Query query = parseQuery(request);
    HttpCaller caller = httpAuthenticator.authenticate(request);
    SecretMask mask = masks.forListing(target, caller);
    // The wait for consistency must not hold memory, and the wait for memory must not pin a state.
    stateReader.state(request, target);
    executor.admit();
    CallerView view = caller.view(stateReader.latestState(request, target)).masking(mask);
    return execute(query, view, caller, request, arrivalNanos, isCsv);
  }

  private Response execute(
      Query query,
      CallerView view,
      HttpCaller caller,
      ApiRequest request,
      long arrivalNanos,
      boolean isCsv) {
    Result result =
        executor.execute(
            query,
            new QuerySource(view, Instant.now(), clusterTables.forCaller(request), services),
            caller,
            request,
            arrivalNanos);
    Response response = Response.of(200).zxid(view.zxid());
    if (!isCsv) {
      return response.stream(
          "application/json",
          result.bytes(),
          out -> QueryResultWriter.writeJson(result, view.zxid(), out));
    }
    if (result.truncated()) {
      response.header("Quorate-Truncated", "true");
    }
    return response.stream(
        CSV + ";charset=UTF-8", result.bytes(), out -> QueryResultWriter.writeCsv(result, out));
  }

  /**
   * Parses the body, which is either SQL text or a JSON object that contains it. No SQL statement
   * begins with a brace.
   */
  private Query parseQuery(ApiRequest request) {
    byte[] body = bodyReader.read(request, MAX_BODY_BYTES);
    String text = new String(body, StandardCharsets.UTF_8).strip();
    if (!text.startsWith("{")) {
      return new Query(text, List.of());
    }
    JsonNode json = JsonFields.dropNulls(bodyReader.json(request, body));
    var query = JsonRecords.read(json, "the body", QuerySchemas.Query.class);
    JsonNode parameterArray = query.parameters();
    if (!parameterArray.isMissingNode() && !parameterArray.isArray()
        || parameterArray.size() > MAX_PARAMETERS) {
      throw Problem.badArguments(
          "\"parameters\" must be an array of at most " + MAX_PARAMETERS + " values");
    }
    var parameters = new ArrayList<@Nullable Object>();
    for (JsonNode parameter : parameterArray) {
      parameters.add(parameterValue(parameter));
    }
    return new Query(query.sql(), parameters);
  }

  private static @Nullable Object parameterValue(JsonNode parameter) {
    if (parameter.isNull()) {
      return null;
    }
    if (parameter.isString()) {
      return parameter.stringValue();
    }
    if (parameter.isBoolean()) {
      return parameter.booleanValue();
    }
    if (parameter.isIntegralNumber() && parameter.canConvertToLong()) {
      return parameter.asLong();
    }
    if (parameter.isNumber()) {
      return parameter.numberValue().doubleValue();
    }
    throw Problem.badArguments("a parameter must be a string, a number, true, false or null");
  }
}
