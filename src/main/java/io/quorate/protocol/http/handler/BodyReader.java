package io.quorate.protocol.http.handler;

import io.quorate.protocol.http.access.AdmissionControl;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.ContentTypes;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.server.Coordinator;
import io.quorate.server.limit.HeapSize;
import io.quorate.server.overload.ClientMemoryBudget;
import org.springframework.stereotype.Component;
import tools.jackson.databind.JsonNode;

/** Reads request bodies and charges them to the client's rate limit and memory budget. */
@Component
public final class BodyReader {
  private final Coordinator coordinator;
  private final AdmissionControl admissionControl;
  private final RequestBody requestBody;

  BodyReader(
      Coordinator coordinator, AdmissionControl admissionControl, ClientMemoryBudget memoryBudget) {
    this.coordinator = coordinator;
    this.admissionControl = admissionControl;
    this.requestBody = new RequestBody(memoryBudget, HeapSize.ofThisJvm(), System::nanoTime);
  }

  /**
   * Reads the entire body, unmodified. A multipart or compressed body is rejected with 415.
   *
   * @param limit the maximum size in bytes; a larger body is rejected with 413
   */
  public byte[] read(ApiRequest request, int limit) {
    String client = HttpCaller.client(request);
    byte[] body = requestBody.read(request, client, limit);
    admissionControl.chargeBytes(client, body.length);
    if (body.length > 0) {
      ContentTypes.requireUnencoded(request);
    }
    return body;
  }

  /** Like {@link #read}, for a body whose media type must be JSON. */
  public byte[] readJson(ApiRequest request, int limit) {
    ContentTypes.requireJson(request);
    return read(request, limit);
  }

  /** Reads a body that is a znode's data. */
  public byte[] readData(ApiRequest request) {
    return read(request, maxDataBytes());
  }

  /** Returns the maximum size of a znode's data, in bytes. */
  public int maxDataBytes() {
    return coordinator.state().settings().maxDataBytes();
  }

  /** Parses a JSON body. */
  public JsonNode json(ApiRequest request, byte[] body) {
    requestBody.reserveForJson(request, HttpCaller.client(request), body);
    return Json.parse(body);
  }
}
