package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.cli.client.CliJson;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Subtrees beyond the limits of one {@code view=tree} response. */
class LargeExportTest extends RecipeTestBase {
  @Test
  void subtreeOfManyFoldersIsReadInTwoPages() {
    var paths = new ArrayList<>(List.of(""));
    for (int tenant = 10_000; tenant < 35_025; tenant++) {
      for (String key : List.of("", "/a", "/b", "/c")) {
        paths.add("/" + tenant + key);
      }
    }
    createAll("/tenants", paths);

    JsonNode first = ok(server.http().get("/tree?path=/tenants&from=/tenants")).json();
    JsonNode second = ok(server.http().get("/tree?path=/tenants&from=/tenants/34999/b")).json();

    assertThat(first.path("next").asString()).isEqualTo("/tenants/34999/b");
    assertThat(second.has("next")).isFalse();
    assertThat(second.findValuesAsString("name"))
        .startsWith("tenants", "34999", "b", "c", "35000")
        .hasSize(104);
    assertThat(exportedPaths("/tenants").equals(paths)).isTrue();
  }

  @Test
  void subtreeOfManyLevelsIsExportedInOrder() {
    var paths = new ArrayList<String>();
    for (int level = 0; level <= 205; level++) {
      paths.add("/d".repeat(level));
    }
    paths.addAll(List.of("/d".repeat(199) + "/e", "/e"));
    createAll("/deep", paths);

    assertThat(exportedPaths("/deep")).isEqualTo(paths);
  }

  @Test
  void pageStartsAfterAnAbsentZnodeAndOnlyWithinTheSubtree() {
    createAll("/shop", List.of("", "/a", "/c"));

    JsonNode page = ok(server.http().get("/tree?path=/shop&from=/shop/b/x")).json();

    assertThat(page.findValuesAsString("name")).containsExactly("shop", "c");
    assertThat(server.http().get("/tree?path=/shop&from=/other").status()).isEqualTo(400);
  }

  private static List<String> exportedPaths(String root) {
    return runOk("export", root, "-")
        .lines()
        .map(line -> CliJson.MAPPER.readTree(line).path("path").asString())
        .toList();
  }
}
