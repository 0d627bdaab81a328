package io.quorate.protocol.zookeeper;

import com.sun.management.UnixOperatingSystemMXBean;
import io.quorate.consensus.Replicator;
import io.quorate.consensus.Replicator.Progress;
import io.quorate.security.auth.CallerView;
import io.quorate.server.monitoring.AdminCommands;
import io.quorate.server.monitoring.AdminCommands.CommandResponse;
import io.quorate.state.Clearance;
import io.quorate.state.ClusterSettings;
import io.quorate.state.State;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Implements ZooKeeper's four-letter words, the admin commands that are sent in place of a frame's
 * length. Output prefixes match ZooKeeper's, because scripts strip them.
 */
final class FourLetterWords {
  /** Starts with a ZooKeeper version, from which clients infer the supported requests. */
  private static final String VERSION = "3.9.5-quorate";

  /** ZooKeeper's format for its build time. */
  private static final DateTimeFormatter BUILT_ON =
      DateTimeFormatter.ofPattern("', built on 'yyyy-MM-dd HH:mm 'UTC'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  /**
   * All of ZooKeeper's four-letter words. Unsupported ones are rejected with ZooKeeper's own
   * message.
   */
  static final Set<String> KNOWN =
      Set.of(
          "conf", "cons", "crst", "dirs", "dump", "envi", "gtmk", "hash", "isro", "mntr", "ruok",
          "srst", "srvr", "stat", "stmk", "wchc", "wchp", "wchs");

  private static final Set<String> SUPPORTED =
      Set.of(
          "conf", "cons", "crst", "dirs", "dump", "envi", "isro", "mntr", "ruok", "srst", "srvr",
          "stat", "wchc", "wchp", "wchs");

  /** Maximum number of entries per list in a reply; longer lists are truncated. */
  private static final int MAX_LINES = 100_000;

  /** Heap of a line of a reply and of its entries in lists, without a path. */
  private static final long LINE_BYTES = 400;

  /** Heap of a character of a reply, in its builder, its string and its encoding. */
  private static final long CHAR_BYTES = 8;

  private static final long SET_ENTRY_BYTES = 48;

  /** Words that are served even when there is no leader. */
  private static final Set<String> SERVED_WITHOUT_LEADER = Set.of("conf", "envi", "ruok");

  /** Words that a closed cluster serves to every client. */
  private static final Set<String> PROBES =
      Set.of("envi", "isro", "mntr", "ruok", "srvr", "stat", "wchs");

  private final ZooKeeperPort server;
  private final String version;

  FourLetterWords(ZooKeeperPort server) {
    this.server = server;
    this.version = VERSION + server.options().builtAt().map(BUILT_ON::format).orElse("");
  }

  /** Whether these 4 bytes, read as an int, are a known four-letter word. */
  static boolean isFourLetterWord(int letters) {
    return KNOWN.contains(decode(letters));
  }

  private static String decode(int letters) {
    byte[] bytes = {
      (byte) (letters >> 24), (byte) (letters >> 16), (byte) (letters >> 8), (byte) letters
    };
    return new String(bytes, StandardCharsets.ISO_8859_1);
  }

  /** Returns a high estimate of the heap that {@link #execute} needs. May visit every watch. */
  long estimateHeapBytes(int letters, List<Identity> caller) {
    String word = decode(letters);
    if (!isAllowed(word) || (isRestricted(caller) && !isServedWhenClosed(word, caller))) {
      return 0;
    }
    return switch (word) {
      case "stat", "cons" -> isRestricted(caller) ? 0 : linesBytes(server.connectionCount());
      case "wchs" -> SET_ENTRY_BYTES * server.watchTable().count();
      case "wchc", "wchp" ->
          copyWatches().values().stream()
              .flatMap(List::stream)
              .mapToLong(FourLetterWords::lineBytes)
              .sum();
      case "dump" -> dumpBytes();
      default -> 0;
    };
  }

  private long dumpBytes() {
    State state = server.coordinator().state();
    long bytes = linesBytes(state.sessions().size()) + linesBytes(server.connectionCount());
    var cursor = state.ephemerals().cursor();
    for (int remaining = MAX_LINES; remaining > 0 && cursor.next(); remaining--) {
      bytes += lineBytes(cursor.value());
    }
    return bytes;
  }

  private static long linesBytes(long count) {
    return LINE_BYTES * Math.min(count, MAX_LINES);
  }

  private static long lineBytes(ZPath path) {
    return LINE_BYTES + CHAR_BYTES * path.toString().length();
  }

  private boolean isRestricted(List<Identity> caller) {
    return server.coordinator().isClosed() && !caller.contains(Identity.SUPER);
  }

  String execute(int letters, List<Identity> caller) {
    String word = decode(letters);
    if (!isAllowed(word)) {
      return word + " is not executed because it is not in the whitelist.\n";
    }
    boolean isRestricted = isRestricted(caller);
    if (isRestricted && !isServedWhenClosed(word, caller)) {
      return word
          + " is not executed because the cluster is closed; use an operator's certificate.\n";
    }
    if (!SERVED_WITHOUT_LEADER.contains(word) && !isServing()) {
      return word.equals("isro")
          ? "null"
          : "This ZooKeeper instance is not currently serving requests\n";
    }
    return switch (word) {
      case "ruok" -> "imok";
      case "isro" -> "rw";
      case "srvr" -> "Zookeeper version: " + version + "\n" + statistics();
      case "stat" ->
          "Zookeeper version: "
              + version
              + "\n"
              + (isRestricted ? "Clients:\n\n" : clients())
              + statistics();
      case "mntr" -> monitor().format("zk_", "\t");
      case "conf" -> configuration().format("", "=");
      case "cons" -> connections(false) + "\n";
      case "wchs" -> watches() + "\n";
      case "wchc" -> watchesBySession(caller) + "\n";
      case "wchp" -> watchesByPath(caller) + "\n";
      case "dirs" -> directories();
      case "srst" -> {
        server.traffic().reset();
        yield "Server stats reset.\n";
      }
      case "crst" -> {
        server.connections().forEach(ZooKeeperConnection::resetCounts);
        yield "Connection stats reset.\n";
      }
      case "dump" -> dump(caller);
      // Kazoo reads the version from envi.
      case "envi" ->
          isRestricted ? "Environment:\nzookeeper.version=" + version + "\n" : environment();
      default ->
          throw new IllegalStateException(word + " is listed as supported but not implemented");
    };
  }

  private boolean isServedWhenClosed(String word, List<Identity> caller) {
    return PROBES.contains(word)
        || (word.equals("conf")
            && Clearance.of(server.coordinator().state(), caller) == Clearance.GRANTED);
  }

  private boolean isAllowed(String word) {
    Set<String> allowed = server.options().fourLetterWords();
    return SUPPORTED.contains(word) && (allowed.contains(word) || allowed.contains("*"));
  }

  /**
   * Executes a command of {@link AdminCommands}. A command is allowed if the equivalent four-letter
   * word is.
   */
  Optional<CommandResponse> executeAdminCommand(String name) {
    return switch (name) {
      case "ruok" -> executeAdminCommand("ruok", name, Map::of);
      case "mntr", "monitor" -> executeAdminCommand("mntr", "monitor", () -> monitor().values);
      case "srvr", "server_stats" -> executeAdminCommand("srvr", "server_stats", this::serverStats);
      case "isro", "is_read_only" ->
          executeAdminCommand("isro", "is_read_only", () -> Map.of("read_only", false));
      case "lead", "leader" -> executeAdminCommand("srvr", "leader", this::leader);
      case "conf", "config", "configuration" ->
          executeAdminCommand("conf", "configuration", () -> inSnakeCase(configuration().values));
      default -> Optional.empty();
    };
  }

  private Optional<CommandResponse> executeAdminCommand(
      String word, String command, Supplier<Map<String, Object>> values) {
    if (!isAllowed(word)) {
      return Optional.empty();
    }
    return Optional.of(
        new CommandResponse(command, isServing() ? Optional.of(values.get()) : Optional.empty()));
  }

  private boolean isServing() {
    return server.coordinator().replicator().leadership().hasLeader()
        && server.coordinator().stallDetector().canServe()
        && server.coordinator().formatLevelProblem().isEmpty();
  }

  private static Map<String, Object> inSnakeCase(Map<String, Object> values) {
    var renamed = new LinkedHashMap<String, Object>();
    values.forEach(
        (name, value) ->
            renamed.put(name.replaceAll("([A-Z])", "_$1").toLowerCase(Locale.ROOT), value));
    return renamed;
  }

  private Map<String, Object> serverStats() {
    TrafficStats traffic = server.traffic();
    State state = server.coordinator().state();
    var stats = new LinkedHashMap<String, Object>();
    stats.put("server_state", mode());
    stats.put("packets_received", traffic.received.sum());
    stats.put("packets_sent", traffic.sent.sum());
    stats.put("min_latency", traffic.minMs());
    stats.put("avg_latency", traffic.averageMs());
    stats.put("max_latency", traffic.maxMs());
    stats.put("outstanding_requests", traffic.outstanding.sum());
    stats.put("num_alive_client_connections", server.connectionCount());
    stats.put("last_processed_zxid", state.zxid());
    stats.put("uptime", ManagementFactory.getRuntimeMXBean().getUptime());
    var result = new LinkedHashMap<String, Object>();
    result.put("version", version);
    result.put("read_only", false);
    result.put("server_stats", stats);
    result.put("node_count", state.tree().size());
    return result;
  }

  private Map<String, Object> leader() {
    Replicator replicator = server.coordinator().replicator();
    int id = replicator.leadership().leaderId();
    String address =
        replicator.membership().progress().stream()
            .map(Progress::member)
            .filter(member -> member.id() == id)
            .map(Replicator.Member::address)
            .findAny()
            .orElse("");
    var result = new LinkedHashMap<String, Object>();
    result.put("is_leader", replicator.leadership().localLeader());
    result.put("leader_id", id);
    result.put("leader_ip", address.replaceFirst(":\\d+$", ""));
    return result;
  }

  private String clients() {
    return "Clients:\n" + connections(true) + "\n";
  }

  private String connections(boolean brief) {
    return server.connections().stream()
        .limit(MAX_LINES)
        .map(connection -> connection.describe(brief) + "\n")
        .collect(Collectors.joining());
  }

  private String statistics() {
    TrafficStats traffic = server.traffic();
    State state = server.coordinator().state();
    return "Latency min/avg/max: "
        + traffic.minMs()
        + "/"
        + traffic.averageMs()
        + "/"
        + traffic.maxMs()
        + "\nReceived: "
        + traffic.received.sum()
        + "\nSent: "
        + traffic.sent.sum()
        + "\nConnections: "
        + server.connectionCount()
        + "\nOutstanding: "
        + traffic.outstanding.sum()
        + "\nZxid: 0x"
        + Long.toHexString(state.zxid())
        + "\nMode: "
        + mode()
        + "\nNode count: "
        + state.tree().size()
        + "\n";
  }

  private String mode() {
    Replicator replicator = server.coordinator().replicator();
    List<Progress> members = replicator.membership().progress();
    if (members.size() <= 1) {
      return "standalone";
    }
    if (replicator.leadership().localLeader()) {
      return "leader";
    }
    return members.stream()
            .map(Progress::member)
            .anyMatch(
                member ->
                    member.id() == server.options().memberId()
                        && member.role() == Replicator.Role.OBSERVER)
        ? "observer"
        : "follower";
  }

  private KeyValues monitor() {
    TrafficStats traffic = server.traffic();
    State state = server.coordinator().state();
    Runtime runtime = Runtime.getRuntime();
    var lines = new KeyValues();
    lines.add("version", version);
    lines.add("server_state", mode());
    lines.add("min_latency", traffic.minMs());
    lines.add("avg_latency", traffic.averageMs());
    lines.add("max_latency", traffic.maxMs());
    lines.add("packets_received", traffic.received.sum());
    lines.add("packets_sent", traffic.sent.sum());
    lines.add("num_alive_connections", server.connectionCount());
    lines.add("uptime", ManagementFactory.getRuntimeMXBean().getUptime());
    lines.add("outstanding_requests", traffic.outstanding.sum());
    lines.add("znode_count", state.tree().size());
    lines.add("watch_count", server.watchTable().count());
    lines.add("ephemerals_count", state.ephemerals().size());
    lines.add("approximate_data_size", state.tree().weightBytes());
    lines.add("global_sessions", state.sessions().size());
    if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix) {
      lines.add("open_file_descriptor_count", unix.getOpenFileDescriptorCount());
      lines.add("max_file_descriptor_count", unix.getMaxFileDescriptorCount());
    }
    lines.add("heap_used", runtime.totalMemory() - runtime.freeMemory());
    lines.add("local_sessions", 0);
    lines.add("connection_rejected", server.rejections().count());
    String mode = mode();
    if (!mode.equals("standalone")) {
      List<Progress> members = server.coordinator().replicator().membership().progress();
      lines.add("peer_state", peerState(mode));
      lines.add("quorum_size", count(members, Replicator.Role.VOTER));
      if (mode.equals("leader")) {
        addFollowers(lines, members);
      }
    }
    return lines;
  }

