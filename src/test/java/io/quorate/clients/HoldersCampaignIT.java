package io.quorate.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.Seeds;
import io.quorate.cluster.LocalCluster;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Fault-injection test of mutual exclusion: clients of all languages contend for one lock while the
 * leader is killed, clients are paused and their connections hang or break.
 *
 * <p>Options: {@code -Dquorate.campaign.seconds}, {@code -Dquorate.campaign.clients} (per
 * language), {@code -Dquorate.campaign.language=python} and {@code -Dquorate.seed}. A run of 10 min
 * or more also needs {@code -Djunit.jupiter.execution.timeout.mode=disabled}.
 */
@Tag("campaign")
@Requires(Prerequisite.UNIX_TOOLS)
class HoldersCampaignIT {
  private static final Duration KILL_PERIOD = Duration.ofSeconds(20);

  /** Generous because a fault can cost a client its position in the wait queue, repeatedly. */
  private static final Duration LOCK_WAIT_TIMEOUT = Duration.ofMinutes(30);

  private static final int MAX_FAULT_MS = 8_000;

  /** On average, 1 in this many clients is affected by a fault at any time. */
  private static final int CLIENTS_PER_FAULT = 4;

  private final Queue<String> violations = new ConcurrentLinkedQueue<>();
  private final AtomicInteger acquisitions = new AtomicInteger();
  private final AtomicInteger kills = new AtomicInteger();
  private final AtomicInteger pauses = new AtomicInteger();
  private final AtomicInteger networkFaults = new AtomicInteger();

  /** The highest fencing token reported so far. A client with a lower one has lost the lock. */
  private final AtomicLong highestFencingToken = new AtomicLong();

  private volatile boolean stopped;

  @Test
  void staleHolderNeverReportsHoldingTheLock(@TempDir Path directory) throws Exception {
    int seconds = Integer.getInteger("quorate.campaign.seconds", Seeds.scaled(60, 30));
    int clientsPerLanguage = Integer.getInteger("quorate.campaign.clients", Seeds.scaled(3, 2));
    String language = System.getProperty("quorate.campaign.language", "");
    long seed = Long.getLong("quorate.seed", System.nanoTime());
    System.out.println("HoldersCampaignIT, -Dquorate.seed=" + seed);
    var players = new ArrayList<Player>();
    try (var cluster = new LocalCluster(3, directory, List.of())) {
      List<Integer> httpPorts = IntStream.rangeClosed(1, 3).mapToObj(cluster::httpPort).toList();
      for (Path program : Player.findPrograms("player")) {
        boolean isSelected = language.isEmpty() || program.endsWith(Path.of(language, "player"));
        for (int i = 0; isSelected && i < clientsPerLanguage; i++) {
          Player.interpreter(program).assume();
          var player = new Player("p" + players.size(), program, httpPorts, "5s", directory);
          players.add(player);
          // Connect sequentially: if 100 clients started together, half of them would time out.
          player.send("children /");
          assertThat(player.readResponse())
              .as("first response of " + player)
              .doesNotStartWith("error")
              .doesNotStartWith(Player.NO_RESPONSE);
        }
      }
      var threads = new ArrayList<Thread>();
      players.forEach(player -> threads.add(Thread.ofVirtual().start(() -> contend(player))));

      injectFaults(cluster, players, new Random(seed), Duration.ofSeconds(seconds));
      stopped = true;
      players.forEach(Player::close);
      for (Thread thread : threads) {
        thread.join();
      }
    } finally {
      players.forEach(Player::close);
    }

    System.out.printf(
        "HoldersCampaignIT: %d clients, %s lock acquisitions, %s pauses, %s network faults, %s"
            + " killed members%n",
        players.size(), acquisitions, pauses, networkFaults, kills);
    assertThat(violations).isEmpty();
    assertThat(acquisitions).hasPositiveValue();
  }

