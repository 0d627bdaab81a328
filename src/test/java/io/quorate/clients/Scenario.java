package io.quorate.clients;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A conformance scenario that every client library must pass, parsed from a file in {@code
 * clients/scenarios}. The README there defines the format.
 *
 * @param sessionTimeout session timeout of the players
 * @param reads the players' option {@code reads}
 * @param prefersLast whether the players' option {@code prefer} is their last address
 * @param includesCli whether {@link CliPlayer} can take part
 * @param needsCallSocket whether the scenario holds only in {@link Envelope#WEBSOCKET}
 * @param minRelease the minor version of the first release whose members pass, or 0
 */
record Scenario(
    String name,
    String sessionTimeout,
    String reads,
    boolean prefersLast,
    boolean includesCli,
    boolean needsCallSocket,
    int minRelease,
    PlayerProxy.Network network,
    List<Line> lines) {
  static final String EACH = "each";
  private static final String SESSION = "session ";
  private static final String READS = "reads ";
  private static final String PREFER_LAST = "prefer last";
  private static final String WITH_CLI = "with cli";
  private static final String WITH_INGRESS = "with ingress";
  private static final String ONLY_WEBSOCKET = "only websocket";
  private static final String SINCE = "since 0.";
  private static final Pattern LINK = Pattern.compile("link (\\d+)Mbit/s (\\d+)ms");
  private static final String UNTIL = "until ";
  private static final String DEFERRED_RESPONSE = "...";

  /** One step of the scenario, with its line number in the file. */
  sealed interface Line {
    int number();

    /** Sends {@code command} to the players selected by {@code selector}. */
    record Send(int number, String selector, String command) implements Line {}

    /** Expects a response that matches {@code pattern} from each selected player. */
    record Expect(int number, String selector, String pattern) implements Line {}

    /**
     * Repeats {@code command} on each selected player until the response matches {@code pattern}.
     */
    record Until(int number, String selector, String command, String pattern) implements Line {}

    /** Waits until a znode exists or is absent. */
    record Await(int number, boolean exists, String path) implements Line {}

    /** Waits until a znode has this many children. */
    record Children(int number, String path, int count) implements Line {}

    /** Waits until a queue has a leased item. */
    record Leased(int number, String path) implements Line {}

    /** Waits until each player has a call socket, if the envelope has one. */
    record CallSocket(int number) implements Line {}

    /** Waits until each player uses this many connections. */
    record Connections(int number, int count) implements Line {}

    /** Gives the selected players permissions on a subtree, if the cluster is closed. */
    record Grant(int number, String selector, String path, String permissions) implements Line {}

    /** Replaces the selected players with new processes. */
    record Restart(int number, String selector) implements Line {}

    /** Injects or clears a fault of a player, its network or a member. */
    record Fault(int number, String action, String target) implements Line {}
  }

  /** Whether the scenario runs on an {@link ObserverCluster}. */
  boolean hasPartition() {
    return hasFault("partition");
  }

  /** Whether the players' proxies must read or change HTTP messages. */
  boolean inspectsHttp() {
    return network.hasIngress()
        || hasFault("proxy")
        || hasFault("mute")
        || hasFault("downgrade")
        || hasFault("lag")
        || hasFault("standby")
        || lines.stream().anyMatch(Line.CallSocket.class::isInstance)
        || lines.stream().anyMatch(Line.Connections.class::isInstance);
  }

  boolean appliesTo(Envelope envelope) {
    return !needsCallSocket || envelope == Envelope.WEBSOCKET;
  }

  private boolean hasFault(String action) {
    return lines.stream()
        .anyMatch(line -> line instanceof Line.Fault fault && fault.action().equals(action));
  }

  static Scenario read(Path file) throws IOException {
    var lines = new ArrayList<Line>();
    String sessionTimeout = "15s";
    String reads = "linearizable";
    boolean prefersLast = false;
    boolean includesCli = false;
    boolean needsCallSocket = false;
    boolean hasIngress = false;
    int minRelease = 0;
    Optional<SlowLink.Profile> link = Optional.empty();
    int number = 0;
    for (String text : Files.readAllLines(file)) {
      number++;
      String line = text.strip();
      if (line.startsWith(SESSION)) {
        sessionTimeout = line.substring(SESSION.length()).strip();
      } else if (line.startsWith(READS)) {
        reads = line.substring(READS.length()).strip();
      } else if (line.equals(PREFER_LAST)) {
        prefersLast = true;
      } else if (line.equals(WITH_CLI)) {
        includesCli = true;
      } else if (line.equals(WITH_INGRESS)) {
        hasIngress = true;
      } else if (line.equals(ONLY_WEBSOCKET)) {
        needsCallSocket = true;
      } else if (line.startsWith(SINCE)) {
        minRelease = Integer.parseInt(line.substring(SINCE.length()));
      } else if (line.startsWith("link ")) {
        link = Optional.of(parseLink(line));
      } else if (!line.isEmpty() && !line.startsWith("#")) {
        parseLine(lines, number, line);
      }
    }
    return new Scenario(
        String.valueOf(file.getFileName()),
        sessionTimeout,
        reads,
        prefersLast,
        includesCli,
        needsCallSocket,
        minRelease,
        new PlayerProxy.Network(link, hasIngress),
        List.copyOf(lines));
  }

  private static SlowLink.Profile parseLink(String line) {
    Matcher link = LINK.matcher(line);
    if (!link.matches()) {
      throw new IllegalArgumentException("expected a line such as \"link 4Mbit/s 20ms\": " + line);
    }
    return new SlowLink.Profile(
        Long.parseLong(link.group(1)) * 1_000_000,
        Duration.ofMillis(Long.parseLong(link.group(2))));
  }

  private static void parseLine(List<Line> lines, int number, String line) {
    String[] sides = line.split("=>", 2);
    String[] words = sides[0].strip().split("\\s+", 2);
    String response = sides.length == 2 ? sides[1].strip() : "ok";
    switch (words[0]) {
      case "await" -> {
        String[] condition = words[1].split("\\s+", 3);
        lines.add(
            switch (condition[0]) {
              case "present", "absent" ->
                  new Line.Await(number, condition[0].equals("present"), condition[1]);
              case "children" ->
                  new Line.Children(number, condition[1], Integer.parseInt(condition[2]));
              case "leased" -> new Line.Leased(number, condition[1]);
              case "socket" -> new Line.CallSocket(number);
              default -> throw new IllegalArgumentException("unknown condition: " + line);
            });
      }
      case "grant" -> {
        String[] grant = words[1].split("\\s+", 3);
        lines.add(new Line.Grant(number, grant[0], grant[1], grant[2]));
      }
      case "restart" -> lines.add(new Line.Restart(number, words[1]));
      case "connections" -> lines.add(new Line.Connections(number, Integer.parseInt(words[1])));
      case "kill",
          "freeze",
          "thaw",
          "pause",
          "resume",
          "cut",
          "expire",
          "hang",
          "stall",
          "mute",
          "lag",
          "proxy",
          "divert",
          "isolate",
          "balance",
          "standby",
          "downgrade",
          "partition",
          "heal",
          "hide",
          "mend" ->
          lines.add(new Line.Fault(number, words[0], words.length == 2 ? words[1] : ""));
      default -> {
        if (words.length == 2 && words[1].startsWith(UNTIL)) {
          lines.add(new Line.Until(number, words[0], words[1].substring(UNTIL.length()), response));
          return;
        }
        if (words.length == 2) {
          lines.add(new Line.Send(number, words[0], words[1]));
        }
        if (!response.equals(DEFERRED_RESPONSE)) {
          lines.add(new Line.Expect(number, words[0], response));
        }
      }
    }
  }

  /**
   * Returns whether {@code response} matches {@code pattern}.
   *
   * @param variables values captured by earlier patterns; new captures are added
   */
  static boolean matches(String pattern, String response, Map<String, String> variables) {
    String[] expected = pattern.split("\\s+");
    String[] words = response.split("\\s+");
    int wordIndex = 0;
    for (int i = 0; i < expected.length; i++) {
      if (wordIndex == words.length) {
        return false;
      }
      String word = words[wordIndex++];
      if (i + 2 < expected.length && expected[i + 1].equals(">")) {
        String lowerBound = variables.getOrDefault(expected[i + 2], expected[i + 2]);
        if (Long.parseLong(word) <= Long.parseLong(lowerBound)) {
          return false;
        }
        variables.put(expected[i], word);
        i += 2;
      } else if (expected[i].startsWith("$")) {
        String previous = variables.putIfAbsent(expected[i], word);
        if (previous != null && !previous.equals(word)) {
          return false;
        }
      } else if (!expected[i].equals("*") && !expected[i].equals(word)) {
        return false;
      }
    }
    return wordIndex == words.length;
  }
}
