package io.quorate.cli.setup;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.cli.CliTestBase.Result;
import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.WebServer;
import io.quorate.state.ClusterSettings;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.ZPath;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** After a setup, each dead-letter queue accepts items, and none has had its ACL narrowed. */
class SetupDeadLettersTest {
  private static final long SEED = Long.getLong("seed", new Random().nextLong());
  private static final int ROUNDS = Integer.getInteger("rounds", 10);
  private static final List<String> QUEUES = List.of("/t/a/q", "/t/b/q", "/t/c/q");
  private static final List<String> GRANTEES = List.of("group:a", "group:b", "world:anyone");
  private static final WebServer SERVER = WebServer.start(ClusterSettings.DEFAULT);

  private final RawHttpClient http = SERVER.http().as("admin:secret");
  private final Random random = new Random(SEED);
  private final SetupRunner cli;

  SetupDeadLettersTest(@TempDir Path dir) {
    cli = new SetupRunner(SERVER, dir);
  }

  /** A setup file, and the grants that it gives at each queue. */
  private record Drawn(String yaml, Map<String, Map<String, Integer>> grants) {
    int permissions(String who, String queue) {
      Map<String, Integer> masks = grants.getOrDefault(queue, Map.of("world:anyone", Acl.ALL));
      return masks.getOrDefault(who, 0) | masks.getOrDefault("world:anyone", 0);
    }
  }

  @AfterAll
  static void stop() {
    SERVER.close();
  }

  @Test
  void noDeadLetterNarrowsAnAcl() throws IOException {
    System.out.println("seed=" + SEED);
    var chain = new ArrayList<>(QUEUES);
    String previous = "";
    for (int round = 0; round < ROUNDS; round++) {
      if (random.nextInt(3) == 0) {
        Collections.shuffle(chain, random);
      }
      Drawn next = draw(chain);
      String context = "seed " + SEED + ", from\n" + previous + "to\n" + next.yaml;

      cli.apply(next.yaml, context);

      for (String queue : QUEUES) {
        sendDeadLetter(queue, context);
        for (String who : GRANTEES) {
          assertThat(cli.permissions(who, queue))
              .as("%s at %s, %s", who, queue, context)
              .isEqualTo(next.permissions(who, queue));
        }
      }
      previous = next.yaml;
    }
  }

  @Test
  void grantsOfAQueueThatTheFileDoesNotConfigureAreReplaced() throws IOException {
    for (String dead : List.of("failed", "orders-dead")) { // before and after its source
      String root = "/" + dead;
      String yaml =
          """
          ROOT/orders: {grants: {ip:127.0.0.1: all, WHO: read}}
          ROOT/DEAD: {grants: {ip:127.0.0.1: all, WHO: read}}
          """
              .replace("ROOT", root)
              .replace("DEAD", dead);
      cli.apply(yaml.replace("WHO", "group:old"));
      configure(root + "/orders", root + "/" + dead);

      cli.apply(yaml.replace("WHO", "group:new"));

      sendDeadLetter(root + "/orders", dead);
      assertThat(http.get("/queues" + root + "/" + dead).json().path("ready").asInt()).isPositive();
    }
  }

  @Test
  void grantsOfQueuesBelowAnUnreadableFolderAreReplaced() throws IOException {
    String yaml =
        """
        /closed/a: {grants: {ip:127.0.0.1: all, WHO: read}}
        /closed/b: {grants: {ip:127.0.0.1: all, WHO: read}}
        """;
    String other = "{\"grants\":[{\"who\":\"group:other\",\"perms\":[\"all\"]}]}";
    cli.apply(yaml.replace("WHO", "group:old"));
    configure("/closed/a", "/closed/b");
    assertThat(http.put("/policies?path=/closed", other).status()).isEqualTo(200);

    cli.apply(yaml.replace("WHO", "group:new"));

    sendDeadLetter("/closed/a", yaml);
  }

  @Test
  void partialApplyReplacesTheDeadLetterQueueOfAnUnaffectedQueue() throws IOException {
    String root = "/part: {grants: {ip:127.0.0.1: all, group:fired: read}}\n";
    cli.apply(root + "/part/q: {queue: {maxAttempts: 1, dead: /part/old}}");
    http.put("/znodes/part/value", "x");
    String yaml =
        """
        /part/q: {grants: {group:fired: []}, queue: {maxAttempts: 1, dead: /part/new}}
        /part/new: {grants: {group:fired: []}}
        /part/value: {queue: {maxItems: 5}}
        """;

    Result result = cli.run("apply", "--yes", root + yaml);

    assertThat(result.status()).as(result.err()).isEqualTo(2);
    assertThat(result.err()).contains("/part/value has other data");
    sendDeadLetter("/part/q", yaml);
    assertThat(deadLetterQueueOf("/part/q")).isEqualTo(ZPath.of("/part/new"));
  }

