package io.quorate.bench;

import io.quorate.testing.ClientIdentity;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Map;
import org.apache.zookeeper.ClientCnxnSocketNetty;
import org.apache.zookeeper.client.ZKClientConfig;
import org.jspecify.annotations.Nullable;

/** Connects clients to loopback ports: with mTLS, or in plaintext if there is no identity. */
public record Transport(@Nullable ClientIdentity identity) {
  public static final Transport PLAINTEXT = new Transport(null);

  private static final String HOST = "127.0.0.1";
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final HttpClient PLAINTEXT_HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  URI uri(int port) {
    return URI.create((identity == null ? "http://" : "https://") + HOST + ":" + port);
  }

  HttpResponse<String> send(int port, String method, String target, byte[] body)
      throws IOException, InterruptedException {
    return send(port, method, target, body, TIMEOUT);
  }

  HttpResponse<String> send(int port, String method, String target, byte[] body, Duration timeout)
      throws IOException, InterruptedException {
    var request =
        HttpRequest.newBuilder(uri(port).resolve(target))
            .timeout(timeout)
            .method(method, HttpRequest.BodyPublishers.ofByteArray(body));
    return (identity == null ? PLAINTEXT_HTTP : identity.http())
        .send(request.build(), HttpResponse.BodyHandlers.ofString());
  }

  Socket socket(int port, int timeoutMs) throws IOException {
    var socket = new Socket(HOST, port);
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(timeoutMs);
    return identity == null
        ? socket
        : identity.sslContext().getSocketFactory().createSocket(socket, HOST, port, true);
  }

  ClientChannel channel(int port, String... alpnProtocols) throws IOException {
    if (identity == null) {
      return new ClientChannel(HOST, port, null);
    }
    var engine = identity.sslContext().createSSLEngine(HOST, port);
    engine.setUseClientMode(true);
    var parameters = engine.getSSLParameters();
    parameters.setApplicationProtocols(alpnProtocols);
    engine.setSSLParameters(parameters);
    return new ClientChannel(HOST, port, engine);
  }

  ZKClientConfig zooKeeperConfig() {
    var config = new ZKClientConfig();
    if (identity != null) {
      Map.of(
              "client.secure",
              "true",
              "clientCnxnSocket",
              ClientCnxnSocketNetty.class.getName(),
              "ssl.keyStore.location",
              identity.directory().resolve("client.p12").toString(),
              "ssl.keyStore.password",
              "quorate",
              "ssl.trustStore.location",
              identity.authority().toString(),
              "ssl.trustStore.type",
              "PEM")
          .forEach((key, value) -> config.setProperty("zookeeper." + key, value));
    }
    return config;
  }
}
