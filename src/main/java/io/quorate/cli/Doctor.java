package io.quorate.cli;

import io.quorate.cli.client.ActuatorClient;
import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.CliClient.Request;
import io.quorate.cli.client.CliClient.Response;
import io.quorate.cli.client.CliException;
import io.quorate.state.FormatLevel;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;

/**
 * Checks a cluster for common operational problems, and passes each with its remedy to a {@link
 * Listener}. Prints nothing. Not thread-safe; an instance runs once.
 */
final class Doctor {
  /** Receives the results in the order of the checks. */
  interface Listener {
    /** A problem that needs action. */
    void onFinding(String finding, String remedy);

    /** A condition that a healthy cluster can have too. */
    void onWarning(String text);

    void onSkipped(String text);

    /** A fact that a procedure waits for, as a JSON document and as text. */
    void onStatus(Map<String, Object> document, String text);
  }

  /** Selects the checks. */
  enum Scope {
    /**
     * Omits the check of the advertised addresses, which needs a client's view of the network, and
     * that of the containers, which downloads the tree.
     */
    IN_MEMBER,
    DEFAULT,
    /** Adds the production checklist. */
    PRODUCTION
  }

  private static final long MAX_LAG_ENTRIES = 10_000;
  private static final long MAX_CLOCK_SKEW_MS = 2_000;
  private static final int MAX_QUOTA_PERCENT = 90;
  private static final int MAX_CHILDREN = 100_000;
  private static final int MAX_DATA_BYTES = 512 << 10;

  /**
   * A client address is flapping if this many of its sessions expired within {@link
   * #FLAP_WINDOW_MS}.
   */
  private static final int FLAP_THRESHOLD = 3;

  private static final long FLAP_WINDOW_MS = 600_000;
  private static final int SLOW_REQUEST_THRESHOLD = 20;
  private static final long SLOW_REQUEST_WINDOW_MS = 600_000;
  private static final Path HUGE_PAGES = Path.of("/sys/kernel/mm/transparent_hugepage/enabled");

  private static final Pattern LOOPBACK =
      Pattern.compile("(localhost|127\\.[0-9.]+|\\[::1]|\\[0:0:0:0:0:0:0:1])(:\\d+)?");

  private final CliClient client;
  private final boolean isProduction;
  private final boolean isInMember;
  private final Listener listener;
  private final DoctorEncryptionChecks encryptionChecks;
  private final DoctorSubjectChecks subjectChecks = new DoctorSubjectChecks(this::advise);
  private final DoctorSecurityChecks securityChecks =
      new DoctorSecurityChecks(this::report, this::advise);
  private final Set<Integer> lowOnDisk = new HashSet<>();

  /** The responses to {@code GET /diagnostics/setup}, by member ID. */
  private final Map<Integer, JsonNode> setups = new TreeMap<>();

  /** The etcd address of one member; empty if no member serves the etcd protocol. */
  private String etcdAddress = "";

  /** Whether other machines can connect to a member. */
  private boolean isExposed;

  Doctor(CliClient client, Scope scope, Listener listener) {
    this.client = client;
    this.isProduction = scope == Scope.PRODUCTION;
    this.isInMember = scope == Scope.IN_MEMBER;
    this.listener = listener;
    encryptionChecks = new DoctorEncryptionChecks(listener);
  }

  void run() {
    JsonNode cluster = client.send(Request.of("GET", "/cluster")).json();
    boolean hasLeader = checkMembers(cluster);
    int level = cluster.path("formatLevel").asInt(FormatLevel.MIN_SERVING);
    if (hasLeader && level < FormatLevel.MIN_SERVING) { // each read would wait for its timeout
      report(
          "the cluster is at format level %d, and this version serves from level %d"
              .formatted(level, FormatLevel.MIN_SERVING),
          "stop all members, and start this version on all; see docs/operating/upgrading.md");
      listener.onSkipped("skipped the other checks, which need a serving cluster");
      return;
    }
    client.servers().forEach(this::checkServer);
    encryptionChecks.checkCluster();
    securityChecks.checkCluster();
    checkHugePages();
    runCheck("overload", () -> DoctorOverloadCheck.run(client, this::report, this::warn));
    if (hasLeader) {
      checkData();
    } else { // each read would wait for its timeout on every member
      listener.onSkipped(
          "skipped the checks that need a leader: ACLs, znodes, etcd keys and sessions");
    }
    runCheck("slow requests", this::checkSlowRequests);
    setups.values().forEach(subjectChecks::checkOperators);
    if (isProduction) {
      new DoctorProductionChecks(this::report).run(cluster.path("members"), setups);
      warn(DoctorProductionChecks.MANUAL_CHECKS);
    }
  }

