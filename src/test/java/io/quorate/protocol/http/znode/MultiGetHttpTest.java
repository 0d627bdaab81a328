package io.quorate.protocol.http.znode;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.exchange.Json;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Tests {@code POST /get}. */
class MultiGetHttpTest extends ZnodeTestBase {
  @Test
  void responseKeepsTheOrderAndOmitsAbsentAndRepeatedPaths() {
    String target = uniqueTarget();
    String folder = path(target);
    http().with("Content-Type", "text/x-a").put(target + "/a?parents=true", "grüß");
    RawResponse written = http().send("PUT", target + "/b", new byte[] {(byte) 0xff, 0});

    RawResponse response =
        get(http(), List.of(folder + "/b", folder + "/absent", folder + "/a", folder + "/b"));

    JsonNode znodes = response.json().path("znodes");
    assertThat(znodes.findValuesAsString("path")).containsExactly(folder + "/b", folder + "/a");
    assertThat(znodes.at("/0/dataBase64").asString()).isEqualTo("/wA=");
    assertThat(znodes.at("/0/etag").asString()).isEqualTo(written.header("Quorate-Zxid"));
    assertThat(znodes.at("/1/data").asString()).isEqualTo("grüß");
    assertThat(znodes.at("/1/contentType").asString()).isEqualTo("text/x-a");
    assertThat(response.header("Quorate-Zxid")).isEqualTo(written.header("Quorate-Zxid"));
  }

  @Test
  void largeResponseIsStreamedWhole() {
    String target = uniqueTarget();
    List<String> paths = IntStream.range(0, 20).mapToObj(i -> path(target) + "/" + i).toList();
    paths.forEach(path -> http().put("/znodes" + path + "?parents=true", "x".repeat(20_000)));

    RawResponse response = get(http(), paths);

    assertThat(response.has("Content-Length")).isFalse();
    assertThat(response.json().findValuesAsString("path")).isEqualTo(paths);
    assertThat(response.json().findValuesAsString("data")).containsOnly("x".repeat(20_000));
  }

  @Test
  void unreadableZnodeFailsTheRead() {
    String target = uniqueTarget();
    RawHttpClient alice = http().as("alice:secret");
    alice.put(target + "?acl=creator", "private");

    RawResponse denied = get(http().as("bob:secret"), List.of("/", path(target)));

    assertThat(denied.code()).isEqualTo("NOAUTH");
    assertThat(denied.text()).contains(path(target)).doesNotContain("private");
    assertThat(get(alice, List.of(path(target))).text()).contains("private");
  }

  @Test
  void pathsAreLimited() {
    int limit = MultiGetController.MAX_PATHS;

    RawResponse above = get(http(), Collections.nCopies(limit + 1, "/"));

    assertThat(get(http(), Collections.nCopies(limit, "/")).status()).isEqualTo(200);
    assertThat(above.code()).isEqualTo("TOOLARGE");
    assertThat(above.text()).contains("at most " + limit);
  }

  @Test
  void malformedPathsAreRejected() {
    for (String body :
        List.of("{}", "{\"paths\":\"/a\"}", "{\"paths\":[1]}", "{\"paths\":[\"a\"]}")) {
      assertThat(http().post("/get", body).code()).as(body).isEqualTo("BADARGUMENTS");
    }
  }

  @Test
  void readFromAnotherOriginIsNoCrossSiteWrite() {
    RawHttpClient page = http().with("Origin", "https://example.org");

    RawResponse response = get(page, List.of("/"));

    assertThat(response.status()).isEqualTo(200);
    assertThat(response.has("Access-Control-Allow-Origin")).isFalse();
  }

  private static RawResponse get(RawHttpClient client, List<String> paths) {
    return client.send("POST", "/get", Json.bytes(Map.of("paths", paths)));
  }
}
