package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.access.ClearanceGuard;
import io.quorate.protocol.http.access.HttpAuthenticator;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.description.Api;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.JsonRecords;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.exchange.StreamedDocument;
import io.quorate.protocol.http.exchange.TextOrBase64;
import io.quorate.protocol.http.handler.BodyReader;
import io.quorate.protocol.http.handler.StateReader;
import io.quorate.security.auth.CallerView;
import io.quorate.server.history.PinnedStates;
import io.quorate.server.monitoring.AuditLog;
import io.quorate.state.RecipeZnodes;
import io.quorate.state.State;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.springframework.stereotype.Controller;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.JsonNode;

/** Serves {@code POST /get}: reads several znodes from one state, each like a plain GET. */
@Controller
class MultiGetController implements MultiGetApi {
  static final int MAX_PATHS = 100_000;

  /** Maximum body size, as a multiple of the maximum data size of a znode. */
  private static final int BODY_SIZE_FACTOR = 4;

  /** A larger response is streamed instead of built in memory. */
  private static final int STREAMING_THRESHOLD_BYTES = 32 << 10;

  /** Estimated size of a path, in JSON or on the heap, excluding its characters. */
  private static final int PATH_OVERHEAD_BYTES = 64;

  private final HttpAuthenticator httpAuthenticator;
  private final BodyReader bodyReader;
  private final StateReader stateReader;
  private final PinnedStates pinnedStates;
  private final AuditLog auditLog;

  MultiGetController(
      HttpAuthenticator httpAuthenticator,
      BodyReader bodyReader,
      StateReader stateReader,
      PinnedStates pinnedStates,
      AuditLog auditLog) {
    this.httpAuthenticator = httpAuthenticator;
    this.bodyReader = bodyReader;
    this.stateReader = stateReader;
    this.pinnedStates = pinnedStates;
    this.auditLog = auditLog;
  }

  @Override
  public Response readMany(ApiRequest request) {
    HttpCaller caller = httpAuthenticator.authenticate(request);
    Set<ZPath> paths = parsePaths(request);
    State state = stateReader.state(request, RequestTarget.of(request));
    CallerView view = caller.view(state);
    var found = new ArrayList<ZPath>();
    long pathBytes = 0;
    long dataBytes = 0;
    for (ZPath path : paths) {
      ClearanceGuard.requireVisible(state, caller, path);
      if (ReadViews.findOrDeny(view, caller, path) instanceof Znode node) {
        found.add(path);
        pathBytes += PATH_OVERHEAD_BYTES + path.toString().length();
        dataBytes += node.dataLength();
      }
    }
    // The request's own audit record names no path, because the paths are in its body.
    auditLog.logReads(AuditLog.Protocol.HTTP, caller.identities(), "POST /get", found);
    Response response = Response.of(200).zxid(state.zxid());
    if (pathBytes + dataBytes <= STREAMING_THRESHOLD_BYTES) {
      List<Value> values = found.stream().map(path -> value(view, caller, path)).toList();
      return response.json(new Values(Json.hex(state.zxid()), values));
    }
    return response.stream(
        Api.JSON, pathBytes, new ValuesDocument(pinnedStates, view, caller, found));
  }

  private Set<ZPath> parsePaths(ApiRequest request) {
    byte[] body = bodyReader.readJson(request, bodyReader.maxDataBytes() * BODY_SIZE_FACTOR);
    JsonNode list =
        JsonRecords.read(bodyReader.json(request, body), "the body", Paths.class).paths();
    if (!list.isArray() || !list.valueStream().allMatch(JsonNode::isString)) {
      throw Problem.badArguments("\"paths\" must be an array of znode paths");
    }
    if (list.size() > MAX_PATHS) {
      throw Problem.tooLarge(
          "a request may read at most " + MAX_PATHS + " paths; split it, or list their folder",
          MAX_PATHS);
    }
    var paths = new LinkedHashSet<ZPath>();
    list.forEach(path -> paths.add(RequestTarget.path(path.asString())));
    return paths;
  }

  private static Value value(CallerView view, HttpCaller caller, ZPath path) {
    Znode node = ReadViews.require(view, caller, path);
    var data = TextOrBase64.of(node.data().orElse(null));
    return new Value(
        path.toString(),
        data.text(),
        data.base64(),
        RecipeZnodes.valueType(node).orElse(null),
        node.version(),
        ViewEtags.data(path, node));
  }

  /** Streams {@link Values}. */
  private static final class ValuesDocument extends StreamedDocument {
    private final HttpCaller caller;
    private final Iterator<ZPath> paths;
    private boolean started;

    ValuesDocument(
        PinnedStates pinnedStates, CallerView view, HttpCaller caller, List<ZPath> paths) {
      super(pinnedStates, view);
      this.caller = caller;
      this.paths = paths.iterator();
    }

    @Override
    protected boolean writeNext(JsonGenerator json, List<CallerView> views) {
      CallerView view = views.getFirst();
      if (!started) {
        started = true;
        json.writeStartObject();
        json.writeStringProperty("zxid", Json.hex(view.zxid()));
        json.writeArrayPropertyStart("znodes");
      }
      if (paths.hasNext()) {
        json.writePOJO(value(view, caller, paths.next()));
        return true;
      }
      json.writeEndArray();
      json.writeEndObject();
      return false;
    }
  }
}