  private void checkData() {
    if (isExposed) {
      runCheck("the permissions of /", this::checkRootPermissions);
    }
    runCheck("certificate subjects", () -> subjectChecks.checkGrants(client));
    runCheck("a standby's policies", () -> securityChecks.checkStandby(client));
    if (isProduction) {
      runCheck("the grants on /", this::checkRootGrants);
    }
    runCheck("quotas", this::checkQuotas);
    runCheck("large znodes", this::checkLargeZnodes);
    if (!isInMember) {
      runCheck("containers", () -> new DoctorContainerCheck(this::warn).run(client));
    }
    runCheck(
        "etcd keys and leases",
        () -> new DoctorKeyChecks(client, this::report).run(etcdAddress, isExposed));
    runCheck("sessions", this::checkSessions);
  }

  /** Runs a check, and skips it if it fails, typically because the client lacks permission. */
  private void runCheck(String name, Runnable check) {
    try {
      check.run();
    } catch (CliException e) {
      skip(name, e);
    }
  }

  private void skip(String check, CliException reason) {
    listener.onSkipped("skipped the check of " + check + ": " + reason.getMessage());
  }

  /** Checks the membership, and returns whether the cluster has a leader. */
  private boolean checkMembers(JsonNode cluster) {
    boolean hasLeader = false;
    int voters = 0;
    boolean isLocal = client.servers().stream().allMatch(url -> isLoopback(url.getAuthority()));
    for (JsonNode member : cluster.path("members")) {
      String name = "member " + member.path("id").asString("");
      hasLeader |= member.path("role").asString("").equals("leader");
      voters += member.path("role").asString("").equals("observer") ? 0 : 1;
      String http = member.path("addresses").path("http").asString("");
      // The address of an unreachable member may be unknown.
      isExposed |= !http.isEmpty() && !isLoopback(http.replaceFirst("^https?://", ""));
      etcdAddress = member.path("addresses").path("etcd").asString(etcdAddress);
      String health = member.path("health").asString("");
      boolean checksAddresses = health.equals("ok") && !isInMember;
      if (checksAddresses && !DoctorAddressCheck.run(member, isLocal, this::report)) {
        warn("this machine cannot reach the addresses of " + name + "; check that clients can");
      }
      if (health.equals("unreachable")) {
        report(
            name + " is unreachable from the other members",
            "start it, or check its network and its disk");
      } else if (health.equals("no-leader")) {
        report(
            name + " cannot reach a majority",
            "start members until a majority is running, or see its log if one is");
      } else if (health.equals("stalled")) {
        report(
            name + " cannot sync or apply the log",
            "check whether its disk is hung or full, and its log for a failed consistency check");
      } else if (health.equals("low-disk")) {
        lowOnDisk.add(member.path("id").asInt(0));
        report(name + " is low on disk space", "free up space; see docs/operating/recovery.md");
      } else if (!health.equals("ok")) {
        report(name + " is " + health, "see its log and /actuator/health for the cause");
      } else if (member.path("lag").asLong(0) > MAX_LAG_ENTRIES) {
        report(
            name + " is " + member.path("lag").asLong(0) + " entries behind",
            "check its disk and network");
      }
    }
    DoctorHeapCheck.run(
        cluster.path("members"), (finding, remedy) -> report(finding + largestScopes(), remedy));
    if (hasLeader) { // a member without one may not have applied its log
      DoctorUpgradeCheck.run(cluster, this::report);
    } else if (cluster.path("members").isEmpty()) {
      report(
          "this member has no data and belongs to no cluster",
          "start all voters with the same quorate.members, or add it to the existing cluster; its"
              + " log has the cause");
    } else {
      report(
          "the cluster has no leader",
          "start members until a majority is running; if a majority has lost its data, see"
              + " docs/operating/recovery.md");
    }
    if (voters == 2) {
      report(
          "the cluster has only 2 voting members",
          "add a third so that writes survive the loss of one");
    }
    return hasLeader;
  }

