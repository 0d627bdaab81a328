package io.quorate.client;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.quorate.client.internal.support.Json;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** An HTTP server that impersonates a member, with responses scripted by the test. */
public final class FakeMember implements AutoCloseable {
  private final HttpServer server;
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final List<ReceivedRequest> requests = new CopyOnWriteArrayList<>();

  /** A received request, with methods to respond to it. */
  public record ReceivedRequest(HttpExchange exchange) {
    String path() {
      return exchange.getRequestURI().getPath();
    }

    String method() {
      return exchange.getRequestMethod();
    }

    String body() throws IOException {
      return new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
    }

    /** Responds with an error in the server's JSON format. */
    public void reject(int status, String code, Map<String, String> headers) throws IOException {
      respond(status, headers, Json.write(Map.of("code", code, "outcome", "not-applied")));
    }

    String query() {
      return exchange.getRequestURI().getQuery();
    }

    public String header(String name) {
      return String.valueOf(exchange.getRequestHeaders().getFirst(name));
    }

    public void respond(int status, Map<String, String> headers, String body) throws IOException {
      headers.forEach(exchange.getResponseHeaders()::set);
      byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
      exchange.sendResponseHeaders(status, bytes.length == 0 ? -1 : bytes.length);
      exchange.getResponseBody().write(bytes);
      exchange.close();
    }

    /** Responds with the start of an event stream, and leaves it open. */
    void stream(String events) throws IOException {
      if (exchange.getResponseCode() < 0) {
        exchange.sendResponseHeaders(200, 0);
      }
      exchange.getResponseBody().write(events.getBytes(StandardCharsets.UTF_8));
      exchange.getResponseBody().flush();
    }

    /** Closes the connection without a response. */
    void drop() {
      exchange.close();
    }
  }

  public interface Handler {
    void handle(ReceivedRequest request) throws IOException;
  }

  /**
   * Records each request and passes it to {@code handler}, except for connectivity probes, which
   * always succeed, and WebSocket handshakes, which always fail.
   */
  public FakeMember(Handler handler) throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setExecutor(threads);
    server.createContext(
        "/",
        exchange -> {
          var request = new ReceivedRequest(exchange);
          if (String.valueOf(request.query()).contains("consistency=local")) {
            request.respond(200, Map.of(), "{}");
            return;
          }
          if (request.header("Upgrade").equals("websocket")) {
            request.respond(400, Map.of(), "no WebSocket");
            return;
          }
          requests.add(request);
          handler.handle(request);
        });
    server.start();
  }

  String address() {
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  public List<ReceivedRequest> requests() {
    return requests;
  }

  @Override
  public void close() {
    server.stop(0);
    threads.shutdownNow();
  }
}
