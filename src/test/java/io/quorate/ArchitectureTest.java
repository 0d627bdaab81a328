package io.quorate;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.conditions.ArchConditions.be;
import static com.tngtech.archunit.lang.conditions.ArchConditions.callMethodWhere;
import static com.tngtech.archunit.lang.conditions.ArchConditions.dependOnClassesThat;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.fields;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.methods;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaCall;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.conditions.ArchConditions;
import io.quorate.server.QuorateServer;
import io.quorate.server.env.SystemEnvironment;
import io.quorate.state.FormatLevel;
import io.quorate.state.Policies;
import io.quorate.state.RulePermissions;
import io.quorate.state.State;
import io.quorate.state.apply.StateMachine;
import io.quorate.state.history.History;
import io.quorate.state.tree.ZnodeTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks package layering, the confinement of third-party libraries and the determinism of the
 * state machine, on the compiled classes.
 */
@Tag("static")
class ArchitectureTest {
  /** A constant of {@link FormatLevel}, or what a level is compared with. */
  private static final Pattern LEVEL_USE =
      Pattern.compile("(FormatLevel\\.[A-Z_]+)\\b|[lL]evel(?:\\(\\))?\\s+[<>]=?\\s+(\\d+)\\b");

  /** A constant of another class than {@link FormatLevel} in the place of a level. */
  private static final Pattern FOREIGN_LEVEL =
      Pattern.compile(
          "(?:\\blevel(?:\\(\\))?\\s+[<>]=?\\s+|new Requirements\\(\\s*)"
              + "(?!FormatLevel\\.)(?:[A-Z]\\w+\\.)*[A-Z_]{2,}\\b");

  /** The top-level packages, lowest layer first. Each may import only those before it. */
  private static final List<String> LAYERS =
      List.of(
          "client",
          "config",
          "storage",
          "state",
          "security",
          "consensus",
          "server",
          "backup",
          "query",
          "protocol",
          "member",
          "junit",
          "migration",
          "cli",
          "app");

  /**
   * A finer ordering of the same classes. A class belongs to the component with the longest name
   * that is a prefix of its package.
   */
  private static final List<String> COMPONENTS =
      List.of(
          "client",
          "config",
          "security.logging",
          "storage.files",
          "security.tls",
          "storage.encryption",
          "state.tree",
          "state.bytes",
          "protocol.zookeeper.jute",
          "state.mvcc",
          "state",
          "state.codec",
          "security.auth",
          "server.expiry",
          "server.watch",
          "consensus",
          "storage.checkpoint",
          "server",
          "server.watch.stream",
          "backup",
          "migration.etcd.snapshot",
          "migration",
          "migration.zookeeper",
          "server.recipes",
          "query",
          "protocol.dns",
          "protocol.zookeeper",
          "protocol.etcd",
          "migration.etcd",
          "member",
          "junit",
          "protocol.http",
          "migration.http",
          "migration.mirror",
          "cli",
          "app");

  /** The packages that must compute the same result on every member. */
  private static final String DETERMINISTIC = "io.quorate.state..";

  private static final JavaClasses PRODUCTION_CLASSES =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .importPackages("io.quorate");

  @Test
  void everyClassBelongsToAComponent() {
    check(classes().should(be(inComponents(COMPONENTS))));
  }

  @Test
  void layersImportOnlyLowerLayers() {
    for (int i = 0; i < LAYERS.size() - 1; i++) {
      assertNoImport(
          LAYERS.get(i),
          LAYERS.stream()
              .skip(i + 1L)
              .map(layer -> "io.quorate." + layer + "..")
              .toArray(String[]::new));
    }
  }

  @Test
  void componentsImportOnlyLowerComponents() {
    for (int i = 0; i < COMPONENTS.size(); i++) {
      assertIndependent(COMPONENTS.get(i), COMPONENTS.subList(i + 1, COMPONENTS.size()));
    }
  }

