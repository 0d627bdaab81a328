package io.quorate.protocol.http.diagnostics;

import static io.quorate.protocol.http.diagnostics.Severity.MAJOR;
import static io.quorate.protocol.http.diagnostics.Severity.MINOR;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.StringJoiner;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthContributors;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;

/** The checks of the local member's health indicators, and of its machine. */
final class HealthChecks {
  private static final Path HUGE_PAGES = Path.of("/sys/kernel/mm/transparent_hugepage/enabled");

  private HealthChecks() {}

  /**
   * @param member the URL by which the results name the member
   */
  static void run(String member, HealthContributors contributors, Findings findings) {
    for (HealthContributors.Entry entry : contributors) {
      if (entry.contributor() instanceof HealthIndicator indicator
          && indicator.health() instanceof Health health) {
        check(member + ": " + entry.name(), health, findings);
      }
    }
  }

  static void check(String name, Health health, Findings findings) {
    Map<String, Object> details = health.getDetails();
    if (!health.getStatus().equals(Status.UP)) {
      var text = new StringJoiner(", ", " (", ")").setEmptyValue("");
      details.entrySet().stream()
          .filter(detail -> !detail.getKey().equals("action"))
          .forEach(detail -> text.add(detail.getKey() + " " + detail.getValue()));
      findings.report(
          MAJOR,
          name + " is unhealthy" + text,
          String.valueOf(details.getOrDefault("action", "see docs/operating/monitoring.md")));
    } else if (details.containsKey("warning")) {
      findings.warn(name + ": " + details.get("warning"));
    }
  }

  static void checkHugePages(Findings findings) {
    try {
      if (Files.readString(HUGE_PAGES).contains("[always]")) {
        findings.report(
            MINOR,
            "transparent huge pages are set to \"always\" on this machine",
            "memory compaction causes latency spikes; run: echo madvise > " + HUGE_PAGES);
      }
    } catch (IOException e) {
      // Not Linux, or a kernel without transparent huge pages.
    }
  }
}
