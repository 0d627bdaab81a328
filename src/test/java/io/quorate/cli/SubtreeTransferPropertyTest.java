package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.Seeds;
import io.quorate.cli.client.CliJson;
import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.WebServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Checks on random trees that export and import, copy and apply reproduce a tree, and that their
 * dry runs predict the result.
 */
class SubtreeTransferPropertyTest extends CliTestBase {
  private static final String ADMIN = "admin:secret";
  private static final int MAX_DEPTH = 3;
  private static final List<String> NAMES = List.of("a", "b c", ".env", "d~", "n-0000000002");

  /** Three such values need more than one transaction. */
  private static final int LARGE_VALUE_BYTES = 600_000;

  private static final List<String> INVALID_FIELDS =
      List.of(
          "\"path\":\"x//y\"",
          "\"path\":\"x\",\"ttl\":\"never\"",
          "\"path\":\"x\",\"ttl\":\"1h\",\"mode\":\"container\"",
          "\"path\":\"x\",\"contentType\":\"\\u0007\"",
          "\"path\":\"x\",\"acl\":[]",
          "\"path\":\"x\",\"acl\":[{\"scheme\":\"world\",\"perms\":31}]",
          "\"path\":\"x\",\"acl\":[{\"scheme\":\"ip\",\"id\":\"here\",\"perms\":[\"all\"]}]",
          "\"path\":\"x\",\"data\":\"" + "x".repeat(1_100_000) + "\"");

  @TempDir Path directory;

