package io.quorate.app.health;

import static io.quorate.protocol.http.diagnostics.Severity.CRITICAL;
import static io.quorate.protocol.http.diagnostics.Severity.MAJOR;
import static io.quorate.protocol.http.diagnostics.Severity.MINOR;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.search.Search;
import io.quorate.protocol.http.diagnostics.Doctor;
import io.quorate.protocol.http.diagnostics.Findings;
import java.util.OptionalDouble;
import java.util.concurrent.TimeUnit;
import java.util.stream.DoubleStream;
import org.springframework.stereotype.Component;

/**
 * The checks of {@code quorate doctor} for failures that only a member's meters show. Each has an
 * alert in {@code docs/dashboard/alerts.yml}, which reads the same meter. Thread-safe.
 *
 * <p>A counter yields only a warning, because it stays raised until the member restarts.
 */
@Component
public final class MetricChecks implements Doctor.MetricCheck {
  private static final double MAX_FSYNC_MS = 100;
  private static final int MAX_LAG_SECONDS = 60;
  private static final int MIN_CERTIFICATE_DAYS = 14;
  private static final int SECONDS_PER_DAY = 86_400;
  private static final int MAX_LATE_SEGMENTS = 10;
  private static final double IDEMPOTENCY_WARNING_RATIO = 0.6;
  private static final double IDEMPOTENCY_REJECTION_RATIO = 0.75;

  private final MeterRegistry registry;

  public MetricChecks(MeterRegistry registry) {
    this.registry = registry;
  }

  @Override
  public void run(String member, Findings findings) {
    checkDisk(member, findings);
    checkTls(member, findings);
    checkEncryption(member, findings);
    checkArchive(member, findings);
    checkSource(member, findings);
    checkMemory(member, findings);
    checkRateLimits(member, findings);
  }

  private void checkDisk(String member, Findings findings) {
    Timer fsync = registry.find("quorate.log.fsync").timer();
    double fsyncMs = fsync == null ? 0 : fsync.max(TimeUnit.MILLISECONDS);
    if (fsyncMs > MAX_FSYNC_MS) {
      findings.report(
          MINOR,
          "an fsync of the write-ahead log on %s took %.0f ms".formatted(member, fsyncMs),
          "put the log on a dedicated or faster disk; every write waits for the fsync");
    }
    double lateSegments = value("quorate.log.segments.late");
    if (lateSegments > MAX_LATE_SEGMENTS) {
      warnOfCount(
          member,
          findings,
          lateSegments,
          "log segments preallocated too late",
          "put the log on a dedicated or faster disk");
    }
    warnOfCount(
        member,
        findings,
        value("quorate.audit.lost"),
        "audit records dropped",
        "check the member's log, and the speed and free space of its disk");
  }

  private void checkTls(String member, Findings findings) {
    double days = max("quorate.tls.certificate").orElse(MIN_CERTIFICATE_DAYS);
    if (days < MIN_CERTIFICATE_DAYS) {
      findings.report(
          MAJOR,
          "the certificate of %s expires in %.0f days".formatted(member, days),
          "renew the file configured in quorate.tls.certificates; it is reloaded without a"
              + " restart");
    }
    if (value("quorate.tls.renewal.refused") > 0) {
      findings.report(
          MAJOR,
          member + " has rejected its changed TLS files, so a renewal or revocation does not apply",
          "fix the file that its log names, before it restarts");
    }
    // Only a warning, because one sample does not show whether the certificate is short-lived.
    OptionalDouble clientSeconds = max("quorate.tls.client.certificate.expiry");
    if (clientSeconds.isPresent()) {
      double clientDays = clientSeconds.getAsDouble() / SECONDS_PER_DAY;
      if (clientDays < MIN_CERTIFICATE_DAYS) {
        findings.warn(
            "the certificate of a client of %s %s: renew the one that the member's log names"
                .formatted(
                    member,
                    clientDays > 0 ? "expires in %.0f days".formatted(clientDays) : "has expired"));
      }
    }
  }