  /**
   * Returns ZooKeeper's {@code peer_state}. It is always "broadcast", because {@code mntr} is not
   * served without a leader.
   */
  private static String peerState(String mode) {
    return switch (mode) {
          case "leader" -> "leading";
          case "observer" -> "observing";
          default -> "following";
        }
        + " - broadcast";
  }

  private void addFollowers(KeyValues lines, List<Progress> members) {
    List<Progress> others =
        members.stream()
            .filter(progress -> progress.member().id() != server.options().memberId())
            .toList();
    List<Progress> synced = others.stream().filter(Progress::reachable).toList();
    lines.add("learners", others.size());
    lines.add("followers", count(others, Replicator.Role.VOTER)); // ZooKeeper 3.4
    lines.add("synced_followers", count(synced, Replicator.Role.VOTER));
    lines.add("synced_non_voting_followers", 0);
    lines.add("synced_observers", count(synced, Replicator.Role.OBSERVER));
    lines.add("pending_syncs", 0);
  }

  private static long count(List<Progress> members, Replicator.Role role) {
    return members.stream().filter(progress -> progress.member().role() == role).count();
  }

  /** Key-value pairs in output order. */
  private static final class KeyValues {
    final Map<String, Object> values = new LinkedHashMap<>();

    void add(String name, Object value) {
      values.put(name, value);
    }

