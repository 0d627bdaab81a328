package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.cli.CliTestBase.Result;
import io.quorate.cli.MockMember.MockResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/**
 * Every metric that reports a failure has an alert, and {@code doctor} reports it. The metrics are
 * those of the manual, which {@code DocumentationIT} compares with a member's.
 */
class FailureMetricsTest {
  private static final String METRICS = "GET /actuator/prometheus";
  private static final String HEALTH = "GET /actuator/health";
  private static final String CLUSTER = "GET /cluster";
  private static final String OVERLOAD = "GET /diagnostics/overload";

  private enum Severity {
    FINDING,
    WARNING
  }

  /** A member in this failure responds to {@code request} with {@code response}. */
  private record Failure(
      String metric, String request, String response, Severity severity, String text) {}

  static final List<Failure> FAILURES =
      List.of(
          member("quorate_leader", "'role':'follower','health':'ok'", "has no leader"),
          member("quorate_voters_unreachable", "'health':'unreachable'", "is unreachable"),
          member("quorate_stalled", "'role':'leader','health':'stalled'", "cannot sync"),
          member("quorate_disk_free_bytes", "'role':'leader','health':'low-disk'", "low on disk"),
          member(
              "quorate_heap_budget_used_ratio",
              "'role':'leader','health':'ok','heap':{'data':95,'used':95,'budget':100}",
              "of its heap budget"),
          component("quorate_ready", "quorum", "'lag':5000", "quorum is unhealthy (lag 5000)"),
          component("quorate_diverged", "quorum", "'diverged':'at 7'", "diverged at 7"),
          component("quorate_disk_reserve_bytes", "disk", "'reserveBytes':9", "disk is unhealthy"),
          component(
              "quorate_clock_difference_ms", "clock", "'differenceMs':20000", "clock is unhealthy"),
          other(
              "quorate_overloaded",
              OVERLOAD,
              "{'members':[{'id':1,'causes':['memory']}]}",
              "overloaded (memory)"),
          other(
              "quorate_expiry_suspended",
              OVERLOAD,
              "{'expirySuspended':4,'members':[{'id':1,'causes':['memory']}]}",
              "expiry is suspended: 4"),
          other(
              "quorate_quotas_nearly_full",
              "GET /rules",
              "{'rules':[{'path':'/a','usedCount':9,'rules':[{'maxCount':10}]}]}",
              "90 % of its quota"),
          finding("quorate_log_fsync_seconds", "_max 0.5", "took 500 ms"),
          finding("quorate_mirror_lag_seconds", " 90.0", "behind its source by 90 s"),
          finding("quorate_archive_behind_seconds", " 90.0", "lags by 90 s"),
          finding("quorate_idempotency_usage_ratio", "{table=\"keys\"} 0.75", "some are rejected"),
          finding("quorate_heap_exhausted", " 1.0", "stays almost full"),
          finding("quorate_tls_certificate_days", " 3.0", "expires in 3 days"),
          finding("quorate_tls_renewal_refused", " 1.0", "rejected its changed TLS files"),
          finding("quorate_encryption_reload_rejected", " 1.0", "rejected its encryption key file"),
          finding("quorate_encryption_stale_files", " 2.0", "2 files in plain text"),
          finding("quorate_migration_different", " 1.0", "migration's source"),
          warning("quorate_idempotency_usage_ratio", "{table=\"keys\"} 0.7", "use 70 %"),
          warning("quorate_tls_client_certificate_expiry_seconds", " 259200.0", "in 3 days"),
          warning("quorate_log_segments_late_total", " 11.0", "preallocated too late"),
          warning("quorate_archive_gaps_total", " 1.0", "gaps in the archived changes"),
          warning("quorate_archive_damaged_total", " 1.0", "corrupt or missing"),
          warning("quorate_audit_lost", " 1.0", "audit records dropped"),
          warning("quorate_streams_ended_total", " 1.0", "streams closed"),
          warning("quorate_dns_rate_limited_total", " 1.0", "DNS queries"),
          warning(
              "quorate_admission_rejected_total",
              "{cause=\"client_limit\",protocol=\"http\"} 1.0",
              "at their limit or share"));

  /** Sizes, positions and rates, of which no value is by itself a failure of the cluster. */
  private static final List<String> MEASUREMENTS =
      List.of(
          "quorate_archive_backup_age_seconds",
          "quorate_archive_size_bytes",
          "quorate_checkpoint_seconds",
          "quorate_client_memory_bytes",
          "quorate_client_memory_limit_bytes",
          "quorate_clients_held_bytes",
          "quorate_dns_delayed_total",
          "quorate_dns_responses_total",
          "quorate_encryption_key",
          "quorate_ephemerals",
          "quorate_history_bytes",
          "quorate_history_changes",
          "quorate_keys",
          "quorate_keys_bytes",
          "quorate_log_applied",
          "quorate_log_committed",
          "quorate_log_flushed_bytes",
          "quorate_migration_lag",
          "quorate_operations_total",
          "quorate_quota_used_ratio",
          "quorate_service_instances",
          "quorate_sessions",
          "quorate_states_held",
          "quorate_table_usage_ratio",
          "quorate_tree_bytes",
          "quorate_watches",
          "quorate_write_seconds",
          "quorate_writes_waiting",
          "quorate_znodes",
          "quorate_zxid");