  @Test
  void partialApplyKeepsTheDeadLetterQueuesOfBlockedQueues() throws IOException {
    String yaml =
        """
        /kept/a: {grants: {ip:127.0.0.1: all, WHO: read}, queue: {maxAttempts: 1, dead: %s}}
        /kept/b: {grants: {ip:127.0.0.1: all, WHO: read}, queue: {maxAttempts: 1, dead: %s}}
        /kept/dead: {grants: {ip:127.0.0.1: all, WHO: read}}
        """;
    cli.apply(yaml.formatted("/kept/dead/a", "/kept/dead/b").replace("WHO", "group:old"));
    http.put("/znodes/kept/dead/value", "x");
    // The first queue cannot change, so the second cannot take over its dead-letter queue.
    String blocked = yaml.formatted("/kept/dead/value", "/kept/dead/a").replace("WHO", "group:new");

    Result result = cli.run("apply", "--yes", blocked);

    assertThat(result.status()).as(result.err()).isEqualTo(2);
    assertThat(result.err()).contains("/kept/dead/value has other data");
    List.of("/kept/a", "/kept/b").forEach(queue -> sendDeadLetter(queue, blocked));
    assertThat(deadLetterQueueOf("/kept/a")).isEqualTo(ZPath.of("/kept/dead/a"));
    assertThat(deadLetterQueueOf("/kept/b")).isEqualTo(ZPath.of("/kept/dead/b"));
  }

  @Test
  void callerKeepsAdminWhileItsGrantIsReplaced() throws IOException {
    String yaml =
        """
        /swap/q: {grants: {WHO: all}, queue: {maxAttempts: 1, dead: /swap/r}}
        /swap/r: {grants: {WHO: all}}
        """;
    cli.apply(yaml.replace("WHO", "ip:127.0.0.1"));

    cli.apply(yaml.replace("WHO", "ip:127.0.0.0/8"));

    sendDeadLetter("/swap/q", yaml);
  }

  @Test
  void grantsOfACycleOfQueuesAreReplaced() throws IOException {
    String yaml =
        """
        /ring/a: {grants: {ip:127.0.0.1: all, WHO: read}, queue: {maxAttempts: 1, dead: /ring/b}}
        /ring/b: {grants: {ip:127.0.0.1: all, WHO: read}, queue: {maxAttempts: 1, dead: /ring/a}}
        """;
    cli.apply(yaml.replace("WHO", "group:old"));

    cli.apply(yaml.replace("WHO", "group:new"));

    List.of("/ring/a", "/ring/b").forEach(queue -> sendDeadLetter(queue, yaml));
  }

  private void configure(String queue, String dead) {
    String settings = "{\"maxAttempts\":1,\"dead\":\"" + dead + "\"}";
    assertThat(http.put("/queues" + queue, settings).status()).isEqualTo(200);
  }

  private @Nullable ZPath deadLetterQueueOf(String queue) {
    JsonNode dead = http.get("/queues" + queue).json().at("/settings/dead");
    return dead.isString() ? ZPath.of(dead.asString()) : null;
  }

  /** Asserts that the dead-letter queue, if there is one, accepts an item and stays open. */
  private void sendDeadLetter(String queue, String context) {
    String target = "/queues" + queue;
    ZPath dead = deadLetterQueueOf(queue);
    if (dead == null) {
      return;
    }
    int accepted = http.get("/queues" + dead).json().path("ready").asInt();
    http.post(target, "item");
    for (JsonNode item : http.post(target + "?take=10", "").json()) {
      http.put(
          "%s?item=%s&fence=%s&lease=0s"
              .formatted(target, item.path("item").asString(), item.path("fence").asString()),
          "");
    }
    assertThat(http.get("/queues" + dead).json().path("ready").asInt())
        .as("items of %s, %s", dead, context)
        .isGreaterThan(accepted);
    assertThat(requireNonNull(SERVER.member.coordinator().state().find(dead)).acl())
        .as("ACL of %s, %s", dead, context)
        .isEqualTo(Acl.OPEN);
  }

  /**
   * Draws grants that narrow along {@code chain}. A policy is on its queue or on the folder, and
   * one of them may be on the root instead.
   */
  private Drawn draw(List<String> chain) {
    var sections = new HashMap<String, List<String>>();
    var grants = new HashMap<String, Map<String, Integer>>();
    var masks = new HashMap<String, Integer>();
    GRANTEES.forEach(who -> masks.put(who, random.nextInt(Acl.ALL + 1)));
    sections.put("/t", new ArrayList<>());
    int onRoot = random.nextInt(chain.size() + 1);
    for (int i = 0; i < chain.size(); i++) {
      String queue = chain.get(i);
      grants.put(queue, Map.copyOf(masks));
      String nested = random.nextBoolean() ? queue : ZPath.of(queue).parent().toString();
      var policy = new StringBuilder("inherit: false, grants: {ip:127.0.0.1: [all]");
      for (String who : GRANTEES) {
        int mask = masks.getOrDefault(who, 0);
        policy.append(", %s: %s".formatted(who, SetupRunner.names(mask)));
        masks.put(who, random.nextBoolean() ? mask : mask & random.nextInt(Acl.ALL + 1));
      }
      sections
          .computeIfAbsent(i == onRoot ? "/t" : nested, path -> new ArrayList<>())
          .add(policy + "}");
      String settings = i + 1 < chain.size() ? "maxAttempts: 1, dead: " + chain.get(i + 1) : "";
      sections.computeIfAbsent(queue, path -> new ArrayList<>()).add("queue: {" + settings + "}");
    }
    var yaml = new StringBuilder();
    sections.forEach(
        (path, lines) -> yaml.append("%s: {%s}\n".formatted(path, String.join(", ", lines))));
    return new Drawn(yaml.toString(), grants);
  }
}
