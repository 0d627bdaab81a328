package io.quorate.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.migration.zookeeper.EnsembleFollower;
import io.quorate.migration.zookeeper.MigrationService;
import io.quorate.state.Migration;
import io.quorate.state.Migration.DigestCheck;
import io.quorate.state.Migration.Stage;
import io.quorate.state.tree.ZPath;
import io.quorate.testing.ExternalEnsemble;
import io.quorate.testing.MemberProcess;
import io.quorate.testing.TestServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;

/**
 * Measures how often a cutover from 3 ZooKeeper servers with 4 writers is blocked because the final
 * zxid is unconfirmed, and checks that a confirmed one has every acknowledged write.
 *
 * <p>Servers get SIGKILL. To save CPU time, a round ends with the confirmation, and the next one
 * restarts the killed followers. Arguments: order, rounds, seed, directory, the servers' version
 * and classpath.
 */
public final class CutoverStalls {
  private static final int TICK_MS = 2_000;
  private static final int WRITERS = 4;
  private static final int WRITE_PAUSE_MS = 10;

  private enum Order {
    /** Both followers, as soon as the phase is {@code taking-over}. */
    TOGETHER,
    /** Each follower as soon as the status names it. */
    NAMED,
    /** Each follower at a random time after the status names it, as by hand. */
    LATE
  }

  private final ExternalEnsemble ensemble;
  private final TestServer server;
  private final MigrationService migrations;
  private final AtomicInteger acknowledgedVersion = new AtomicInteger();

  private CutoverStalls(ExternalEnsemble ensemble, TestServer server, EnsembleFollower follower) {
    this.ensemble = ensemble;
    this.server = server;
    migrations = new MigrationService(server.server, follower, 1);
    follower.start();
  }

  public static void main(String[] arguments) throws Exception {
    Order order = Order.valueOf(arguments[0].toUpperCase(Locale.ROOT));
    int rounds = Integer.parseInt(arguments[1]);
    var random = new Random(Long.parseLong(arguments[2]));
    Path dir = Files.createTempDirectory(Files.createDirectories(Path.of(arguments[3])), "stalls");
    var release = new ExternalEnsemble.Release(arguments[4], arguments[5], "64m");
    int blocked = 0;
    try (var ensemble = new ExternalEnsemble(3, dir, MemberProcess.freePorts(3), release)) {
      for (int round = 1; round <= rounds; round++) {
        int leader = ensemble.leader();
        List<Integer> followers =
            IntStream.rangeClosed(1, 3).filter(id -> id != leader).boxed().toList();
        try (var server = TestServer.start();
            var follower =
                new EnsembleFollower(
                    server.coordinator(), server.sessions(), dir, Optional.empty())) {
          blocked +=
              new CutoverStalls(ensemble, server, follower).run(order, leader, followers, random)
                  ? 0
                  : 1;
        }
        System.out.printf("order=%s, rounds=%d, blocked=%d%n", order, round, blocked);
        followers.forEach(ensemble::start);
        IntStream.rangeClosed(1, 3).forEach(ensemble::awaitServing);
      }
    }
  }

  /** Returns whether the final zxid was confirmed. */
  private boolean run(Order order, int leader, List<Integer> followers, Random random)
      throws Exception {
    migrations.start(new Migration.Source(ensemble.addresses(), "", false, "", "")).join();
    poll(() -> server.coordinator().state().migration().digestCheck() == DigestCheck.EQUAL);
    ExecutorService threads = Executors.newCachedThreadPool();
    try {
      for (int i = 0; i < WRITERS; i++) {
        threads.submit(() -> write(leader));
      }
      poll(() -> acknowledgedVersion.get() > 0);
      Thread.sleep(random.nextInt(TICK_MS));
      assertThat(migrations.startCutover(false).join().state().migration().stage())
          .isEqualTo(Stage.TAKING_OVER);
      poll(() -> !problems().contains("preparing the cutover"));
      for (int id : followers) {
        if (order != Order.TOGETHER) {
          poll(() -> problems().contains("stop server " + id));
          Thread.sleep(order == Order.LATE ? random.nextInt(TICK_MS) : 0);
        }
        ensemble.kill(id);
      }
      poll(() -> !ensemble.fourLetterWord(leader, "srvr").contains("Mode: "));
      poll(() -> problems().contains("stop server " + leader) || problems().contains("is blocked"));
    } finally {
      threads.shutdownNow();
    }
    if (problems().contains("is blocked") || problems().contains("may be running")) {
      System.out.println(problems());
      return false;
    }
    assertThat(Objects.requireNonNull(server.coordinator().state().find(ZPath.ROOT)).version())
        .isGreaterThanOrEqualTo(acknowledgedVersion.get());
    return true;
  }

  /** Writes through the leader until it steps down. */
  private Void write(int leader) throws IOException, InterruptedException, KeeperException {
    try (var client =
        new ZooKeeper("127.0.0.1:" + ensemble.clientPorts()[leader - 1], 10_000, event -> {})) {
      while (true) {
        acknowledgedVersion.accumulateAndGet(
            client.setData("/", new byte[1], -1).getVersion(), Math::max);
        Thread.sleep(WRITE_PAUSE_MS);
      }
    }
  }

  private String problems() {
    return migrations.status().join().problems().toString();
  }

  private static void poll(Callable<Boolean> condition) {
    await().atMost(Duration.ofMinutes(1)).pollInterval(Duration.ofMillis(50)).until(condition);
  }
}
