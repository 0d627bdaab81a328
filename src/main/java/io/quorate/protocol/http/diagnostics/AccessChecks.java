package io.quorate.protocol.http.diagnostics;

import static io.quorate.protocol.http.diagnostics.Severity.MAJOR;

import io.quorate.protocol.http.diagnostics.DiagnosticsApi.MemberSetup;
import io.quorate.security.auth.CallerView;
import io.quorate.security.tls.SubjectName;
import io.quorate.state.Policies;
import io.quorate.state.State;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.ZPath;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The checks for an open root, and for {@code x509} identities that no certificate can have. */
final class AccessChecks {

  private AccessChecks() {}

  static void checkRoot(State state, Findings findings) {
    CallerView anyone = CallerView.of(state, List.of());
    if (anyone.mayAt(Acl.CREATE, ZPath.ROOT) || anyone.mayAt(Acl.DELETE, ZPath.ROOT)) {
      findings.report(
          MAJOR,
          "any client can create or delete znodes under /",
          "restrict it with an ACL or a policy if untrusted clients can connect");
    }
  }

  static void checkOperators(MemberSetup setup, Findings findings) {
    for (String operator : setup.unmatchableOperators()) {
      report(operator, "quorate.operators of member " + setup.id(), findings);
    }
  }

  static void checkSubjects(Inspection inspection, Findings findings) {
    State state = inspection.state();
    for (Policies.Policy policy : state.policies().all()) {
      unmatchableIn(policy.grants())
          .filter(identity -> CallerView.of(state, inspection.reader()).maySeeGrants(policy.path()))
          .forEach(identity -> report(identity, "the policy of " + policy.path(), findings));
    }
    if (state.tree().hasAclEntry(AccessChecks::isUnmatchable)) {
      findInAcls(inspection)
          .forEach((identity, uses) -> report(identity, uses.describe(), findings));
    }
  }

  /** The znodes whose ACL names one identity. */
  private record Uses(ZPath first, int count) {
    Uses plus(Uses later) {
      return new Uses(first, count + later.count);
    }

    String describe() {
      return "the ACL of " + first + (count > 1 ? " and " + (count - 1) + " more" : "");
    }
  }

  private static Map<String, Uses> findInAcls(Inspection inspection) {
    var byAcl = new HashMap<Acl, List<String>>(); // parses the subjects of each ACL once
    var uses = new TreeMap<String, Uses>();
    inspection
        .state()
        .tree()
        .forEach(
            (path, node) -> {
              List<String> identities =
                  byAcl.computeIfAbsent(node.acl(), acl -> unmatchableIn(acl).toList());
              if (!identities.isEmpty() && inspection.maySee(path)) {
                identities.forEach(identity -> uses.merge(identity, new Uses(path, 1), Uses::plus));
              }
            });
    return uses;
  }

  private static Stream<String> unmatchableIn(Acl acl) {
    return acl.entries().stream()
        .filter(AccessChecks::isUnmatchable)
        .map(entry -> "x509:" + entry.id());
  }

  private static boolean isUnmatchable(Acl.Entry entry) {
    return entry.scheme().equals("x509") && !SubjectName.canMatch(entry.id());
  }

  private static void report(String identity, String location, Findings findings) {
    findings.advise(
        "\"%s\" in %s cannot match a certificate".formatted(identity, location),
        SubjectName.REMEDY);
  }
}
