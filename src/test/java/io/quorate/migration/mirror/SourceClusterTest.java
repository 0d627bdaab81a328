package io.quorate.migration.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.quorate.protocol.http.WebServer;
import io.quorate.state.tree.ZPath;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SourceClusterTest {
  @Test
  void linkLocalAndMulticastAddressesAreRejected() throws Exception {
    assertThat(SourceCluster.isAllowedAddress(InetAddress.getByAddress(new byte[] {127, 0, 0, 1})))
        .isTrue();
    assertThat(SourceCluster.isAllowedAddress(InetAddress.getByName("fe80::1"))).isFalse();
    assertThat(SourceCluster.isAllowedAddress(InetAddress.getByName("ff02::1"))).isFalse();
  }

  @Test
  void hostWithUnderscoreIsRejectedForHttpsWithTheRemedy() {
    assertThatThrownBy(() -> SourceCluster.parseUrl("https://shop_quorate:8080"))
        .hasMessageContaining("network alias");
  }

  @Test
  void sourceUrlMayIncludeContextPath() throws Exception {
    try (WebServer server =
            WebServer.start(WebServer.SETTINGS, "--server.servlet.context-path=/quorate");
        HttpClient client = HttpClient.newHttpClient()) {
      URI address = SourceCluster.parseUrl("HTTP://127.0.0.1:" + server.port + "/quorate/");

      String id =
          new SourceCluster(client, Mirror.initial(address, ZPath.ROOT, ZPath.ROOT, ""))
              .head()
              .clusterId();

      assertThat(id).isEqualTo(server.replicator().membership().clusterId());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"{}", "{\"formatLevel\":11}"})
  void sourceOfAnEarlierReleaseIsRejectedWithTheRemedy(String cluster) throws IOException {
    try (var source = new FixedSource(200, "/cluster", 200, cluster)) {
      assertThatThrownBy(source.client()::head)
          .isInstanceOf(Source.UnusableException.class)
          .hasMessageContaining("upgrade the source");
    }
  }

  @ParameterizedTest
  @CsvSource({"200,whether it is closed", "400,HTTP 400", "403,the source is closed"})
  void sourceIsNotTakenForOpenUnlessItSaysSo(int status, String problem) throws IOException {
    try (var source = new FixedSource(403, "/cluster/settings", status, "{}")) {
      assertThatThrownBy(source.client()::requireAccess).hasMessageContaining(problem);
    }
  }

  /** A server with one resource, and one status for every znode. */
  private static final class FixedSource implements AutoCloseable {
    private final HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getByName("127.0.0.1"), 0), 0);
    private final HttpClient http = HttpClient.newHttpClient();

    FixedSource(int znodeStatus, String resource, int status, String json) throws IOException {
      serve("/znodes", znodeStatus, "{}");
      serve(resource, status, json);
      server.start();
    }

    private void serve(String resource, int status, String json) {
      server.createContext(
          resource,
          exchange -> {
            byte[] body = json.getBytes(StandardCharsets.UTF_8);
            exchange.getResponseHeaders().add("Quorate-Zxid", "0x1");
            exchange.sendResponseHeaders(status, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
          });
    }

    SourceCluster client() {
      URI from = URI.create("http://127.0.0.1:" + server.getAddress().getPort());
      return new SourceCluster(http, Mirror.initial(from, ZPath.ROOT, ZPath.ROOT, ""));
    }

    @Override
    public void close() {
      http.close();
      server.stop(0);
    }
  }
}