  @Test
  void unrelatedComponentsAreIndependent() {
    assertIndependent(
        "consensus",
        List.of(
            "state.tree",
            "state.bytes",
            "state",
            "state.codec",
            "security.auth",
            "server.expiry",
            "server.watch"));
    assertIndependent("security.auth", List.of("server.expiry", "server.watch"));
    assertIndependent(
        "server.expiry",
        List.of("state.tree", "state.bytes", "state", "state.codec", "security.auth"));
    assertIndependent("storage.checkpoint", List.of("consensus"));
    assertIndependent(
        "backup", List.of("consensus", "storage.checkpoint", "server.watch", "server.expiry"));
    assertIndependent("protocol.zookeeper", List.of("server.recipes", "query"));
    assertIndependent(
        "protocol.etcd",
        List.of(
            "consensus",
            "storage.checkpoint",
            "state.codec",
            "server.recipes",
            "query",
            "protocol.zookeeper",
            "migration.zookeeper"));
    for (String http : List.of("protocol.http", "migration.http", "migration.mirror")) {
      assertIndependent(http, List.of("protocol.zookeeper", "consensus", "storage.checkpoint"));
    }
    assertIndependent(
        "cli",
        List.of(
            "state",
            "server.watch",
            "consensus",
            "storage.checkpoint",
            "server",
            "server.watch.stream",
            "protocol.zookeeper",
            "protocol.http",
            "migration.http",
            "migration.mirror"));
    assertIndependent(
        "query",
        List.of(
            "consensus",
            "storage.checkpoint",
            "server",
            "server.watch.stream",
            "state.codec",
            "server.expiry",
            "server.watch",
            "server.recipes"));
    assertIndependent(
        "server.recipes",
        List.of("consensus", "storage.checkpoint", "state.codec", "state.bytes", "server.expiry"));
  }

  /**
   * The classes of {@code protocol} and {@code query} that search what the caller may not read.
   * Each must filter its own result through the view.
   */
  private static final Map<String, List<String>> UNFILTERED_READERS =
      Map.of(
          "rebuild or scan a tree for the view",
          List.of("ReadViews", "ReplayedReads", "VersionHistory", "ChangesTable", "PathRanges"),
          "plan or guard a write, which concerns unreadable znodes too",
          List.of(
              "CopyPlanner",
              "RestorePlan",
              "RestoreScope",
              "RecordPlanner",
              "LiveRecipes",
              "PreviewGuard",
              "StaleBatchGuard",
              "LockoutGuard",
              "WiderAccessGuard",
              "Registrations",
              "PurgeController",
              "SetupDiff",
              "SetupReader",
              "SetupReport",
              "SetupPreview",
              "RestoreResumeCheck",
              "RequestParser",
              "ExistingValueCheck",
              "ProposedValues"),
          "estimate a request's memory",
          List.of("Predictions", "LockRequests", "ServiceController"),
          "report on the whole cluster",
          List.of(
              "AccessChecks", "ContainerCheck", "ZnodeChecks", "ReachSearch", "PolicyController"),
          "serve DNS, which has no caller",
          List.of("DnsResponder", "ServiceIndex", "ServiceRecords"));

  @Test
  void onlyTheCallersViewAuthorizesReads() {
    check(
        noClasses()
            .that()
            .resideInAnyPackage("io.quorate.protocol..", "io.quorate.query..")
            .should(accessMethods(State.class, "isAllowed.*|isEventVisibleTo|mayListPolicy"))
            .orShould(accessMethods(Policies.class, "isAllowed|hides"))
            .orShould(accessMethods(RulePermissions.class, ".*")));
  }

  @Test
  void handlersReadZnodesThroughTheCallersView() {
    String names =
        String.join("|", UNFILTERED_READERS.values().stream().flatMap(List::stream).toList());
    check(
        noClasses()
            .that()
            .resideInAnyPackage("io.quorate.protocol..", "io.quorate.query..")
            .and()
            .haveNameNotMatching(".*\\.(" + names + ")(\\$.*)?")
            .should(accessMethods(State.class, "find|effectiveAcl"))
            .orShould(accessMethods(History.class, "from|entries|pin"))
            .orShould(
                accessMethods(
                    ZnodeTree.class, "find|contains|children.*|forEach.*|diff|allMatch|sample")));
  }

