package io.quorate.cli;

import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.CliClient.Request;
import io.quorate.cli.client.CliClient.Response;
import java.net.URI;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;

/** The checks of {@code doctor} for security settings that must agree, and for the audit log. */
final class DoctorSecurityChecks {
  private static final int MAX_PATHS = 10;

  private final BiConsumer<String, String> reporter;
  private final BiConsumer<String, String> advisor;
  private final Map<URI, List<String>> operators = new LinkedHashMap<>();
  private final Map<URI, String> revoked = new LinkedHashMap<>();
  private final List<URI> denying = new ArrayList<>();

  /**
   * @param reporter receives each finding and its remedy
   * @param advisor receives those that can be deliberate, and so must not fail a plain run
   */
  DoctorSecurityChecks(BiConsumer<String, String> reporter, BiConsumer<String, String> advisor) {
    this.reporter = reporter;
    this.advisor = advisor;
  }

  /** Records that the caller is no operator of {@code server}. */
  void onDenied(URI server) {
    denying.add(server);
  }

  void checkServer(URI server, CliClient member, boolean isLowOnDisk) {
    JsonNode facts = member.send(Request.of("GET", "/diagnostics/security")).json();
    operators.put(server, texts(facts.path("operators")));
    revoked.put(server, facts.path("revoked").asString(""));
    long auditMb = facts.path("auditBytes").asLong(0) >> 20;
    long freeMb = facts.path("freeBytes").asLong(0) >> 20;
    if (auditMb > (isLowOnDisk ? 0 : freeMb)) {
      advisor.accept(
          "the audit log of %s takes %d MB, and %d MB are free".formatted(server, auditMb, freeMb),
          "move old files out of audit/ in its data directory, and lower quorate.audit-keep");
    }
  }

  /** Compares the members after each has been checked. */
  void checkCluster() {
    compare("revoke different certificates", revoked, "give all the same file as quorate.tls.crl");
    String remedy = "give all the same quorate.operators and quorate.super-digest, and restart";
    compare("have different operators", operators, remedy);
    // Without configured operators, only the members on this machine admit the caller.
    if (!denying.isEmpty() && operators.values().stream().anyMatch(names -> !names.isEmpty())) {
      reporter.accept(
          "the members have different operators (you are none on " + denying + ")", remedy);
    }
  }

  private void compare(String difference, Map<URI, ?> values, String remedy) {
    if (Set.copyOf(values.values()).size() > 1) {
      reporter.accept(
          values.entrySet().stream()
              .map(entry -> entry.getValue() + " on " + entry.getKey())
              .collect(Collectors.joining("; ", "the members " + difference + " (", ")")),
          remedy);
    }
  }

  void checkStandby(CliClient client) {
    Response status = client.sendUnchecked(Request.of("GET", "/mirror"));
    if (status.status() == 404) {
      return; // no mirror
    }
    String problem = status.requireSuccess().json().path("problem").asString("");
    if (!problem.isEmpty()) {
      reporter.accept("this standby is stalled or incomplete", problem);
    }
    JsonNode differences = client.send(Request.of("GET", "/mirror/policy-differences")).json();
    List<String> paths = texts(differences.path("paths"));
    if (!paths.isEmpty()) {
      advisor.accept(
          "the policies of this standby differ from its source's at "
              + paths.stream().limit(MAX_PATHS).collect(Collectors.joining(", "))
              + (paths.size() > MAX_PATHS ? " and " + (paths.size() - MAX_PATHS) + " more" : ""),
          "set them with \"quorate policy\", or mirror them; see docs/operating/data-centres.md");
    }
    if (differences.path("onlySourceClosed").asBoolean(false)) {
      advisor.accept(
          "the source is closed, but this standby serves data without a policy to any client",
          "close it; see docs/operating/security.md");
    }
  }

  private static List<String> texts(JsonNode array) {
    return array.valueStream().map(JsonNode::asString).toList();
  }
}