    /** Formats one line per pair. */
    String format(String prefix, String separator) {
      return values.entrySet().stream()
          .map(entry -> prefix + entry.getKey() + separator + entry.getValue() + '\n')
          .collect(Collectors.joining());
    }
  }

  private KeyValues configuration() {
    ZooKeeperPort.Options options = server.options();
    ClusterSettings settings = server.coordinator().state().settings();
    var lines = new KeyValues();
    lines.add("clientPort", server.port());
    lines.add("secureClientPort", server.securePort());
    lines.add("dataDir", options.dataDir());
    lines.add("dataLogDir", options.dataDir());
    lines.add("tickTime", options.tickTime().toMillis());
    lines.add("maxClientCnxns", options.maxConnectionsPerAddress());
    lines.add("minSessionTimeout", settings.minSessionTimeoutMs());
    lines.add("maxSessionTimeout", settings.maxSessionTimeoutMs());
    lines.add("clientPortListenBacklog", -1);
    lines.add("serverId", options.memberId());
    return lines;
  }

  private String watches() {
    record Counts(int connections, int paths, int total) {}

    Counts counts =
        server
            .watchTable()
            .atomically(
                state -> {
                  var paths = new HashSet<ZPath>();
                  int connections = 0;
                  int total = 0;
                  for (ZooKeeperConnection connection : server.connections()) {
                    Set<ZPath> watched =
                        connection.watches().map(ConnectionWatches::paths).orElse(Set.of());
                    paths.addAll(watched);
                    total += watched.size();
                    connections += watched.isEmpty() ? 0 : 1;
                  }
                  return new Counts(connections, paths.size(), total);
                });
    return counts.connections
        + " connections watching "
        + counts.paths
        + " paths\nTotal watches:"
        + counts.total;
  }

