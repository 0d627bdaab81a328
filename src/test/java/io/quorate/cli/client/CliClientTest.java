package io.quorate.cli.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.cli.CliTestBase;
import io.quorate.cli.CliTestBase.Result;
import io.quorate.cli.MockMember;
import io.quorate.cli.MockMember.MockResponse;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests how the CLI handles responses from proxies and unavailable members. */
class CliClientTest {
  private static final String NOT_APPLIED =
      "{\"code\":\"CONNECTIONLOSS\",\"detail\":\"the disk is full\",\"outcome\":\"not-applied\"}";

  /** The proxy may have forwarded the write before it lost its connection to the member. */
  @Test
  void badGatewayMakesWriteOutcomeUnknown() throws IOException {
    try (var proxy = new MockMember(request -> MockResponse.of(502, "<html>Bad Gateway</html>"))) {
      Result written = CliTestBase.runAt(proxy.url(), "set", "/shop", "x");

      assertThat(written.status()).isEqualTo(CliException.EXIT_OUTCOME_UNKNOWN);
      assertThat(written.err()).contains("its outcome is unknown");
    }
  }

  @Test
  void notAppliedWriteReportsReason() throws IOException {
    try (var member = new MockMember(request -> MockResponse.of(503, NOT_APPLIED))) {
      Result failed = CliTestBase.runAt(member.url(), "set", "/shop", "x");

      assertThat(failed.status()).isEqualTo(CliException.EXIT_FAILED);
      assertThat(failed.err()).contains("returned 503: the disk is full; nothing was changed");
    }
  }

  @Test
  void redirectedWriteFails() throws IOException {
    var moved = new MockResponse(301, "", Map.of("Location", "https://quorate.example/"));
    try (var proxy = new MockMember(request -> moved)) {
      Result failed = CliTestBase.runAt(proxy.url(), "delete", "/shop");

      assertThat(failed.status()).isEqualTo(CliException.EXIT_FAILED);
      assertThat(failed.err()).contains("redirect to https://quorate.example/");
    }
  }

  @Test
  void plaintextRequestToTlsPortNamesTheRemedy() throws IOException {
    var rejected = MockResponse.of(400, "Bad Request\r\nThis port requires TLS.\r\n");
    try (var member = new MockMember(request -> rejected)) {
      Result failed = CliTestBase.runAt(member.url(), "get", "/shop");

      assertThat(failed.status()).isEqualTo(CliException.EXIT_FAILED);
      assertThat(failed.err()).contains("requires TLS: use https:// in --server or QUORATE_SERVER");
    }
  }

  /** Each client has threads and connections, and {@code top} needs one per member and refresh. */
  @Test
  void clientOfAMemberIsReused() {
    var member = URI.create("http://127.0.0.1:1");
    var client =
        new CliClient(
            new ConnectionSettings(List.of(member), Map.of(), Optional.empty(), Optional.empty()));

    assertThat(client.forServer(member)).isSameAs(client.forServer(member));
  }

  @Test
  void serverUrlMayHavePathPrefix() throws IOException {
    try (var proxy = new MockMember(request -> MockResponse.of(200, "blue"))) {
      Result read = CliTestBase.runAt(proxy.url() + "/quorate/", "get", "/shop");

      assertThat(read.out()).isEqualTo("blue");
      assertThat(proxy.requests).containsExactly("GET /quorate/znodes/shop");
    }
  }
}
