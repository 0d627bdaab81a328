package io.quorate.protocol.http.diagnostics;

import static io.quorate.protocol.http.diagnostics.Severity.CRITICAL;
import static io.quorate.protocol.http.diagnostics.Severity.MAJOR;

import io.quorate.protocol.http.diagnostics.ClusterFacts.Member;

/** The checks of the members' health and of the quorum. */
final class MembershipChecks {
  private static final long MAX_LAG_ENTRIES = 10_000;

  private MembershipChecks() {}

  static void run(ClusterFacts cluster, Findings findings) {
    if (cluster.members().isEmpty()) {
      findings.report(
          CRITICAL,
          "this member has no data and belongs to no cluster",
          "start all voters with the same quorate.members, or add it to the existing cluster; its"
              + " log has the cause");
    } else if (!cluster.hasLeader()) {
      findings.report(
          CRITICAL,
          "the cluster has no leader",
          "start members until a majority is running; if a majority has lost its data, see"
              + " docs/operating/recovery.md");
    }
    cluster.members().forEach(member -> checkMember(member, findings));
    if (cluster.voters().size() == 2) {
      findings.report(
          MAJOR,
          "the cluster has only 2 voting members",
          "add a third so that writes survive the loss of one");
    }
  }

  private static void checkMember(Member member, Findings findings) {
    String name = "member " + member.id();
    switch (member.health()) {
      case UNREACHABLE ->
          findings.report(
              MAJOR,
              name + " is unreachable from the other members",
              "start it, or check its network and its disk");
      case NO_LEADER ->
          findings.report(
              CRITICAL,
              name + " cannot reach a majority",
              "start members until a majority is running, or see its log if one is");
      case STALLED ->
          findings.report(
              CRITICAL,
              name + " cannot sync or apply the log",
              "check whether its disk is hung or full, and its log for a failed consistency check");
      case LOW_DISK ->
          findings.report(
              MAJOR,
              name + " is low on disk space",
              "free up space; see docs/operating/recovery.md");
      case OK -> {
        if (member.lagEntries() > MAX_LAG_ENTRIES) {
          findings.report(
              MAJOR,
              name + " is " + member.lagEntries() + " entries behind",
              "check its disk and network");
        }
      }
    }
  }
}