  private static final String HEALTHY_METRICS =
      """
      # TYPE quorate_encryption_key gauge
      quorate_encryption_key 7.0
      quorate_tls_certificate_days NaN
      quorate_tls_client_certificate_expiry_seconds NaN
      quorate_tls_renewal_refused 0.0
      quorate_idempotency_usage_ratio{table="clients"} 0.1
      quorate_admission_rejected_total{cause="starting",protocol="http"} 3.0
      """;

  @Test
  void everyMetricIsAFailureOrAMeasurement() throws IOException {
    var classified = new ArrayList<>(MEASUREMENTS);
    classified.addAll(failureMetrics());

    String page = Files.readString(Path.of("docs/operating/monitoring.md"));
    assertThat(findAll("(?m)^\\| `(quorate_\\w+)`", page))
        .as("add a new metric to FAILURES, with an alert and a check, or to MEASUREMENTS")
        .containsExactlyInAnyOrderElementsOf(classified);
  }

  @Test
  void alertsUseExactlyTheFailureMetrics() throws IOException {
    String rules = Files.readString(Path.of("docs/dashboard/alerts.yml"));
    String expressions = rules.replaceAll("(?m)^ *(#|annotations:).*", "");

    assertThat(findAll("(quorate_\\w+?)(?:_bucket)?\\b", expressions))
        .containsExactlyInAnyOrderElementsOf(failureMetrics());
  }

  @ParameterizedTest
  @FieldSource("FAILURES")
  void doctorReportsFailure(Failure failure) throws IOException {
    Result result = doctor(failure.request, failure.response);

    if (failure.severity == Severity.FINDING) {
      assertThat(findings(result)).anyMatch(line -> line.contains(failure.text));
      assertThat(result.status()).isOne();
    } else {
      assertThat(result.err()).contains(failure.text);
      assertThat(findings(result)).isEmpty();
    }
  }

  @Test
  void memberWithoutAClusterIsNotTakenForAQuorumLoss() throws IOException {
    Result result = doctor(CLUSTER, json("{'members':[]}"));

    assertThat(result.out()).contains("the same quorate.members").doesNotContain("lost its data");
  }

  @Test
  void healthyMemberHasNoFindingOrWarning() throws IOException {
    Result result = doctor(METRICS, HEALTHY_METRICS);

    assertThat(findings(result)).isEmpty();
    assertThat(result.err()).isEmpty();
  }

  @Test
  void warningOfComponentThatIsUpIsPrinted() throws IOException {
    String health =
        "{'status':'UP','components':{'certificate':{'status':'UP','details':{'warning':'a.crl is damaged'}}}}";

    Result result = doctor(HEALTH, json(health));

    assertThat(result.err()).contains("certificate: a.crl is damaged");
    assertThat(findings(result)).isEmpty();
  }

  /** Runs {@code doctor} on a member that is healthy except for one response. */
  private static Result doctor(String request, String response) throws IOException {
    Map<String, String> healthy =
        Map.of(CLUSTER, cluster("'role':'leader','health':'ok'"), METRICS, HEALTHY_METRICS);
    try (var member =
        new MockMember(
            received ->
                MockResponse.of(
                    200,
                    received.equals(request) ? response : healthy.getOrDefault(received, "{}")))) {
      return CliTestBase.runAt(member.url(), "doctor");
    }
  }

  /** Leaves out the findings about the machine that runs the test. */
  private static List<String> findings(Result result) {
    return result
        .out()
        .lines()
        .filter(line -> line.startsWith("! "))
        .filter(line -> !line.contains("huge pages") && !line.contains("this machine's"))
        .toList();
  }

  private static List<String> failureMetrics() {
    return FAILURES.stream().map(Failure::metric).distinct().toList();
  }

  private static List<String> findAll(String pattern, String text) {
    return Pattern.compile(pattern)
        .matcher(text)
        .results()
        .map(match -> match.group(1))
        .distinct()
        .toList();
  }

  private static Failure finding(String metric, String sample, String text) {
    return new Failure(metric, METRICS, HEALTHY_METRICS + metric + sample, Severity.FINDING, text);
  }

  private static Failure warning(String metric, String sample, String text) {
    return new Failure(metric, METRICS, HEALTHY_METRICS + metric + sample, Severity.WARNING, text);
  }

  private static Failure member(String metric, String fields, String text) {
    return other(metric, CLUSTER, cluster(fields), text);
  }

  private static Failure component(String metric, String name, String details, String text) {
    String health =
        "{'components':{'%s':{'status':'DOWN','details':{%s}}}}".formatted(name, details);
    return other(metric, HEALTH, health, text);
  }

  private static Failure other(String metric, String request, String response, String text) {
    return new Failure(metric, request, json(response), Severity.FINDING, text);
  }

  private static String cluster(String fields) {
    return json("{'members':[{'id':1,'addresses':{'http':'127.0.0.1:0'}," + fields + "}]}");
  }

  private static String json(String singleQuoted) {
    return singleQuoted.replace('\'', '"');
  }
}
