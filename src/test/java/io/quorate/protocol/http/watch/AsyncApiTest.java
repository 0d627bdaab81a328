package io.quorate.protocol.http.watch;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.JsonSchemas;
import io.quorate.state.history.EventPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.yaml.snakeyaml.Yaml;
import tools.jackson.databind.JsonNode;

/** Checks a member's WebSocket frames against {@code openapi/websocket.yaml}. */
class AsyncApiTest extends WatchTestBase {
  private final JsonSchemas schemas;
  private final Map<String, JsonNode> requests;
  private final Map<String, JsonNode> responses;

  AsyncApiTest() throws IOException {
    Object yaml = new Yaml().load(Files.readString(Path.of("openapi", "websocket.yaml")));
    schemas = new JsonSchemas(Json.MAPPER.valueToTree(yaml));
    requests = payloads("receiveRequests");
    responses = payloads("sendResponses");
  }

  /** The schemas of an operation's frames, by {@code op}. */
  private Map<String, JsonNode> payloads(String operation) {
    var payloads = new TreeMap<String, JsonNode>();
    for (JsonNode message :
        schemas.document().path("operations").path(operation).path("messages")) {
      JsonNode payload = schemas.resolve(message).path("payload");
      payloads.put(payload.at("/properties/op/const").asString(), payload);
    }
    return payloads;
  }

  @Test
  void framesMatchSchemasAndEveryDocumentedFrameOccurs() throws Exception {
    try (var ann = new FrameClient(server.port, "/watch");
        var bob = new FrameClient(server.port, "/watch")) {
      exerciseWatches(ann);
      exerciseQueueAndCounter(ann);
      exerciseSessionRecipes(ann, bob);

      var sent = new ArrayList<>(ann.sent);
      sent.addAll(bob.sent);
      var received = new ArrayList<>(ann.received);
      received.addAll(bob.received);
      // A client that keeps reading never lags, so this frame is built directly.
      received.add(
          Json.MAPPER.valueToTree(
              SocketMessages.lagging("w", EventPosition.after(1), EventPosition.after(2))));
      assertMatchSchemas(sent, requests);
      assertMatchSchemas(received, responses);
    }
  }

  private static void exerciseWatches(FrameClient client) throws InterruptedException {
    http().with("Content-Type", "text/plain").put("/znodes/tree/ttl?parents=true&ttl=1h", "x");
    http().send("PUT", "/znodes/tree/binary", new byte[] {(byte) 0xff});
    client
        .send("{'op':'authenticate','authorization':'Basic YW5uOnNlY3JldA=='}")
        .await("authenticated");
    client
        .send(
            "{'op':'subscribe','id':'w','path':'/tree','depth':'*','include':['node'],'initial':'snapshot'}")
        .await("bookmark");
    http().delete("/znodes/tree/binary");
    client.await("event");
    client.send("{'op':'ping'}").await("pong");
    client.send("{'op':'unsubscribe','id':'w'}").await("unsubscribed");
    client.send("{'op':'unsubscribe','id':'w'}").await("error");
    client.send("{'op':'subscribe','id':'g','path':'/tree','since':'0xffffffffff'}").await("gone");
    client
        .send("{'op':'subscribe','id':'f','path':'/tree','initial':'snapshot','window':1}")
        .await("paused");
    client.send("{'op':'resume','id':'f'}").await("bookmark");
    client.send("{'op':'progress','id':'f'}");
  }

  private static void exerciseQueueAndCounter(FrameClient client) throws InterruptedException {
    client.send("{'op':'put','id':'p','path':'/queue','data':'x','priority':1}").await("added");
    JsonNode item =
        client.send("{'op':'take','id':'t','path':'/queue','lease':'5m'}").await("item");
    client
        .send(
            "{'op':'done','id':'d','path':'/queue','item':%s,'fence':%s}"
                .formatted(item.path("item"), item.path("fence")))
        .await("done");
    client.send("{'op':'add','id':'c','path':'/counter','add':2}").await("counted");
  }

  private static void exerciseSessionRecipes(FrameClient ann, FrameClient bob)
      throws InterruptedException {
    JsonNode session = attach(ann);
    attach(bob);
    bob.send("{'op':'heartbeat','token':" + session.path("token") + "}").await("alive");
    ann.send("{'op':'barrier','id':'b','path':'/barrier','parties':1}").await("passed");
    ann.send("{'op':'lock','id':'l','path':'/lock','owner':'ann'}").await("held");
    ann.send("{'op':'release','id':'l'}").await("released");
    ann.send("{'op':'group','id':'m','path':'/group','member':'ann','data':'a:1'}").await("leads");
    bob.send("{'op':'group','id':'m','path':'/group','member':'bob'}").await("leader");
    http()
        .with("Quorate-Session", session.path("token").asString())
        .delete("/sessions/" + session.path("id").asString());
    ann.await("lost");
  }

  private static JsonNode attach(FrameClient client) throws InterruptedException {
    JsonNode session = http().post("/sessions", "{\"timeout\":\"40s\"}").json();
    client.send("{'op':'attach','token':" + session.path("token") + "}").await("attached");
    return session;
  }

  private void assertMatchSchemas(List<JsonNode> frames, Map<String, JsonNode> payloads) {
    assertThat(frames.stream().map(frame -> frame.path("op").asString()).distinct())
        .containsExactlyInAnyOrderElementsOf(payloads.keySet());
    for (JsonNode frame : frames) {
      String op = frame.path("op").asString();
      assertThat(schemas.validate(frame, requireNonNull(payloads.get(op)), op)).isEmpty();
    }
  }

  /** The member's error details list the operations and fields that it accepts. */
  @Test
  void everyAcceptedOperationAndFieldIsDocumented() throws Exception {
    try (var client = new FrameClient(server.port, "/watch")) {
      assertThat(namesInErrorDetail(client.send("{'op':'?'}"), "\" must be "))
          .containsExactlyInAnyOrderElementsOf(requests.keySet());
      for (String op :
          List.of(
              "subscribe", "lock", "group", "release", "put", "take", "done", "add", "barrier")) {
        assertThat(
                namesInErrorDetail(
                    client.send("{'op':'" + op + "','id':'1','?':1}"), "expected one of: "))
            .as(op)
            .containsExactlyInAnyOrderElementsOf(
                requireNonNull(requests.get(op)).path("properties").propertyNames());
      }
    }
  }

  private static List<String> namesInErrorDetail(FrameClient client, String marker)
      throws InterruptedException {
    String detail = client.await("error").path("detail").asString();
    return Pattern.compile(", | or ")
        .splitAsStream(detail.substring(detail.indexOf(marker) + marker.length()))
        .toList();
  }
}
