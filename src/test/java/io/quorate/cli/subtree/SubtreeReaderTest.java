package io.quorate.cli.subtree;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.cli.CliTest;
import io.quorate.cli.CliTestBase;
import io.quorate.cli.MockMember;
import io.quorate.cli.MockMember.MockResponse;
import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.ConnectionSettings;
import io.quorate.cli.client.Secrets;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests subtrees that are too large for one response. */
class SubtreeReaderTest {
  private static final String LEAF = "\"stat\":{\"mzxid\":5,\"numChildren\":0}";
  private static final String PARENT = "\"stat\":{\"mzxid\":5,\"numChildren\":1}";

  private static MockResponse respond(String request) {
    String body;
    if (request.startsWith("GET /znodes/big?view=children")) {
      body =
          request.contains("after=")
              ? "{\"children\":[{\"name\":\"b\",\"data\":\"2\"," + PARENT + "}]}"
              : "{\"children\":[{\"name\":\"a\",\"data\":\"1\"," + LEAF + "}],\"next\":\"x\"}";
    } else if (request.startsWith("GET /znodes/big/b?view=tree")) {
      String children = "\"children\":[{\"name\":\"c\",\"data\":\"3\"," + LEAF + "}]";
      body = "{\"data\":\"2\"," + PARENT + "," + children + "}";
    } else if (request.contains("depth=0")) {
      body = "{\"data\":\"top\"," + PARENT + "}";
    } else {
      return MockResponse.of(413, "{\"code\":\"TOOLARGE\",\"detail\":\"more than 100000 nodes\"}");
    }
    return new MockResponse(200, body, Map.of("Quorate-Zxid", "0x2a"));
  }

  @Test
  void largeSubtreeIsReadInPagesAtOneZxid() throws IOException {
    var found = new TreeMap<String, String>();
    try (var member = new MockMember(SubtreeReaderTest::respond)) {
      var client = new CliClient(ConnectionSettings.of(member.url(), null, Map.of(), Map.of()));

      SubtreeReader.walk(
          client,
          "/big/",
          SubtreeReader.UNLIMITED_DEPTH,
          SubtreeReader.Detail.VALUES,
          Secrets.MASKED,
          node -> found.put(node.path(), new String(node.data(), StandardCharsets.UTF_8)));

      assertThat(found)
          .isEqualTo(Map.of("/big", "top", "/big/a", "1", "/big/b", "2", "/big/b/c", "3"));
      assertThat(member.requests.subList(2, member.requests.size()))
          .allSatisfy(request -> assertThat(request).endsWith("at=0x2a"));
    }
  }

  @Test
  void importIsComparedWithPagedSubtree(@TempDir Path dir) throws IOException {
    String text =
        """
        {"path":"","data":"top"}
        {"path":"/a","data":"1"}
        {"path":"/b","data":"2"}
        {"path":"/b/c","data":"3"}
        """;
    String file = Files.writeString(dir.resolve("big.jsonl"), text).toString();
    try (var member = new MockMember(SubtreeReaderTest::respond)) {
      CliTest.Result reimport = CliTest.runAt(member.url(), "import", file, "/big");

      assertThat(reimport.err()).isEmpty();
      assertThat(reimport.out()).isEqualTo("0 to create, 0 to change, 0 to delete\n");
    }
  }

  /** Holding the file in memory would take 6 times its size. */
  @Test
  @Tag("campaign")
  void importStreamsFileLargerThanHeap(@TempDir Path dir) throws Exception {
    Path file = dir.resolve("large.jsonl");
    String data = "x".repeat(500_000);
    try (Writer lines = Files.newBufferedWriter(file)) {
      for (int i = 0; i < 120; i++) {
        lines.write("{\"path\":\"/%d\",\"data\":\"%s\"}%n".formatted(i, data));
      }
    }
    try (var member =
        new MockMember(
            request ->
                request.startsWith("POST")
                    ? MockResponse.of(200, "{\"succeeded\":true,\"zxid\":\"0x5\"}")
                    : MockResponse.of(404, "{\"code\":\"NONODE\"}"))) {
      String output =
          CliTestBase.runWithSmallHeap("import", file.toString(), "/x", "--server=" + member.url());

      assertThat(output).contains("120 to create");
    }
  }
}
