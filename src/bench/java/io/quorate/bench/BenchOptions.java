package io.quorate.bench;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.zip.ZipFile;

/**
 * The command-line options of {@code tools/bench}. See {@link #HELP}.
 *
 * @param home the project's root directory
 * @param workDir the parent of the servers' directories
 * @param outDir the directory for the report
 * @param javaJar whether {@code java -jar} starts Quorate, instead of the package's launcher
 * @param jar the build of Quorate
 * @param concurrencyLevels the numbers of in-flight operations, connections or watchers; empty to
 *     use each workload's defaults
 */
record BenchOptions(
    Path home,
    Path workDir,
    Path outDir,
    Path javaHome,
    String zooKeeperClasspath,
    boolean quick,
    List<String> workloads,
    List<SystemUnderTest> systems,
    List<Integer> memberCounts,
    List<Integer> concurrencyLevels,
    int rounds,
    Duration warmUp,
    Duration measurementTime,
    Duration firstWarmUp,
    Duration steadyTime,
    int sessions,
    int kills,
    int znodes,
    int idleSessions,
    int growSmall,
    int growLarge,
    boolean plaintext,
    boolean javaJar,
    Path jar,
    String heap,
    String quorateJavaOptions,
    String zooKeeperJavaOptions,
    List<String> quorateArguments) {

  /** The options without a value that also apply to the profiles. */
  static final Set<String> DEPLOYMENT_FLAGS = Set.of("--plaintext", "--java-jar", "--plain");

  static final String HELP =
      """
      Compares the throughput, latency and resource usage of Quorate, ZooKeeper and etcd.
      The systems run the same workloads on this machine, one after another, with mTLS for clients and between members.
      Quorate runs as deployed: configured by quorate init, and started by the Debian package's launcher.

        tools/bench             all workloads
        tools/bench --quick     shorter runs of the main workloads, about 6 minutes
        tools/bench --profiles all
                                the profiles, described below

      Options, with defaults in brackets:
        --only LIST             workloads: %s
        --systems LIST          systems to measure [zookeeper,quorate,etcd]
        --members LIST          cluster sizes [3,1]
        --rounds N              runs per system, each on a fresh cluster [3; quick: 1]
        --seconds N             measurement time per workload [10; quick: 4]
        --warm-up N             warm-up seconds before each measurement [3; quick: 1]
        --first-warm-up N       JIT warm-up seconds after each cluster start and before zk-set-1k [30; quick: 20]
        --outstanding LIST      concurrency: in-flight operations, connections or watchers [per workload]
        --sessions N            ZooKeeper sessions that share the in-flight operations [12]
        --steady-seconds N      duration of the steady workload [600]
        --kills N               kills per round for leader-kill and first-write [5; quick: 2]
        --znodes N              znodes for the restart and heap workloads [1000000]
        --idle-sessions N       sessions for the idle workload [10000]
        --grow-small N          100-byte znodes to create; the default needs --heap 6g [10000000]
        --grow-large N          500 KB values to write [enough to fill 2/3 of the heap]
        --plaintext             no TLS in any system; Quorate is open to all clients and writes no audit log
        --java-jar, --plain     start Quorate with java -jar
        --jar FILE              the build of Quorate [target/quorate.jar]
        --classes               build with tools/test instead of Maven, and start those classes with java -jar
        --heap SIZE             -Xmx for ZooKeeper and Quorate [1g]
        --quorate-java OPTIONS  extra JVM options for Quorate
        --zookeeper-java OPTIONS
                                extra JVM options for ZooKeeper
        --quorate ARGUMENTS     extra arguments for Quorate, such as "--quorate.tick-time=1s"
        --zookeeper-version V   ZooKeeper release to compare with [3.9.5]
        --out DIR               directory for report.md, report.svg and results.csv [target/bench]
      """
          .formatted(String.join(",", Workload.names()));

  public static void main(String[] arguments) {
    System.out.print(HELP + "\n" + ProfileOptions.HELP);
  }

  static BenchOptions parse(String[] arguments) {
    Map<String, String> rawOptions = new LinkedHashMap<>();
    boolean quick = false;
    var flags = new HashSet<String>();
    for (int i = 0; i < arguments.length; i++) {
      String name = arguments[i];
      if (name.equals("--quick")) {
        quick = true;
      } else if (DEPLOYMENT_FLAGS.contains(name)) {
        flags.add(name);
      } else if (name.startsWith("--") && i + 1 < arguments.length) {
        rawOptions.put(name.substring(2), arguments[++i]);
      } else {
        throw new IllegalArgumentException(name + " is not an option or is missing its value");
      }
    }
    var reader = new OptionReader(rawOptions);
    String heap = reader.getString("heap", "1g");
    Path home = Path.of(System.getProperty("bench.home", ".")).toAbsolutePath().normalize();
    String jar = reader.getString("jar", "");
    var options =
        new BenchOptions(
            home,
            Path.of(System.getProperty("bench.work", System.getProperty("java.io.tmpdir"))),
            Path.of(reader.getString("out", "target/bench")),
            Path.of(System.getProperty("java.home")),
            System.getProperty("bench.zookeeper.classpath", ""),
            quick,
            reader.getList("only", quick ? Workload.quickNames() : Workload.names()),
            reader.getList("systems", List.of("zookeeper", "quorate", "etcd")).stream()
                .map(name -> SystemUnderTest.valueOf(name.toUpperCase(Locale.ROOT)))
                .toList(),
            reader.getIntList("members", List.of(3, 1)),
            reader.getIntList("outstanding", List.of()),
            reader.getInt("rounds", quick ? 1 : 3),
            Duration.ofSeconds(reader.getInt("warm-up", quick ? 1 : 3)),
            Duration.ofSeconds(reader.getInt("seconds", quick ? 4 : 10)),
            Duration.ofSeconds(reader.getInt("first-warm-up", quick ? 20 : 30)),
            Duration.ofSeconds(reader.getInt("steady-seconds", 600)),
            reader.getInt("sessions", 12),
            reader.getInt("kills", quick ? 2 : 5),
            reader.getInt("znodes", 1_000_000),
            reader.getInt("idle-sessions", 10_000),
            reader.getInt("grow-small", 10_000_000),
            reader.getInt("grow-large", GrowthWorkload.largeValueCount(heap)),
            flags.contains("--plaintext"),
            flags.contains("--java-jar")
                || flags.contains("--plain")
                || (!jar.isEmpty() && !isPackaged(jar)),
            jar.isEmpty() ? home.resolve("target/quorate.jar") : Path.of(jar).toAbsolutePath(),
            heap,
            reader.getString("quorate-java", ""),
            reader.getString("zookeeper-java", ""),
            splitWords(reader.getString("quorate", "")));
    if (!rawOptions.isEmpty()) {
      throw new IllegalArgumentException(
          "unknown options: --" + String.join(" --", rawOptions.keySet()));
    }
    options.workloads().forEach(Workload::fromLabel);
    return options;
  }

  /** The jar of {@code tools/test} only refers to its classes, so the launcher cannot start it. */
  private static boolean isPackaged(String jar) {
    try (var zip = new ZipFile(jar)) {
      return zip.getEntry("BOOT-INF/") != null;
    } catch (IOException e) {
      throw new IllegalArgumentException("cannot read " + jar + ": " + e, e);
    }
  }

  boolean isSelected(Workload workload) {
    return workloads.contains(workload.label());
  }

  List<Integer> concurrencyLevels(Workload workload) {
    return concurrencyLevels.isEmpty() ? workload.concurrencyLevels(quick) : concurrencyLevels;
  }

  private static List<String> splitWords(String text) {
    return text.isBlank() ? List.of() : List.of(text.trim().split("\\s+"));
  }

  /** Removes each option as it is read, so that only unknown options remain. */
  record OptionReader(Map<String, String> options) {
    String getString(String name, String defaultValue) {
      String value = options.remove(name);
      return value == null ? defaultValue : value;
    }

    int getInt(String name, int defaultValue) {
      return Integer.parseInt(getString(name, Integer.toString(defaultValue)));
    }

    List<String> getList(String name, List<String> defaultValue) {
      return Arrays.asList(getString(name, String.join(",", defaultValue)).split(","));
    }

    List<Integer> getIntList(String name, List<Integer> defaultValue) {
      var numbers = new ArrayList<Integer>();
      String value = options.remove(name);
      if (value == null) {
        return defaultValue;
      }
      for (String number : value.split(",")) {
        numbers.add(Integer.valueOf(number));
      }
      return numbers;
    }
  }
}
