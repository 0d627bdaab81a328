package io.quorate.cli;

import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.function.BiConsumer;
import tools.jackson.databind.JsonNode;

/** The checks of {@code doctor --production}, which follow the production checklist. */
final class DoctorProductionChecks {
  /** The items that a running cluster does not reveal, or whose values depend on the workload. */
  static final String MANUAL_CHECKS =
      "check by hand: separate failure domains, quorate.bootstrap=false, rate"
          + " limits, alerts, a tested restore and a leader failover; see"
          + " docs/operating/production.md";

  private static final int MIN_VOTERS = 3;
  private static final int MIN_ARCHIVES = 2;

  /** With the same -Xmx, the budgets still differ between garbage collectors. */
  private static final int MIN_HEAP_PERCENT = 80;

  private final BiConsumer<String, String> reporter;

  /**
   * @param reporter receives each finding and its remedy
   */
  DoctorProductionChecks(BiConsumer<String, String> reporter) {
    this.reporter = reporter;
  }

  /**
   * @param members the field of {@code GET /cluster}
   * @param setups the responses to {@code GET /diagnostics/setup}, by member ID
   */
  void run(JsonNode members, Map<Integer, JsonNode> setups) {
    checkVoters(
        members
            .valueStream()
            .filter(member -> !member.path("role").asString("").equals("observer"))
            .toList());
    setups.forEach((id, setup) -> checkMember("member " + id, setup));
    setups.values().stream().findFirst().ifPresent(this::checkAccess);

    List<Integer> unchecked =
        members
            .valueStream()
            .map(member -> member.path("id").asInt(0))
            .filter(id -> !setups.containsKey(id))
            .toList();
    if (!unchecked.isEmpty()) {
      reporter.accept(
          "the setup of the members " + unchecked + " was not checked",
          "run doctor as an operator, and list all members in --server");
    }
    long archives = setups.values().stream().filter(setup -> isSet(setup, "archive")).count();
    if (archives + unchecked.size() < Math.min(MIN_ARCHIVES, members.size())) {
      reporter.accept(
          "the archive is enabled on %d of %d members".formatted(archives, members.size()),
          "set quorate.archive.directory on at least 2 members");
    }
  }

  private void checkVoters(List<JsonNode> voters) {
    if (voters.size() < MIN_VOTERS) {
      reporter.accept(
          "the cluster does not survive the loss of a voter",
          "run 3 voting members; see docs/operating/deploying.md");
    }
    LongSummaryStatistics budgets =
        voters.stream()
            .filter(voter -> voter.has("heap"))
            .mapToLong(voter -> voter.at("/heap/budget").asLong(0))
            .summaryStatistics();
    if (budgets.getCount() > 0 && 100 * budgets.getMin() < MIN_HEAP_PERCENT * budgets.getMax()) {
      reporter.accept(
          "the voters' heap budgets range from %d to %d MB"
              .formatted(budgets.getMin() >> 20, budgets.getMax() >> 20),
          "give all members the same -Xmx; the smallest heap limits the cluster");
    }
  }

  private void checkMember(String name, JsonNode setup) {
    if (!isSet(setup, "tls")) {
      reporter.accept(
          name + " serves clients without TLS",
          "set quorate.tls.certificates, quorate.tls.key and quorate.tls.trusted");
    }
    for (JsonNode key : setup.path("plaintextPorts")) {
      boolean isZooKeeper = key.asString("").equals("quorate.zookeeper.port");
      reporter.accept(
          name + " has a plaintext " + (isZooKeeper ? "ZooKeeper" : "HTTP") + " port",
          "move its clients to TLS, then "
              + (isZooKeeper ? "set quorate.zookeeper.port=-1" : "remove " + key.asString("")));
    }
    if (!isSet(setup, "peerAuthentication")) {
      reporter.accept(
          name + " accepts unauthenticated peers",
          "give all members certificates or quorate.members-secret, and remove"
              + " quorate.tls.required=false");
    }
    if (!isSet(setup, "operators")) {
      reporter.accept(name + " has no operator", "set quorate.operators");
    }
    if (!isSet(setup, "audit")) {
      reporter.accept(name + " has no audit log", "set quorate.audit=writes");
    }
  }

  private void checkAccess(JsonNode setup) {
    List<String> writable =
        setup.path("anonymouslyWritable").valueStream().map(JsonNode::asString).toList();
    if (!isSet(setup, "rootRestricted")) {
      reporter.accept(
          "the cluster is not closed and has no policy on /",
          "close it, or run \"quorate policy /\"; see docs/operating/security.md");
    } else if (!writable.isEmpty()) {
      reporter.accept(
          "a client without credentials can write to " + String.join(", ", writable),
          "grant world:anyone at most read, with \"quorate policy\"");
    }
  }

  private static boolean isSet(JsonNode setup, String field) {
    return setup.path(field).asBoolean(false);
  }
}