  /** Includes method references. */
  private static ArchCondition<JavaClass> accessMethods(Class<?> owner, String namePattern) {
    return ArchConditions.accessTargetWhere(
        DescribedPredicate.describe(
            owner.getSimpleName() + "." + namePattern,
            (JavaAccess<?> access) ->
                access.getTargetOwner().isEquivalentTo(owner)
                    && access.getName().matches(namePattern)));
  }

  /** The Java client's internal packages use only the values and errors of its API. */
  @Test
  void clientPackagesAreLayered() {
    String api = "io.quorate.client";
    List<String> packageNames = List.of("support", "transport", "retry", "watch", "session");
    for (int i = 0; i < packageNames.size() - 1; i++) {
      assertNoImport(
          "client.internal." + packageNames.get(i),
          packageNames.stream()
              .skip(i + 1L)
              .map(packageName -> api + ".internal." + packageName)
              .toArray(String[]::new));
    }
    assertNoImport("client.internal.support", api);
    assertNoImport("client.internal.transport", api);
    DescribedPredicate<JavaClass> values =
        DescribedPredicate.describe(
            "enums, RawResponse and QuorateException",
            type ->
                type.getBaseComponentType().isEnum()
                    || List.of("RawResponse", "QuorateException").contains(type.getSimpleName()));
    check(
        noClasses()
            .that()
            .resideInAPackage(api + ".internal..")
            .should(
                dependOnClassesThat(resideInAnyPackage(api).and(DescribedPredicate.not(values)))));
    assertConfined(api + ".internal..", api + "..");
  }

  /** The order is {@code state.history}, {@code state}, {@code state.apply}. */
  @Test
  void statePackagesAreLayered() {
    String state = "io.quorate.state";
    assertNoImport("state.history", state, state + ".apply");
    check(
        noClasses()
            .that()
            .resideInAPackage(state)
            .should()
            .dependOnClassesThat()
            .resideInAPackage(state + ".apply"));
  }

  /**
   * The top layer is {@code MicroRaftReplicator}'s package, which creates either a voter or an
   * observer.
   */
  @Test
  void microRaftPackagesAreLayered() {
    String top = "io.quorate.consensus.microraft";
    List<String> packageNames = List.of("frame", "node", "store", "observer");
    for (int i = 0; i < packageNames.size(); i++) {
      Stream<String> upperPackages =
          packageNames.stream().skip(i + 1L).map(packageName -> top + "." + packageName);
      assertNoImport(
          "consensus.microraft." + packageNames.get(i),
          Stream.concat(Stream.of(top), upperPackages).toArray(String[]::new));
    }
  }

  /**
   * The request pipeline in {@code server} uses limits, history, monitoring and watch streams. The
   * session, cluster and key-value services use the pipeline.
   */
  @Test
  void serverPackagesAreLayeredAroundRequestPipeline() {
    String server = "io.quorate.server";
    String[] upperPackages = {server + ".session..", server + ".cluster..", server + ".kv.."};
    for (String lowerPackage : List.of("limit", "env", "history", "monitoring", "watch.stream")) {
      assertNoImport("server." + lowerPackage, server);
      assertNoImport("server." + lowerPackage, upperPackages);
    }
    check(
        noClasses()
            .that()
            .resideInAPackage(server)
            .and()
            .doNotBelongToAnyOf(QuorateServer.class)
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage(upperPackages));
  }

  /** The services use {@code auth}, and all of them use the shared types in {@code rpc}. */
  @Test
  void etcdPackagesAreLayered() {
    String etcd = "io.quorate.protocol.etcd";
    assertNoImport("protocol.etcd.rpc", etcd, etcd + ".auth", etcd + ".kv", etcd + ".cluster");
    assertNoImport("protocol.etcd.auth", etcd, etcd + ".kv", etcd + ".cluster");
    assertNoImport("protocol.etcd.kv", etcd, etcd + ".cluster");
    assertNoImport("protocol.etcd.cluster", etcd, etcd + ".kv");
  }

