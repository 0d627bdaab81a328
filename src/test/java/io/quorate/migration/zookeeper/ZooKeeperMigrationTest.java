package io.quorate.migration.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.state.Migration;
import io.quorate.state.Migration.DigestCheck;
import io.quorate.state.Migration.Stage;
import io.quorate.state.Outcome;
import io.quorate.state.State;
import io.quorate.testing.InProcessEnsemble;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.TestServer;
import io.quorate.testing.Waits;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Migrates from real ZooKeeper servers that run in this process, up to and including the cutover.
 */
class ZooKeeperMigrationTest {
  private static final Pattern STOP_INSTRUCTION = Pattern.compile("stop server (\\d+) ");

  private static final Pattern START_INSTRUCTION = Pattern.compile("start server (\\d+) ");

  @TempDir Path dir;
  private TestServer server;
  private EnsembleFollower follower;
  private MigrationService migrations;

  @BeforeEach
  void setUp() {
    server = TestServer.start();
    follower = new EnsembleFollower(server.coordinator(), server.sessions(), dir, Optional.empty());
    migrations = new MigrationService(server.server, follower, 1);
    follower.start();
  }

  @AfterEach
  void tearDown() throws Exception {
    follower.close();
    server.close();
  }

  private State awaitState(Predicate<State> condition) {
    await()
        .pollInterval(Waits.SLOW_POLL)
        .untilAsserted(
            () ->
                assertThat(condition.test(server.coordinator().state()))
                    .as("%s", problems())
                    .isTrue());
    return server.coordinator().state();
  }

  private List<String> problems() {
    return migrations.status().join().problems();
  }

  private void startMigration(String clients, String quorum) throws InterruptedException {
    migrations.start(new Migration.Source(clients, quorum, false, "", "")).join();
    awaitState(state -> state.migration().digestCheck() == DigestCheck.EQUAL);
  }

  /**
   * Starts the cutover and, like an operator, stops and starts servers as the migration status
   * instructs.
   *
   * @return the IDs of the servers that were stopped
   */
  private Set<Integer> runCutover(InProcessEnsemble ensemble) throws Exception {
    awaitState(state -> migrations.startCutover(false).join().outcome() == Outcome.DONE);
    var stopped = new TreeSet<Integer>();
    await()
        .pollInSameThread()
        .pollInterval(Waits.SLOW_POLL)
        .untilAsserted(
            () -> {
              String instructions = String.join("\n", problems());
              Matcher stop = STOP_INSTRUCTION.matcher(instructions);
              if (stop.find() && stopped.add(Integer.parseInt(stop.group(1)))) {
                ensemble.stop(Integer.parseInt(stop.group(1)));
              }
              Matcher start = START_INSTRUCTION.matcher(instructions);
              if (start.find() && stopped.remove(Integer.parseInt(start.group(1)))) {
                ensemble.start(Integer.parseInt(start.group(1)));
              }
              assertThat(server.coordinator().state().migration().stage())
                  .as(instructions)
                  .isNotEqualTo(Stage.TAKING_OVER);
            });
    assertThat(server.coordinator().state().migration().stage()).isEqualTo(Stage.DONE);
    return stopped;
  }

  /** A follower's quorum port is closed, just like that of a stopped server. */
  @Test
  void oneClientAddressAndAllQuorumAddressesSuffice() throws Exception {
    try (var ensemble = new InProcessEnsemble(3, dir)) {
      startMigration(ensemble.clientAddress(2), ensemble.quorumAddresses(1, 2, 3));

      assertThat(runCutover(ensemble)).containsExactly(1, 2, 3);
    }
  }

  /** Each case gives the ensemble's {@code server.N} line and the addresses passed to Quorate. */
  @ParameterizedTest
  @CsvSource(
      delimiter = ' ',
      value = {
        "server.%d=localhost:%d:%d:participant;127.0.0.1:%d localhost:%2$d",
        "server.%d=127.0.0.1:%d:%d;%d 127.0.0.1:%1$d,localhost:%1$d,127.0.0.1:%3$d/kafka",
        "server.%d=[::1]:%d:%d;[::1]:%d [::1]:%3$d,[::1]:%1$d"
      })
  @Tag("campaign")
  void acceptsZooKeeperAddressFormats(String line, String from) throws Exception {
    if (line.contains("[::1]")) {
      Prerequisite.IPV6.assume();
    }
    try (var ensemble = new InProcessEnsemble(3, dir, line)) {
      startMigration(
          from.formatted(ensemble.clientPort(1), ensemble.clientPort(2), ensemble.clientPort(3)),
          "");

      assertThat(runCutover(ensemble)).containsExactly(1, 2, 3);
    }
  }

  /** With ZooKeeper's default settings, no transaction announces a membership change. */
  @Test
  void addedAndReplacedServersAreDiscovered() throws Exception {
    try (var ensemble = new InProcessEnsemble(3, dir)) {
      startMigration(ensemble.clientAddress(1), "");
      ensemble.stop(1);
      ensemble.stop(2);
      ensemble.stop(3);

      ensemble.startWith(2, 3, 4, 5, 6);
      awaitState(state -> follower.isInSync() && follower.ensemble().voters().size() == 5);

      assertThat(runCutover(ensemble)).containsExactly(2, 3, 4, 5, 6);
    }
  }

  /** Follows the procedure that the migration guide gives for a standalone server. */
  @Test
  void standaloneServerMigratesAfterAddingSecondServer() throws Exception {
    try (var ensemble = new InProcessEnsemble(2, dir)) {
      startMigration(ensemble.clientAddress(1), "");

      assertThat(runCutover(ensemble)).containsExactly(1, 2);
    }
  }
}
