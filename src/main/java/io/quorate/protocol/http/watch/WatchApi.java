package io.quorate.protocol.http.watch;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.description.Api;
import io.quorate.protocol.http.exchange.Response;
import io.swagger.v3.oas.annotations.Operation;
import io.swagger.v3.oas.annotations.enums.ParameterIn;
import io.swagger.v3.oas.annotations.media.Content;
import io.swagger.v3.oas.annotations.media.ExampleObject;
import io.swagger.v3.oas.annotations.media.Schema;
import io.swagger.v3.oas.annotations.tags.Tag;
import org.springframework.web.bind.annotation.GetMapping;

/** Route and OpenAPI annotations for {@code GET /watch}. */
@Tag(name = "watches")
interface WatchApi {
  String EVENTS_EXAMPLE =
      "event: changed\nid: 0x2a.0\ndata: {\"event\":\"changed\",\"path\":\"/app/config\","
          + "\"zxid\":\"0x2a\",\"pos\":\"0x2a.0\",\"version\":1,\"etag\":\"0x2a\"}\n\n"
          + "event: bookmark\nid: 0x2a\ndata: {\"pos\":\"0x2a\"}\n\n";

  @GetMapping({"/watch", "/watch/**"})
  @Operation(
      operationId = "watch",
      summary = "Watch a path using server-sent events",
      description =
          "Sends an event whenever a watched znode is created, changed or deleted. To"
              + " resume without missing one, pass the id of the last event as since. The stream"
              + " stays open, so a client that buffers the whole response, such as Swagger UI,"
              + " must set duration. The same URL accepts WebSocket connections; see"
              + " openapi/websocket.yaml for the frames. Without since, a caller that may read nothing"
              + " at an existing path gets NOAUTH.")
  @Api.Param(
      name = "duration",
      description =
          "Closes the stream after this time, with a final bookmark event whose id can be passed as"
              + " since to resume. By default the stream stays open.",
      example = "5s")
  @Api.Param(
      name = "depth",
      description =
          "0 (default): the znode only. 1: the znode and its children. *: the whole subtree.",
      oneOf = {"0", "1", "*"})
  @Api.Param(
      name = "since",
      description = "Starts after this position: a zxid, or the pos field of an event.")
  @Api.Param(
      name = "cluster",
      description =
          "The Quorate-Cluster header of the response that since is from. Another cluster responds"
              + " with 410.")
  @Api.Param(
      name = "include",
      description =
          "data: adds the znode's data to each event. node: adds its data, ACL, create mode and"
              + " child counts, and also sends ACL change events; requires depth=*.",
      oneOf = {"data", "node"})
  @Api.Param(
      name = "initial",
      description = "snapshot: starts with one created event for each existing znode.",
      oneOf = {"snapshot"})
  @Api.Param(
      name = "Last-Event-ID",
      in = ParameterIn.HEADER,
      description = "Like since. Browsers send it automatically when they reconnect.")
  @Api.ZnodePath
  @Api.Returns(
      description = "A stream of events, until the client or the server closes it.",
      content = {
        @Content(
            mediaType = "text/event-stream",
            schema = @Schema(type = "string"),
            examples = @ExampleObject(name = "a change", value = EVENTS_EXAMPLE))
      })
  Response watch(ApiRequest request);
}