  private String watchesBySession(List<Identity> caller) {
    var text = new StringBuilder();
    watchedBySession(caller)
        .forEach(
            (id, paths) -> {
              text.append("0x").append(Long.toHexString(id)).append('\n');
              paths.forEach(path -> text.append('\t').append(path).append('\n'));
            });
    return text.toString();
  }

  private String watchesByPath(List<Identity> caller) {
    var byPath = new TreeMap<ZPath, List<Long>>();
    watchedBySession(caller)
        .forEach(
            (id, paths) ->
                paths.forEach(
                    path -> byPath.computeIfAbsent(path, p -> new ArrayList<>()).add(id)));
    var text = new StringBuilder();
    byPath.forEach(
        (path, ids) -> {
          text.append(path).append('\n');
          ids.forEach(id -> text.append("\t0x").append(Long.toHexString(id)).append('\n'));
        });
    return text.toString();
  }

  /** Returns the watched paths that {@code caller} may read. */
  private Map<Long, List<ZPath>> watchedBySession(List<Identity> caller) {
    CallerView view = CallerView.of(server.coordinator().state(), caller);
    Map<Long, List<ZPath>> bySession = copyWatches();
    bySession.replaceAll((id, paths) -> paths.stream().filter(view::maySeeName).toList());
    return bySession;
  }

