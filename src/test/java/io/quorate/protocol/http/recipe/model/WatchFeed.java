package io.quorate.protocol.http.recipe.model;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.watch.FrameClient;
import io.quorate.testing.Waits;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** The messages of one watch stream, on either transport. */
interface WatchFeed extends AutoCloseable {
  /** Returns the next message, or null if none has arrived. */
  @Nullable JsonNode poll();

  @Override
  void close();

  enum Transport {
    SSE,
    WEBSOCKET;

    WatchFeed open(int port, String credentials, Map<String, String> parameters) {
      String authorization =
          "Basic " + Base64.getEncoder().encodeToString(credentials.getBytes(UTF_8));
      return this == SSE
          ? new SseFeed(port, authorization, parameters)
          : new SocketFeed(port, authorization, parameters);
    }
  }

  /** Uses HTTP/1.0, whose responses have no chunks. */
  final class SseFeed implements WatchFeed {
    private final Socket socket;
    private final InputStream in;
    private final boolean isDenied;

    SseFeed(int port, String authorization, Map<String, String> parameters) {
      String query =
          parameters.entrySet().stream()
              .map(entry -> entry.getKey() + "=" + entry.getValue())
              .collect(Collectors.joining("&"));
      String request =
          "GET /watch?%s HTTP/1.0\r\nHost: localhost\r\nAuthorization: %s\r\n\r\n"
              .formatted(query, authorization);
      try {
        socket = new Socket("localhost", port);
        socket.setSoTimeout(Waits.TIMEOUT_MS);
        socket.setSoLinger(true, 0);
        socket.getOutputStream().write(request.getBytes(UTF_8));
        in = new BufferedInputStream(socket.getInputStream());
        String status = RawResponse.readLine(in);
        isDenied = status.contains(" 403");
        Violation.expect(isDenied || status.contains(" 200"), "a watch is accepted", query, status);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public @Nullable JsonNode poll() {
      if (isDenied) {
        return Json.MAPPER.createObjectNode().put("code", "NOAUTH");
      }
      try {
        while (in.available() > 0) {
          String line = RawResponse.readLine(in);
          if (line.startsWith("data: ")) {
            return Json.MAPPER.readTree(line.substring("data: ".length()));
          }
        }
        return null;
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public void close() {
      try {
        socket.close();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /** A WebSocket with one subscription. */
  final class SocketFeed implements WatchFeed {
    private final FrameClient socket;
    private final String subscribe;

    SocketFeed(int port, String authorization, Map<String, String> parameters) {
      var frame = new HashMap<String, Object>(parameters);
      frame.putAll(Map.of("op", "subscribe", "id", "watch"));
      frame.computeIfPresent("include", (name, value) -> List.of(value));
      subscribe = Json.MAPPER.writeValueAsString(frame);
      socket = new FrameClient(port, "/watch");
      socket.send("{'op':'authenticate','authorization':'" + authorization + "'}");
    }

    @Override
    public @Nullable JsonNode poll() {
      for (JsonNode frame = socket.poll(); frame != null; frame = socket.poll()) {
        switch (frame.path("op").asString()) {
          case "authenticated" -> socket.send(subscribe);
          case "subscribed" -> {}
          default -> {
            return frame;
          }
        }
      }
      return null;
    }

    @Override
    public void close() {
      socket.close();
    }
  }
}
