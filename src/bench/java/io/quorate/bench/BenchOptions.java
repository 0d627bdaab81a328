package io.quorate.bench;

import io.quorate.bench.Workload.Row;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import java.util.zip.ZipFile;

/** The command-line options of {@code tools/bench}. See {@link #HELP}. */
final class BenchOptions {
  static final String HELP =
      """
      Compares Quorate with ZooKeeper and etcd on this machine, with mTLS for clients and between members. Quorate is configured by
      quorate init, and started by the Debian package's launcher. Each system is warmed up per workload; then they take turns.

        tools/bench             the first 2 minutes, then writes, reads, locks and watches; about 35 minutes
        tools/bench --quick     the same workloads on JVMs that are not yet warm; about 6 minutes
        tools/bench libraries   the client libraries beside Curator and kazoo; has its own --help

      Workloads:
        rest-put, rest-get      REST on a follower, beside etcd's JSON gateway; reads are linearizable
        put, range              etcd's gRPC API, over 3 connections per member
        set, set-1k, create, get, sync-get, exists, mix
                                ZooKeeper's Java client
        watch                   from sending a write to its event: WebSocket, etcd's gRPC watch, ZooKeeper's persistent watch
        lock                    one lock: HTTP with a session per acquisition; etcd's Lock service; Curator
        lock-session            the same, but Quorate's clients keep their sessions, as the others do
        watch-zk, watch-grpc, lock-curator
                                Quorate through the other system's protocol
        leader-kill             write downtime, with one kill per round

      Profiles; cloud and regions require Linux 5.19, a C compiler, iproute2, /dev/net/tun, and root or user namespaces:
        cold      each new cluster's time until it is ready, and its first workload's throughput in successive windows
        idle      no other load, no added latency
        busy      2 processes spin beside the members
        cloud     1 ms round trip between members, 3 ms more per fsync
        regions   30 ms round trip between members
        restart   a rolling restart under rest-put: each round measures the next member as soon as it is ready

      Options, with defaults in brackets:
        --profiles LIST         or all [cold,idle; with --only or --quick: idle]
        --only LIST             workloads [per profile]
        --outstanding LIST      requests in flight, watchers or contenders [per workload]
        --systems LIST          any of quorate, zookeeper, etcd, and baseline, a second Quorate [quorate,zookeeper,etcd]
        --members N             [3]
        --rounds N              [3; quick: 2]
        --seconds N             per round [10; quick: 2]
        --warm-up N             limit in seconds per workload and system; 0 for none [150; quick: 6]
        --first-warm-up N       the limit for a cluster's first workload [as --warm-up; quick: 21]
        --cold-rounds N         new clusters per system [1]
        --cold-windows N        [12]
        --cold-seconds N        per window [as --seconds]
        --sessions N            ZooKeeper sessions that share the requests in flight [12]
        --plaintext             no TLS in any system; Quorate is open to all clients and writes no audit log
        --java-jar              start Quorate with java -jar
        --jar FILE              the build of Quorate [target/quorate.jar]
        --classes               build with tools/test instead of Maven; without --jar, start those classes with java -jar
        --heap SIZE             -Xmx for Quorate and ZooKeeper, or default for none [614m, as in the Helm chart]
        --quorate ARGUMENTS, --quorate-java OPTIONS
                                extra arguments and JVM options for Quorate, but not for the baseline
        --baseline FILE         adds the baseline, with this jar [as --jar]
        --baseline-quorate ARGUMENTS, --baseline-java OPTIONS, --zookeeper-java OPTIONS
        --zookeeper-version V   [3.9.5]
        --etcd-single-port      etcd serves HTTP and gRPC on one port: its default, which it does not recommend
        --out DIR               directory for report.md and first-minutes.svg [target/bench]
      """;

  private static final Set<String> FLAGS =
      Set.of("--quick", "--plaintext", "--java-jar", "--etcd-single-port");

