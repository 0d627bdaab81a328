package io.quorate.protocol.http.diagnostics;

import static io.quorate.protocol.http.diagnostics.Severity.MAJOR;

import io.quorate.protocol.http.diagnostics.ClusterFacts.Member;
import io.quorate.protocol.http.diagnostics.DiagnosticsApi.MemberSecurity;
import io.quorate.protocol.http.diagnostics.DiagnosticsApi.MemberSetup;
import java.util.List;
import java.util.LongSummaryStatistics;

/** The checks of the configuration, most of which follow the production checklist. */
final class SetupChecks {
  private static final int MIN_VOTERS = 3;

  /** With the same -Xmx, the budgets still differ between garbage collectors. */
  private static final int MIN_HEAP_PERCENT = 80;

  private final Findings findings;

  SetupChecks(Findings findings) {
    this.findings = findings;
  }

  void checkVoters(List<Member> voters) {
    if (voters.size() < MIN_VOTERS) {
      report(
          "the cluster does not survive the loss of a voter",
          "run 3 voting members; see docs/operating/deploying.md");
    }
    LongSummaryStatistics budgets =
        voters.stream()
            .flatMap(voter -> voter.heap().stream())
            .mapToLong(usage -> usage.heap().budgetBytes())
            .summaryStatistics();
    if (budgets.getCount() > 0 && 100 * budgets.getMin() < MIN_HEAP_PERCENT * budgets.getMax()) {
      report(
          "the voters' heap budgets range from %d to %d MB"
              .formatted(budgets.getMin() >> 20, budgets.getMax() >> 20),
          "give all members the same -Xmx; the smallest heap limits the cluster");
    }
  }

  void checkAccess(MemberSetup setup) {
    if (!setup.rootRestricted()) {
      report(
          "the cluster is not closed and has no policy on /",
          "close it, or run \"quorate policy /\"; see docs/operating/security.md");
    } else if (!setup.anonymouslyWritable().isEmpty()) {
      report(
          "a client without credentials can write to "
              + String.join(", ", setup.anonymouslyWritable()),
          "grant world:anyone at most read, with \"quorate policy\"");
    }
  }

  void checkMember(MemberSetup setup) {
    String name = "member " + setup.id();
    if (!setup.tls()) {
      report(
          name + " serves clients without TLS",
          "set quorate.tls.certificates, quorate.tls.key and quorate.tls.trusted");
    }
    for (String key : setup.plaintextPorts()) {
      boolean isZooKeeper = key.equals("quorate.zookeeper.port");
      report(
          name + " has a plaintext " + (isZooKeeper ? "ZooKeeper" : "HTTP") + " port",
          "move its clients to TLS, then "
              + (isZooKeeper ? "set quorate.zookeeper.port=-1" : "remove " + key));
    }
    if (!setup.peerAuthentication()) {
      report(
          name + " accepts unauthenticated peers",
          "give all members certificates or quorate.members-secret, and remove"
              + " quorate.tls.required=false");
    }
    if (!setup.operators()) {
      report(name + " has no operator", "set quorate.operators");
    }
    if (!setup.audit()) {
      report(name + " has no audit log", "set quorate.audit=writes");
    }
  }

  /**
   * @param member the URL by which the results name the member
   */
  void checkAuditLog(String member, MemberSecurity security, boolean isLowOnDisk) {
    long auditMb = security.auditBytes() >> 20;
    long freeMb = security.freeBytes() >> 20;
    if (auditMb > (isLowOnDisk ? 0 : freeMb)) {
      findings.advise(
          "the audit log of %s takes %d MB, and %d MB are free".formatted(member, auditMb, freeMb),
          "move old files out of audit/ in its data directory, and lower quorate.audit-keep");
    }
  }

  private void report(String finding, String remedy) {
    findings.report(MAJOR, finding, remedy);
  }
}