  /**
   * @param address a host, with or without a port
   */
  static boolean isLoopback(String address) {
    return LOOPBACK.matcher(address).matches();
  }

  private void checkServer(URI server) {
    var actuator = new ActuatorClient(client.forServer(server));
    try {
      checkHealth(actuator, server);
    } catch (CliException e) {
      if (e.httpStatus() == 0) {
        String reason = String.valueOf(e.getMessage()).split(";", 2)[0];
        report(reason, "start it, or remove it from --server");
        return;
      }
      skip("the health of " + server, e);
    }
    runCheck(
        "the metrics of " + server,
        () -> checkMetrics(new MetricSamples(actuator.metrics()), server));
    runCheck("the setup of " + server, () -> readSetup(server, actuator.member()));
  }

  private void readSetup(URI server, CliClient member) {
    Response response = member.sendUnchecked(Request.of("GET", "/diagnostics/setup"));
    if (response.status() == 401 || response.status() == 403) {
      securityChecks.onDenied(server);
    }
    JsonNode setup = response.requireSuccess().json();
    setups.put(setup.path("id").asInt(0), setup);
    securityChecks.checkServer(server, member, lowOnDisk.contains(setup.path("id").asInt(0)));
  }

  private void checkHealth(ActuatorClient actuator, URI server) {
    long before = System.currentTimeMillis();
    Response health = actuator.health();
    JsonNode components = health.json().path("components");
    for (var component : components.properties()) {
      checkComponent(server + ": " + component.getKey(), component.getValue());
    }
    // The Date header is truncated to whole seconds, which loses 500 ms on average.
    long serverTimeMs = parseHttpDate(health.header("Date")) + 500;
    long skewMs = Math.abs(serverTimeMs - (before + System.currentTimeMillis()) / 2);
    if (!health.header("Date").isEmpty() && skewMs > MAX_CLOCK_SKEW_MS) {
      report(
          "the clock of " + server + " differs from this machine's by " + skewMs / 1000 + " s",
          "synchronize both with NTP");
    }
  }

  private void checkComponent(String name, JsonNode component) {
    JsonNode details = component.path("details");
    if (!component.path("status").asString("UP").equals("UP")) {
      String detailText =
          details.properties().stream()
              .filter(detail -> !detail.getKey().equals("action"))
              .map(detail -> detail.getKey() + " " + detail.getValue().asString(""))
              .collect(Collectors.joining(", ", " (", ")"));
      report(
          name + " is unhealthy" + (detailText.length() > 3 ? detailText : ""),
          details.path("action").asString("see docs/operating/monitoring.md"));
    } else if (details.has("warning")) {
      warn(name + ": " + details.path("warning").asString(""));
    }
  }

  private static long parseHttpDate(String date) {
    return date.isEmpty()
        ? 0
        : ZonedDateTime.parse(date, DateTimeFormatter.RFC_1123_DATE_TIME)
            .toInstant()
            .toEpochMilli();
  }

  private void checkMetrics(MetricSamples metrics, URI server) {
    encryptionChecks.checkServer(server, metrics);
    new DoctorMetricChecks(server, metrics, listener).run();
  }

  /** Checks the transparent huge pages setting of the local machine, if a member runs on it. */
  private void checkHugePages() {
    boolean hasLocalMember =
        client.servers().stream()
            .anyMatch(server -> LOOPBACK.matcher(server.getRawAuthority()).matches());
    try {
      if (hasLocalMember && Files.readString(HUGE_PAGES).contains("[always]")) {
        report(
            "transparent huge pages are set to \"always\" on this machine",
            "memory compaction causes latency spikes; run: echo madvise > " + HUGE_PAGES);
      }
    } catch (IOException e) {
      // Not Linux, or a kernel without transparent huge pages.
    }
  }

  private void checkRootPermissions() {
    JsonNode anyone = client.send(Request.of("GET", "/policies?path=/&who=world:anyone")).json();
    if (anyone
        .path("perms")
        .valueStream()
        .map(JsonNode::asString)
        .anyMatch(Set.of("create", "delete")::contains)) {
      report(
          "any client can create or delete znodes under /",
          "restrict it with an ACL or a policy if untrusted clients can connect");
    }
  }

  /** Only a warning, because some applications need such a grant. */
  private void checkRootGrants() {
    JsonNode keys = client.send(Request.of("GET", "/keys/status")).json();
    if (!keys.path("authEnabled").asBoolean(false)) {
      PolicyListing.read(client).keyAccessWarning().ifPresent(this::warn);
    }
  }