  /** A system with its settings. {@code jar} is the build of Quorate, which also runs init. */
  record Candidate(
      String label,
      SystemUnderTest system,
      Path jar,
      List<String> javaOptions,
      List<String> arguments) {}

  final Path home = Path.of(System.getProperty("bench.home", ".")).toAbsolutePath();
  final Path workDir = Path.of(System.getProperty("bench.work", "target"));
  final Path javaHome = Path.of(System.getProperty("java.home"));
  final Path outDir;
  final List<Profile> profiles;
  final List<Candidate> candidates;
  final int members;
  final int rounds;
  final int coldRounds;
  final int coldWindows;
  final int sessions;
  final Duration roundTime;
  final Duration coldWindow;
  final boolean plaintext;
  final boolean javaJar;
  final boolean etcdHttpPort;

  /** Each option is removed as it is read, so that only unknown ones remain. */
  private final Map<String, String> unread = new LinkedHashMap<>();

  private final List<Workload> only;
  private final List<Integer> clients;
  private final int warmUpSeconds;
  private final int firstWarmUpSeconds;

  BenchOptions(String... arguments) {
    for (int i = 0; i < arguments.length; i++) {
      String name = arguments[i];
      require(
          FLAGS.contains(name) || (name.startsWith("--") && i + 1 < arguments.length),
          name + " is not an option or is missing its value");
      unread.put(name, FLAGS.contains(name) ? "" : arguments[++i]);
    }
    boolean quick = flag("--quick");
    only =
        list("--only", "").stream()
            .map(name -> name.replaceFirst("^zk-", "").replaceFirst("^http-", "rest-")) // aliases
            .map(name -> constant(Workload.class, name))
            .toList();
    boolean isDefaultRun = only.isEmpty() && !quick && !unread.containsKey("--profiles");
    List<String> names = list("--profiles", isDefaultRun ? "cold,idle" : "idle");
    profiles =
        names.equals(List.of("all"))
            ? List.of(Profile.values())
            : names.stream().map(name -> constant(Profile.class, name)).sorted().toList();
    clients =
        list("--outstanding", "").stream().map(count -> parse("--outstanding", count, 1)).toList();
    boolean hasLimit = unread.containsKey("--warm-up");
    warmUpSeconds = number("--warm-up", quick ? 6 : 150, 0);
    firstWarmUpSeconds = number("--first-warm-up", quick && !hasLimit ? 21 : warmUpSeconds, 0);
    members = number("--members", 3, 1);
    rounds = number("--rounds", quick ? 2 : 3, 1);
    roundTime = Duration.ofSeconds(number("--seconds", quick ? 2 : 10, 1));
    coldRounds = number("--cold-rounds", 1, 1);
    coldWindows = number("--cold-windows", 12, 1);
    coldWindow = Duration.ofSeconds(number("--cold-seconds", roundTime.toSeconds(), 1));
    sessions = number("--sessions", 12, 1);
    outDir = Path.of(text("--out", "target/bench"));
    plaintext = flag("--plaintext");
    etcdHttpPort = !flag("--etcd-single-port");
    candidates = readCandidates();
    javaJar =
        flag("--java-jar")
            || !candidates.stream().allMatch(candidate -> isPackaged(candidate.jar()));
    require(unread.isEmpty(), "unknown options: " + String.join(" ", unread.keySet()));
    require(
        candidates.stream().anyMatch(this::isMeasured),
        "these systems and profiles have none of the workloads");
    require(
        members >= 3
            || !(only.contains(Workload.LEADER_KILL) || profiles.contains(Profile.RESTART)),
        "leader-kill and restart require at least 3 members");
  }

