package io.quorate.bench;

import io.quorate.bench.BenchOptions.OptionReader;
import io.quorate.bench.Profile.Operation;
import io.quorate.bench.Profile.Row;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * The command-line options of {@code tools/bench --profiles}. See {@link #HELP}.
 *
 * @param candidates the systems to measure; Quorate is the first
 * @param inFlight replaces the profiles' own numbers, unless it is empty
 */
record ProfileOptions(
    List<Profile> profiles,
    List<Candidate> candidates,
    List<Operation> operations,
    List<Integer> inFlight,
    int rounds,
    int coldRounds,
    int coldWindows,
    Duration measurementTime,
    Duration coldMeasurementTime,
    Duration warmUp,
    BenchOptions common) {

  static final String HELP =
      """
      Profiles compare clusters of 3 members under the conditions of rented machines. The clusters are warmed up once and
      then take turns. Requires Linux 5.19, a C compiler, iproute2, /dev/net/tun, root or user namespaces, and Go for etcd.

        idle      no other load, no added latency
        busy      2 processes spin beside the members
        cloud     1 ms round trip between members, 3 ms more per fsync
        regions   30 ms round trip between members
        restart   a rolling restart under REST writes: each round measures the next member as soon as it is ready
        cold      a new cluster per operation: the time until it is ready, and the throughput in successive windows

      Options, with defaults in brackets:
        --profiles LIST         the profiles to run, or all
        --systems LIST          quorate and any of zookeeper, etcd and baseline [zookeeper,quorate,etcd]
        --only LIST             operations: set (setData), read (linearizable, HTTP), put (etcd's load generator; needs
                                etcd's benchmark binary), rest-put and rest-get (REST, beside etcd's JSON gateway)
                                [set,read; all if etcd is among the systems]
        --outstanding LIST      requests in flight, except for read; cold takes the last number [per profile]
        --rounds N              [3]
        --seconds N             measurement time per row and round [3]
        --cold-rounds N         [2]
        --cold-seconds N        measurement time per row of restart, and per window of cold [10]
        --cold-windows N        [3]
        --first-warm-up N       JIT warm-up seconds for set and rest-put; put gets 1/2 of that, and each read 1/4 [60]
        --quorate ARGUMENTS     extra arguments for Quorate, but not for the baseline
        --quorate-java OPTIONS  extra JVM options for Quorate, but not for the baseline
        --setup COMMAND         shell command to run before Quorate's load, with the operator's CLI variables; not for the baseline
        --baseline PATH         adds a second Quorate: a jar, or a checkout that has built one [as a system: this build]
        --baseline-quorate ARGUMENTS, --baseline-java OPTIONS
                                extra arguments and JVM options for the baseline
        --out DIR               directory for profiles.md [target/bench]
      --classes, --jar, --java-jar, --plaintext, --heap, --sessions, --zookeeper-java and --zookeeper-version apply as above.
      """;

  private static final Set<String> SHARED =
      Set.of("jar", "heap", "sessions", "zookeeper-java", "out");

  /**
   * A system with its settings.
   *
   * @param arguments its {@link BenchOptions}
   * @param setup a shell command to run before the load, or empty
   */
  record Candidate(String label, SystemUnderTest system, List<String> arguments, String setup) {
    BenchOptions options() {
      return BenchOptions.parse(arguments.toArray(String[]::new));
    }
  }

  static ProfileOptions parse(String[] arguments) {
    Map<String, String> rawOptions = new LinkedHashMap<>();
    var shared = new ArrayList<String>();
    for (int i = 0; i < arguments.length; i++) {
      String name = arguments[i];
      if (BenchOptions.DEPLOYMENT_FLAGS.contains(name)) {
        shared.add(name);
      } else if (!name.startsWith("--") || i + 1 == arguments.length) {
        throw new IllegalArgumentException(name + " is not an option or is missing its value");
      } else if (SHARED.contains(name.substring(2))) {
        shared.addAll(List.of(name, arguments[++i]));
      } else {
        rawOptions.put(name.substring(2), arguments[++i]);
      }
    }
    var reader = new OptionReader(rawOptions);
    List<String> profiles = reader.getList("profiles", List.of("all"));
    List<Candidate> candidates = candidates(reader, shared);
    List<String> systems =
        candidates.stream().map(candidate -> candidate.system().fileName()).toList();
    var options =
        new ProfileOptions(
            profiles.equals(List.of("all"))
                ? List.of(Profile.values())
                : constants(Profile.class, profiles),
            candidates,
            constants(
                Operation.class,
                reader.getList(
                    "only",
                    systems.contains("etcd")
                        ? List.of("set", "read", "put", "rest-put", "rest-get")
                        : List.of("set", "read"))),
            reader.getIntList("outstanding", List.of()),
            positive(reader, "rounds", 3),
            positive(reader, "cold-rounds", 2),
            positive(reader, "cold-windows", 3),
            Duration.ofSeconds(positive(reader, "seconds", 3)),
            Duration.ofSeconds(positive(reader, "cold-seconds", 10)),
            Duration.ofSeconds(positive(reader, "first-warm-up", 60)),
            BenchOptions.parse(
                with(shared, "--systems", String.join(",", systems)).toArray(String[]::new)));
    if (!rawOptions.isEmpty()) {
      throw new IllegalArgumentException(
          "unknown options: --" + String.join(" --", rawOptions.keySet()));
    }
    if (options.inFlight.stream().anyMatch(count -> count < 1)) {
      throw new IllegalArgumentException("--outstanding must list positive numbers");
    }
    if (options.profiles.stream().allMatch(profile -> options.rows(profile).isEmpty())) {
      throw new IllegalArgumentException("these profiles have none of the operations of --only");
    }
    return options;
  }

  private static List<Candidate> candidates(OptionReader reader, List<String> shared) {
    var names = new ArrayList<>(reader.getList("systems", List.of("quorate", "zookeeper", "etcd")));
    if (!names.remove("quorate")) {
      throw new IllegalArgumentException("--systems must include quorate");
    }
    String baselinePath = reader.getString("baseline", "");
    boolean hasBaseline = names.remove("baseline") || !baselinePath.isEmpty();
    // The launcher and its training run may not suit another build, so both start with java -jar.
    if (!baselinePath.isEmpty()) {
      shared.add("--java-jar");
    }
    var candidates = new ArrayList<Candidate>();
    candidates.add(
        new Candidate(
            "Quorate",
            SystemUnderTest.QUORATE,
            with(
                shared,
                "--quorate",
                reader.getString("quorate", ""),
                "--quorate-java",
                reader.getString("quorate-java", "")),
            reader.getString("setup", "")));
    for (SystemUnderTest system : constants(SystemUnderTest.class, names)) {
      candidates.add(new Candidate(system.label(), system, shared, ""));
    }
    if (hasBaseline) {
      candidates.add(
          new Candidate(
              "baseline",
              SystemUnderTest.QUORATE,
              with(
                  baselinePath.isEmpty() ? shared : with(shared, "--jar", findJar(baselinePath)),
                  "--quorate",
                  reader.getString("baseline-quorate", ""),
                  "--quorate-java",
                  reader.getString("baseline-java", "")),
              ""));
    }
    return candidates;
  }

  private static String findJar(String path) {
    for (String name :
        List.of("", "quorate.jar", "target/quorate.jar", "target/quick/quorate.jar")) {
      Path jar = Path.of(path).resolve(name);
      if (Files.isRegularFile(jar)) {
        return jar.toString();
      }
    }
    throw new IllegalArgumentException(
        "--baseline " + path + " is not a jar and holds no quorate.jar; build it first");
  }

  private static List<String> with(List<String> arguments, String... more) {
    var all = new ArrayList<>(arguments);
    all.addAll(List.of(more));
    return all;
  }

  private static int positive(OptionReader reader, String name, int defaultValue) {
    int value = reader.getInt(name, defaultValue);
    if (value < 1) {
      throw new IllegalArgumentException("--" + name + " must be at least 1");
    }
    return value;
  }

  private static <E extends Enum<E>> List<E> constants(Class<E> type, List<String> names) {
    List<String> known =
        Arrays.stream(type.getEnumConstants())
            .map(constant -> constant.name().toLowerCase(Locale.ROOT).replace('_', '-'))
            .toList();
    var constants = new ArrayList<E>();
    for (String name : names) {
      if (!known.contains(name)) {
        throw new IllegalArgumentException("unknown name " + name + "; expected one of " + known);
      }
      constants.add(type.getEnumConstants()[known.indexOf(name)]);
    }
    return constants.stream().distinct().toList();
  }

  /** Returns the selected rows of a profile. */
  List<Row> rows(Profile profile) {
    var rows = new ArrayList<Row>();
    for (Row row : profile.rows()) {
      if (inFlight.isEmpty() || row.operation() == Operation.READ) {
        rows.add(row);
      } else if (profile == Profile.COLD) {
        rows.add(row.operation().at(inFlight.getLast()));
      } else {
        inFlight.forEach(count -> rows.add(row.operation().at(count)));
      }
    }
    return rows.stream().filter(row -> operations.contains(row.operation())).distinct().toList();
  }
}