  static LongStream seeds() {
    long first = Long.getLong("quorate.seed", System.nanoTime());
    long count = Long.getLong("quorate.seeds", Seeds.scaled(6));
    System.out.printf("SubtreeTransferPropertyTest: -Dquorate.seed=%d, %d seeds%n", first, count);
    return LongStream.range(first, first + count);
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void importAndCopyReproduceTheTree(long seed) throws IOException {
    Random random = random(seed);
    String root = "/transfer" + seed;
    createSource(random, root + "/source");
    Map<String, String> source = describe(root + "/source");
    Path export = directory.resolve("export");
    runOk("export", root + "/source", export.toString(), "--user=" + ADMIN);
    String[] user = random.nextBoolean() ? new String[] {"--user=ann:pw"} : new String[0];

    List<String> lines = new ArrayList<>(Files.readAllLines(export));
    lines.add("{" + pick(random, INVALID_FIELDS) + "}");
    Path invalid = Files.write(directory.resolve("invalid"), lines);
    Result rejected = runPredicted(user, "import", invalid.toString(), root + "/rejected");
    Result imported = runPredicted(user, "import", export.toString(), root + "/imported");
    Result copied = runPredicted(user, "copy", root + "/source", root + "/copied");

    assertThat(rejected.err()).contains("line " + lines.size() + " of ");
    assertThat(describe(root + "/rejected")).isEmpty();
    assertThat(describe(root + "/imported")).as(imported.err()).isEqualTo(source);
    assertThat(describe(root + "/copied")).as(copied.err()).isEqualTo(source);
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void applyReproducesTheDirectory(long seed) throws IOException {
    Random random = random(seed);
    String root = "/apply" + seed;
    var earlier = new TreeMap<String, String>();
    createFiles(random, directory.resolve("earlier"), "", earlier);
    earlier.forEach((path, value) -> require(admin().put(target(root + path), value)));
    var files = new TreeMap<String, String>();
    Path current = directory.resolve("current");
    createFiles(random, current, "", files);
    String ephemeral = "/" + pick(random, List.of("a", "instances")) + "/live/1";
    String session =
        admin().post("/sessions", "{\"timeout\":\"10m\"}").json().path("token").asString();
    require(
        admin()
            .with("Quorate-Session", session)
            .put(target(root + ephemeral) + "?parents=true&mode=ephemeral", ""));
    Map<String, String> before = values(root);

    String plan = run("plan", current.toString(), root, "--delete").out();
    Map<String, String> planned = values(root);
    Result applied = run("apply", current.toString(), root, "--delete", "--yes");

    var expected = new TreeMap<>(files);
    expected.keySet().removeIf(path -> !skippedAncestor(path).isEmpty());
    before.forEach(
        (path, value) -> {
          boolean isSkipped =
              !skippedAncestor(path).isEmpty() && files.containsKey(skippedAncestor(path));
          boolean isHiddenOrAbove =
              before.keySet().stream()
                  .anyMatch(other -> other.contains("/.") && (other + "/").startsWith(path + "/"));
          if (isSkipped || isHiddenOrAbove || (ephemeral + "/").startsWith(path + "/")) {
            expected.putIfAbsent(path, value);
          }
        });
    assertThat(planned).isEqualTo(before);
    assertThat(applied.out()).startsWith(plan);
    assertThat(values(root)).as(applied.err()).isEqualTo(expected);
    assertThat(run("plan", current.toString(), root, "--delete").out())
        .isEqualTo("0 to create, 0 to change, 0 to delete\n");
  }

  /** Consecutive seeds would otherwise begin with the same values. */
  private static Random random(long seed) {
    return new Random(new SplittableRandom(seed).nextLong());
  }

  /** Runs a command after its dry run, which must change nothing and have the same status. */
  private static Result runPredicted(String[] user, String command, String from, String to) {
    var arguments = new ArrayList<>(List.of(command, from, to));
    arguments.addAll(List.of(user));
    arguments.add("--dry-run");
    Result predicted = run(arguments.toArray(String[]::new));
    assertThat(describe(to)).isEmpty();
    arguments.removeLast();
    Result result = run(arguments.toArray(String[]::new));
    assertThat(predicted.status()).as(predicted.err() + result.err()).isEqualTo(result.status());
    return result;
  }

  private static void createSource(Random random, String root) {
    var operations = new ArrayList<Map<String, Object>>();
    addZnodes(random, root, 0, operations);
    operations.forEach(SubtreeTransferPropertyTest::transact);
    if (random.nextInt(3) == 0) {
      for (int i = 0; i < 3; i++) {
        require(admin().put(target(root + "/large" + i), "\"".repeat(LARGE_VALUE_BYTES)));
      }
    }
    for (int i = random.nextInt(3); i > 0; i--) {
      require(admin().post("/queues" + root + "/queue", "item " + i));
      transact(Map.of("add", root + "/counter", "amount", i));
    }
  }

  private static void addZnodes(
      Random random, String path, int depth, List<Map<String, Object>> operations) {
    var create = new LinkedHashMap<String, Object>(Map.of("create", path, "parents", true));
    byte[] data = new byte[random.nextInt(3) * 4];
    random.nextBytes(data);
    create.put("dataBase64", Base64.getEncoder().encodeToString(data));
    create.put("acl", randomAcl(random));
    switch (random.nextInt(6)) {
      case 0 -> create.put("ttl", "1h");
      case 1 -> create.put("mode", "container");
      case 2 -> create.put("contentType", "image/png");
      default -> {}
    }
    operations.add(create);
    for (String name : NAMES) {
      if (random.nextInt(MAX_DEPTH + 1) > depth) {
        addZnodes(random, path + "/" + name, depth + 1, operations);
      }
    }
    // A container that has a counter but no children is due for deletion.
    if (random.nextInt(4) == 0 && !create.containsKey("mode")) {
      operations.add(Map.of("sequence", path, "next", 10 + random.nextInt(10)));
    }
  }

  /** Everyone may read, which a copy requires. */
  private static List<Map<String, Object>> randomAcl(Random random) {
    var acl = new ArrayList<Map<String, Object>>();
    List<String> perms =
        pick(random, List.of(List.of("all"), List.of("read"), List.of("read", "create")));
    acl.add(Map.of("scheme", "world", "id", "anyone", "perms", perms));
    if (random.nextBoolean()) {
      String owner = pick(random, List.of("ann", "bob"));
      String id = owner + ":" + WebServer.digest(owner + ":pw");
      acl.add(Map.of("scheme", "digest", "id", id, "perms", List.of("all")));
    }
    return acl;
  }

  /** Few names, so that a file of one directory is often a folder in another. */
  private static void createFiles(
      Random random, Path folder, String path, Map<String, String> values) throws IOException {
    Files.createDirectory(folder);
    values.put(path, "");
    Files.writeString(folder.resolve("fixed"), "1");
    values.put(path + "/fixed", "1");
    for (String name : NAMES) {
      int kind = random.nextInt(3);
      if (kind == 0 && path.split("/", -1).length < MAX_DEPTH) {
        createFiles(random, folder.resolve(name), path + "/" + name, values);
      } else if (kind == 1) {
        String value = "v" + random.nextInt(2);
        Files.writeString(folder.resolve(name), value);
        values.put(path + "/" + name, value);
      }
    }
  }

  /** Returns {@code path} up to its first hidden or backup file, or "" if it has none. */
  private static String skippedAncestor(String path) {
    return path.matches(".*/(\\.env|d~).*") ? path.replaceFirst("(/\\.env|/d~).*", "$1") : "";
  }

  private static Map<String, String> values(String root) {
    var values = new TreeMap<String, String>();
    describe(root)
        .forEach(
            (path, json) ->
                values.put(path, CliJson.MAPPER.readTree(json).path("data").asString("")));
    return values;
  }

  /** Returns the value and the attributes of each znode, by relative path. */
  private static Map<String, String> describe(String root) {
    var znodes = new TreeMap<String, String>();
    RawResponse tree = admin().get(target(root) + "?view=tree&include=acl&reveal=true");
    if (tree.status() != 404) {
      describe(require(tree).json(), "", znodes);
    }
    return znodes;
  }

  private static void describe(JsonNode node, String path, Map<String, String> znodes) {
    for (JsonNode child : node.path("children")) {
      describe(child, path + "/" + child.path("name").asString(), znodes);
    }
    ObjectNode fields = (ObjectNode) node;
    fields.retain("data", "dataBase64", "contentType", "acl", "mode", "ttl", "sequence");
    if (fields.path("data").asString("").length() == LARGE_VALUE_BYTES) {
      fields.put("data", fields.path("data").asString("").hashCode()); // keeps a failure readable
    }
    znodes.put(path, fields.toString());
  }

  private static void transact(Map<String, Object> operation) {
    String body = CliJson.MAPPER.writeValueAsString(Map.of("then", List.of(operation)));
    require(admin().with("Content-Type", "application/json").post("/txn", body));
  }

  private static RawResponse require(RawResponse response) {
    assertThat(response.status()).as(response::toString).isLessThan(300);
    return response;
  }

  private static RawHttpClient admin() {
    return server.http().as(ADMIN);
  }

  private static String target(String path) {
    return "/znodes" + path.replace(" ", "%20");
  }

  private static <T> T pick(Random random, List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
