package io.quorate.spring;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.function.Consumer;

/** A server that reports each request for a znode, and rejects all requests. */
final class RejectingMember implements AutoCloseable {
  private final HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);

  RejectingMember(Consumer<HttpExchange> listener) throws IOException {
    server.createContext(
        "/znodes",
        exchange -> {
          listener.accept(exchange);
          exchange.sendResponseHeaders(400, -1);
          exchange.close();
        });
    server.start();
  }

  String url() {
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
