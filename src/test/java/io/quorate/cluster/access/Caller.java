package io.quorate.cluster.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.WebServer;
import java.util.List;

/** The clients of {@link ConfidentialityTest}. */
enum Caller {
  ANONYMOUS(""),
  ALICE("alice:pw"),
  BOB("bob:pw"),
  OPERATOR("admin:secret");

  static final List<Caller> RESTRICTABLE = List.of(ANONYMOUS, ALICE, BOB);

  private final String login;

  Caller(String login) {
    this.login = login;
  }

  String scheme() {
    return this == ANONYMOUS ? "world" : "digest";
  }

  String id() {
    return this == ANONYMOUS
        ? "anyone"
        : login.substring(0, login.indexOf(':') + 1) + WebServer.digest(login);
  }

  RawHttpClient of(WebServer server) {
    return this == ANONYMOUS ? server.http() : server.http().as(login);
  }

  RawResponse send(WebServer server, String request) {
    return send(of(server), request);
  }

  /**
   * @param request the method, the target and any body, which has single quotes if it is JSON
   */
  static RawResponse send(RawHttpClient client, String request) {
    String[] parts = request.split(" ", 3);
    if (parts.length == 2) {
      return client.send(parts[0], parts[1], parts[0].equals("GET") ? null : new byte[0]);
    }
    boolean isJson = parts[2].startsWith("{") || parts[2].startsWith("[");
    return client
        .with("Content-Type", isJson ? "application/json" : "text/plain")
        .send(parts[0], parts[1], parts[2].replace('\'', '"').getBytes(UTF_8));
  }
}
