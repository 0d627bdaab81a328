package io.quorate.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.cluster.LocalCluster;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/**
 * Plays the conformance scenarios, which mix the client libraries of all languages, on a 3-member
 * cluster.
 */
@Requires(Prerequisite.UNIX_TOOLS)
class ClientsIT {
  private static final Path SCENARIOS = Path.of("clients/scenarios");
  static final List<String> BASIC_SCENARIOS =
      List.of(
          "caches.scenario",
          "data.scenario",
          "features.scenario",
          "lock.scenario",
          "services.scenario",
          "snapshots.scenario",
          "updates.scenario");

  /** With the basic ones, these cover what a library's HTTP envelope does differently. */
  private static final List<String> TRANSPORT_SCENARIOS =
      List.of("leader-killed.scenario", "proxy.scenario", "unanswered.scenario", "waits.scenario");

  /**
   * A refused upgrade adds only the fallback to the HTTP envelope. No other envelope of a push has
   * these scenarios, so they need no new cluster.
   */
  private static final List<String> FALLBACK_SCENARIOS =
      List.of("groups.scenario", "timeouts.scenario");

  /** The scenarios whose znodes the current cluster has. */
  private static final Set<String> PLAYED = new HashSet<>();

  @TempDir static Path directory;
  private static LocalCluster cluster;
  private static ScenarioRunner runner;

  @BeforeAll
  static void startCluster() throws IOException, InterruptedException {
    cluster = new LocalCluster(3, Files.createTempDirectory(directory, "cluster"), List.of());
    runner = new ScenarioRunner(cluster, directory);
    PLAYED.clear();
  }

  @AfterAll
  static void stopCluster() {
    cluster.close();
  }

  @TestFactory
  Stream<DynamicTest> allClientsPassBasicScenarios() throws IOException {
    return scenarios(ClientsIT::runnerFor, Envelope.WEBSOCKET, BASIC_SCENARIOS::contains);
  }

  @TestFactory
  @Tag("campaign")
  @Tag("scheduled") // SecureClientsIT runs them on each push
  Stream<DynamicTest> allClientsPassRemainingScenarios() throws IOException {
    return scenarios(
        ClientsIT::runnerFor, Envelope.WEBSOCKET, name -> !BASIC_SCENARIOS.contains(name));
  }

  @TestFactory
  @Tag("campaign")
  Stream<DynamicTest> scenariosPassOverHttp() throws IOException {
    return scenarios(
        ClientsIT::runnerFor,
        Envelope.HTTP,
        name -> BASIC_SCENARIOS.contains(name) || TRANSPORT_SCENARIOS.contains(name));
  }

  @TestFactory
  @Tag("campaign")
  Stream<DynamicTest> scenariosPassWithRefusedUpgrade() throws IOException {
    return scenarios(ClientsIT::runnerFor, Envelope.REFUSED, FALLBACK_SCENARIOS::contains);
  }

  @TestFactory
  @Tag("campaign")
  @Tag("scheduled")
  Stream<DynamicTest> remainingScenariosPassOverHttp() throws IOException {
    return scenarios(
        ClientsIT::runnerFor,
        Envelope.HTTP,
        name -> !BASIC_SCENARIOS.contains(name) && !TRANSPORT_SCENARIOS.contains(name));
  }

  @TestFactory
  @Tag("campaign")
  @Tag("scheduled")
  Stream<DynamicTest> remainingScenariosPassWithRefusedUpgrade() throws IOException {
    return scenarios(
        ClientsIT::runnerFor, Envelope.REFUSED, name -> !FALLBACK_SCENARIOS.contains(name));
  }

  /** A scenario expects its paths to be absent, so its second envelope needs a new cluster. */
  private static ScenarioRunner runnerFor(String scenario)
      throws IOException, InterruptedException {
    if (PLAYED.contains(scenario)) {
      stopCluster();
      startCluster();
    }
    PLAYED.add(scenario);
    return runner;
  }

  /** Provides the runner of a scenario, by its name. */
  interface Runners {
    ScenarioRunner get(String scenario) throws IOException, InterruptedException;
  }

  /**
   * {@code -Dquorate.scenario=proxy|lock} selects scenarios, {@code -Dquorate.language=java} one
   * client, and {@code -Dquorate.envelope=http} one envelope.
   */
  static Stream<DynamicTest> scenarios(
      Runners runners, Envelope envelope, Predicate<String> includesFile) throws IOException {
    if (!System.getProperty("quorate.envelope", envelope.name())
        .equalsIgnoreCase(envelope.name())) {
      return Stream.empty();
    }
    String language = System.getProperty("quorate.language", "");
    String pattern = ".*(" + System.getProperty("quorate.scenario", "") + ")\\.scenario";
    List<Path> players =
        Player.findPrograms("player").stream()
            .filter(program -> language.isEmpty() || program.endsWith(Path.of(language, "player")))
            .filter(program -> Player.interpreter(program).skipReason().isEmpty())
            .toList();
    assertThat(players).as("players of the installed languages").isNotEmpty();
    List<Path> files;
    try (Stream<Path> entries = Files.list(SCENARIOS)) {
      files = entries.filter(file -> file.toString().matches(pattern)).sorted().toList();
    }
    var tests = new ArrayList<DynamicTest>();
    for (Path file : files) {
      Scenario scenario = Scenario.read(file);
      if (includesFile.test(scenario.name()) && scenario.appliesTo(envelope)) {
        boolean withCli = scenario.includesCli() && language.isEmpty();
        tests.add(
            DynamicTest.dynamicTest(
                scenario.name() + " " + envelope,
                () -> {
                  ScenarioRunner selected = runners.get(scenario.name());
                  selected.use(envelope);
                  selected.play(scenario, players, files.indexOf(file), withCli);
                }));
      }
    }
    return tests.stream();
  }

  /** Is skipped, and so reported, for each language that the scenarios run without. */
  @TestFactory
  Stream<DynamicTest> eachClientConnects() throws IOException {
    return Player.findPrograms("player").stream()
        .map(
            program ->
                DynamicTest.dynamicTest(Player.language(program), () -> assertConnects(program)));
  }

  private static void assertConnects(Path program) throws IOException, InterruptedException {
    Player.interpreter(program).assume();
    try (var player = new Player("a", program, runner.httpPorts(), "15s", directory)) {
      player.send("get /missing");

      assertThat(player.readResponse()).isEqualTo("absent");
      assertThat(player.proxy().hasCarriedCalls()).as("uses /calls by default").isTrue();
    }
  }
}
