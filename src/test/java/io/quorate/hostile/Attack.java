package io.quorate.hostile;

import java.util.List;
import java.util.stream.Stream;

/**
 * A scenario in which an untrusted client sends malformed or excessive input to the test cluster.
 *
 * @param name identifies the attack on the command line and in the report
 * @param description one sentence for the usage text
 */
record Attack(String name, String description, Body body) {
  /** Runs until the context's deadline. A body that returns earlier is run again. */
  interface Body {
    void run(AttackContext context) throws Exception;
  }

  static List<Attack> all() {
    return Stream.of(
            ZooKeeperAttacks.ALL,
            HttpAttacks.ALL,
            WatchAttacks.ALL,
            CallAttacks.ALL,
            RecipeAttacks.ALL,
            ResourceAttacks.ALL,
            TlsAttacks.ALL,
            ReplicationAttacks.ALL)
        .flatMap(List::stream)
        .toList();
  }

  static List<Attack> named(List<String> names) {
    List<Attack> selected = all().stream().filter(attack -> names.contains(attack.name)).toList();
    if (selected.size() != names.size()) {
      throw new IllegalArgumentException("unknown attack among " + names);
    }
    return selected;
  }
}
