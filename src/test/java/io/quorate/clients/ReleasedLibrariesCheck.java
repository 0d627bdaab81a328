package io.quorate.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.cluster.SecureCluster;
import io.quorate.state.FormatLevel;
import io.quorate.testing.Releases;
import io.quorate.testing.Waits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/**
 * Upgrades a secure 3-member cluster of the last release, rolls it back, upgrades it again and
 * finalizes it, under load from that release's client libraries and this build's. The release's
 * libraries also play their scenarios before and after finalization. This is the part "libraries"
 * of {@code tools/compat/upgrade/run}; Maven does not select a class of this name.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ReleasedLibrariesCheck {
  private static final ObjectMapper JSON = new ObjectMapper();

  private static final Path CURRENT_CLIENTS = Path.of("clients").toAbsolutePath();

  /** Selects scenarios by the end of their name. */
  private static final String SELECTED_SCENARIO = System.getProperty("quorate.scenario", "");

  private static final boolean PLAYS_ALL_SCENARIOS =
      Boolean.getBoolean("quorate.allScenarios") || !SELECTED_SCENARIO.isEmpty();

  /** The child of the root that holds the results of the loads. */
  private static final String LOADS = "loads";

  @TempDir static Path directory;
  private static DeliberateBreaks breaks;
  private static Path releasedClients;
  private static SecureCluster cluster;
  private static ScenarioRunner runner;
  private static LibraryLoad upgradeLoad;
  private static LibraryLoad finalizationLoad;
  private static int releasedLevel;

  @BeforeAll
  static void startReleasedCluster() throws IOException, InterruptedException {
    String breaksFile =
        Objects.requireNonNull(
            System.getProperty("quorate.breaks"), "start this with tools/compat/upgrade/run");
    breaks = new DeliberateBreaks(Files.readString(Path.of(breaksFile)));
    releasedClients = Releases.directory(Releases.last()).resolve("clients");
    Map<String, Path> loadPrograms = new TreeMap<>();
    programs(releasedClients)
        .forEach(program -> loadPrograms.put("released-" + Player.language(program), program));
    programs(CURRENT_CLIENTS)
        .forEach(program -> loadPrograms.put("current-" + Player.language(program), program));
    String[] clients =
        Stream.concat(ScenarioRunner.PLAYER_NAMES.stream(), loadPrograms.keySet().stream())
            .toArray(String[]::new);
    cluster = SecureCluster.ofRelease(Releases.last(), directory, 3, clients);
    runner = new ScenarioRunner(cluster, directory);
    upgradeLoad = new LibraryLoad(cluster, loadPrograms, "/" + LOADS + "/upgrade", directory);
    finalizationLoad =
        new LibraryLoad(cluster, loadPrograms, "/" + LOADS + "/finalization", directory);
    releasedLevel = formatLevel(cluster.leader());
  }

  @AfterAll
  static void stopCluster() {
    cluster.close();
  }

  @TestFactory
  @Order(0)
  Stream<DynamicTest> currentScenariosPassOnTheLastRelease() throws IOException {
    return play(
        runner,
        CURRENT_CLIENTS,
        scenario -> playsAtTheReleasedLevel(scenario) && scenario.minRelease() <= releasedLevel);
  }

  @Test
  @Order(1)
  void upgradeRollbackAndSecondUpgradeLoseNoWriteLockOrEvent() throws Exception {
    runner.restartDeadMembers();

    upgradeLoad.runDuring(
        () -> {
          cluster.installThisBuild();
          restartEachMember(FormatLevel.NEWEST);
          cluster.installRelease(Releases.last());
          restartEachMember(releasedLevel);
          cluster.installThisBuild();
          restartEachMember(FormatLevel.NEWEST);
        });
  }

  @TestFactory
  @Order(2)
  Stream<DynamicTest> scenariosPassBeforeFinalization() throws Exception {
    return playReleasedScenarios("unfinalized", ReleasedLibrariesCheck::playsAtTheReleasedLevel);
  }

  @Test
  @Order(3)
  void finalizationLosesNoWriteLockOrEvent() throws Exception {
    runner.restartDeadMembers();
    assertThat(formatLevel(cluster.leader())).isEqualTo(releasedLevel);

    finalizationLoad.runDuring(
        () -> {
          finalizationLoad.startBurst();
          await()
              .until(
                  () -> cluster.send(1, "POST", "/cluster/upgrade", "").statusCode(),
                  status -> status == 200);
          for (int id = 1; id <= cluster.size(); id++) {
            int member = id;
            await().until(() -> formatLevel(member), level -> level == FormatLevel.NEWEST);
            assertIsClosed(member);
          }
        });

    upgradeLoad.assertResultsOnEachMember();
  }

  @TestFactory
  @Order(4)
  Stream<DynamicTest> scenariosPassAfterFinalization() throws Exception {
    return playReleasedScenarios("finalized", ReleasedLibrariesCheck::playsAfterFinalization);
  }

  @TestFactory
  @Order(5)
  Stream<DynamicTest> eachDeliberateBreakOccurred() {
    return PLAYS_ALL_SCENARIOS && SELECTED_SCENARIO.isEmpty()
        ? Stream.of(
            DynamicTest.dynamicTest(
                "exceptions.toml",
                () ->
                    assertThat(breaks.unused()).as("UNUSED entries of exceptions.toml").isEmpty()))
        : Stream.empty();
  }

  /**
   * Restarts one member at a time, the leader last. The cluster must keep the release's level.
   *
   * @param supportedLevel the highest format level of the installed build
   */
  private static void restartEachMember(int supportedLevel) throws Exception {
    int leader = cluster.leader();
    for (int i = 1; i <= cluster.size(); i++) {
      int id = (leader + i - 1) % cluster.size() + 1;
      upgradeLoad.startBurst();
      cluster.member(id).terminate(Waits.TIMEOUT);
      cluster.start(id).awaitReady();
      assertThat(formatLevel(id)).isEqualTo(releasedLevel);
      assertIsClosed(id);
    }
    await("the level that each member supports")
        .untilAsserted(
            () ->
                assertThat(get(leader, "/cluster").required("members"))
                    .hasSize(cluster.size())
                    .extracting(member -> member.path("formatLevel").asInt(0))
                    .containsOnly(supportedLevel));
  }

  /** A certificate of the cluster's CA gives no access without a grant. */
  private static void assertIsClosed(int member) throws IOException, InterruptedException {
    var response = cluster.send(cluster.stranger(), member, "GET", "/znodes/" + LOADS, "");
    assertThat(response.statusCode()).as(response::body).isEqualTo(403);
  }

  /** All scenarios take minutes, so only the weekly run has them. */
  private static boolean playsAtTheReleasedLevel(Scenario scenario) {
    return PLAYS_ALL_SCENARIOS
        ? usesSharedCluster(scenario)
        : ClientsIT.BASIC_SCENARIOS.contains(scenario.name());
  }

  /** {@link SecureClientsIT} plays all scenarios on each push, with this build's libraries. */
  private static boolean playsAfterFinalization(Scenario scenario) {
    return PLAYS_ALL_SCENARIOS || ClientsIT.BASIC_SCENARIOS.contains(scenario.name());
  }

  /** A scenario with a partition starts a finalized cluster of this build. */
  private static boolean usesSharedCluster(Scenario scenario) {
    return !scenario.hasPartition();
  }

  private static Stream<DynamicTest> playReleasedScenarios(String phase, Predicate<Scenario> filter)
      throws Exception {
    runner.restartDeadMembers();
    deleteZnodesOfScenarios();
    var gatedRunner =
        new ScenarioRunner(cluster, directory, mismatch -> breaks.assertCovers(phase, mismatch));
    return play(gatedRunner, releasedClients, filter);
  }

  /**
   * Assigns the libraries to the players as {@link SecureClientsIT} does, which checks the grants.
   */
  private static Stream<DynamicTest> play(
      ScenarioRunner scenarioRunner, Path clients, Predicate<Scenario> filter) throws IOException {
    List<Scenario> scenarios = scenarios(clients);
    assertThat(scenarios)
        .as("scenarios in %s", clients)
        .anyMatch(ReleasedLibrariesCheck::isSelected);
    return scenarios.stream()
        .filter(filter.and(ReleasedLibrariesCheck::isSelected))
        .map(
            scenario ->
                DynamicTest.dynamicTest(
                    scenario.name(),
                    () ->
                        scenarioRunner.play(
                            scenario, programs(clients), scenarios.indexOf(scenario))));
  }

  private static boolean isSelected(Scenario scenario) {
    return scenario.name().endsWith(SELECTED_SCENARIO + ".scenario");
  }

  private static List<Path> programs(Path clients) {
    return Stream.of("java", "javascript", "python")
        .map(language -> clients.resolve(language).resolve("player"))
        .toList();
  }

  private static List<Scenario> scenarios(Path clients) throws IOException {
    var scenarios = new ArrayList<Scenario>();
    try (Stream<Path> entries = Files.list(clients.resolve("scenarios"))) {
      for (Path file :
          entries.filter(entry -> entry.toString().endsWith(".scenario")).sorted().toList()) {
        scenarios.add(Scenario.read(file));
      }
    }
    return scenarios;
  }

  /** Scenarios use fixed paths, and expect them to be missing. */
  private static void deleteZnodesOfScenarios() throws Exception {
    for (JsonNode child : get(1, "/children?path=/").required("children")) {
      if (!List.of("zookeeper", LOADS).contains(child.asString())) {
        var response =
            cluster.send(1, "DELETE", "/znodes/" + child.asString() + "?recursive=true", "");
        assertThat(response.statusCode()).as(response::body).isIn(204, 404);
      }
    }
  }

  private static int formatLevel(int member) throws IOException, InterruptedException {
    return get(member, "/cluster").required("formatLevel").asInt();
  }

  private static JsonNode get(int member, String path) throws IOException, InterruptedException {
    return JSON.readTree(cluster.send(member, "GET", path, "").body());
  }
}
