package io.quorate.cli.setup;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.WebServer;
import io.quorate.state.ClusterSettings;
import io.quorate.state.State;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.ZPath;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Applies one random setup after another, and compares the member's state with a model. The caller
 * is no operator, so it must also keep its own permissions throughout.
 */
class SetupPropertyTest {
  private static final long SEED = Long.getLong("seed", new Random().nextLong());
  private static final int ROUNDS = Integer.getInteger("rounds", 10);

  /** Parents first. */
  private static final List<String> PATHS =
      List.of("/t", "/t/a", "/t/a/x", "/t/a/x/y", "/t/a/z", "/t/a-b", "/t/b");

  private static final List<String> QUEUES = List.of("/t/q1", "/t/q2");
  private static final List<String> GRANTEES = List.of("group:a", "group:b", "world:anyone");
  private static final List<String> NAMES = List.of("n", "m");

  private final WebServer server = WebServer.start(ClusterSettings.DEFAULT);
  private final Random random = new Random(SEED);

  @TempDir Path dir;

  /** A setup file, and independently of the code under test, what it means. */
  private record Drawn(
      String yaml, Map<String, Map<String, Integer>> policies, Map<String, String> protectedNames) {
    int permissions(String who, String path) {
      for (String above : PATHS.reversed()) {
        Map<String, Integer> grants = policies.get(above);
        if (grants != null && isWithin(path, above)) {
          return grants.getOrDefault(who, 0) | grants.getOrDefault("world:anyone", 0);
        }
      }
      return Acl.ALL;
    }

    boolean protects(String path) {
      return protectedNames.entrySet().stream()
          .anyMatch(rule -> isWithin(path, rule.getKey()) && path.endsWith("/" + rule.getValue()));
    }
  }

  @AfterEach
  void stop() {
    server.close();
  }

  @Test
  void oneTransactionAppliesEachFileAndItsExportPlansNoChange() throws IOException {
    System.out.println("seed=" + SEED);
    var cli = new SetupRunner(server, dir);
    String previous = "";
    for (int round = 0; round < ROUNDS; round++) {
      Drawn next = draw();
      String context = "seed " + SEED + ", from\n" + previous + "to\n" + next.yaml;
      long zxid = state().zxid();

      cli.apply(next.yaml, context);

      assertThat(state().zxid()).as(context).isLessThanOrEqualTo(zxid + 1);
      assertInEffect(cli, next, context);
      String exported = cli.run("export", "--setup").out();
      cli.assertNoDifference(exported, context + exported);
      previous = next.yaml;
    }
  }

  private State state() {
    return server.member.coordinator().state();
  }

  private void assertInEffect(SetupRunner cli, Drawn setup, String context) {
    for (String folder : PATHS) {
      for (String name : NAMES) {
        String path = folder + "/" + name;
        for (String who : GRANTEES) {
          assertThat(cli.permissions(who, path))
              .as("%s at %s, %s", who, path, context)
              .isEqualTo(setup.permissions(who, path));
        }
        assertThat(state().rules().isSecret(ZPath.of(path)))
            .as("%s, %s", path, context)
            .isEqualTo(setup.protects(path));
        assertThat(state().rules().keepVersions(ZPath.of(path)))
            .as("%s, %s", path, context)
            .isEqualTo(setup.protects(path) ? 3 : 0);
      }
    }
  }

  private Drawn draw() {
    var yaml = new StringBuilder();
    var policies = new HashMap<String, Map<String, Integer>>();
    var protectedNames = new HashMap<String, String>();
    for (String path : PATHS) {
      yaml.append(path).append(":\n");
      if (random.nextInt(5) < 3) {
        policies.put(path, drawGrants(path, policies, yaml));
      }
      if (random.nextBoolean()) {
        String name = NAMES.get(random.nextInt(NAMES.size()));
        protectedNames.put(path, name);
        yaml.append(
            "  rules: [{match: '{%s,**/%s}', secret: true, keepVersions: 3}]\n"
                .formatted(name, name));
      }
    }
    int shift = random.nextInt(3);
    for (int i = 0; i < QUEUES.size(); i++) {
      String settings = "maxAttempts: 2, dead: /t/dead" + (i + shift) % 3;
      yaml.append(
          "%s:\n  queue: {%s}\n".formatted(QUEUES.get(i), random.nextInt(4) == 0 ? "" : settings));
    }
    return new Drawn(yaml.toString(), policies, protectedNames);
  }

  private Map<String, Integer> drawGrants(
      String path, Map<String, Map<String, Integer>> policies, StringBuilder yaml) {
    var grants = new HashMap<String, Integer>();
    if (random.nextInt(3) == 0) {
      yaml.append("  inherit: false\n");
    } else {
      PATHS.reversed().stream()
          .filter(above -> policies.containsKey(above) && isWithin(path, above))
          .findFirst()
          .map(policies::get)
          .ifPresent(grants::putAll);
    }
    yaml.append("  grants:\n    ip:127.0.0.1: [all]\n");
    for (String who : GRANTEES) {
      if (random.nextBoolean()) {
        int mask = random.nextInt(Acl.ALL + 1);
        grants.put(who, mask);
        yaml.append("    %s: %s\n".formatted(who, SetupRunner.names(mask)));
      }
    }
    return grants;
  }

  private static boolean isWithin(String path, String root) {
    return (path + "/").startsWith(root + "/");
  }
}
