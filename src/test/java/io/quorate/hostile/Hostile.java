package io.quorate.hostile;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Entry point of {@code tools/hostile}. */
final class Hostile {
  private Hostile() {}

  public static void main(String[] arguments) throws Exception {
    try {
      run(arguments);
    } catch (IllegalArgumentException e) {
      System.err.println(e.getMessage());
      System.exit(2);
    }
  }

  private static void run(String[] arguments) throws Exception {
    long seed = System.nanoTime();
    long seconds = 600;
    int members = 1;
    List<Attack> attacks = Attack.all();
    for (int i = 0; i + 1 < arguments.length; i += 2) {
      String value = arguments[i + 1];
      switch (arguments[i]) {
        case "--attack" -> attacks = Attack.named(List.of(value.split(",")));
        case "--seconds" -> seconds = Long.parseLong(value);
        case "--seed" -> seed = Long.parseLong(value);
        case "--members" -> members = Integer.parseInt(value);
        default -> throw usage();
      }
    }
    if (arguments.length % 2 != 0) {
      throw usage();
    }
    Path dir = Files.createTempDirectory("hostile");
    AttackRunner.Report report;
    try (var runner = new AttackRunner(members, seed, dir)) {
      report = runner.run(attacks, Math.max(1, seconds / attacks.size()));
    } finally {
      try (Stream<Path> files = Files.walk(dir)) {
        files.sorted(Comparator.reverseOrder()).forEach(file -> file.toFile().delete());
      }
    }
    Files.writeString(Path.of("target", "hostile-" + members + ".md"), report.markdown());
    System.out.println(report.markdown());
    if (!report.violations().isEmpty()) {
      System.out.println("Violations:");
      report.violations().forEach(violation -> System.out.println("- " + violation));
      System.exit(1);
    }
  }

  private static IllegalArgumentException usage() {
    var text = new StringBuilder("[--attack NAME,NAME] [--seconds N] [--seed S] [--members 1|3]\n");
    for (Attack attack : Attack.all()) {
      text.append(String.format("  %-22s %s%n", attack.name(), attack.description()));
    }
    return new IllegalArgumentException(text.toString());
  }
}
