package io.quorate.protocol.http.diagnostics;

import static io.quorate.protocol.http.diagnostics.Severity.CRITICAL;

import io.quorate.server.cluster.OverloadSummary;
import io.quorate.server.overload.OverloadCause;
import java.util.Set;
import java.util.stream.Collectors;

/** The check for overloaded members. */
final class OverloadCheck {
  private OverloadCheck() {}

  static void run(OverloadSummary overload, Findings findings) {
    int suspended = overload.suspended().orElse(0);
    overload.causes().forEach((id, causes) -> check(id, causes, suspended, findings));
  }

  private static void check(int id, Set<OverloadCause> causes, int suspended, Findings findings) {
    String finding =
        "member %d is %s%s"
            .formatted(
                id,
                describe(causes),
                suspended == 0
                    ? ""
                    : "; sessions and leases whose expiry is suspended: " + suspended);
    String remedy = causes.stream().map(OverloadCheck::remedy).collect(Collectors.joining("; "));
    // A start or a short CPU spike can coincide with any run, and is no fault by itself.
    if (causes.contains(OverloadCause.CONNECTIONS) || causes.contains(OverloadCause.MEMORY)) {
      findings.report(CRITICAL, finding, remedy);
    } else {
      findings.warn(finding + ": " + remedy);
    }
  }

  private static String describe(Set<OverloadCause> causes) {
    return causes.equals(Set.of(OverloadCause.STARTING))
        ? "starting"
        : causes.stream()
            .map(OverloadCause::label)
            .collect(Collectors.joining(", ", "overloaded (", ")"));
  }

  private static String remedy(OverloadCause cause) {
    return switch (cause) {
      case STARTING -> "wait until it has started";
      case CPU -> "add CPUs, or observers that take over clients";
      case CONNECTIONS ->
          "raise the limit that its log names, or spread the clients over more members";
      case MEMORY -> "raise -Xmx, or spread the clients over more members";
      case CLIENT_LIMIT -> "see docs/operating/troubleshooting.md";
    };
  }
}