  /** Acquires the lock repeatedly, and checks that the client detects when it has lost it. */
  private void contend(Player player) {
    try {
      contendUntilStopped(player);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void contendUntilStopped(Player player) throws InterruptedException {
    try {
      while (!stopped) {
        player.send("lock /prize r");
        String response = player.readResponse(LOCK_WAIT_TIMEOUT);
        if (response.matches("error [A-Z]+")) {
          continue; // The fault outlasted the client's timeout.
        }
        if (!response.startsWith("held ")) {
          recordViolation(player + " failed to acquire the lock: " + response);
          return;
        }
        long fencingToken = Long.parseLong(response.substring("held ".length()));
        highestFencingToken.accumulateAndGet(fencingToken, Math::max);
        acquisitions.incrementAndGet();
        checkHolderOnlyResponse(player, "holds r", "yes", fencingToken);
        checkHolderOnlyResponse(player, "write r /prize-by " + fencingToken, "ok", fencingToken);
        player.send("release r");
        player.readResponse(LOCK_WAIT_TIMEOUT);
      }
    } catch (IOException e) {
      recordViolation(player + " has exited: " + e + "; " + player.diagnostics());
    }
  }

  private void recordViolation(String violation) {
    if (!stopped) {
      violations.add(violation);
    }
  }

  /**
   * Sends a command and records a violation if a client with a stale fencing token returns {@code
   * holderResponse}.
   */
  private void checkHolderOnlyResponse(
      Player player, String command, String holderResponse, long fencingToken)
      throws IOException, InterruptedException {
    long highestBefore = highestFencingToken.get();
    player.send(command);
    if (player.readResponse(LOCK_WAIT_TIMEOUT).equals(holderResponse)
        && highestBefore > fencingToken) {
      violations.add(
          "%s responded \"%s\" to \"%s\" with fencing token %d, but another client already has %d"
              .formatted(player, holderResponse, command, fencingToken, highestBefore));
    }
  }

  private void injectFaults(
      LocalCluster cluster, List<Player> players, Random random, Duration duration)
      throws IOException, InterruptedException {
    long deadline = System.nanoTime() + duration.toNanos();
    long periodMs = MAX_FAULT_MS / 2 * CLIENTS_PER_FAULT / players.size();
    long lastKillNanos = System.nanoTime();
    var faults = new ArrayList<Thread>();
    while (System.nanoTime() < deadline) {
      Player victim = players.get(random.nextInt(players.size()));
      long durationMs = random.nextInt(MAX_FAULT_MS);
      switch (random.nextInt(3)) {
        case 0 -> faults.add(Thread.ofVirtual().start(() -> pause(victim, durationMs)));
        case 1 -> faults.add(startNetworkFault(victim, PlayerProxy.Condition.HANGING, durationMs));
        default ->
            faults.add(startNetworkFault(victim, PlayerProxy.Condition.DISCONNECTED, durationMs));
      }
      if (System.nanoTime() - lastKillNanos > KILL_PERIOD.toNanos()) {
        lastKillNanos = System.nanoTime();
        int leader = cluster.leader();
        cluster.member(leader).kill();
        kills.incrementAndGet();
        cluster.start(leader);
      }
      TimeUnit.MILLISECONDS.sleep(periodMs);
    }
    for (Thread fault : faults) {
      fault.join();
    }
  }

  private void pause(Player victim, long durationMs) {
    try {
      victim.signal("STOP");
      pauses.incrementAndGet();
      TimeUnit.MILLISECONDS.sleep(durationMs);
      victim.signal("CONT");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private Thread startNetworkFault(
      Player victim, PlayerProxy.Condition condition, long durationMs) {
    return Thread.ofVirtual()
        .start(
            () -> {
              victim.proxy().setCondition(condition);
              networkFaults.incrementAndGet();
              try {
                TimeUnit.MILLISECONDS.sleep(durationMs);
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
              }
              victim.proxy().setCondition(PlayerProxy.Condition.HEALTHY);
            });
  }
}
