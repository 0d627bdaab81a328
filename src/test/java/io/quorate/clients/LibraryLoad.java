package io.quorate.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.cluster.SecureCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * A load with exact results from several client libraries. Each client holds a lock and an
 * ephemeral znode throughout, and in each round counts, writes, watches and passes an item through
 * a queue. Any error, and any lost or repeated write or event, fails. Not thread-safe.
 */
final class LibraryLoad {
  /** A procedure on the cluster, such as a rolling restart. */
  interface Procedure {
    void run() throws Exception;
  }

  /** Rounds without a pause would take most of the CPU time from a member that starts. */
  private static final Duration PAUSE = Duration.ofSeconds(2);

  private static final int BURST_ROUNDS = 4;

  private final Semaphore skippedPauses = new Semaphore(0);
  private final SecureCluster cluster;
  private final Map<String, Path> programs;
  private final String root;
  private final Path directory;
  private final List<Player> players = new ArrayList<>();
  private int rounds;

  /**
   * Prepares a load that {@link #runDuring} starts once.
   *
   * @param programs the player of each client, by the name of its certificate
   * @param root a missing znode, below which each client gets a subtree
   */
  LibraryLoad(SecureCluster cluster, Map<String, Path> programs, String root, Path directory) {
    this.cluster = cluster;
    this.programs = programs;
    this.root = root;
    this.directory = directory;
  }

  /**
   * Has the next rounds run without a pause, so that the procedure's next step meets requests in
   * flight. Only this method is thread-safe.
   */
  void startBurst() {
    skippedPauses.release(BURST_ROUNDS);
  }

  /** Runs one round before the procedure, paced rounds beside it, and one after it. */
  void runDuring(Procedure procedure) throws Exception {
    try (var executor = Executors.newSingleThreadExecutor()) {
      startPlayers();
      expect("lock $home/lock held", "held *");
      expect("create $home/alive 0 ephemeral", "ok");
      expect("set $home/value 0", "ok");
      expect("watch $home/value changes", "ok");
      runRound();
      Future<?> running =
          executor.submit(
              () -> {
                procedure.run();
                return null;
              });
      while (!running.isDone()) {
        runRound();
        boolean unused = skippedPauses.tryAcquire(PAUSE.toMillis(), TimeUnit.MILLISECONDS);
      }
      running.get();
      runRound();
      expect("poll $home/queue item 0", "none");
    } finally {
      players.forEach(Player::close);
    }
    assertResultsOnEachMember();
  }

  /** Each client's counter and fenced value must equal the number of rounds. */
  void assertResultsOnEachMember() throws IOException, InterruptedException {
    for (int id = 1; id <= cluster.size(); id++) {
      for (String client : programs.keySet()) {
        for (String znode : List.of("/counter", "/value")) {
          String path = home(client) + znode;
          assertThat(cluster.send(id, "GET", "/znodes" + path, "").body())
              .as("%s on member %d", path, id)
              .isEqualTo(Integer.toString(rounds));
        }
      }
    }
  }

  private void startPlayers() throws IOException {
    List<Integer> ports =
        IntStream.rangeClosed(1, cluster.size()).mapToObj(cluster::httpPort).toList();
    for (Map.Entry<String, Path> program : programs.entrySet()) {
      String client = program.getKey();
      cluster.grant(client, home(client), "create", "read", "write", "delete");
      var proxy = new PlayerProxy(ports, PlayerProxy.Transport.TLS_PASSTHROUGH);
      players.add(
          new Player(
              client,
              program.getValue(),
              proxy,
              "30s",
              directory,
              cluster.client(client).environment()));
    }
  }

  private void runRound() throws IOException, InterruptedException {
    String round = Integer.toString(++rounds);
    expect("add $home/counter 1", round);
    expect("write held $home/value " + round, "ok");
    expect("events changes 1", "changed:$home/value");
    expect("get $home/value", round + " " + round); // a repeated write would raise the version
    expect("set $home/alive " + round, "ok");
    expect("get $home/alive", round + " " + round); // a recreated znode has version 0
    expect("put $home/queue " + round, "ok");
    expect("take $home/queue item", round);
    expect("done item", "ok");
  }

  private void expect(String command, String pattern) throws IOException, InterruptedException {
    for (Player player : players) {
      player.send(command.replace("$home", home(player.name())));
    }
    for (Player player : players) {
      String expected = pattern.replace("$home", home(player.name()));
      assertThat(player.readResponse())
          .as("%s: %s", player, command)
          .matches(response -> Scenario.matches(expected, response, new HashMap<>()), expected);
    }
  }

  private String home(String client) {
    return root + "/" + client;
  }
}