  /** Returns a copy, so that the watch table's lock is held only briefly. */
  private Map<Long, List<ZPath>> copyWatches() {
    return server
        .watchTable()
        .atomically(
            state -> {
              var bySession = new TreeMap<Long, List<ZPath>>();
              int remaining = MAX_LINES;
              for (ZooKeeperConnection connection : server.connections()) {
                List<ZPath> paths =
                    connection.watches().map(ConnectionWatches::paths).orElse(Set.of()).stream()
                        .limit(remaining)
                        .toList();
                remaining -= paths.size();
                if (!paths.isEmpty()) {
                  bySession.put(connection.sessionId(), paths);
                }
              }
              return bySession;
            });
  }

  /** Implements {@code dirs}. The data directory holds both the checkpoints and the log. */
  private String directories() {
    long logBytes = sizeOf(Path.of(server.options().dataDir()), "log");
    long totalBytes = sizeOf(Path.of(server.options().dataDir()), "");
    return "datadir_size: " + (totalBytes - logBytes) + "\nlogdir_size: " + logBytes + "\n";
  }

  private static long sizeOf(Path directory, String subdirectory) {
    try (Stream<Path> files = Files.walk(directory.resolve(subdirectory))) {
      return files.mapToLong(file -> file.toFile().length()).sum();
    } catch (IOException | UncheckedIOException e) {
      return 0; // no such directory, or a file was deleted concurrently
    }
  }

  private String dump(List<Identity> caller) {
    State state = server.coordinator().state();
    var bySession = new TreeMap<Long, List<String>>();
    var cursor = state.ephemerals().cursor();
    for (int remaining = MAX_LINES; remaining > 0 && cursor.next(); remaining--) {
      if (CallerView.of(state, caller).maySeeName(cursor.value())) {
        bySession
            .computeIfAbsent(cursor.key().sessionId(), id -> new ArrayList<>())
            .add(cursor.value().toString());
      }
    }
    var text = new StringBuilder("SessionTracker dump:\n");
    text.append("Global Sessions(").append(state.sessions().size()).append("):\n");
    var sessions = state.sessions().cursor();
    for (int remaining = MAX_LINES; remaining > 0 && sessions.next(); remaining--) {
      text.append("0x").append(Long.toHexString(sessions.key()));
      text.append("\t").append(sessions.value().timeoutMs()).append("ms\n");
    }
    text.append("ephemeral nodes dump:\nSessions with Ephemerals (");
    text.append(bySession.size()).append("):\n");
    bySession.forEach(
        (id, paths) -> {
          text.append("0x").append(Long.toHexString(id)).append(":\n");
          paths.forEach(path -> text.append('\t').append(path).append('\n'));
        });
    return text.append("Connections dump:\n").append(connections(true)).toString();
  }

  private String environment() {
    var lines = new KeyValues();
    lines.add("zookeeper.version", version);
    lines.add("host.name", hostName());
    for (String name :
        List.of(
            "java.version",
            "java.vendor",
            "java.home",
            "java.io.tmpdir",
            "os.name",
            "os.arch",
            "os.version",
            "user.name",
            "user.dir")) {
      lines.add(name, System.getProperty(name, "<NA>"));
    }
    Runtime runtime = Runtime.getRuntime();
    lines.add("os.memory.free", (runtime.freeMemory() >> 20) + "MB");
    lines.add("os.memory.max", (runtime.maxMemory() >> 20) + "MB");
    lines.add("os.memory.total", (runtime.totalMemory() >> 20) + "MB");
    return "Environment:\n" + lines.format("", "=");
  }

  private static String hostName() {
    try {
      return InetAddress.getLocalHost().getHostName();
    } catch (UnknownHostException e) {
      return "<NA>";
    }
  }
}