  private void checkEncryption(String member, Findings findings) {
    OptionalDouble key = max("quorate.encryption.key");
    if (key.isEmpty()) {
      findings.setEncryption(null, 0);
      return;
    }
    long keyId = (long) key.getAsDouble();
    long stale = (long) value("quorate.encryption.stale.files");
    findings.setEncryption(keyId, stale);
    if (value("quorate.encryption.reload.rejected") > 0) {
      findings.report(
          MAJOR,
          member + " has rejected its encryption key file, and would not start with it",
          "restore the previous key file; the member's log has the reason");
    }
    if (stale > 0) {
      findings.report(
          MINOR,
          "%s has %d %s %s"
              .formatted(
                  member,
                  stale,
                  stale == 1 ? "file" : "files",
                  keyId == 0 ? "still encrypted" : "in plain text or under an old key"),
          "keep all keys until the member has rewritten its files; if the count does not fall, see"
              + " its log");
    }
  }

  private void checkArchive(String member, Findings findings) {
    double lag = value("quorate.archive.behind");
    if (lag > MAX_LAG_SECONDS) {
      findings.report(
          MAJOR,
          "the backup archive of %s lags by %.0f s".formatted(member, lag),
          "check the archive's storage; the member's log has the reason");
    }
    warnOfCount(
        member,
        findings,
        value("quorate.archive.damaged"),
        "archive files found corrupt or missing",
        "check the archive's storage, and run \"quorate backup --verify\" on it");
    warnOfCount(
        member,
        findings,
        value("quorate.archive.gaps"),
        "gaps in the archived changes",
        "a new backup follows each; if they recur, give the archive faster storage");
  }

  private void checkSource(String member, Findings findings) {
    double lag = value("quorate.mirror.lag");
    if (lag > MAX_LAG_SECONDS) {
      findings.report(
          MAJOR,
          "the standby %s lags behind its source by %.0f s".formatted(member, lag),
          "read \"problem\" in GET /mirror");
    }
    if (value("quorate.migration.different") > 0) {
      findings.report(
          MAJOR,
          "the data of " + member + " differs from that of the migration's source",
          "do not cut over; see GET /migration");
    }
  }

  private void checkMemory(String member, Findings findings) {
    if (value("quorate.heap.exhausted") > 0) {
      findings.report(
          CRITICAL,
          "the heap of " + member + " stays almost full after garbage collections",
          "delete data, or raise -Xmx");
    }
    warnOfCount(
        member,
        findings,
        value("quorate.streams.ended"),
        "streams closed for lack of memory",
        "fix the slow clients that the member's log names, or raise -Xmx");
    double ratio = value("quorate.idempotency.usage.ratio");
    String usage =
        "recent writes use %.0f %% of the idempotency cache of %s".formatted(100 * ratio, member);
    String remedy = "raise its capacity, or reuse clients; see docs/operating/limits.md";
    if (ratio >= IDEMPOTENCY_REJECTION_RATIO) {
      findings.report(CRITICAL, usage + ", so some can be rejected", remedy);
    } else if (ratio > IDEMPOTENCY_WARNING_RATIO) {
      findings.warn(usage + ": " + remedy);
    }
  }

  private void checkRateLimits(String member, Findings findings) {
    warnOfCount(
        member,
        findings,
        values(registry.find("quorate.admission.rejected").tag("cause", "client_limit")).sum(),
        "rejections of clients at their limit or share",
        "fix the client, or raise the limit that its error names");
    warnOfCount(
        member,
        findings,
        value("quorate.dns.rate.limited"),
        "DNS queries over the rate limit",
        "put a caching resolver in front, or raise the limit");
  }

  /** Returns 0 for a meter that the member's configuration lacks. */
  private double value(String name) {
    return max(name).orElse(0);
  }

  private OptionalDouble max(String name) {
    return values(registry.find(name)).max();
  }

  /** Reads gauges and counters. NaN counts as absent. */
  private static DoubleStream values(Search search) {
    return search.meters().stream()
        .mapToDouble(meter -> meter.measure().iterator().next().getValue())
        .filter(value -> !Double.isNaN(value));
  }

  private static void warnOfCount(
      String member, Findings findings, double count, String events, String remedy) {
    if (count > 0) {
      findings.warn("%s since %s started: %.0f; %s".formatted(events, member, count, remedy));
    }
  }
}