  private void checkLargeZnodes() {
    query(
        "SELECT path, children FROM znodes WHERE children > ? ORDER BY children DESC LIMIT 5",
        MAX_CHILDREN,
        row ->
            report(
                row.path(0).asString("") + " has " + row.path(1).asString("") + " children",
                "ZooKeeper clients cannot list that many in one request; spread them over several"
                    + " parents"));
    query(
        "SELECT path, size FROM znodes WHERE size > ? ORDER BY size DESC LIMIT 5",
        MAX_DATA_BYTES,
        row ->
            report(
                row.path(0).asString("") + " has " + row.path(1).asString("") + " bytes",
                "store large data elsewhere and keep a reference here; every write replicates the"
                    + " whole value to every member"));
  }

  private void query(String sql, int parameter, Consumer<JsonNode> rowConsumer) {
    client
        .send(
            Request.of("POST", "/query")
                .readOnly()
                .json(Map.of("sql", sql, "parameters", new int[] {parameter})))
        .json()
        .path("rows")
        .forEach(rowConsumer);
  }

  private void checkSessions() {
    JsonNode ended = client.send(Request.of("GET", "/sessions?limit=1")).json().path("ended");
    if (!ended.valueStream().allMatch(session -> session.has("expired"))) {
      throw CliException.failed("the member does not report which ones expired; upgrade it");
    }
    var expiriesByAddress = new TreeMap<String, Integer>();
    for (JsonNode session : ended) {
      Instant time = Instant.parse(session.path("time").asString(""));
      boolean isExpired = session.path("expired").asBoolean(false);
      if (isExpired && time.toEpochMilli() > System.currentTimeMillis() - FLAP_WINDOW_MS) {
        expiriesByAddress.merge(
            session.path("address").asString("an unknown address"), 1, Integer::sum);
      }
    }
    expiriesByAddress.forEach(
        (address, count) -> {
          if (count >= FLAP_THRESHOLD) {
            report(
                count + " sessions from " + address + " expired in the last 10 minutes",
                "check for long client pauses (GC, a suspended machine) and for a session timeout"
                    + " that is too short");
          }
        });
  }

  private void checkQuotas() {
    JsonNode rules = client.send(Request.of("GET", "/rules")).json().path("rules");
    for (QuotaReport quota : QuotaReport.of(rules)) {
      if (quota.percent() >= MAX_QUOTA_PERCENT) {
        report(
            "%s uses %d %% of its quota (%d of %s %d)"
                .formatted(
                    quota.scope(), quota.percent(), quota.used(), quota.field(), quota.limit()),
            "delete data there, or raise the limit with \"quorate rule\"");
      }
    }
  }

  /** Returns the largest subtrees and prefixes, to append to a finding. */
  private String largestScopes() {
    var text = new StringJoiner(", ", "; the largest are ", "").setEmptyValue("");
    runCheck(
        "the largest subtrees and prefixes",
        () -> {
          for (JsonNode scope :
              client.send(Request.of("GET", "/activity")).json().path("largest")) {
            text.add(
                "%s (about %d MB)"
                    .formatted(
                        QuotaReport.scopeOf(scope), scope.path("heapBytes").asLong(0) >> 20));
          }
        });
    return text.toString();
  }

  private void checkSlowRequests() {
    JsonNode activity = client.send(Request.of("GET", "/activity")).json();
    // The member lists its latest slow requests however old they are.
    Instant windowStart = Instant.now().minusMillis(SLOW_REQUEST_WINDOW_MS);
    long slow =
        activity
            .path("slow")
            .valueStream()
            .filter(
                request -> Instant.parse(request.path("time").asString("")).isAfter(windowStart))
            .count();
    if (slow >= SLOW_REQUEST_THRESHOLD) {
      report(
          slow + " requests took longer than 100 ms in the last 10 minutes",
          "run \"quorate top\" to list them");
    }
  }

  /** Reports a problem that changes the exit status only with {@code --production}. */
  private void advise(String finding, String remedy) {
    if (isProduction) {
      report(finding, remedy);
    } else {
      warn(finding + ": " + remedy);
    }
  }

  private void report(String finding, String remedy) {
    listener.onFinding(finding, remedy);
  }

  private void warn(String text) {
    listener.onWarning(text);
  }
}