  private List<Candidate> readCandidates() {
    var names = new ArrayList<>(list("--systems", "quorate,zookeeper,etcd"));
    if (unread.containsKey("--baseline")) {
      names.add("baseline");
    }
    String size = text("--heap", "614m");
    String heap = size.equals("default") ? "" : "-Xmx" + size + " ";
    Path jar = Path.of(text("--jar", home + "/target/quorate.jar")).toAbsolutePath();
    Path baseline = Path.of(text("--baseline", jar.toString())).toAbsolutePath();
    var all = new LinkedHashMap<String, Candidate>();
    all.put(
        "quorate",
        new Candidate(
            "Quorate",
            SystemUnderTest.QUORATE,
            jar,
            words(heap + text("--quorate-java", "")),
            words(text("--quorate", ""))));
    all.put(
        "baseline",
        new Candidate(
            "baseline",
            SystemUnderTest.QUORATE,
            baseline,
            words(heap + text("--baseline-java", "")),
            words(text("--baseline-quorate", ""))));
    all.put(
        "zookeeper",
        new Candidate(
            "ZooKeeper",
            SystemUnderTest.ZOOKEEPER,
            jar,
            words(heap + text("--zookeeper-java", "")),
            List.of()));
    all.put("etcd", new Candidate("etcd", SystemUnderTest.ETCD, jar, List.of(), List.of()));
    require(all.keySet().containsAll(names), "--systems takes any of " + all.keySet());
    all.keySet().retainAll(names);
    return List.copyOf(all.values());
  }

  List<Row> rows(Profile profile) {
    Stream<Row> rows =
        only.isEmpty()
            ? profile.rows.stream()
            : only.stream()
                .flatMap(workload -> workload.defaultClients().stream().map(workload::at));
    return rows.flatMap(
            row ->
                clients.isEmpty() || row.workload() == Workload.LEADER_KILL
                    ? Stream.of(row)
                    : clients.stream().map(row.workload()::at))
        .filter(row -> profile != Profile.RESTART || row.workload() == Workload.REST_PUT)
        .filter(row -> profile != Profile.COLD || row.workload() != Workload.LEADER_KILL)
        .distinct()
        .toList();
  }

  boolean isMeasured(Candidate candidate) {
    return profiles.stream()
        .flatMap(profile -> rows(profile).stream())
        .anyMatch(row -> row.workload().isSupportedBy(candidate.system()));
  }

  Duration warmUpLimit(boolean isFirst) {
    return Duration.ofSeconds(isFirst ? firstWarmUpSeconds : warmUpSeconds);
  }

  /** The jar of {@code tools/test} only refers to its classes, so the launcher cannot start it. */
  private static boolean isPackaged(Path jar) {
    try (var zip = new ZipFile(jar.toFile())) {
      return zip.getEntry("BOOT-INF/") != null;
    } catch (IOException e) {
      throw new IllegalArgumentException("cannot read the jar " + jar + ": " + e, e);
    }
  }

  private boolean flag(String name) {
    return unread.remove(name) != null;
  }

  private String text(String name, String defaultValue) {
    String value = unread.remove(name);
    return value == null ? defaultValue : value;
  }

  private List<String> list(String name, String defaultValue) {
    return words(text(name, defaultValue).replace(',', ' '));
  }

  private int number(String name, long defaultValue, int min) {
    return parse(name, text(name, Long.toString(defaultValue)), min);
  }

  private static int parse(String name, String value, int min) {
    require(
        value.matches("\\d{1,9}") && Integer.parseInt(value) >= min,
        name + " takes a whole number of at least " + min);
    return Integer.parseInt(value);
  }

  private static List<String> words(String text) {
    return text.isBlank() ? List.of() : List.of(text.trim().split("\\s+"));
  }

  private static <E extends Enum<E>> E constant(Class<E> type, String name) {
    List<String> known = Stream.of(type.getEnumConstants()).map(BenchOptions::nameOf).toList();
    require(known.contains(name), "unknown name " + name + "; expected one of " + known);
    return type.getEnumConstants()[known.indexOf(name)];
  }

  static String nameOf(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  private static void require(boolean condition, String message) {
    if (!condition) {
      throw new IllegalArgumentException(message);
    }
  }
}