  /**
   * The shared infrastructure packages are layered. Resource packages depend only on them, as do
   * the filters and configuration in the top package.
   */
  @Test
  void httpResourcesDependOnlyOnSharedInfrastructure() {
    String top = "io.quorate.protocol.http";
    List<String> packageNames =
        Stream.of("connection", "exchange", "access", "handler", "description")
            .map(packageName -> top + "." + packageName)
            .toList();
    for (int i = 0; i < packageNames.size(); i++) {
      check(
          noClasses()
              .that()
              .resideInAPackage(packageNames.get(i))
              .should()
              .dependOnClassesThat()
              .resideInAnyPackage(packageNames.stream().skip(i + 1L).toArray(String[]::new)));
    }
    DescribedPredicate<JavaClass> shared = resideInAnyPackage(packageNames.toArray(String[]::new));
    check(
        slices()
            .matching(top + ".(*)..")
            .should()
            .notDependOnEachOther()
            .ignoreDependency(DescribedPredicate.alwaysTrue(), shared)
            // A setup contains rules.
            .ignoreDependency(
                resideInAnyPackage(top + ".setup"), resideInAnyPackage(top + ".rules")));
    check(
        noClasses()
            .that()
            .resideInAPackage(top)
            .should(
                dependOnClassesThat(
                    resideInAnyPackage(top + ".*..").and(DescribedPredicate.not(shared)))));
    assertNoImport("protocol.http.*", top);
  }

  @Test
  void topLevelPackagesHaveNoCycles() {
    check(slices().matching("io.quorate.(*)..").should().beFreeOfCycles());
  }

  @Test
  void librariesAreConfinedToTheirPackages() {
    assertConfined("io.microraft..", "io.quorate.consensus.microraft..");
    assertConfined("com.dynatrace.hash4j..", "io.quorate.state.tree..");
    assertConfined("software.amazon..", "io.quorate.backup..");
    assertConfined("org.h2..", "io.quorate.storage.checkpoint.mvstore..");
    // The ZooKeeper port and the peer transport each use Netty directly. The etcd port uses the
    // Netty pipeline under Vert.x, for example to coalesce packets.
    assertConfined(
        "io.netty..",
        "io.quorate.protocol.dns",
        "io.quorate.server.discovery", // parses IP addresses without resolving names
        "io.quorate.security.tls", // likewise, and buffers the input of TLS handlers
        "io.quorate.app.warmup", // encodes and decodes HTTP/2 frames
        "io.quorate.protocol.zookeeper..",
        "io.quorate.consensus.transport..",
        "io.quorate.protocol.etcd");
    assertConfined(
        "org.springframework..",
        "io.quorate.protocol.http..",
        "io.quorate.migration.http",
        "io.quorate.migration.mirror",
        "io.quorate.app..",
        "io.quorate.security.auth");
    // The only part of Spring that auth may use is bcrypt, which is a standalone library.
    check(
        noClasses()
            .that()
            .resideInAPackage("io.quorate.security.auth..")
            .should(
                dependOnClassesThat(
                    resideInAnyPackage("org.springframework..")
                        .and(DescribedPredicate.not(resideInAnyPackage("..crypto.bcrypt"))))));
    assertConfined(
        "tools.jackson..",
        "io.quorate.server.discovery",
        "io.quorate.server.rules",
        "io.quorate.query..",
        "io.quorate.protocol.http..",
        "io.quorate.migration.http",
        "io.quorate.migration.mirror",
        "io.quorate.cli..",
        "io.quorate.app..");
    assertConfined("com.networknt..", "io.quorate.server.rules");
    assertConfined("com.google.re2j..", "io.quorate.server.rules");
    assertConfined("com.google.crypto.tink..", "io.quorate.storage.encryption..");
    assertConfined("org.apache.commons.io..", "io.quorate.storage.files");
    assertConfined("org.bouncycastle..", "io.quorate.security.tls", "io.quorate.cli.init");
    assertConfined("picocli..", "io.quorate.cli..");
    // The Java client is also released as a separate artefact.
    assertConfined("io.quorate.client..", "io.quorate.client..", "io.quorate.cli..");
    assertConfined("org.junit..", "io.quorate.junit..");
    assertConfined(
        "com.fasterxml..",
        "io.quorate.protocol.http..",
        "io.quorate.migration.http",
        "io.quorate.migration.mirror",
        "io.quorate.app..");
    assertConfined("io.micrometer..", "io.quorate.app..");
    assertConfined("io.vertx..", "io.quorate.protocol.etcd..");
    assertConfined("com.google.protobuf..", "io.quorate.protocol.etcd..", "io.quorate.state.bytes");
  }

