package io.quorate.cli.subtree;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.cli.MockMember;
import io.quorate.cli.MockMember.MockResponse;
import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.ConnectionSettings;
import io.quorate.cli.client.Secrets;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests subtrees that are too large for one response. */
class SubtreeReaderTest {
  private static final String LEAF = "\"stat\":{\"mzxid\":5,\"numChildren\":0}";
  private static final String PARENT = "\"stat\":{\"mzxid\":5,\"numChildren\":1}";

  private static final String ROOT = "{\"data\":\"top\"," + PARENT + ",\"children\":[";
  private static final String A = "{\"name\":\"a\",\"data\":\"1\"," + LEAF + "}";
  private static final String B = "{\"name\":\"b\",\"data\":\"2\"," + PARENT + ",\"children\":[";
  private static final String C = "{\"name\":\"c\",\"data\":\"3\"," + LEAF + "}";
  private static final List<String> ALL = List.of("/big=top", "/big/a=1", "/big/b=2", "/big/b/c=3");

  private static MockResponse respond(String request) {
    if (request.contains("from=%2Fbig%2Fb&at=0x2a")) {
      return page(ROOT + B + C + "]}]}");
    }
    return request.contains("from=")
        ? page(ROOT + A + "," + B + "]}],\"next\":\"/big/b\"}")
        : MockResponse.of(413, "{\"code\":\"TOOLARGE\",\"detail\":\"more than 100000 nodes\"}");
  }

  private static MockResponse page(String body) {
    return new MockResponse(200, body, Map.of("Quorate-Zxid", "0x2a"));
  }

  private static List<String> walk(MockMember member) {
    var found = new ArrayList<String>();
    SubtreeReader.walk(
        new CliClient(ConnectionSettings.of(member.url(), null, Map.of(), Map.of())),
        "/big",
        SubtreeReader.UNLIMITED_DEPTH,
        SubtreeReader.Detail.VALUES,
        Secrets.MASKED,
        node -> found.add(node.path() + "=" + new String(node.data(), StandardCharsets.UTF_8)));
    return found;
  }

  @Test
  void largeSubtreeIsReadInPagesAtOneZxid() throws IOException {
    try (var member = new MockMember(SubtreeReaderTest::respond)) {
      assertThat(walk(member)).isEqualTo(ALL);
      assertThat(member.requests).hasSize(3);
    }
  }

  @Test
  void truncatedResponseIsContinuedAtItsZxid() throws IOException {
    MockResponse truncated = page(ROOT + A + "," + B + "{\"name\":\"c\",\"da");
    try (var member =
        new MockMember(request -> request.contains("from=") ? respond(request) : truncated)) {
      assertThat(walk(member)).isEqualTo(ALL);
    }
  }

  @Test
  void responseThatIsTruncatedWithoutProgressFails() throws IOException {
    try (var member = new MockMember(request -> page(ROOT + A + ",{"))) {
      assertThatThrownBy(() -> walk(member)).hasMessageContaining("was truncated");
    }
  }

  @Test
  void pageThatLacksItsFirstZnodeFails() throws IOException {
    MockResponse denied = page(ROOT + "]}");
    try (var member =
        new MockMember(request -> request.contains("&at=") ? denied : respond(request))) {
      assertThatThrownBy(() -> walk(member)).hasMessageContaining("/big/b has become unreadable");
    }
  }
}