  /**
   * No member serves below the minimum level, so only the replay of old logs needs the lower ones.
   * The compiler inlines constants, so this reads the sources.
   */
  @Test
  void onlyTheStateKnowsLevelsUpToTheMinimum() throws IOException, ReflectiveOperationException {
    Path main = Path.of("src/main/java/io/quorate");
    var violations = new ArrayList<String>();
    try (Stream<Path> files = Files.walk(main)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        if (file.startsWith(main.resolve("state"))) {
          continue;
        }
        for (MatchResult use : LEVEL_USE.matcher(Files.readString(file)).results().toList()) {
          String level = use.group(1) != null ? use.group(1) : use.group(2);
          if (!level.equals("FormatLevel.MIN_SERVING")
              && valueOf(level) <= FormatLevel.MIN_SERVING) {
            violations.add(file + ": " + use.group());
          }
        }
      }
    }
    assertThat(violations).isEmpty();
  }

  /** Returns the value of a literal, or of a constant of {@link FormatLevel}. */
  private static int valueOf(String level) throws ReflectiveOperationException {
    return level.startsWith("FormatLevel.")
        ? FormatLevel.class.getField(level.substring(level.indexOf('.') + 1)).getInt(null)
        : Integer.parseInt(level);
  }

  /** {@link FormatLevel} lists all that a level changes. */
  @Test
  void levelsAreComparedOnlyWithConstantsOfFormatLevel() throws IOException {
    var violations = new ArrayList<String>();
    try (Stream<Path> files = Files.walk(Path.of("src/main/java/io/quorate"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        FOREIGN_LEVEL
            .matcher(Files.readString(file))
            .results()
            .forEach(use -> violations.add(file + ": " + use.group()));
      }
    }
    assertThat(violations).isEmpty();
  }

  @Test
  void loggingUsesOnlySlf4j() {
    check(
        noClasses()
            .that()
            .resideOutsideOfPackage("io.quorate.client..") // the Java client has no dependencies
            .should()
            .dependOnClassesThat()
            .belongToAnyOf(java.util.logging.Logger.class, System.Logger.class));
  }

  /**
   * A running member applies commands only in {@code Applier}. {@code LogReplay} replays a recorded
   * log offline.
   */
  @Test
  void onlyApplierAndLogReplayApplyCommands() {
    check(
        noClasses()
            .that()
            .doNotHaveFullyQualifiedName("io.quorate.server.Applier")
            .and()
            .doNotHaveFullyQualifiedName("io.quorate.server.LogReplay")
            .and()
            .doNotBelongToAnyOf(StateMachine.class)
            .should(
                callMethodWhere(
                    call(
                        "StateMachine.apply",
                        StateMachine.class,
                        name -> name.startsWith("apply")))));
  }

  @Test
  void stateDependsOnlyOnJdkAndHash4j() {
    check(
        classes()
            .that(inComponents(List.of("state.tree", "state.bytes", "state.mvcc", "state")))
            .should()
            .onlyDependOnClassesThat(
                resideInAnyPackage(
                        DETERMINISTIC,
                        "java.lang..",
                        "java.util",
                        "java.util.zip",
                        "java.util.function",
                        "java.util.stream",
                        "java.nio..",
                        "java.io",
                        "java.time",
                        "com.dynatrace.hash4j..",
                        "com.google.protobuf",
                        "org.jspecify..")
                    .or(DescribedPredicate.describe("arrays", JavaClass::isArray))
                    .or(DescribedPredicate.describe("primitives", JavaClass::isPrimitive))));
  }

  @Test
  void deterministicCodeUsesNoClockRandomnessOrThreads() {
    for (String packageName :
        List.of(DETERMINISTIC, "io.quorate.server.expiry", "io.quorate.server.watch")) {
      ArchRule rule =
          noClasses()
              .that()
              .resideInAPackage(packageName)
              .should(
                  dependOnClassesThat(
                      belongToAnyOf(Thread.class, Random.class, Clock.class, Instant.class)))
              .orShould(
                  callMethodWhere(
                      call(
                          "the system clock",
                          System.class,
                          name -> name.equals("nanoTime") || name.equals("currentTimeMillis"))))
              .orShould(
                  callMethodWhere(call("Math.random", Math.class, name -> name.equals("random"))));
      check(rule);
    }
  }

  /** The simulation replaces the environment and the clock, and controls nothing else. */
  @Test
  void serverGetsThreadsTimersAndRandomnessFromItsEnvironment() {
    check(
        noClasses()
            .that()
            .resideInAPackage("io.quorate.server..")
            .and()
            .resideOutsideOfPackage("io.quorate.server.monitoring") // affects no response
            .and()
            .doNotBelongToAnyOf(SystemEnvironment.class, io.quorate.server.Clock.class)
            .and()
            .doNotHaveSimpleName("WorkMeter") // measures real CPU time
            .should(
                dependOnClassesThat(
                    belongToAnyOf(
                        Executors.class,
                        ThreadPoolExecutor.class,
                        ScheduledThreadPoolExecutor.class,
                        java.util.concurrent.ForkJoinPool.class,
                        java.util.Timer.class,
                        Random.class,
                        SecureRandom.class,
                        ThreadLocalRandom.class,
                        Clock.class)))
            .orShould(
                callMethodWhere(
                    call(
                        "the system clock",
                        System.class,
                        name -> name.matches("nanoTime|currentTimeMillis"))))
            .orShould(callMethodWhere(call("Instant.now", Instant.class, "now"::equals)))
            .orShould(
                callMethodWhere(
                    call(
                        "a thread",
                        Thread.class,
                        name -> !name.matches("currentThread|interrupt"))))
            .orShould(
                callMethodWhere(
                    call(
                        "a timer",
                        CompletableFuture.class,
                        name -> name.matches("delayedExecutor|.*Timeout"))))
            .orShould(
                callMethodWhere(
                    DescribedPredicate.describe(
                        "the common pool",
                        call ->
                            call.getName().endsWith("Async")
                                && call.getTarget().getRawParameterTypes().stream()
                                    .noneMatch(type -> type.isEquivalentTo(Executor.class))))));
  }

  /** Their iteration order differs between members, or between runs of the same member. */
  @Test
  void deterministicCodeUsesNoUnorderedCollections() {
    check(
        noClasses()
            .that()
            .resideInAPackage(DETERMINISTIC)
            .should(dependOnClassesThat(belongToAnyOf(HashMap.class, HashSet.class)))
            .orShould(
                callMethodWhere(
                    call("Set.of", Set.class, name -> name.equals("of") || name.equals("copyOf"))))
            .orShould(
                callMethodWhere(
                    call(
                        "Map.of",
                        Map.class,
                        name -> name.startsWith("of") || name.equals("copyOf")))));
  }

  @Test
  void deterministicCodeDoesNotUseDefaultLocale() {
    DescribedPredicate<JavaCall<?>> withoutLocale =
        DescribedPredicate.describe(
            "a String method that uses the default locale",
            call ->
                call.getTargetOwner().isEquivalentTo(String.class)
                    && List.of("format", "formatted", "toLowerCase", "toUpperCase")
                        .contains(call.getName())
                    && call.getTarget().getRawParameterTypes().stream()
                        .noneMatch(type -> type.isEquivalentTo(Locale.class)));
    check(
        noClasses()
            .that()
            .resideInAPackage(DETERMINISTIC)
            .should(callMethodWhere(withoutLocale))
            .orShould(
                callMethodWhere(
                    call("Locale.getDefault", Locale.class, name -> name.equals("getDefault")))));
  }

  @Test
  void deterministicCodeUsesNoFloatingPoint() {
    DescribedPredicate<JavaClass> floating =
        DescribedPredicate.describe(
            "floating point",
            type ->
                List.of("float", "double", "java.lang.Float", "java.lang.Double")
                    .contains(type.getName()));
    check(
        fields()
            .that()
            .areDeclaredInClassesThat()
            .resideInAPackage(DETERMINISTIC)
            .should()
            .notHaveRawType(floating));
    check(
        methods()
            .that()
            .areDeclaredInClassesThat()
            .resideInAPackage(DETERMINISTIC)
            .should()
            .notHaveRawReturnType(floating));
    check(
        noClasses()
            .that()
            .resideInAPackage(DETERMINISTIC)
            .should(
                callMethodWhere(
                    DescribedPredicate.describe(
                        "a method that takes or returns floating point",
                        call ->
                            floating.test(call.getTarget().getRawReturnType())
                                || call.getTarget().getRawParameterTypes().stream()
                                    .anyMatch(floating)))));
  }

  /** A blocked event loop stalls every connection that it serves. */
  @Test
  void zooKeeperProtocolNeverBlocks() {
    check(
        noClasses()
            .that()
            .resideInAPackage("io.quorate.protocol.zookeeper..")
            .should(
                callMethodWhere(
                    call(
                        "join or get",
                        CompletableFuture.class,
                        name -> name.equals("join") || name.equals("get"))))
            .orShould(callMethodWhere(call("get", Future.class, name -> name.equals("get"))))
            .orShould(callMethodWhere(call("sleep", Thread.class, name -> name.equals("sleep")))));
  }

  private static void assertIndependent(String component, List<String> others) {
    check(
        noClasses()
            .that(inComponents(List.of(component)))
            .should(dependOnClassesThat(inComponents(others))));
  }

  private static DescribedPredicate<JavaClass> inComponents(List<String> components) {
    return cachedByPackage(
        DescribedPredicate.describe(
            "in " + components, type -> components.contains(componentOf(type))));
  }

  /** A rule tests every dependency, and their targets are in few packages. */
  private static DescribedPredicate<JavaClass> cachedByPackage(
      DescribedPredicate<JavaClass> predicate) {
    var results = new HashMap<String, Boolean>();
    return DescribedPredicate.describe(
        predicate.getDescription(),
        type -> results.computeIfAbsent(type.getPackageName(), name -> predicate.test(type)));
  }

  private static String componentOf(JavaClass type) {
    String name = type.getBaseComponentType().getPackageName() + ".";
    return COMPONENTS.stream()
        .filter(component -> name.startsWith("io.quorate." + component + "."))
        .max(Comparator.comparingInt(String::length))
        .orElse("");
  }

  private static void assertNoImport(String packageName, String... others) {
    check(
        noClasses()
            .that()
            .resideInAPackage("io.quorate." + packageName + "..")
            .should()
            .dependOnClassesThat(cachedByPackage(resideInAnyPackage(others))));
  }

  private static void assertConfined(String library, String... allowedPackages) {
    check(
        noClasses()
            .that()
            .resideOutsideOfPackages(allowedPackages)
            .should()
            .dependOnClassesThat(cachedByPackage(resideInAnyPackage(library))));
  }

  private static DescribedPredicate<JavaCall<?>> call(
      String description, Class<?> owner, java.util.function.Predicate<String> name) {
    return DescribedPredicate.describe(
        description,
        call -> call.getTargetOwner().isAssignableTo(owner) && name.test(call.getName()));
  }

  private static void check(ArchRule rule) {
    rule.check(PRODUCTION_CLASSES);
  }
}
